//! Caches segments on the local disk. Segments are downloaded on demand and verified before use.

mod lru;

use ax_engine::Segment;
use ax_model::{Code, CodedError, Generation, SegmentEntry, SegmentId, ShardId};
use ax_store::{LocalSegmentSources, ShardStore, StoreError, local_folder, matches_entry};
use ax_telemetry::{Panicked, blocking};
use lru::{CacheEntry, to_evict};
use parking_lot::Mutex;
use std::{
    collections::{HashMap, HashSet},
    fs, io,
    path::{Path, PathBuf},
    sync::{Arc, Weak},
};

/// An error from opening a segment.
#[derive(Debug, thiserror::Error)]
pub enum CacheError {
    /// The segment cannot be read from the object store.
    #[error(transparent)]
    Store(#[from] StoreError),
    /// The file matches the manifest, but is not a valid segment.
    #[error(transparent)]
    Engine(#[from] ax_engine::EngineError),
    /// The cache directory cannot be read or written.
    #[error("cannot use the segment cache at {path:?}: {source}")]
    Disk {
        /// The path that could not be read or written.
        path: PathBuf,
        /// The underlying I/O error.
        source: io::Error,
    },
    /// The task that was opening the segment panicked.
    #[error(transparent)]
    Panicked(#[from] CodedError),
}

impl From<Panicked> for CacheError {
    fn from(panic: Panicked) -> Self {
        Self::Panicked(panic.into())
    }
}

impl CacheError {
    /// Checks whether the segment was deleted from the store, which happens once newer manifests no
    /// longer refer to it.
    pub fn is_gone(&self) -> bool {
        matches!(self, Self::Store(StoreError::NotFound { .. }))
    }

    /// Returns the stable error code.
    pub fn code(&self) -> Code {
        match self {
            Self::Store(error) => error.code(),
            Self::Engine(error) => error.code(),
            Self::Disk { source, .. } => match source.kind() {
                io::ErrorKind::StorageFull | io::ErrorKind::QuotaExceeded => Code::StoreFull,
                _ => Code::Internal,
            },
            Self::Panicked(fault) => fault.code,
        }
    }
}

#[derive(Debug, Clone, PartialEq, Eq, Hash, PartialOrd, Ord)]
struct Key {
    generation: Generation,
    shard: ShardId,
    id: SegmentId,
}

/// An open segment. Its file cannot be evicted until this value is dropped.
#[derive(Debug)]
pub struct OpenSegment {
    segment: Arc<Segment>,
    key: Key,
    entry: SegmentEntry,
    path: PathBuf,
}

impl OpenSegment {
    /// Returns the segment.
    pub fn segment(&self) -> &Arc<Segment> {
        &self.segment
    }

    /// Returns the segment's manifest entry.
    pub fn entry(&self) -> &SegmentEntry {
        &self.entry
    }

    /// Returns the path of the segment's file.
    pub fn path(&self) -> &Path {
        &self.path
    }
}

struct Cached {
    num_bytes: u64,
    last_used: u64,
    open: Weak<OpenSegment>,
}

#[derive(Default)]
struct State {
    cached: HashMap<Key, Cached>,
    num_openings: u64,
}

/// A size-bounded directory of segments. Segments in use are never evicted, even if the limit is
/// exceeded. Replaced segments are deleted as soon as no search uses them, so the limit applies to
/// shards that this node no longer has open.
///
/// The segments of one shard must not be opened concurrently. [`crate::shards::Shards`] ensures
/// this.
pub struct SegmentCache {
    dir: PathBuf,
    max_bytes: u64,
    local_sources: LocalSegmentSources,
    state: Mutex<State>,
}

impl SegmentCache {
    /// Opens the cache directory, reusing files from earlier runs. Segments that are available in
    /// `local_sources` are linked instead of downloaded. If `max_bytes` is zero, the limit is half
    /// of the disk space that is available to the cache. This call blocks.
    pub fn open(
        dir: impl Into<PathBuf>,
        max_bytes: u64,
        local_sources: LocalSegmentSources,
    ) -> Result<Self, CacheError> {
        let dir = dir.into();
        let mut cache = Self { dir, max_bytes, local_sources, state: Mutex::default() };
        fs::create_dir_all(&cache.dir).map_err(disk(&cache.dir))?;
        cache.load_files()?;
        if max_bytes == 0 {
            let facts = nix::sys::statvfs::statvfs(&cache.dir).map_err(io::Error::from);
            let facts = facts.map_err(disk(&cache.dir))?;
            let free = u128::from(facts.blocks_available()) * u128::from(facts.fragment_size());
            cache.max_bytes =
                u64::try_from(free / 2).unwrap_or(u64::MAX / 2) + cache.num_bytes() / 2;
        }
        cache.evict();
        Ok(cache)
    }

    /// Opens the segment for `entry`. Uses the cached file if it is intact, and downloads the
    /// segment otherwise.
    pub async fn get(
        &self,
        store: &ShardStore,
        entry: &SegmentEntry,
    ) -> Result<Arc<OpenSegment>, CacheError> {
        let key =
            Key { generation: store.generation(), shard: store.shard(), id: entry.id.clone() };
        if let Some(open) = self.find_open(&key) {
            return Ok(open);
        }
        let path = self.segment_path(&key);
        if !self.is_intact(&path, entry).await? {
            self.fetch(store, entry, &path).await?;
        }
        let file = path.clone();
        let segment = blocking(move || Segment::open(&file)).await??;
        let open = Arc::new(OpenSegment { segment, key, entry: entry.clone(), path });
        self.note(&open);
        self.evict();
        Ok(open)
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
        if let Some(cached) = self.state.lock().cached.get_mut(&open.key)
            && std::ptr::eq(cached.open.as_ptr(), Arc::as_ptr(open))
        {
            cached.open = Weak::new();
        }
    }

    /// Returns the cache size on disk, including segments in use.
    pub fn num_bytes(&self) -> u64 {
        self.state.lock().cached.values().map(|cached| cached.num_bytes).sum()
    }

    /// Deletes every cached segment that is not in use, and returns the remaining files. This call
    /// blocks.
    pub fn erase_unused(&self) -> Result<Vec<PathBuf>, CacheError> {
        let mut state = self.state.lock();
        let unused = state.cached.iter().filter(|(_, cached)| cached.open.strong_count() == 0);
        for key in unused.map(|(key, _)| key.clone()).collect::<Vec<_>>() {
            let path = self.segment_path(&key);
            match fs::remove_file(&path) {
                Err(error) if error.kind() != io::ErrorKind::NotFound => {
                    return Err(disk(&path)(error));
                }
                _ => state.cached.remove(&key),
            };
        }
        Ok(state.cached.keys().map(|key| self.segment_path(key)).collect())
    }

    /// Deletes the shard's segments that are neither in use nor among `current`, the segments of
    /// its newest manifest.
    pub async fn remove_replaced(&self, store: &ShardStore, current: &[SegmentEntry]) {
        let current: HashSet<_> = current.iter().map(|entry| &entry.id).collect();
        let is_replaced = |(key, cached): &(&Key, &Cached)| {
            (key.generation, key.shard) == (store.generation(), store.shard())
                && !current.contains(&key.id)
                && cached.open.strong_count() == 0
        };
        let replaced: Vec<Key> = self
            .state
            .lock()
            .cached
            .iter()
            .filter(is_replaced)
            .map(|(key, _)| key.clone())
            .collect();
        for key in replaced {
            // Forget the file only once it is gone, so that a purge cannot overlook it.
            let path = self.segment_path(&key);
            match tokio::fs::remove_file(&path).await {
                Err(error) if error.kind() != io::ErrorKind::NotFound => {
                    tracing::warn!(?path, %error, "cannot remove a replaced segment");
                }
                _ => drop(self.state.lock().cached.remove(&key)),
            }
            metrics::gauge!("ax_query_cache_bytes").set(self.num_bytes() as f64);
        }
    }

    fn find_open(&self, key: &Key) -> Option<Arc<OpenSegment>> {
        let mut state = self.state.lock();
        state.num_openings += 1;
        let last_used = state.num_openings;
        let cached = state.cached.get_mut(key)?;
        cached.last_used = last_used;
        cached.open.upgrade()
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
        if let Some(dir) = path.parent() {
            fs::create_dir_all(dir).map_err(disk(dir))?;
        }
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

    /// Evicts unused segments until the cache fits its budget.
    fn evict(&self) {
        self.evict_to(self.max_bytes);
        metrics::gauge!("ax_query_cache_bytes").set(self.num_bytes() as f64);
    }

    fn evict_to(&self, max_bytes: u64) {
        let mut state = self.state.lock();
        let uses = state.cached.iter().map(|(key, cached)| {
            let pinned = cached.open.strong_count() > 0;
            (
                key.clone(),
                CacheEntry { num_bytes: cached.num_bytes, last_used: cached.last_used, pinned },
            )
        });
        for key in to_evict(&uses.collect(), max_bytes) {
            let path = self.segment_path(&key);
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

    /// Registers existing files and deletes incomplete ones. Contents are verified when a file is
    /// opened.
    fn load_files(&self) -> Result<(), CacheError> {
        let mut state = self.state.lock();
        for (generation, dir) in numbered(&self.dir, 'g')? {
            for (shard, dir) in numbered(&dir, 's')? {
                for file in entries(&dir)? {
                    let Some(id) = segment_id(&file) else {
                        fs::remove_file(&file).map_err(disk(&file))?; // an incomplete download
                        continue;
                    };
                    let num_bytes = fs::metadata(&file).map_err(disk(&file))?.len();
                    let key = Key { generation: Generation(generation), shard: ShardId(shard), id };
                    state.cached.insert(key, Cached { num_bytes, last_used: 0, open: Weak::new() });
                }
            }
        }
        Ok(())
    }
}

/// Lists the subdirectories whose names are `letter` followed by a number.
fn numbered(dir: &Path, letter: char) -> Result<Vec<(u32, PathBuf)>, CacheError> {
    let number = |path: &PathBuf| {
        path.file_name()?.to_str()?.strip_prefix(letter)?.parse().ok().filter(|_| path.is_dir())
    };
    Ok(entries(dir)?.into_iter().filter_map(|path| Some((number(&path)?, path))).collect())
}

fn entries(dir: &Path) -> Result<Vec<PathBuf>, CacheError> {
    let read = fs::read_dir(dir).map_err(disk(dir))?;
    read.map(|entry| Ok(entry.map_err(disk(dir))?.path())).collect()
}

fn segment_id(path: &Path) -> Option<SegmentId> {
    let id = path.file_name()?.to_str()?.strip_suffix(".seg")?;
    Some(SegmentId(id.to_owned()))
}

fn disk(path: &Path) -> impl FnOnce(io::Error) -> CacheError {
    let path = path.to_owned();
    move |source| CacheError::Disk { path, source }
}
