//! Decides which segments are downloaded whole, and which are read on demand.
//!
//! | situation | a large segment is |
//! |---|---|
//! | its shard is being opened, so queries are waiting | read on demand, and completed in the background |
//! | it is new in an open shard, and fits | downloaded, while the previous view serves queries |
//! | the open shards do not fit in the cache | read on demand |
//!
//! A segment changes from one kind to the other by being opened again at its shard's next refresh.
//! Small segments, and segments without a frame table, are always downloaded whole.

use super::{CacheError, Cached, Key, OpenSegment, SegmentCache, State, partial::PartialFile};
use ax_engine::Segment;
use ax_model::SegmentEntry;
use ax_store::{ShardStore, StoreError, may_have_frame_table};
use ax_telemetry::{blocking, try_blocking};
use std::{
    cmp::Reverse,
    collections::HashMap,
    sync::{Arc, Weak, atomic::Ordering::Relaxed},
    time::{Duration, Instant},
};
use tokio::runtime::Handle;
use uuid::Uuid;

/// Percentage of the available disk space that open shards may use. It leaves more free than the
/// `AxDiskFilling` alert requires.
const DISK_PERCENT: u64 = 80;
/// Number of polls for which the open shards must exceed the limit before whole segments are given
/// up. A merge exceeds it briefly, while both its inputs and its output are open.
const POLLS_OVER_LIMIT: u32 = 12;
/// Partial files are completed only if all open shards fit in this percentage of the limit. The
/// margin stops an index near the limit from being downloaded and evicted in turn.
const FILL_PERCENT: u64 = 95;
/// How long the first searches have the network and the CPU to themselves before a fill starts.
const FILL_DELAY: Duration = Duration::from_secs(3);

/// Disk space that is reserved for a download until this value is dropped.
pub(super) struct Reservation<'a>(&'a SegmentCache, u64);

impl Drop for Reservation<'_> {
    fn drop(&mut self) {
        self.0.state.lock().reserved_bytes -= self.1;
    }
}

impl SegmentCache {
    /// Reserves space for a whole segment. Returns `None` if it does not fit.
    pub(super) fn reserve(&self, entry: &SegmentEntry) -> Option<Reservation<'_>> {
        let limit = self.measure_limit();
        let mut state = self.state.lock();
        if state.wanted_bytes() + state.reserved_bytes + entry.num_bytes > limit {
            return None;
        }
        state.reserved_bytes += entry.num_bytes;
        drop(state);
        self.evict();
        Some(Reservation(self, entry.num_bytes))
    }

    /// Opens a segment for reading on demand. Returns `None` if it can only be downloaded whole.
    pub(super) async fn open_partial(
        &self,
        store: &ShardStore,
        key: &Key,
        entry: &SegmentEntry,
    ) -> Result<Option<Arc<OpenSegment>>, CacheError> {
        let reader = match store.frame_reader(entry).await {
            Ok(Some(reader)) => reader,
            // If only the frame table is damaged, a download still succeeds.
            Ok(None) | Err(StoreError::SegmentCorrupt { .. }) => return Ok(None),
            Err(error) => return Err(error.into()),
        };
        let extension = format!("{}.partial", Uuid::new_v4().simple());
        let path = self.segment_path(key).with_extension(extension);
        let (budget, runtime) = (self.frames.clone(), Handle::current());
        let opened = try_blocking(move || {
            super::directory::create_parent(&path)?;
            let Some(file) = PartialFile::create(path, reader, budget, runtime)? else {
                return Ok::<_, CacheError>(None);
            };
            Ok(Some((Segment::open_on_demand(file.path(), file.clone())?, file)))
        });
        let Some((segment, file)) = opened.await? else { return Ok(None) };
        let mut open =
            OpenSegment::new(segment, key.clone(), entry.clone(), file.path().to_owned());
        open.partial = Some(file);
        let open = Arc::new(open);
        self.state.lock().partial.push(Arc::downgrade(&open));
        Ok(Some(open))
    }

    /// Adapts the cache to the size of the open shards and of the disk. Call it after each refresh.
    pub async fn rebalance(self: &Arc<Self>) {
        let current = self.state.lock().current();
        if current.iter().any(|open| may_have_frame_table(&open.entry)) {
            let limit = self.measure_limit();
            if self.has_long_been_over(limit) {
                make_room_for_frames(&current, limit);
            } else if self.has_room_to_fill() {
                current.iter().for_each(|open| self.start_filling(open));
            }
            self.evict();
        }
        if self.frames.is_exceeded() {
            let frames = self.frames.clone();
            let _ = blocking(move || frames.trim()).await; // a panic has already been logged
        }
        report_partial(&current);
    }

    /// Updates the gauges that [`Self::rebalance`] maintains, on a node that has no shard to refresh.
    pub(crate) fn update_gauges(&self) {
        let current = self.state.lock().current();
        report_partial(&current);
        metrics::gauge!("ax_query_cache_bytes").set(self.num_bytes() as f64);
    }

    /// Returns the maximum size of the cache, given the space that is available on the disk now.
    pub(super) fn measure_limit(&self) -> u64 {
        let ours = self.num_bytes() + self.state.lock().reserved_bytes;
        let available =
            super::directory::free_bytes(&self.dir).map(|free| free.saturating_add(ours));
        let on_disk = available.map_or(u64::MAX, |bytes| bytes / 100 * DISK_PERCENT);
        let limit = on_disk.min(self.configured_bytes.unwrap_or(u64::MAX));
        self.state.lock().limit = limit;
        limit
    }

    /// Checks whether the open shards have exceeded `limit` for long enough. If so, restarts the wait.
    fn has_long_been_over(&self, limit: u64) -> bool {
        let mut state = self.state.lock();
        let since = state.over_limit_since.take().unwrap_or_else(Instant::now);
        let is_over = state.wanted_bytes() > limit;
        let is_due = is_over && since.elapsed() >= self.poll * POLLS_OVER_LIMIT;
        state.over_limit_since = (is_over && !is_due).then_some(since);
        is_due
    }

    fn has_room_to_fill(&self) -> bool {
        let state = self.state.lock();
        state.wanted_bytes() + state.reserved_bytes <= state.limit / 100 * FILL_PERCENT
    }

    /// Completes a partial file in the background. After a failure, the next refresh tries again.
    fn start_filling(self: &Arc<Self>, open: &Arc<OpenSegment>) {
        if open.partial.is_none() || open.needs_reopening() || open.is_filling.swap(true, Relaxed) {
            return;
        }
        let (cache, weak) = (self.clone(), Arc::downgrade(open));
        tokio::spawn(async move {
            tokio::time::sleep(FILL_DELAY.min(cache.poll)).await;
            let _turn = cache.fills.acquire().await;
            if let Err(error) = cache.fill(&weak).await {
                tracing::warn!(%error, "cannot finish downloading a segment; will retry");
            }
            weak.upgrade().inspect(|open| open.is_filling.store(false, Relaxed));
        });
    }

    async fn fill(self: &Arc<Self>, weak: &Weak<OpenSegment>) -> Result<(), CacheError> {
        let Some(file) = weak.upgrade().and_then(|open| open.partial.clone()) else {
            return Ok(());
        };
        let still_open =
            || weak.upgrade().filter(|segment| segment.is_current() && !segment.needs_reopening());
        file.fill(|| still_open().is_some() && self.has_room_to_fill()).await?;
        let (cache, Some(open)) = (self.clone(), still_open()) else { return Ok(()) };
        try_blocking(move || {
            // Hold the lock, so that a purge sees the file under one of its two names.
            let mut state = cache.state.lock();
            if file.complete(&cache.segment_path(&open.key))? {
                let (num_bytes, last_used) = (open.entry.num_bytes, state.num_openings);
                let cached = Cached { num_bytes, last_used, open: Arc::downgrade(&open) };
                state.cached.insert(open.key.clone(), cached);
                open.needs_reopening.store(true, Relaxed);
            }
            Ok(())
        })
        .await
    }
}

