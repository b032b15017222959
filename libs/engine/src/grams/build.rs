//! Builds the trigram index in bounded memory, using an external merge sort: runs are sorted in
//! memory, spilled to disk, and merged at the end.
//!
//! A run is a byte stream of LEB128 numbers. For each trigram it holds the trigram, the number of
//! units, and the gaps between those units. For example, if unit 3 is `abcd` and unit 7 is `abc`:
//!
//! ```text
//! pairs    (abc, 3) (bcd, 3) (abc, 7)
//! sorted   (abc, 3) (abc, 7) (bcd, 3)
//! run      abc 2 3 4   bcd 1 3
//! ```
//!
//! Later runs hold higher units, so merging just concatenates each trigram's units in run order.

use super::GramWriter;
use crate::{EngineError, Result, layout::sections::SectionWriter, util::leb128};
use ax_query::grams::fold;
use std::{
    cell::RefCell,
    cmp::Reverse,
    collections::BinaryHeap,
    io::{BufRead, BufReader, Read, Seek, SeekFrom, Write},
    ops::Range,
    path::{Path, PathBuf},
};
use tempfile::SpooledTempFile;

/// A builder holds runs in memory until their total size in bytes exceeds this.
const SPOOL_BYTES: usize = 2 << 20;
/// Size of the read buffer for each run during the merge.
const READ_BYTES: usize = 64 << 10;
/// Number of 64-bit words in a bitmap with one bit per possible trigram.
const SEEN_WORDS: usize = 1 << (24 - 6);

/// Collects and sorts the distinct trigrams of units. Reused across runs, as its buffers are large.
pub(crate) struct GramSorter {
    seen: Vec<u64>,
    pairs: Vec<u64>,
    spare: Vec<u64>,
    folds: [u8; 256],
}

impl GramSorter {
    /// Creates an empty sorter, which allocates 2 MiB.
    pub(crate) fn new() -> Self {
        let folds = std::array::from_fn(|byte| fold(byte as u8));
        Self { seen: vec![0; SEEN_WORDS], pairs: Vec::new(), spare: Vec::new(), folds }
    }

    /// Adds the trigrams that start in the first `len` bytes of `text`. Units must ascend within a run.
    pub(crate) fn add(&mut self, unit: u32, text: &[u8], len: usize) {
        let [a, b, rest @ ..] = &text[..text.len().min(len + 2)] else { return };
        let first = self.pairs.len();
        let (seen, folds) = (&mut self.seen[..SEEN_WORDS], &self.folds);
        let mut gram = u32::from(folds[*a as usize]) << 8 | u32::from(folds[*b as usize]);
        let mut new = [0u32; 256];
        for piece in rest.chunks(new.len() - 1) {
            // Write every trigram, but only advance past new ones. A branch would often mispredict.
            let mut num_new = 0u8;
            for byte in piece {
                gram = (gram << 8 | u32::from(folds[*byte as usize])) & 0xff_ffff;
                let (word, bit) = (&mut seen[gram as usize >> 6], 1 << (gram & 63));
                new[usize::from(num_new)] = gram;
                num_new += u8::from(*word & bit == 0);
                *word |= bit;
            }
            let new = new[..num_new.into()].iter();
            self.pairs.extend(new.map(|gram| u64::from(*gram) << 32 | u64::from(unit)));
        }
        // Clear only the words of `seen` that this unit touched. A pair is `gram << 32 | unit`,
        // and a word covers 64 trigrams, so the word index is `pair >> (32 + 6)`.
        for pair in &self.pairs[first..] {
            seen[(*pair >> 38) as usize] = 0;
        }
    }

    /// Encodes the buffered (trigram, unit) pairs as a run sorted by trigram, and clears the buffer.
    ///
    /// For each trigram, the run contains the trigram, the number of units that contain it, and
    /// those units in ascending order. Each unit is stored as the difference from the previous
    /// unit, starting from zero. All numbers are LEB128-encoded.
    pub(crate) fn take_run(&mut self) -> Vec<u8> {
        self.sort();
        let mut run = Vec::with_capacity(self.pairs.len() * 2);
        for same in self.pairs.chunk_by(|a, b| a >> 32 == b >> 32) {
            leb128::write((same[0] >> 32) as u32, &mut run);
            leb128::write(
                u32::try_from(same.len()).expect("a trigram has at most one pair per unit"),
                &mut run,
            );
            let mut previous = 0;
            for pair in same {
                leb128::write(*pair as u32 - previous, &mut run);
                previous = *pair as u32;
            }
        }
        self.pairs.clear();
        run
    }

    /// Radix-sorts by the 24-bit trigram. The sort is stable, so units stay in ascending order.
    fn sort(&mut self) {
        const DIGITS: usize = 1 << 12;
        let digit = |pair: u64, shift: u32| (pair >> shift) as usize % DIGITS;
        let mut passes = [32, 44].map(|shift| (shift, [0usize; DIGITS]));
        for pair in &self.pairs {
            passes.iter_mut().for_each(|(shift, counts)| counts[digit(*pair, *shift)] += 1);
        }
        self.spare.resize(self.pairs.len(), 0);
        for (shift, starts) in &mut passes {
            starts.iter_mut().fold(0, |sum, count| sum + std::mem::replace(count, sum));
            for pair in &self.pairs {
                let at = &mut starts[digit(*pair, *shift)];
                self.spare[*at] = *pair;
                *at += 1;
            }
            std::mem::swap(&mut self.pairs, &mut self.spare);
        }
    }
}

