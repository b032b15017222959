//! Caches the answers of single shards. The main type is [`ResultCache`].
//!
//! **Where: at the leaf, one entry per shard.** A leaf answers from one view, which is one manifest
//! version, and the entry's key names that view. So no entry can be stale, none has to be invalidated,
//! and a publication to one shard leaves the entries of all others useful. The answer names its true
//! version, as any other does (I7). Rejected: one entry per whole answer at the root. A root learns the
//! versions of shards on other nodes only by asking them, which is the round trip that such an entry would
//! save; and every publication to any shard would invalidate it.
//!
//! **The key** has everything that shapes an answer, and nothing else:
//!
//! | part | why |
//! |---|---|
//! | generation, shard, manifest version | what was searched |
//! | the opening of the view | a damaged segment is opened again under the same version (I15) |
//! | the caller's rights | empty: there are no permissions yet |
//! | the parsed query, printed in its canonical form | two spellings of one query share an entry |
//! | the options as the wire has them | a new option is part of the key from its first day |
//!
//! The deadline, the correlation id and the position waited for are not in it. Keys are compared whole,
//! not by a hash: a query text is up to 64 KiB, and counts towards the cache's bytes.
//!
//! **Never cached:** an answer that ended early (by the deadline or because the caller went away), that
//! failed, that is stale since its shard is being rebuilt, or that is larger than 1/32 of the cache or
//! 1 MiB. A larger answer takes longer to send than to find, and decoding it would block a runtime thread.
//!
//! **The form:** the answer's wire encoding in one allocation. Its size in memory is known exactly, it is
//! smaller than the decoded form, and decoding costs no more than copying that would. Rejected: the engine's
//! values behind a pointer, whose size could only be estimated.
//!
//! **Eviction:** `quick_cache`, a CLOCK-PRO: entries used once live in a small part of the cache and go
//! first, so that one big scan does not evict popular answers. It never exceeds its bound. Rejected: `moka`,
//! which admits and evicts some time after an insertion, exceeds its bound in between, and has a clock that
//! tests cannot drive. The hash has a new random key in each process (the standard library's), since clients
//! choose what is hashed.
//!
//! **Age** saves memory; it is not needed for correctness. A task of its own drops entries that are too old
//! or whose view is closed.
//!
//! **No single flight.** Two equal queries at the same time both search. If one waited for the other, it
//! would inherit that one's deadline: its partial answer, its failure, or a wait for nothing. Admission
//! bounds the work.

mod key;

pub use key::{RankingInputs, ResultKey};

use crate::{
    peers::ShardReply,
    shards::{Shards, ViewId},
};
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

/// Memory of an entry beside its key and answer: a map slot, a list node and two allocations.
const ENTRY_OVERHEAD: u64 = 96;
/// One entry may take at most this part of the cache.
const MAX_ENTRY_SHARE: u64 = 32;
/// Most bytes of an entry, however large the cache is.
const MAX_ENTRY_BYTES: u64 = 1 << 20;
/// Average size of an entry, from which the size of the tables follows.
const AVERAGE_ENTRY_BYTES: u64 = 8 << 10;
/// Time between two sweeps.
const SWEEP_EVERY: Duration = Duration::from_secs(5);

/// How much is cached, and for how long.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct ResultRules {
    /// Most bytes, including keys and bookkeeping. Zero turns the cache off.
    pub max_bytes: u64,
    /// Older answers are searched for again.
    pub max_age: Duration,
}

impl Default for ResultRules {
    /// A third of the memory that a serving node should take.
    fn default() -> Self {
        Self { max_bytes: 32 << 20, max_age: Duration::from_secs(300) }
    }
}

/// Returns the current time.
pub type Clock = Arc<dyn Fn() -> Instant + Send + Sync>;

/// A cache of shards' answers, bounded in bytes.
pub struct ResultCache {
    entries: Cache<ResultKey, CachedReply, ByteWeighter, RandomState, CollectEvicted>,
    rules: ResultRules,
    clock: Clock,
}

/// A [`ShardReply`] without its origin, encoded.
#[derive(Clone)]
struct CachedReply {
    since: Instant,
    reply: Bytes,
}

impl ResultCache {
    /// A cache that uses the system's clock; `None` when the rules turn it off.
    pub fn new(rules: ResultRules) -> Option<Arc<Self>> {
        (rules.max_bytes > 0).then(|| Arc::new(Self::with_clock(rules, Arc::new(Instant::now))))
    }

    /// A cache that uses `clock`.
    pub fn with_clock(rules: ResultRules, clock: Clock) -> Self {
        let num_entries =
            usize::try_from(rules.max_bytes / AVERAGE_ENTRY_BYTES).unwrap_or(usize::MAX);
        let options = OptionsBuilder::new()
            .shards(1) // so that the bound is for the whole cache, and an entry may take any part of it
            .estimated_items_capacity(num_entries.max(64))
            .weight_capacity(rules.max_bytes)
            .build()
            .expect("both capacities are set");
        let entries =
            Cache::with_options(options, ByteWeighter, RandomState::new(), CollectEvicted);
        Self { entries, rules, clock }
    }

    /// The answer cached under `key`, without its origin. Counts a hit or a miss.
    pub fn get(&self, key: &ResultKey) -> Option<ShardReply> {
        let found = self.entries.get(key).filter(|cached| {
            let is_young = self.is_young(cached);
            if !is_young {
                self.remove_if_old(key);
            }
            is_young
        });
        // This process encoded it, so it decodes. If it ever did not, a search gives the same answer.
        let reply = found.and_then(|cached| ShardReply::decode(cached.reply).ok());
        match &reply {
            Some(_) => metrics::counter!("ax_query_result_cache_hits_total").increment(1),
            None => metrics::counter!("ax_query_result_cache_misses_total").increment(1),
        }
        reply
    }

    /// Caches a whole answer, unless it is too large. `reply` names no origin.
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

    /// Drops entries that are too old or belong to none of the `open` views.
    pub fn sweep(&self, open: &HashSet<ViewId>) {
        self.retain("closed", |key, _| open.contains(&key.view()));
        self.retain("age", |_, cached| self.is_young(cached));
        self.show_bytes();
    }

    /// Bytes used now, including keys and bookkeeping.
    pub fn num_bytes(&self) -> u64 {
        self.entries.weight()
    }

    fn max_entry_bytes(&self) -> u64 {
        (self.rules.max_bytes / MAX_ENTRY_SHARE).min(MAX_ENTRY_BYTES)
    }

    /// True when an equal search has been cached meanwhile, whose answer is as good.
    fn contains(&self, key: &ResultKey) -> bool {
        self.entries.peek(key).is_some_and(|cached| self.is_young(&cached))
    }

    fn is_young(&self, cached: &CachedReply) -> bool {
        (self.clock)().saturating_duration_since(cached.since) < self.rules.max_age
    }

    /// Drops the entry unless a young one has replaced it.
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

/// True when an answer may be cached: it is whole, and the shard is not being rebuilt.
pub fn is_cacheable(summary: &LeafSummary, origin: &ShardAnswer) -> bool {
    !summary.timed_out && origin.stale.is_none()
}

/// Sweeps until dropped.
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

/// Weighs an entry by its bytes in memory.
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
