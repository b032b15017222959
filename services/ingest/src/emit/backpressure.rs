//! Throttles imports while the indexers are behind, so that imports do not delay pushes.
//!
//! An indexer applies a shard's records in order, so a push waits for every record before it.
//! Imports therefore append only while their backlog in the shard is small. The limit, in bytes,
//! adapts until the indexer publishes records within [`TARGET`] of their being appended, whatever
//! its speed and load. All imports in this process share the limit, and pushes ignore it.
//!
//! If an indexer publishes nothing, or the coordination store does not report its progress, the
//! shard still receives an occasional batch. Imports therefore never block forever, and the backlog
//! is small when the indexer recovers.

use crate::ports::{ClaimCheck, PublishedOffsets};
use ax_changes::Appended;
use ax_model::ShardId;
use parking_lot::Mutex;
use std::{
    collections::{BTreeMap, VecDeque},
    sync::Arc,
    time::Duration,
};
use tokio::{
    sync::{Notify, watch},
    time::Instant,
};

/// Target delay between appending and publishing an import's records. A push waits less than twice
/// this long: for the publish in progress, and then for the one that includes the push.
const TARGET: Duration = Duration::from_millis(700);
/// Minimum backlog limit per shard, in bytes. Below this, the fixed cost of publishing dominates.
const MIN_LIMIT: usize = 3 << 19;
/// Maximum backlog limit per shard, in bytes.
const MAX_LIMIT: usize = 32 << 20;
/// Fixed indexing overhead per record, expressed in bytes of text.
const RECORD_COST: usize = 1 << 10;
/// A shard is considered stalled if it has a backlog and has published nothing for this long.
const STALLED: Duration = Duration::from_secs(10);
/// Interval between batches for a stalled shard.
const TRICKLE: Duration = Duration::from_secs(1);
/// How often a waiting import checks whether it has been cancelled.
const CHECK_EVERY: Duration = Duration::from_millis(500);

/// Bytes of work per shard.
pub type Costs = BTreeMap<ShardId, usize>;

/// Returns the cost of a path's records, including any text in the object store.
pub fn record_cost(num_bytes: usize, text_bytes: u64) -> usize {
    num_bytes.max(usize::try_from(text_bytes).unwrap_or(usize::MAX)).saturating_add(RECORD_COST)
}

/// Tracks the backlog of import records in each shard.
pub struct Backpressure {
    published: watch::Receiver<PublishedOffsets>,
    backlogs: Mutex<BTreeMap<ShardId, Backlog>>,
    freed: Notify,
}

impl Backpressure {
    /// Creates a throttle driven by the published offsets.
    pub fn new(published: watch::Receiver<PublishedOffsets>) -> Self {
        Self { published, backlogs: Mutex::default(), freed: Notify::new() }
    }

    /// Waits until a batch with these costs may be appended, or until the claim is lost.
    pub async fn admit(self: &Arc<Self>, costs: Costs, holds_claim: &ClaimCheck) -> Admitted {
        let mut published = self.published.clone();
        loop {
            let freed = self.freed.notified();
            let now = Instant::now();
            let opens_at = self.try_admit(&costs, &mut published, now);
            if opens_at <= now || !holds_claim() {
                return Admitted { to: self.clone(), costs };
            }
            tokio::select! {
                Ok(()) = published.changed() => {}
                () = freed => {}
                () = tokio::time::sleep_until(opens_at.min(now + CHECK_EVERY)) => {}
            }
        }
    }

