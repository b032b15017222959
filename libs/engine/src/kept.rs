//! What took long to find out in a segment or within a mask, for later searches. Neither ever changes, and what is kept
//! changes no answer.

use parking_lot::Mutex;
use rustc_hash::FxHashMap;

/// The longest key of a result.
const MAX_KEY_BYTES: usize = 64;
/// The most runs of one.
pub(crate) const MAX_KEPT_RUNS: usize = 16;
/// The most memory of one, with its place in the table.
const MAX_RESULT_BYTES: usize = MAX_KEY_BYTES + 4 * MAX_KEPT_RUNS + 64;
/// There is room for one result for so many documents: in a small segment nothing takes long.
const DOCS_PER_RESULT: u32 = 256;

/// One result.
#[derive(Debug, Clone)]
pub(crate) enum Kept {
    /// The number of documents with a word.
    Frequency(u32),
    /// More than this many names have some words.
    MoreNames(usize),
    /// The only runs with names that have some words.
    Runs(Box<[u32]>),
    /// At least so many runs have the trigrams of some words; and, if they are few, those with a name that has the words.
    Candidates(usize, Option<Box<[u32]>>),
}

/// The results of one segment or mask, by what was asked.
#[derive(Debug)]
pub(crate) struct KeptResults {
    results: Mutex<FxHashMap<Box<[u8]>, Kept>>,
    room: usize,
}

impl KeptResults {
    pub(crate) fn for_docs(num_docs: u32) -> Self {
        Self {
            results: Mutex::default(),
            room: (num_docs / DOCS_PER_RESULT).clamp(4, 1024) as usize,
        }
    }

    pub(crate) fn max_bytes(&self) -> usize {
        self.room * MAX_RESULT_BYTES
    }

    /// What an earlier search has kept.
    pub(crate) fn get(&self, key: &[u8]) -> Option<Kept> {
        self.results.lock().get(key).cloned()
    }

    /// Keeps a result. When there is no room, all others go.
    pub(crate) fn insert(&self, key: &[u8], result: Kept) {
        if key.len() > MAX_KEY_BYTES {
            return;
        }
        let mut results = self.results.lock();
        if results.len() >= self.room && !results.contains_key(key) {
            results.clear();
        }
        results.insert(key.into(), result);
    }
}
