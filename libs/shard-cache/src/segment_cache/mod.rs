//! Caches segments on the local disk: whole if they fit, and otherwise in parts. Everything is
//! verified before use. `on_demand` decides between the two.

mod checksums;
mod directory;
mod error;
mod lru;
mod on_demand;
mod open_segment;
mod partial;
#[cfg(test)]
mod tests;

pub use error::CacheError;
pub use open_segment::OpenSegment;
pub(crate) use partial::PartialFile;

use ax_engine::Segment;
use ax_model::{Generation, SegmentEntry, SegmentId, ShardId};
use ax_store::{
    LocalSegmentSources, ShardStore, StoreError, local_folder, matches_entry, may_have_frame_table,
};
use ax_telemetry::blocking;
use checksums::CheckedFile;
use error::disk;
use lru::{CacheEntry, to_evict};
use parking_lot::Mutex;
use partial::FrameBudget;
use std::{
    collections::{HashMap, HashSet},
    fs, io,
    path::{Path, PathBuf},
    sync::{Arc, Weak, atomic::Ordering::Relaxed},
    time::{Duration, Instant},
};
use tokio::sync::Semaphore;

/// Maximum number of partial files that are completed at a time. At most half of the cores are used.
const MAX_FILLS: usize = 8;
/// How long after startup the default limit for closed shards is suspended. The files of the
/// previous run must survive until their shards are opened.
const STARTUP_GRACE: Duration = Duration::from_secs(600);

#[derive(Debug, Clone, PartialEq, Eq, Hash, PartialOrd, Ord)]
struct Key {
    generation: Generation,
    shard: ShardId,
    id: SegmentId,
}

/// A whole segment on the disk.
struct Cached {
    num_bytes: u64,
    last_used: u64,
    open: Weak<OpenSegment>,
}

#[derive(Default)]
struct State {
    /// The segments that are being opened, whose files must not be evicted after they are verified.
    opening: Vec<Weak<Key>>,
    cached: HashMap<Key, Cached>,
    /// The segments that are read on demand.
    partial: Vec<Weak<OpenSegment>>,
    num_openings: u64,
    /// The size of the large segments that are being downloaded.
    reserved_bytes: u64,
    /// The maximum size of the cache, as last measured.
    limit: u64,
    /// Since when the open shards have not fitted in `limit`.
    over_limit_since: Option<Instant>,
}

/// A size-bounded directory of segments. Replaced segments are deleted as soon as no search uses
/// them. The limit can be exceeded only by data that cannot be evicted: open segments that must be
/// whole, the tables of the other open segments, and the ranges that searches are reading.
///
/// The segments of one shard must not be opened concurrently. [`crate::shards::Shards`] ensures
/// this.
pub struct SegmentCache {
    dir: PathBuf,
    configured_bytes: Option<u64>,
    /// The size above which segments of closed shards are evicted.
    max_bytes: u64,
    started: Instant,
    /// The interval between refreshes of a shard.
    poll: Duration,
    frames: Arc<FrameBudget>,
    fills: Semaphore,
    /// Checksums are computed for one segment at a time.
    checksum_turns: Arc<Semaphore>,
    local_sources: LocalSegmentSources,
    state: Mutex<State>,
}

impl SegmentCache {
    /// Opens the cache directory, reusing files from earlier runs. Segments that are available in
    /// `local_sources` are linked instead of downloaded. If `max_bytes` is zero, only the disk
    /// limits open shards, and closed shards are retained up to half of the available space. This
    /// call blocks.
    pub fn open(
        dir: impl Into<PathBuf>,
        max_bytes: u64,
        local_sources: LocalSegmentSources,
        poll: Duration,
    ) -> Result<Self, CacheError> {
        let dir = dir.into();
        fs::create_dir_all(&dir).map_err(disk(&dir))?;
        let unopened =
            |(key, num_bytes)| (key, Cached { num_bytes, last_used: 0, open: Weak::new() });
        let cached = directory::scan(&dir)?.into_iter().map(unopened).collect();
        let num_cores = std::thread::available_parallelism().map_or(1, usize::from);
        let mut cache = Self {
            dir,
            configured_bytes: (max_bytes > 0).then_some(max_bytes),
            max_bytes,
            started: Instant::now(),
            poll,
            frames: Arc::new(FrameBudget::new()),
            fills: Semaphore::new((num_cores / 2).clamp(1, MAX_FILLS)),
            checksum_turns: Arc::new(Semaphore::new(1)),
            local_sources,
            state: Mutex::new(State { cached, limit: u64::MAX, ..State::default() }),
        };
        if max_bytes == 0 {
            cache.max_bytes = directory::free_bytes(&cache.dir)? / 2 + cache.num_bytes() / 2;
        }
        cache.evict();
        Ok(cache)
    }

