//! Reads the symbol table. Corrupt data may yield wrong results or an error, but never a panic.

use super::{
    DefinitionLocation, FIELD, MAX_NAME_BYTES, NewSymbol, SHORT, SymbolWithKind, UNIT_BYTES,
};
use crate::{
    EngineError, Result,
    grams::GramIndex,
    layout::{
        format::{NAMES_PER_UNIT, section, u32_at},
        on_demand::{LazyBytes, Pinned, read_ahead},
        sections::Sections,
    },
    util::{
        leb128,
        memo_cache::MemoCache,
        prefetch::{prefetch, prefetch_start},
    },
};
use std::ops::Range;
use tantivy::directory::OwnedBytes;

/// Bytes of location data to prefetch per run. Covers the run unless it has many definitions.
const PLACES_AHEAD: usize = 256;
/// Read-ahead window for scans of a segment that is read on demand, in runs.
const RUNS_PER_WINDOW: usize = 4096;

/// The symbol table of a memory-mapped segment.
#[derive(Debug)]
pub(crate) struct Symbols {
    units: OwnedBytes,
    pub(super) text: LazyBytes,
    places: LazyBytes,
    num_units: u32,
    num_docs: u64,
    /// The trigram index over runs of 32 names.
    pub(crate) grams: GramIndex,
    /// Cached lookups for recently searched words. Searches with a mask use a separate cache.
    pub(crate) kept: MemoCache,
}

impl Symbols {
    /// Opens the sections and checks the bounds of each run. Run contents are validated when read.
    pub(crate) fn open(sections: &Sections) -> Result<Self> {
        let units = sections.get(section::SYMBOL_UNITS)?;
        if !units.len().is_multiple_of(UNIT_BYTES) || units.is_empty() {
            return Err(corrupt("run table is truncated"));
        }
        let num_units = u32::try_from(units.len() / UNIT_BYTES - 1);
        let num_units = num_units.map_err(|_| corrupt("too many runs"))?;
        let symbols = Self {
            units,
            text: sections.lazy(section::SYMBOL_TEXT)?,
            places: sections.lazy(section::SYMBOL_PLACES)?,
            num_units,
            num_docs: sections.footer().num_docs,
            grams: GramIndex::open(sections, FIELD, num_units)?,
            kept: MemoCache::for_docs(sections.footer().num_docs.try_into().unwrap_or(u32::MAX)),
        };
        let starts = |field| (0..=num_units).map(move |unit| (unit, field));
        let number = |(unit, field)| symbols.start(unit, field);
        if !starts(0).map(number).is_sorted() || !starts(4).map(number).is_sorted() {
            return Err(corrupt("runs are out of order"));
        }
        let ends = (symbols.start(num_units, 0), symbols.start(num_units, 4));
        if ends != (symbols.text.len(), symbols.places.len()) {
            return Err(corrupt("runs do not cover their sections"));
        }
        Ok(symbols)
    }

    /// Returns the number of runs.
    pub(crate) fn num_units(&self) -> u32 {
        self.num_units
    }

