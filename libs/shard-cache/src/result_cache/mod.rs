//! Caches the search results of individual shards. The main type is [`ResultCache`].
//!
//! **Entries are per shard, on the leaf.** A leaf searches one view, which is one manifest version,
//! and that view is part of the key. Entries therefore never become stale and never need
//! invalidation, and publishing to one shard does not affect the entries of other shards. A cached
//! response reports its true version, like any other (I7). Caching whole responses at the root
//! would not help: the root needs a round trip to learn the versions of remote shards anyway, and a
//! publish to any shard would invalidate the entry.
//!
//! **The key** contains exactly the inputs that determine the results:
//!
//! | part | why |
//! |---|---|
//! | generation, shard, manifest version | identifies the searched data |
//! | the view's `opening` number | a corrupt segment is reopened under the same version (I15) |
//! | the digest of the readable set | results depend on the caller's permissions |
//! | the ranking version and the current date | both affect scores |
//! | the parsed query, in canonical form | equivalent spellings share an entry |
//! | the encoded options | new options become part of the key automatically |
//!
//! The deadline, correlation id and awaited position are excluded. Keys are compared in full, not
//! by hash. The query text can be up to 64 KiB, and counts towards the cache size.
//!
//! **Never cached:** failed searches, searches that ended early (deadline or cancellation), stale
//! results (for example, during a rebuild), and results larger than 1/32 of the cache or 1 MiB.
//! Larger results take longer to send than to compute, and decoding them would block a runtime
//! thread.
//!
//! **Values** are stored in their wire encoding, in one allocation. This is smaller than the
//! decoded form, its size is known exactly, and decoding costs no more than cloning would. The size
//! of shared engine values could only be estimated.
//!
//! **Eviction** uses `quick_cache` (CLOCK-PRO). Entries that were used only once occupy a small
//! part of the cache and are evicted first, so one large scan does not evict popular results. The
//! size limit is never exceeded. `moka` was rejected because it admits and evicts lazily, exceeds
//! its limit in the meantime, and has a clock that tests cannot control. Clients control the keys,
//! so the cache uses the standard library's randomly seeded hasher.
//!
//! **Expiry** saves memory, and is not needed for correctness. A background task removes entries
//! that have expired or whose view is closed.
//!
//! **No request coalescing.** Two identical concurrent queries both run. If one waited for the
//! other, it would inherit the other's deadline, and could get a partial result or an error, or
//! wait in vain. Admission control limits the total work.

mod key;
mod reply;

pub use key::{RankingInputs, ResultKey};
pub use reply::{ReplyBuilder, ShardReply};

use crate::shards::{Shards, ViewId};
use ax_proto::search::{LeafSummary, ShardAnswer};
use bytes::Bytes;
use prost::Message;
use quick_cache::{Lifecycle, OptionsBuilder, Weighter, sync::Cache};
use std::{
    collections::HashSet,
    hash::RandomState,
    sync::Arc,
    time::{Duration, Instant},
};

/// Memory overhead per entry, excluding the key and value: a map slot, a list node and two
/// allocations.
const ENTRY_OVERHEAD: u64 = 96;
/// An entry may use at most `1 / MAX_ENTRY_SHARE` of the cache.
const MAX_ENTRY_SHARE: u64 = 32;
/// Maximum entry size, regardless of the cache size.
const MAX_ENTRY_BYTES: u64 = 1 << 20;
/// Average entry size, used to size the hash tables.
const AVERAGE_ENTRY_BYTES: u64 = 8 << 10;
/// Interval between sweeps.
const SWEEP_EVERY: Duration = Duration::from_secs(5);

/// Size and age limits of the result cache.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct ResultRules {
    /// Maximum size in bytes, including keys and overhead. Zero disables the cache.
    pub max_bytes: u64,
    /// Age at which an entry expires.
    pub max_age: Duration,
}

impl Default for ResultRules {
    /// Uses a third of the memory target of a serving node.
    fn default() -> Self {
        Self { max_bytes: 32 << 20, max_age: Duration::from_secs(300) }
    }
}

/// A function that returns the current time.
pub type Clock = Arc<dyn Fn() -> Instant + Send + Sync>;

/// A size-bounded cache of per-shard search results.
pub struct ResultCache {
    entries: Cache<ResultKey, CachedReply, ByteWeighter, RandomState, CollectEvicted>,
    rules: ResultRules,
    clock: Clock,
}

/// An encoded [`ShardReply`], without its shard version metadata.
#[derive(Clone)]
struct CachedReply {
    since: Instant,
    reply: Bytes,
}

impl ResultCache {
    /// Creates a cache that uses the system clock. Returns `None` if `rules` disable caching.
    pub fn new(rules: ResultRules) -> Option<Arc<Self>> {
        (rules.max_bytes > 0).then(|| Arc::new(Self::with_clock(rules, Arc::new(Instant::now))))
    }