    /// Admits the batch if all its shards have room. Returns the time to retry, which is `now` or
    /// earlier if the batch was admitted.
    fn try_admit(
        &self,
        costs: &Costs,
        published: &mut watch::Receiver<PublishedOffsets>,
        now: Instant,
    ) -> Instant {
        let mut backlogs = self.backlogs.lock();
        for (shard, position) in published.borrow_and_update().iter() {
            if let Some(backlog) = backlogs.get_mut(shard) {
                backlog.advance(*position, now);
            }
        }
        let opens_at =
            |shard| backlogs.entry(shard).or_insert_with(|| Backlog::new(now)).opens_at();
        let opens_at = costs.keys().copied().map(opens_at).max().flatten().unwrap_or(now);
        if opens_at <= now {
            for (shard, cost) in costs {
                let Some(backlog) = backlogs.get_mut(shard) else { continue };
                if !backlog.has_room() {
                    backlog.report_stall(*shard);
                }
                backlog.admit(*cost, now);
            }
        }
        opens_at
    }
}

/// A permit to append a batch. The batch counts towards the backlog until it is published or, if it
/// is never appended, until the permit is dropped.
pub struct Admitted {
    to: Arc<Backpressure>,
    costs: Costs,
}

impl Admitted {
    /// Records that the batch has been appended.
    pub fn appended(mut self, places: &[Appended]) {
        let now = Instant::now();
        let mut backlogs = self.to.backlogs.lock();
        for (shard, cost) in std::mem::take(&mut self.costs) {
            let places = places.iter().filter(|at| at.partition == shard);
            let end = places.map(|at| at.offset.0 + 1).max().unwrap_or(0);
            if let Some(backlog) = backlogs.get_mut(&shard) {
                backlog.appended(Waiting { end, cost, since: now });
            }
        }
    }
}

impl Drop for Admitted {
    fn drop(&mut self) {
        let mut backlogs = self.to.backlogs.lock();
        for (shard, cost) in &self.costs {
            if let Some(backlog) = backlogs.get_mut(shard) {
                backlog.sending -= cost;
            }
        }
        self.to.freed.notify_waiters();
    }
}

/// The backlog of import records in one shard. The caller supplies the current time.
#[derive(Debug)]
struct Backlog {
    /// Maximum backlog, in bytes.
    limit: usize,
    /// Bytes admitted but not yet acknowledged.
    sending: usize,
    /// Batches appended but not yet published.
    waiting: VecDeque<Waiting>,
    waiting_bytes: usize,
    position: u64,
    /// When the indexer last published, or when the backlog became non-empty.
    last_progress: Instant,
    /// Whether the limit has delayed an import since it was last adjusted.
    is_short: bool,
    /// Whether a stall warning has been logged.
    is_reported: bool,
}

/// The part of a batch that belongs to this shard.
#[derive(Debug, Clone, Copy)]
struct Waiting {
    end: u64,
    cost: usize,
    since: Instant,
}

impl Backlog {
    fn new(now: Instant) -> Self {
        Self {
            limit: MIN_LIMIT,
            sending: 0,
            waiting: VecDeque::new(),
            waiting_bytes: 0,
            position: 0,
            last_progress: now,
            is_short: false,
            is_reported: false,
        }
    }

    fn has_room(&self) -> bool {
        self.sending + self.waiting_bytes < self.limit
    }

    /// Returns when another batch may be appended, or `None` if there is room now.
    fn opens_at(&mut self) -> Option<Instant> {
        self.is_short |= !self.has_room();
        (!self.has_room()).then(|| self.last_progress + STALLED)
    }

    fn admit(&mut self, cost: usize, now: Instant) {
        if !self.has_room() {
            self.last_progress = now + TRICKLE - STALLED; // delays the next batch by `TRICKLE`
        } else if self.sending + self.waiting_bytes == 0 {
            self.last_progress = now;
        }
        self.sending += cost;
    }

    fn report_stall(&mut self, shard: ShardId) {
        metrics::counter!("ax_ingest_stalled_appends_total").increment(1);
        if !std::mem::replace(&mut self.is_reported, true) {
            tracing::warn!(%shard, "the shard is not publishing; imports are throttled until it resumes");
        }
    }

    fn appended(&mut self, batch: Waiting) {
        self.sending -= batch.cost;
        if batch.end > self.position {
            self.waiting.push_back(batch);
            self.waiting_bytes += batch.cost;
        }
    }

