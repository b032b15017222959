//! A cache for sets of readable repositories, bounded by their size in memory.

use ax_access::{Digest, Readable};
use quick_cache::{Weighter, sync::Cache};

/// Maximum size of all cached sets. A set of 100,000 repositories takes 1.6 MB, and is shared by
/// users with the same grants.
const MAX_BYTES: u64 = 256 << 20;

/// Sets of readable repositories, keyed by digest.
pub type ReadableCache = Cache<Digest, Readable, ByBytes>;

/// Creates an empty cache. It has few shards, because each set has to fit into one shard.
pub fn new() -> ReadableCache {
    Cache::with_weighter(256, MAX_BYTES, ByBytes)
}

/// Weighs a set by its size in memory.
#[derive(Clone)]
pub struct ByBytes;

impl Weighter<Digest, Readable> for ByBytes {
    fn weight(&self, _: &Digest, set: &Readable) -> u64 {
        set.num_bytes()
    }
}