    /// Opens the segment for `entry`, from the cached file if it is intact. `is_urgent` means that
    /// the shard has no view to serve queries in the meantime.
    pub async fn get(
        &self,
        store: &ShardStore,
        entry: &SegmentEntry,
        is_urgent: bool,
    ) -> Result<Arc<OpenSegment>, CacheError> {
        let key =
            Key { generation: store.generation(), shard: store.shard(), id: entry.id.clone() };
        let open = match self.find_open(&key) {
            Some(open) if !open.needs_reopening() => return Ok(open),
            Some(open) if open.partial.is_none() => {
                // The whole file still works, so a failure must not stop the shard's updates.
                self.open_in_parts(store, key, entry).await.unwrap_or_else(|error| {
                    tracing::warn!(path = ?open.path, %error, "cannot switch a segment to reading on demand");
                    open.needs_reopening.store(false, Relaxed);
                    open
                })
            }
            _ => self.load(store, key, entry, is_urgent).await?,
        };
        self.evict();
        Ok(open)
    }

    async fn load(
        &self,
        store: &ShardStore,
        key: Key,
        entry: &SegmentEntry,
        is_urgent: bool,
    ) -> Result<Arc<OpenSegment>, CacheError> {
        let path = self.segment_path(&key);
        let pin = Arc::new(key.clone());
        {
            let opening = &mut self.state.lock().opening;
            opening.retain(|other| other.strong_count() > 0);
            opening.push(Arc::downgrade(&pin));
        }
        if let Some(open) = self.open_checked(&key, entry).await? {
            return Ok(open);
        }
        if self.is_intact(&path, entry).await? {
            return self.open_whole(key, entry, false).await;
        }
        if !may_have_frame_table(entry) {
            self.fetch(store, entry, &path).await?;
            return self.open_whole(key, entry, true).await;
        }
        let reservation = self.reserve(entry);
        let is_local = || self.local_sources.find(key.generation, key.shard, entry).is_some();
        if let Some(_reservation) = reservation.filter(|_| !is_urgent || is_local()) {
            match self.fetch(store, entry, &path).await {
                Ok(()) => return self.open_whole(key, entry, false).await,
                Err(CacheError::Store(StoreError::Full { .. })) => {}
                Err(error) => return Err(error),
            }
        }
        self.open_in_parts(store, key, entry).await
    }

    /// Opens a segment for reading on demand, and deletes its whole file. Falls back to the whole
    /// file if the segment cannot be read in parts.
    async fn open_in_parts(
        &self,
        store: &ShardStore,
        key: Key,
        entry: &SegmentEntry,
    ) -> Result<Arc<OpenSegment>, CacheError> {
        let path = self.segment_path(&key);
        if let Some(open) = self.open_partial(store, &key, entry).await? {
            self.remove(&key).await;
            return Ok(open);
        }
        if !self.is_intact(&path, entry).await? {
            self.fetch(store, entry, &path).await?;
        }
        self.open_whole(key, entry, true).await
    }

    async fn open_whole(
        &self,
        key: Key,
        entry: &SegmentEntry,
        must_be_whole: bool,
    ) -> Result<Arc<OpenSegment>, CacheError> {
        let path = self.segment_path(&key);
        let file = path.clone();
        let segment = blocking(move || Segment::open(&file)).await??;
        let mut open = OpenSegment::new(segment, key, entry.clone(), path);
        open.must_be_whole |= must_be_whole;
        let open = Arc::new(open);
        self.note(&open);
        self.write_checksums(&open);
        Ok(open)
    }

    /// Opens a file that has checksums, and verifies only its tables. Returns `None` if the file must be verified as
    /// a whole instead.
    async fn open_checked(
        &self,
        key: &Key,
        entry: &SegmentEntry,
    ) -> Result<Option<Arc<OpenSegment>>, CacheError> {
        let (key, entry, path) = (key.clone(), entry.clone(), self.segment_path(key));
        let opened = blocking(move || {
            let file = Arc::new(CheckedFile::open(&path, &entry)?);
            let segment = Segment::open_on_demand(&path, file.clone()).ok()?;
            let mut open = OpenSegment::new(segment, key, entry, path);
            open.checked = Some(file);
            Some(Arc::new(open))
        });
        Ok(opened.await?.inspect(|open| self.note(open)))
    }