impl State {
    /// Returns the open segments that are read on demand, including replaced ones.
    pub(super) fn partial_segments(&self) -> impl Iterator<Item = Arc<OpenSegment>> {
        self.partial.iter().filter_map(Weak::upgrade)
    }

    /// Returns the segments of the open shards.
    fn current(&self) -> Vec<Arc<OpenSegment>> {
        let whole = self.cached.values().filter_map(|cached| cached.open.upgrade());
        let mut current: Vec<_> = whole.filter(|open| open.is_current()).collect();
        // While a segment is being reopened, it is open twice. This runs several times in each
        // refresh, so it copies only the keys of the few partial segments.
        let is_whole = |key: &Key| {
            let open = self.cached.get(key).and_then(|cached| cached.open.upgrade());
            open.is_some_and(|open| open.is_current())
        };
        let partial =
            self.partial_segments().filter(|open| open.is_current() && !is_whole(&open.key));
        let by_key: HashMap<_, _> = partial.map(|open| (open.key.clone(), open)).collect();
        current.extend(by_key.into_values());
        current
    }

    /// Returns the disk space that the open shards would need if they were fully loaded.
    fn wanted_bytes(&self) -> u64 {
        self.current().iter().map(|open| open.entry.num_bytes).sum()
    }
}

fn report_partial(current: &[Arc<OpenSegment>]) {
    let num_partial = current.iter().filter(|open| open.partial.is_some()).count();
    metrics::gauge!("ax_query_on_demand_segments").set(num_partial as f64);
}

/// Marks the largest whole segments for reading on demand, until the others take at most half of
/// `limit`. Otherwise, the segments that are already read on demand would have no room.
fn make_room_for_frames(current: &[Arc<OpenSegment>], limit: u64) {
    let is_whole = |open: &&Arc<OpenSegment>| open.partial.is_none() && !open.needs_reopening();
    let mut whole: Vec<_> = current.iter().filter(is_whole).collect();
    let mut num_bytes: u64 = whole.iter().map(|open| open.entry.num_bytes).sum();
    whole.sort_by_key(|open| Reverse(open.entry.num_bytes));
    for open in whole.into_iter().filter(|open| !open.must_be_whole) {
        if num_bytes <= limit / 2 {
            break;
        }
        num_bytes -= open.entry.num_bytes;
        open.needs_reopening.store(true, Relaxed);
    }
}
