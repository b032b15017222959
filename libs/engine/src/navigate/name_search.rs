//! Finds the matching symbol names in a segment, best first, reading as few names as possible.
//!
//! Names are stored sorted, in runs of 32. Prefix matches rank highest and are found by binary
//! search. The remaining names are scanned only if more results are needed. That scan covers the
//! runs selected by the pattern's trigrams. A two-letter pattern uses every trigram that contains
//! both letters, and a one-letter pattern scans all runs. Each match is held as one integer that
//! encodes its rank and its index.

use super::{
    MAX_NAME_BYTES, NameClass, SymbolName,
    definition_filter::{DefinitionChecker, DefinitionFilter},
    lazy_sort::LazySorted,
    name_matcher::NameMatcher,
};
use crate::{
    Result, Stop,
    grams::Units,
    scheduling::cores::CORES,
    symbols::{NameRun, StoredName, Symbols},
};
use std::ops::ControlFlow;

/// Number of symbol runs per parallel job.
const UNITS_PER_JOB: usize = 256;
/// Number of runs between deadline checks. A regex can take 0.1 ms per name.
const UNITS_PER_CHECK: usize = 16;

/// A symbol name that matches the pattern.
#[derive(Debug, Clone, PartialEq, Eq)]
pub(super) struct MatchedName {
    pub(super) name: Vec<u8>,
    pub(super) class: NameClass,
    pub(super) other_case: bool,
}

/// Sort key for names: best match class first, then shorter names, then exact-case matches.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub(super) struct NameRank<'a> {
    pub(super) class: NameClass,
    pub(super) len: usize,
    pub(super) other_case: bool,
    pub(super) name: &'a [u8],
}

impl MatchedName {
    pub(super) fn rank(&self) -> NameRank<'_> {
        let Self { name, class, other_case } = self;
        NameRank { class: *class, len: name.len(), other_case: *other_case, name }
    }
}

/// The symbol names to search for.
pub(super) enum NameSearch<'q> {
    /// Exactly this name.
    Exact(&'q str),
    /// Every name that matches a pattern.
    Matching(Box<NameMatcher>),
}

impl<'q> NameSearch<'q> {
    pub(super) fn new(name: &SymbolName<'q>) -> Result<Self> {
        Ok(match name {
            SymbolName::Exact(name) => Self::Exact(name),
            SymbolName::Matching(pattern) => Self::Matching(Box::new(NameMatcher::new(pattern)?)),
        })
    }

    /// Calls `found` with the index and details of each matching name, best first, until it returns
    /// `Break`. A pattern search skips names that have no definition that passes the filter.
    pub(super) fn each(
        &self,
        symbols: &Symbols,
        filter: &DefinitionFilter<'_, '_>,
        stop: &Stop,
        mut found: impl FnMut(u32, MatchedName) -> Result<ControlFlow<()>>,
    ) -> Result<()> {
        match self {
            Self::Exact(name) if name.is_empty() || name.len() > MAX_NAME_BYTES => Ok(()),
            Self::Exact(name) => {
                let (name, class) = (name.as_bytes(), NameClass::Exact);
                if let Some((number, _)) = symbols.find(name)? {
                    let _ = found(
                        number,
                        MatchedName { name: name.to_vec(), class, other_case: false },
                    )?;
                }
                Ok(())
            }
            Self::Matching(matcher) => NameScan { matcher, symbols, filter, stop }.each(&mut found),
        }
    }
}

/// A scan over the symbol names in one segment.
struct NameScan<'l> {
    matcher: &'l NameMatcher,
    symbols: &'l Symbols,
    filter: &'l DefinitionFilter<'l, 'l>,
    stop: &'l Stop,
}