    /// Writes a segment's checksums in the background, for the next start.
    fn write_checksums(&self, open: &Arc<OpenSegment>) {
        if open.entry.num_bytes < checksums::MIN_SEGMENT_BYTES {
            return;
        }
        let (turns, open) = (self.checksum_turns.clone(), Arc::downgrade(open));
        tokio::spawn(async move {
            let _turn = turns.acquire().await;
            let Some((path, entry)) =
                open.upgrade().map(|open| (open.path.clone(), open.entry.clone()))
            else {
                return;
            };
            if let Ok(Err(error)) = blocking(move || checksums::write(&path, &entry)).await {
                tracing::debug!(%error, "cannot write a segment's checksums; the next start will verify all of it");
            }
        });
    }

    /// Checks whether all `entries` have cached files of the right length. Contents are not
    /// verified.
    pub fn has_all(&self, store: &ShardStore, entries: &[SegmentEntry]) -> bool {
        entries.iter().all(|entry| self.cached_path(store, entry).is_some())
    }

    /// Returns the path of a cached segment, if it exists and has the right length. Contents are
    /// not verified.
    pub fn cached_path(&self, store: &ShardStore, entry: &SegmentEntry) -> Option<PathBuf> {
        let (generation, shard) = (store.generation(), store.shard());
        let path = self.segment_path(&Key { generation, shard, id: entry.id.clone() });
        fs::metadata(&path).is_ok_and(|facts| facts.len() == entry.num_bytes).then_some(path)
    }

    /// Marks `open` as corrupt, so that the next caller reopens and fully verifies the segment.
    pub fn mark_damaged(&self, open: &Arc<OpenSegment>) {
        checksums::remove(&open.path);
        open.needs_reopening.fetch_or(open.partial.is_some(), Relaxed);
        if let Some(cached) = self.state.lock().cached.get_mut(&open.key)
            && std::ptr::eq(cached.open.as_ptr(), Arc::as_ptr(open))
        {
            cached.open = Weak::new();
        }
    }

    /// Returns the cache size on disk, including segments in use.
    pub fn num_bytes(&self) -> u64 {
        self.state.lock().whole_bytes() + self.frames.num_bytes()
    }

    /// Deletes every cached segment that is not in use, and returns the remaining files. This call
    /// blocks.
    pub fn erase_unused(&self) -> Result<Vec<PathBuf>, CacheError> {
        let mut state = self.state.lock();
        let unused = state.cached.iter().filter(|(_, cached)| cached.open.strong_count() == 0);
        for key in unused.map(|(key, _)| key.clone()).collect::<Vec<_>>() {
            let path = self.segment_path(&key);
            checksums::remove(&path);
            match fs::remove_file(&path) {
                Err(error) if error.kind() != io::ErrorKind::NotFound => {
                    return Err(disk(&path)(error));
                }
                _ => state.cached.remove(&key),
            };
        }
        let partial = state.partial_segments().map(|open| open.path.clone());
        Ok(state.cached.keys().map(|key| self.segment_path(key)).chain(partial).collect())
    }

    /// Deletes the shard's segments that are neither in use nor among `current`, the segments of
    /// its newest manifest.
    pub async fn remove_replaced(&self, store: &ShardStore, current: &[SegmentEntry]) {
        let current: HashSet<_> = current.iter().map(|entry| &entry.id).collect();
        let is_of_shard =
            |key: &Key| (key.generation, key.shard) == (store.generation(), store.shard());
        let replaced: Vec<Key> = {
            let mut state = self.state.lock();
            state.partial.retain(|open| open.strong_count() > 0);
            let cached = || state.cached.iter().filter(|(key, _)| is_of_shard(key));
            let whole = cached().filter_map(|(_, cached)| cached.open.upgrade());
            for open in whole.chain(state.partial_segments().filter(|open| is_of_shard(&open.key)))
            {
                open.is_replaced.store(!current.contains(&open.key.id), Relaxed);
            }
            let unused = cached().filter(|(_, cached)| cached.open.strong_count() == 0);
            unused.map(|(key, _)| key.clone()).filter(|key| !current.contains(&key.id)).collect()
        };
        for key in replaced {
            self.remove(&key).await;
        }
    }

    /// Deletes the segments of generations that have been dropped.
    pub async fn remove_generations(&self, dropped: &[Generation]) {
        let is_dropped = |key: &&Key| dropped.contains(&key.generation);
        let keys: Vec<Key> = self.state.lock().cached.keys().filter(is_dropped).cloned().collect();
        for key in keys {
            self.remove(&key).await;
        }
    }

    /// Deletes a whole segment. Searches that have mapped it can still read it.
    async fn remove(&self, key: &Key) {
        // Forget the file only once it is gone, so that a purge cannot overlook it.
        let path = self.segment_path(key);
        checksums::remove(&path);
        match tokio::fs::remove_file(&path).await {
            Err(error) if error.kind() != io::ErrorKind::NotFound => {
                tracing::warn!(?path, %error, "cannot remove a replaced segment");
            }
            _ => drop(self.state.lock().cached.remove(key)),
        }
        metrics::gauge!("ax_query_cache_bytes").set(self.num_bytes() as f64);
    }