    /// Creates a cache that uses `clock`.
    pub fn with_clock(rules: ResultRules, clock: Clock) -> Self {
        let num_entries =
            usize::try_from(rules.max_bytes / AVERAGE_ENTRY_BYTES).unwrap_or(usize::MAX);
        let options = OptionsBuilder::new()
            .shards(1) // so that the size limit applies to the cache as a whole
            .estimated_items_capacity(num_entries.max(64))
            .weight_capacity(rules.max_bytes)
            .build()
            .expect("both capacities are set");
        let entries =
            Cache::with_options(options, ByteWeighter, RandomState::new(), CollectEvicted);
        Self { entries, rules, clock }
    }

    /// Returns the cached reply for `key`, without shard version metadata. Records a hit or a miss.
    pub fn get(&self, key: &ResultKey) -> Option<ShardReply> {
        let found = self.entries.get(key).filter(|cached| {
            let is_young = self.is_young(cached);
            if !is_young {
                self.remove_if_old(key);
            }
            is_young
        });
        // This process encoded the entry, so decoding should not fail. If it does, treat it as a
        // miss.
        let reply = found.and_then(|cached| ShardReply::decode(cached.reply).ok());
        match &reply {
            Some(_) => metrics::counter!("ax_query_result_cache_hits_total").increment(1),
            None => metrics::counter!("ax_query_result_cache_misses_total").increment(1),
        }
        reply
    }

    /// Caches a complete reply unless it is too large. `reply` must not contain shard version
    /// metadata.
    pub fn put(&self, key: ResultKey, reply: &ShardReply) {
        let weight = ENTRY_OVERHEAD + key.weight() + reply.encoded_len() as u64;
        if weight > self.max_entry_bytes() || self.contains(&key) {
            return;
        }
        let cached = CachedReply { since: (self.clock)(), reply: reply.encode_to_vec().into() };
        let mut evicted = Vec::new();
        self.entries.insert_with_lifecycle(key, cached, &mut evicted);
        count_evicted("room", evicted.len());
        self.show_bytes();
    }

    /// Removes entries that have expired or whose view is not in `open`.
    pub fn sweep(&self, open: &HashSet<ViewId>) {
        self.retain("closed", |key, _| open.contains(&key.view()));
        self.retain("age", |_, cached| self.is_young(cached));
        self.show_bytes();
    }

    /// Returns the current size in bytes, including keys and overhead.
    pub fn num_bytes(&self) -> u64 {
        self.entries.weight()
    }

    fn max_entry_bytes(&self) -> u64 {
        (self.rules.max_bytes / MAX_ENTRY_SHARE).min(MAX_ENTRY_BYTES)
    }

    /// Checks for an unexpired entry, which an identical concurrent search may have added.
    fn contains(&self, key: &ResultKey) -> bool {
        self.entries.peek(key).is_some_and(|cached| self.is_young(&cached))
    }

    fn is_young(&self, cached: &CachedReply) -> bool {
        (self.clock)().saturating_duration_since(cached.since) < self.rules.max_age
    }

    /// Removes an expired entry, unless a fresh one has replaced it in the meantime.
    fn remove_if_old(&self, key: &ResultKey) {
        let gone = self.entries.remove_if(key, |cached| !self.is_young(cached));
        count_evicted("age", usize::from(gone.is_some()));
    }

    fn retain(&self, reason: &'static str, keep: impl Fn(&ResultKey, &CachedReply) -> bool) {
        let before = self.entries.len();
        self.entries.retain(keep);
        count_evicted(reason, before.saturating_sub(self.entries.len()));
    }

    fn show_bytes(&self) {
        metrics::gauge!("ax_query_result_cache_bytes").set(self.num_bytes() as f64);
    }
}

/// Checks whether a result may be cached: it must be complete, and the shard must not be stale.
pub fn is_cacheable(summary: &LeafSummary, origin: &ShardAnswer) -> bool {
    !summary.timed_out && origin.stale.is_none()
}

/// Sweeps the cache periodically until the future is dropped.
pub async fn run(cache: Arc<ResultCache>, shards: Arc<Shards>) {
    let mut ticks = tokio::time::interval(SWEEP_EVERY);
    ticks.set_missed_tick_behavior(tokio::time::MissedTickBehavior::Delay);
    loop {
        ticks.tick().await;
        let open = shards.open_views().iter().map(|view| view.id()).collect();
        cache.sweep(&open);
    }
}

fn count_evicted(reason: &'static str, count: usize) {
    if count > 0 {
        metrics::counter!("ax_query_result_cache_evictions_total", "reason" => reason)
            .increment(count as u64);
    }
}

/// Weighs an entry by its size in memory.
#[derive(Clone)]
struct ByteWeighter;

impl Weighter<ResultKey, CachedReply> for ByteWeighter {
    fn weight(&self, key: &ResultKey, cached: &CachedReply) -> u64 {
        ENTRY_OVERHEAD + key.weight() + cached.reply.len() as u64
    }
}

/// Collects evicted entries, so that they are freed outside the cache's lock.
#[derive(Clone)]
struct CollectEvicted;

impl Lifecycle<ResultKey, CachedReply> for CollectEvicted {
    type RequestState = Vec<(ResultKey, CachedReply)>;

    fn on_evict(&self, evicted: &mut Self::RequestState, key: ResultKey, cached: CachedReply) {
        evicted.push((key, cached));
    }
}

#[cfg(test)]
mod tests;
