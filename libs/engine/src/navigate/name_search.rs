//! Finds the matching names of a segment, the best first, and reads no more of them than needed.
//!
//! Names are sorted, so that those that *start* with a match are found by binary search. They are the best ones. Only
//! if they are not enough, the other names are searched: the runs that the trigrams leave, for two letters the runs of
//! all trigrams with them, for one letter all runs. A matching name is kept as one number, which gives its rank and its
//! place.

use super::{
    MAX_NAME_BYTES, NameClass, SymbolName,
    definition_filter::{DefinitionChecker, DefinitionFilter},
    lazy_sort::LazySorted,
    name_matcher::NameMatcher,
};
use crate::{
    Result, Stop,
    cores::CORES,
    grams::Units,
    symbols::{NameRun, StoredName, Symbols},
};
use std::ops::ControlFlow;

/// Runs of names in a job of one thread.
const UNITS_PER_JOB: usize = 256;
/// Runs between two checks of the time. A regular expression may take a tenth of a millisecond per name.
const UNITS_PER_CHECK: usize = 16;

/// A name that matches.
#[derive(Debug, Clone, PartialEq, Eq)]
pub(super) struct MatchedName {
    pub(super) name: Vec<u8>,
    pub(super) class: NameClass,
    pub(super) other_case: bool,
}

/// The sort key of names: the best class first, then short names, then those in the case of the query.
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

/// The names to find.
pub(super) enum NameSearch<'q> {
    /// Exactly this name.
    Exact(&'q str),
    /// All that match.
    Matching(Box<NameMatcher>),
}

impl<'q> NameSearch<'q> {
    pub(super) fn new(name: &SymbolName<'q>) -> Result<Self> {
        Ok(match name {
            SymbolName::Exact(name) => Self::Exact(name),
            SymbolName::Matching(pattern) => Self::Matching(Box::new(NameMatcher::new(pattern)?)),
        })
    }

    /// Calls `found` with each matching name that has a definition which passes the filter, and with its place in the
    /// segment. The best name comes first. Stops when `found` breaks.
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

/// A search through the names of one segment.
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
                self.search_units(&self.units_of(matcher.units(&symbols.grams)?), |_| true)?;
            return self.report(all, found).map(drop);
        };
        let is_first = |class: NameClass| class <= NameClass::Prefix;
        let mut units = Vec::new();
        for beginning in beginnings {
            units.extend(symbols.units_beginning(beginning)?);
        }
        units.sort_unstable();
        units.dedup();
        // nearly every name starts as a match of `[a-z]+_probe` does
        if units.len() > UNITS_PER_JOB
            && let Units::Some(with_all) = matcher.units(&symbols.grams)?
        {
            units.retain(|unit| with_all.binary_search(unit).is_ok());
        }
        let first = self.search_units(&units, is_first)?;
        if self.report(first, found)?.is_continue() && !matcher.anchored {
            let units = self.units_of(matcher.units_within(&symbols.grams)?);
            let others = self.search_units(&units, |class| !is_first(class))?;
            let _ = self.report(others, found)?;
        }
        Ok(())
    }

    fn units_of(&self, units: Units) -> Vec<u32> {
        match units {
            Units::All => (0..self.symbols.num_units()).collect(),
            Units::Some(units) => units,
        }
    }

    /// The matching names of some runs, if their class passes `is_of`.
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
        Ok(CORES.share(jobs.len(), |i| look(jobs[i]))?.concat())
    }

    /// The rank of a name, if it matches and its class passes `is_of`.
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

/// A matching name as one number, which sorts as its [`NameRank`] does. Names are sorted, so that a name's place sorts
/// as the name.
///
/// ```text
/// key := class:2 len:16 other_case:1 number:32
/// ```
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
struct PackedRank(u64);

impl PackedRank {
    fn new(class: NameClass, len: usize, other_case: bool, number: u32) -> Self {
        let len = len.min(usize::from(u16::MAX)) as u64; // no name is so long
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