    /// Returns a run, loading it first if necessary.
    #[inline]
    pub(crate) fn run(&self, unit: u32) -> Result<StoredRun<'_>> {
        let names = self.range(unit, 0);
        let padded = names.start.saturating_sub(SHORT)..self.text.len().min(names.end + SHORT);
        Ok(StoredRun {
            names: names.start - padded.start..names.end - padded.start,
            text: self.text.pin(padded)?,
            places: self.places.pin(self.range(unit, 4))?,
            first: unit * NAMES_PER_UNIT as u32,
            num_docs: self.num_docs,
        })
    }

    /// Starts loading the runs that a scan of `runs` will need soon. Call it before `runs[at]`.
    #[inline]
    pub(crate) fn request_ahead(&self, runs: &[u32], at: usize) {
        let coming = read_ahead(runs, at, RUNS_PER_WINDOW);
        if !coming.is_empty() {
            self.text.request(coming.iter().map(|unit| self.range(*unit, 0)));
            self.places.request(coming.iter().map(|unit| self.range(*unit, 4)));
        }
    }

    /// Prefetches a run's offsets, which [`prefetch_data`](Self::prefetch_data) reads.
    pub(super) fn prefetch_start(&self, unit: u32) {
        self.units.get(unit as usize * UNIT_BYTES).inspect(|start| prefetch_start(*start));
    }

    /// Prefetches a run's names and locations.
    pub(super) fn prefetch_data(&self, unit: u32) {
        prefetch(self.text.for_prefetch(self.range(unit, 0)));
        let places = self.places.for_prefetch(self.range(unit, 4));
        prefetch(&places[..places.len().min(PLACES_AHEAD)]);
    }

    /// Returns the name at sorted index `number`.
    pub(crate) fn name(&self, number: u32) -> Result<Vec<u8>> {
        let run = self.run_containing(number)?;
        let mut unit = run.names();
        while let Some(found) = unit.next_name()? {
            if found.number == number {
                return Ok(found.name.to_vec());
            }
        }
        Err(corrupt("name index is out of range"))
    }

    /// Returns the run that contains the name at sorted index `number`.
    fn run_containing(&self, number: u32) -> Result<StoredRun<'_>> {
        let unit = number / NAMES_PER_UNIT as u32;
        if unit >= self.num_units {
            return Err(corrupt("name index is out of range"));
        }
        self.run(unit)
    }

    /// Returns the definitions of the name at sorted index `number`.
    pub(crate) fn places(&self, number: u32) -> Result<Vec<DefinitionLocation>> {
        let run = self.run_containing(number)?;
        let mut unit = run.names();
        while let Some(named) = unit.next_name()? {
            if named.number == number {
                let mut places = Vec::new();
                named.each_place(|place| places.push(place))?;
                return Ok(places);
            }
        }
        Err(corrupt("name index is out of range"))
    }

    /// Returns the runs that cover all names with the given prefix. They may include a few others.
    pub(crate) fn units_beginning(&self, beginning: &[u8]) -> Result<Range<u32>> {
        let is_behind = |name: &[u8]| name > beginning && !name.starts_with(beginning);
        Ok(self.unit_before(beginning)?..self.first_unit(is_behind)?)
    }

    /// Returns the last run whose first name is at most `name`, or the first run if there is none.
    fn unit_before(&self, name: &[u8]) -> Result<u32> {
        Ok(self.first_unit(|first| first > name)?.saturating_sub(1))
    }

    /// Binary-searches for the first run whose first name satisfies `is_so`, which must also hold
    /// for all later runs. Returns the number of runs if there is none.
    fn first_unit(&self, is_so: impl Fn(&[u8]) -> bool) -> Result<u32> {
        let (mut low, mut high) = (0, self.num_units);
        while low < high {
            let middle = low + (high - low) / 2;
            // Pin only the names: each step may have to wait for the object store.
            let names = self.text.pin(self.range(middle, 0))?;
            if is_so(first_name(&names).ok_or_else(|| corrupt("name is truncated"))?) {
                high = middle;
            } else {
                low = middle + 1;
            }
        }
        Ok(low)
    }

    /// Returns the sorted index and the definitions of `name`, or `None` if it is not in the table.
    pub(crate) fn find(&self, name: &[u8]) -> Result<Option<(u32, Vec<DefinitionLocation>)>> {
        let low = self.unit_before(name)?;
        if low == self.num_units {
            return Ok(None);
        }
        let run = self.run(low)?;
        let mut unit = run.names();
        while let Some(named) = unit.next_name()? {
            if named.name == name {
                let mut places = Vec::new();
                named.each_place(|place| places.push(place))?;
                return Ok(Some((named.number, places)));
            }
        }
        Ok(None)
    }

    /// Returns every definition with the index of its name, sorted by document and offset.
    pub(crate) fn by_doc(&self) -> Result<Vec<(u32, DefinitionLocation)>> {
        let mut all = Vec::new();
        for unit in 0..self.num_units {
            let run = self.run(unit)?;
            let mut unit = run.names();
            while let Some(found) = unit.next_name()? {
                let number = found.number;
                found.each_place(|place| all.push((number, place)))?;
            }
        }
        all.sort_unstable_by_key(|(_, place)| (place.doc, place.start));
        Ok(all)
    }

    /// Converts a stored definition back to builder input. `kinds` is this segment's kind table.
    pub(crate) fn restore(
        &self,
        name: Vec<u8>,
        place: DefinitionLocation,
        kinds: &[String],
    ) -> Result<SymbolWithKind> {
        let container = place.container.map(|number| self.name(number)).transpose()?;
        // The new segment assigns its own index to the kind.
        let symbol = NewSymbol { name, start: place.start, kind: 0, container };
        Ok((symbol, kinds.get(place.kind as usize).cloned().unwrap_or_default()))
    }

    /// Returns a run's byte range: in the names if `field` is 0, and in the locations if it is 4.
    fn range(&self, unit: u32, field: usize) -> Range<usize> {
        self.start(unit, field)..self.start(unit + 1, field)
    }

    fn start(&self, unit: u32, field: usize) -> usize {
        u32_at(&self.units, unit as usize * UNIT_BYTES + field).unwrap_or(0) as usize
    }
}

/// Returns the first name of a run, which is stored without a shared prefix.
fn first_name(mut names: &[u8]) -> Option<&[u8]> {
    let (_shared, len) = (leb128::read(&mut names)?, leb128::read(&mut names)?);
    names.get(..len as usize)
}

