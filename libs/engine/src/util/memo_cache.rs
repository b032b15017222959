//! Caches expensive lookups in a segment or visibility mask for later searches. Both are immutable,
//! so the cache never affects search results.

use parking_lot::Mutex;
use rustc_hash::FxHashMap;

/// Maximum length of a cache key in bytes.
const MAX_KEY_BYTES: usize = 64;
/// Maximum number of runs in a cached result.
pub(crate) const MAX_KEPT_RUNS: usize = 16;
/// Maximum memory used by one cached result, including its hash table slot.
const MAX_RESULT_BYTES: usize = MAX_KEY_BYTES + 4 * MAX_KEPT_RUNS + 64;
/// The cache has one slot per this many documents, as lookups in small segments are cheap anyway.
const DOCS_PER_RESULT: u32 = 256;

/// A cached result.
#[derive(Debug, Clone)]
pub(crate) enum Memoised {
    /// The number of documents that contain a word.
    Frequency(u32),
    /// More than this number of symbol names contain the words.
    MoreNames(usize),
    /// The complete list of runs with a symbol name that contains the words.
    Runs(Box<[u32]>),
    /// A lower bound on the number of runs that contain the words' trigrams and, if there are few,
    /// the runs with a symbol name that actually contains the words.
    Candidates(usize, Option<Box<[u32]>>),
}

/// The cached results for one segment or mask, keyed by lookup.
#[derive(Debug)]
pub(crate) struct MemoCache {
    results: Mutex<FxHashMap<Box<[u8]>, Memoised>>,
    room: usize,
}

impl MemoCache {
    pub(crate) fn for_docs(num_docs: u32) -> Self {
        Self {
            results: Mutex::default(),
            room: (num_docs / DOCS_PER_RESULT).clamp(4, 1024) as usize,
        }
    }

    pub(crate) fn max_bytes(&self) -> usize {
        self.room * MAX_RESULT_BYTES
    }

    /// Returns a result cached by an earlier search.
    pub(crate) fn get(&self, key: &[u8]) -> Option<Memoised> {
        self.results.lock().get(key).cloned()
    }

    /// Caches a result. If the cache is full, it is cleared first.
    pub(crate) fn insert(&self, key: &[u8], result: Memoised) {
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