    fn find_open(&self, key: &Key) -> Option<Arc<OpenSegment>> {
        let mut state = self.state.lock();
        state.num_openings += 1;
        let last_used = state.num_openings;
        let whole = state.cached.get_mut(key).and_then(|cached| {
            cached.last_used = last_used;
            cached.open.upgrade()
        });
        whole.or_else(|| state.partial_segments().filter(|open| open.key == *key).last())
    }

    /// Checks whether the file exists and matches the manifest. A corrupt file is deleted, so that
    /// it is downloaded again and never served.
    async fn is_intact(&self, path: &Path, entry: &SegmentEntry) -> Result<bool, CacheError> {
        let (path, entry) = (path.to_owned(), entry.clone());
        blocking(move || match matches_entry(&path, &entry) {
            Ok(true) => Ok(true),
            Ok(false) => {
                metrics::counter!("ax_query_cache_corrupt_total").increment(1);
                tracing::warn!(?path, "a cached segment is corrupt; downloading it again");
                fs::remove_file(&path).map_err(disk(&path))?;
                Ok(false)
            }
            Err(error) if error.kind() == io::ErrorKind::NotFound => Ok(false),
            Err(error) => Err(disk(&path)(error)),
        })
        .await?
    }

    async fn fetch(
        &self,
        store: &ShardStore,
        entry: &SegmentEntry,
        path: &Path,
    ) -> Result<(), CacheError> {
        metrics::counter!("ax_query_cache_misses_total").increment(1);
        directory::create_parent(path)?;
        match store.obtain_segment(entry, path, &self.local_sources).await {
            Err(StoreError::Full { .. }) => {
                tracing::warn!("the disk is full; emptying the segment cache");
                self.evict_to(0);
                Ok(store.fetch_segment(entry, path).await?)
            }
            result => Ok(result?),
        }
    }

    fn note(&self, open: &Arc<OpenSegment>) {
        let mut state = self.state.lock();
        state.num_openings += 1;
        let last_used = state.num_openings;
        let num_bytes = open.entry.num_bytes;
        let cached = Cached { num_bytes, last_used, open: Arc::downgrade(open) };
        state.cached.insert(open.key.clone(), cached);
    }

    /// Evicts unused segments until the cache fits its budget, and gives the rest to partial files.
    fn evict(&self) {
        let (limit, reserved, partial_bytes) = {
            let state = self.state.lock();
            let growing = state.partial_segments().filter(|open| !open.needs_reopening());
            let partial_bytes: u64 = growing.map(|open| open.entry.num_bytes).sum();
            (state.limit, state.reserved_bytes, partial_bytes)
        };
        let is_starting = self.configured_bytes.is_none() && self.started.elapsed() < STARTUP_GRACE;
        let retained = if is_starting { limit } else { self.max_bytes.min(limit) };
        self.evict_to(retained.saturating_sub(reserved + partial_bytes));
        let whole_bytes = self.state.lock().whole_bytes();
        // Frames need some room even if whole segments that cannot be evicted take all of it.
        self.frames.set_max_bytes(limit.saturating_sub(whole_bytes + reserved).max(limit / 4));
        metrics::gauge!("ax_query_cache_bytes").set(self.num_bytes() as f64);
    }

    fn evict_to(&self, max_bytes: u64) {
        let mut state = self.state.lock();
        if state.whole_bytes() <= max_bytes {
            return;
        }
        let opening: HashSet<_> = state.opening.iter().filter_map(Weak::upgrade).collect();
        let uses = state.cached.iter().map(|(key, cached)| {
            let pinned = cached.open.strong_count() > 0 || opening.contains(key);
            (
                key.clone(),
                CacheEntry { num_bytes: cached.num_bytes, last_used: cached.last_used, pinned },
            )
        });
        for key in to_evict(&uses.collect(), max_bytes) {
            let path = self.segment_path(&key);
            checksums::remove(&path);
            match fs::remove_file(&path) {
                Ok(()) => metrics::counter!("ax_query_cache_evictions_total").increment(1),
                Err(error) => tracing::warn!(?path, %error, "cannot remove a cached segment"),
            }
            state.cached.remove(&key);
        }
    }

    fn segment_path(&self, key: &Key) -> PathBuf {
        let Key { generation, shard, id } = key;
        local_folder(&self.dir, *generation, *shard).join(format!("{id}.seg"))
    }
}

impl State {
    fn whole_bytes(&self) -> u64 {
        self.cached.values().map(|cached| cached.num_bytes).sum()
    }
}