/// The encoded names of a run and their locations.
#[derive(Default)]
pub(crate) struct StoredRun<'a> {
    /// The names, with up to [`SHORT`] bytes on either side for fixed-size reads.
    pub(super) text: Pinned<'a>,
    /// The run's own part of `text`.
    names: Range<usize>,
    pub(super) places: Pinned<'a>,
    /// The sorted index of the first name.
    pub(super) first: u32,
    pub(super) num_docs: u64,
}

impl StoredRun<'_> {
    /// Returns a cursor over the names.
    pub(crate) fn names(&self) -> Unit<'_> {
        Unit { entries: self.entries(), name: Vec::with_capacity(MAX_NAME_BYTES) }
    }

    /// Returns a cursor over the front-coded entries.
    pub(super) fn entries(&self) -> Entries<'_> {
        Entries {
            text: &self.text[self.names.start..],
            num_behind: self.text.len() - self.names.end,
            places: &self.places,
            next: self.first,
            num_docs: self.num_docs,
        }
    }
}

/// A cursor that reads a run of names from the start.
pub(crate) struct Unit<'a> {
    entries: Entries<'a>,
    name: Vec<u8>,
}

/// The unread, front-coded entries of a run.
pub(super) struct Entries<'a> {
    /// Extends to the end of [`StoredRun::text`]. The last `num_behind` bytes belong to later runs.
    text: &'a [u8],
    num_behind: usize,
    places: &'a [u8],
    /// The sorted index of the next name.
    next: u32,
    num_docs: u64,
}

/// A front-coded name.
pub(super) struct Entry<'a> {
    /// The length of the prefix shared with the previous name.
    pub(super) shared: usize,
    /// The bytes after the shared prefix.
    pub(super) rest: &'a [u8],
    /// The number of bytes from the start of `rest` to the end of [`StoredRun::text`].
    pub(super) num_from_rest: usize,
    pub(super) places: &'a [u8],
}

/// A decoded name, valid until the next name is read.
pub(crate) struct StoredName<'u> {
    /// The sorted index of the name.
    pub(crate) number: u32,
    /// The bytes of the name.
    pub(crate) name: &'u [u8],
    pub(super) places: &'u [u8],
    pub(super) num_docs: u64,
}

impl Unit<'_> {
    /// Reads the next name, or returns `None` at the end of the run.
    pub(crate) fn next_name(&mut self) -> Result<Option<StoredName<'_>>> {
        let Self { entries, name } = self;
        let number = entries.next;
        let Some(entry) = entries.next_entry(name.len())? else { return Ok(None) };
        name.truncate(entry.shared);
        name.extend_from_slice(entry.rest);
        Ok(Some(StoredName { number, name, places: entry.places, num_docs: entries.num_docs }))
    }
}

impl<'a> Entries<'a> {
    /// Reads the next entry, or returns `None` at the end of the run. `previous_len` is the length
    /// of the previous name.
    #[inline(always)]
    pub(super) fn next_entry(&mut self, previous_len: usize) -> Result<Option<Entry<'a>>> {
        if self.text.len() <= self.num_behind {
            return Ok(None);
        }
        self.next += 1;
        self.read(previous_len).ok_or_else(|| corrupt("name is truncated")).map(Some)
    }

    #[inline(always)]
    fn read(&mut self, previous_len: usize) -> Option<Entry<'a>> {
        let (shared, len) = (leb128::read(&mut self.text)? as usize, leb128::read(&mut self.text)?);
        let num_from_rest = self.text.len();
        let (rest, after) = self.text.split_at_checked(len as usize)?;
        self.text = after;
        if shared > previous_len || shared + rest.len() > MAX_NAME_BYTES {
            return None;
        }
        let places_len = leb128::read(&mut self.text)?;
        let (places, after) = self.places.split_at_checked(places_len as usize)?;
        self.places = after;
        (self.text.len() >= self.num_behind).then_some(Entry {
            shared,
            rest,
            num_from_rest,
            places,
        })
    }
}

impl StoredName<'_> {
    /// Calls `found` with each definition of the name.
    pub(crate) fn each_place(&self, mut found: impl FnMut(DefinitionLocation)) -> Result<()> {
        let (mut rest, mut doc) = (self.places, 0u32);
        while !rest.is_empty() {
            let place = read_place(&mut rest, doc)
                .ok_or_else(|| corrupt("definition location is truncated"))?;
            doc = place.doc;
            if u64::from(doc) >= self.num_docs {
                return Err(corrupt("definition refers to a document that does not exist"));
            }
            found(place);
        }
        Ok(())
    }
}

#[inline(always)]
fn read_place(rest: &mut &[u8], previous: u32) -> Option<DefinitionLocation> {
    let doc = previous.checked_add(leb128::read(rest)?)?;
    let start = leb128::read(rest)?;
    let container = leb128::read(rest)?.checked_sub(1);
    Some(DefinitionLocation { doc, start, container, kind: leb128::read(rest)? })
}

fn corrupt(what: &str) -> EngineError {
    EngineError::corrupt("symbols", what)
}