impl NameScan<'_> {
    fn each(
        &self,
        found: &mut impl FnMut(u32, MatchedName) -> Result<ControlFlow<()>>,
    ) -> Result<()> {
        let Self { matcher, symbols, filter, .. } = *self;
        if filter.is_nothing() {
            return Ok(());
        }
        let Some(beginnings) = &matcher.beginnings else {
            let all =
                self.search_units(&self.unit_numbers(matcher.units(&symbols.grams)?), |_| true)?;
            return self.report(all, found).map(drop);
        };
        let is_first = |class: NameClass| class <= NameClass::Prefix;
        let mut units = Vec::new();
        for beginning in beginnings {
            units.extend(symbols.units_beginning(beginning)?);
        }
        units.sort_unstable();
        units.dedup();
        // Prefixes select nearly every name for a pattern like `[a-z]+_probe`, so use trigrams too.
        if units.len() > UNITS_PER_JOB
            && let Units::Some(with_all) = matcher.units(&symbols.grams)?
        {
            units.retain(|unit| with_all.binary_search(unit).is_ok());
        }
        let first = self.search_units(&units, is_first)?;
        if self.report(first, found)?.is_continue() && !matcher.anchored {
            let units = self.unit_numbers(matcher.units_within(&symbols.grams)?);
            let others = self.search_units(&units, |class| !is_first(class))?;
            let _ = self.report(others, found)?;
        }
        Ok(())
    }

    fn unit_numbers(&self, units: Units) -> Vec<u32> {
        match units {
            Units::All => (0..self.symbols.num_units()).collect(),
            Units::Some(units) => units,
        }
    }

    /// Returns the matching names in the given runs whose match class passes `is_of`.
    fn search_units(
        &self,
        units: &[u32],
        is_of: impl Fn(NameClass) -> bool + Sync,
    ) -> Result<Vec<PackedRank>> {
        let units = &self.filter.part.visible_runs(units.to_vec())?;
        let look = |units: &[u32],
                    checker: &mut DefinitionChecker<'_, '_, '_>|
         -> Result<Vec<PackedRank>> {
            let (mut found, mut run) = (Vec::new(), NameRun::default());
            for (number, unit) in units.iter().enumerate() {
                if number.is_multiple_of(UNITS_PER_CHECK) && self.stop.is_due() {
                    break;
                }
                run.read(self.symbols, *unit)?;
                for index in self.matcher.candidates(&run) {
                    let stored = run.named(index);
                    if let Some(key) = self.key(&stored, &is_of)
                        && checker.has_any(&stored)?
                    {
                        found.push(key);
                    }
                }
            }
            Ok(found)
        };
        let look = |units: &[u32]| self.filter.with_checker(|checker| look(units, checker));
        let jobs: Vec<_> = units.chunks(UNITS_PER_JOB).collect();
        let job = |i: usize| {
            self.symbols.request_ahead(units, i * UNITS_PER_JOB);
            look(jobs[i])
        };
        Ok(CORES.share(jobs.len(), job)?.concat())
    }

    /// Returns the rank of a name if it matches and its match class passes `is_of`.
    fn key(
        &self,
        stored: &StoredName<'_>,
        is_of: impl Fn(NameClass) -> bool,
    ) -> Option<PackedRank> {
        let name = stored.name;
        let class = self.matcher.class(name).filter(|class| is_of(*class))?;
        Some(PackedRank::new(class, name.len(), self.matcher.is_other_case(name), stored.number))
    }

    fn report(
        &self,
        keys: Vec<PackedRank>,
        found: &mut impl FnMut(u32, MatchedName) -> Result<ControlFlow<()>>,
    ) -> Result<ControlFlow<()>> {
        let mut keys = LazySorted::new(keys, PackedRank::cmp);
        while let Some(key) = keys.next().copied() {
            if self.stop.is_due() {
                return Ok(ControlFlow::Break(()));
            }
            let name = self.symbols.name(key.number())?;
            let named = MatchedName { name, class: key.class(), other_case: key.is_other_case() };
            if found(key.number(), named)?.is_break() {
                return Ok(ControlFlow::Break(()));
            }
        }
        Ok(ControlFlow::Continue(()))
    }
}

/// A matching name packed into an integer that sorts like its [`NameRank`]. Names are stored in
/// sorted order, so comparing their indexes is equivalent to comparing the names.
///
/// ```text
/// key := class:2 len:16 other_case:1 number:32
/// ```
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
struct PackedRank(u64);

const _: () = assert!(NameClass::ALL.len() <= 4, "`PackedRank` has two bits for the class");

impl PackedRank {
    fn new(class: NameClass, len: usize, other_case: bool, number: u32) -> Self {
        let len = len.min(usize::from(u16::MAX)) as u64; // names are never this long
        let class = (class as u64) << 49;
        Self(class | (len << 33) | (u64::from(other_case) << 32) | u64::from(number))
    }

    fn number(self) -> u32 {
        self.0 as u32
    }

    fn is_other_case(self) -> bool {
        (self.0 >> 32) & 1 == 1
    }

    fn class(self) -> NameClass {
        NameClass::ALL[(self.0 >> 49) as usize & 3]
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn packed_ranks_sort_as_ranks_do() {
        let mut keys = Vec::new();
        for class in NameClass::ALL {
            for len in [1, 2, 512] {
                for other_case in [false, true] {
                    for number in [0, 7, u32::MAX] {
                        let key = PackedRank::new(class, len, other_case, number);
                        assert_eq!((key.class(), key.number()), (class, number));
                        assert_eq!(key.is_other_case(), other_case);
                        keys.push(key);
                    }
                }
            }
        }
        assert!(keys.is_sorted());
    }
}