    /// Records that the indexer has published up to `position`.
    fn advance(&mut self, position: u64, now: Instant) {
        if position == self.position {
            return;
        }
        if position < self.position {
            // The stream lost records, so the waiting batches are gone or have different offsets.
            self.waiting.clear();
            self.waiting_bytes = 0;
        }
        (self.position, self.last_progress, self.is_reported) = (position, now, false);
        let mut oldest = None;
        while let Some(batch) = self.waiting.pop_front_if(|batch| batch.end <= position) {
            self.waiting_bytes -= batch.cost;
            oldest.get_or_insert(batch.since);
        }
        if let Some(since) = oldest {
            self.adapt(now - since);
        }
    }

    /// Adjusts the limit based on how long a batch waited. The limit only grows if it has delayed
    /// an import.
    fn adapt(&mut self, waited: Duration) {
        let fits = TARGET.as_secs_f64() / waited.as_secs_f64().max(1e-3);
        let most = if std::mem::take(&mut self.is_short) { 2.0 } else { 1.0 };
        let limit = self.limit as f64 * fits.clamp(0.5, most);
        self.limit = (limit as usize).clamp(MIN_LIMIT, MAX_LIMIT);
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    const BATCH: usize = 256 << 10;

    /// Simulates an import and an indexer of this speed, which needs the time `each` for each publication besides.
    /// Returns how long records wait in the end, and the share of the time in which the indexer works on them.
    fn import(bytes_per_second: f64, each: Duration) -> (Duration, f64) {
        let start = Instant::now();
        let (mut now, mut end, mut done) = (start, 0, 0);
        let mut backlog = Backlog::new(now);
        let mut took = Duration::ZERO;
        for _ in 0..100 {
            while backlog.opens_at().is_none() {
                end += 1;
                backlog.admit(BATCH, now);
                backlog.appended(Waiting { end, cost: BATCH, since: now });
            }
            done += backlog.waiting_bytes;
            took = each + Duration::from_secs_f64(backlog.waiting_bytes as f64 / bytes_per_second);
            now += took;
            backlog.advance(end, now);
        }
        (took, done as f64 / bytes_per_second / (now - start).as_secs_f64())
    }

    #[test]
    fn what_waits_follows_the_indexer() {
        for (mib_per_second, each_ms) in [(5, 20), (5, 100), (20, 50), (40, 5)] {
            let speed = f64::from(mib_per_second << 20);
            let (took, busy) = import(speed, Duration::from_millis(each_ms));
            let about = TARGET.mul_f64(0.6)..TARGET.mul_f64(1.5);
            assert!(about.contains(&took), "{mib_per_second} MiB/s: {took:?}");
            assert!(busy > 0.7, "{mib_per_second} MiB/s: {busy}");
        }
    }

    #[test]
    fn a_shard_that_stands_still_gets_a_batch_now_and_then() {
        let start = Instant::now();
        let mut backlog = Backlog::new(start);
        backlog.admit(MIN_LIMIT, start);
        backlog.appended(Waiting { end: 9, cost: MIN_LIMIT, since: start });
        assert_eq!(backlog.opens_at(), Some(start + STALLED));
        backlog.admit(BATCH, start + STALLED);
        assert_eq!(backlog.opens_at(), Some(start + STALLED + TRICKLE));
        backlog.advance(9, start + STALLED);
        assert_eq!(backlog.opens_at(), None, "it moves again");
    }

    #[tokio::test]
    async fn what_is_not_appended_makes_room() {
        let (_sender, published) = watch::channel(PublishedOffsets::new());
        let backpressure = Arc::new(Backpressure::new(published));
        let ours: ClaimCheck = Arc::new(|| true);
        let costs = || Costs::from([(ShardId(1), MIN_LIMIT)]);
        let first = backpressure.admit(costs(), &ours).await;
        let mut second = std::pin::pin!(backpressure.admit(costs(), &ours));
        assert!(futures::poll!(&mut second).is_pending());
        drop(first);
        second.await;
    }
}
