//! A cache for sets of readable repositories, bounded by their size in memory.

use ax_access::{Digest, Readable};
use quick_cache::{Weighter, sync::Cache};

/// Sets of readable repositories, keyed by digest. A set of 100,000 repositories takes 1.6 MB.
pub type ReadableCache = Cache<Digest, Readable, ByBytes>;

/// Creates an empty cache. It has few shards, because each set has to fit into one shard.
pub fn new() -> ReadableCache {
    Cache::with_weighter(256, ax_common::MemoryUse::ReadableSets.num_bytes(), ByBytes)
}

/// Weighs a set by its size in memory.
#[derive(Clone)]
pub struct ByBytes;

impl Weighter<Digest, Readable> for ByBytes {
    fn weight(&self, _: &Digest, set: &Readable) -> u64 {
        set.num_bytes()
    }
}