/// Collects sorted runs and merges them into a field's index. Units must ascend across runs.
pub(crate) struct GramBuilder {
    /// Holds all runs. A file for each run could exhaust the file descriptors in large merges.
    file: SpooledTempFile,
    /// The byte range of each run in `file`.
    runs: Vec<Range<u64>>,
    scratch_dir: PathBuf,
}

impl GramBuilder {
    /// Creates a builder that spills to an anonymous file in `scratch_dir`.
    pub(crate) fn new(scratch_dir: &Path) -> Self {
        let file = tempfile::spooled_tempfile_in(SPOOL_BYTES, scratch_dir);
        Self { file, runs: Vec::new(), scratch_dir: scratch_dir.to_owned() }
    }

    /// Adds a run. Its units must be greater than those in all earlier runs.
    pub(crate) fn push(&mut self, run: &[u8]) -> Result<()> {
        self.file.write_all(run).map_err(EngineError::io(&self.scratch_dir))?;
        let start = self.runs.last().map_or(0, |last| last.end);
        self.runs.push(start..start + run.len() as u64);
        Ok(())
    }

    /// Writes the sections of `field`, whose units are `0..num_units`.
    pub(crate) fn finish(self, out: &mut SectionWriter, field: &str, num_units: u32) -> Result<()> {
        let (file, folder) = (RefCell::new(self.file), self.scratch_dir);
        let runs = self.runs.into_iter().map(|unread| RunReader { file: &file, unread });
        self::merge(runs, out, field, num_units).map_err(|error| match error {
            MergeError::Io(source) => EngineError::Io { path: folder, source },
            MergeError::Engine(error) => error,
        })
    }
}

/// Reads one run from the file that all runs share.
struct RunReader<'a> {
    file: &'a RefCell<SpooledTempFile>,
    unread: Range<u64>,
}

impl Read for RunReader<'_> {
    fn read(&mut self, buffer: &mut [u8]) -> std::io::Result<usize> {
        let len = (self.unread.end - self.unread.start).min(buffer.len() as u64) as usize;
        let mut file = self.file.borrow_mut();
        file.seek(SeekFrom::Start(self.unread.start))?;
        file.read_exact(&mut buffer[..len])?;
        self.unread.start += len as u64;
        Ok(len)
    }
}

enum MergeError {
    Io(std::io::Error),
    Engine(EngineError),
}

impl From<std::io::Error> for MergeError {
    fn from(error: std::io::Error) -> Self {
        Self::Io(error)
    }
}

impl From<EngineError> for MergeError {
    fn from(error: EngineError) -> Self {
        Self::Engine(error)
    }
}

fn merge<'a>(
    runs: impl Iterator<Item = RunReader<'a>>,
    out: &mut SectionWriter,
    field: &str,
    num_units: u32,
) -> Result<(), MergeError> {
    let mut runs: Vec<_> = runs.map(|run| BufReader::with_capacity(READ_BYTES, run)).collect();
    let mut heads = BinaryHeap::new();
    for (i, run) in runs.iter_mut().enumerate() {
        heads.extend(next_gram(run)?.map(|gram| Reverse((gram, i))));
    }
    let mut writer = GramWriter::begin(out, field, num_units);
    let mut units = Vec::new();
    while let Some(Reverse((gram, i))) = heads.pop() {
        read_units(&mut runs[i], &mut units)?;
        heads.extend(next_gram(&mut runs[i])?.map(|gram| Reverse((gram, i))));
        if heads.peek().is_none_or(|Reverse((next, _))| *next != gram) {
            writer.push(gram, &units)?;
            units.clear();
        }
    }
    Ok(writer.finish(field)?)
}

fn next_gram(run: &mut impl BufRead) -> std::io::Result<Option<u32>> {
    if run.fill_buf()?.is_empty() { Ok(None) } else { read_leb(run).map(Some) }
}

fn read_units(run: &mut impl BufRead, units: &mut Vec<u32>) -> std::io::Result<()> {
    let mut left = read_leb(run)?;
    let mut unit = 0u32;
    let mut add = |delta: u32| {
        unit = unit.wrapping_add(delta);
        units.push(unit);
    };
    while left > 0 {
        let buffered = run.fill_buf()?;
        let mut rest = buffered;
        while left > 0 {
            let mut ahead = rest;
            let Some(delta) = leb128::read(&mut ahead) else { break };
            add(delta);
            (rest, left) = (ahead, left - 1);
        }
        let num_read = buffered.len() - rest.len();
        run.consume(num_read);
        if left > 0 {
            add(read_leb(run)?); // this number crosses the end of the buffer
            left -= 1;
        }
    }
    Ok(())
}

fn read_leb(run: &mut impl Read) -> std::io::Result<u32> {
    let mut value = 0;
    let mut shift = 0;
    loop {
        let mut byte = [0];
        run.read_exact(&mut byte)?;
        value |= u32::from(byte[0] & 0x7f) << (shift & 31);
        if byte[0] & 0x80 == 0 {
            return Ok(value);
        }
        shift += 7;
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn runs_are_spilled_once_their_total_exceeds_the_limit() {
        let folder = tempfile::tempdir().unwrap();
        let mut builder = GramBuilder::new(folder.path());
        let mut spilled = Vec::new();
        for byte in 0..4 {
            builder.push(&vec![byte; SPOOL_BYTES / 2]).unwrap();
            spilled.push(builder.file.is_rolled());
        }
        assert_eq!(spilled, [false, false, true, true]);

        let file = RefCell::new(builder.file);
        for byte in [2, 0, 3, 1] {
            let unread = builder.runs[usize::from(byte)].clone();
            let mut run = Vec::new();
            RunReader { file: &file, unread }.read_to_end(&mut run).unwrap();
            assert!(run == vec![byte; SPOOL_BYTES / 2], "run {byte} differs");
        }
    }
}
