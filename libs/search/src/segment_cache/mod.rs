//! Caches segments on the local disk. They are fetched when first needed, and verified before use.

mod lru;

use ax_engine::Segment;
use ax_model::{Code, Fault, Generation, SegmentEntry, SegmentId, ShardId};
use ax_store::{LocalSegmentSources, ShardStore, StoreError, has_bytes_of, local_folder};
use ax_telemetry::{Panicked, blocking};
use lru::{CacheEntry, to_evict};
use parking_lot::Mutex;
use std::{
    collections::HashMap,
    fs, io,
    path::{Path, PathBuf},
    sync::{Arc, Weak},
};

/// Why a segment cannot be opened.
#[derive(Debug, thiserror::Error)]
pub enum CacheError {
    /// The store cannot provide it.
    #[error(transparent)]
    Store(#[from] StoreError),
    /// Its bytes match the manifest, but are not a segment.
    #[error(transparent)]
    Engine(#[from] ax_engine::EngineError),
    /// The cache's folder cannot be used.
    #[error("the segment cache at {path:?} failed: {source}")]
    Disk {
        /// What could not be read or written.
        path: PathBuf,
        /// The system's error.
        source: io::Error,
    },
    /// The task that opened it panicked.
    #[error(transparent)]
    Panicked(#[from] Fault),
}

impl From<Panicked> for CacheError {
    fn from(panic: Panicked) -> Self {
        Self::Panicked(panic.into())
    }
}

impl CacheError {
    /// True when the segment is gone from the store, since a newer manifest does not name it.
    pub fn is_gone(&self) -> bool {
        matches!(self, Self::Store(StoreError::NotFound { .. }))
    }

    /// The stable code.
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

/// A segment in use. Its file is not evicted before this is dropped.
#[derive(Debug)]
pub struct OpenSegment {
    segment: Arc<Segment>,
    key: Key,
    entry: SegmentEntry,
    path: PathBuf,
}

impl OpenSegment {
    /// The segment itself.
    pub fn segment(&self) -> &Arc<Segment> {
        &self.segment
    }

    /// Its entry in the manifest.
    pub fn entry(&self) -> &SegmentEntry {
        &self.entry
    }

    /// Its file.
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

/// A folder of segments, bounded in bytes. Segments in use stay even beyond the bound.
///
/// Only one caller at a time opens the segments of one shard: [`crate::shards::Shards`] ensures that.
pub struct SegmentCache {
    dir: PathBuf,
    max_bytes: u64,
    local_sources: LocalSegmentSources,
    state: Mutex<State>,
}

impl SegmentCache {
    /// Opens the folder with the files that an earlier process left there. Segments that `local_sources`
    /// have are linked instead of fetched. Blocks.
    pub fn open(
        dir: impl Into<PathBuf>,
        max_bytes: u64,
        local_sources: LocalSegmentSources,
    ) -> Result<Self, CacheError> {
        let dir = dir.into();
        let cache = Self { dir, max_bytes, local_sources, state: Mutex::default() };
        fs::create_dir_all(&cache.dir).map_err(disk(&cache.dir))?;
        cache.load_files()?;
        cache.evict();
        Ok(cache)
    }

    /// Opens the segment of `entry`, from the disk if its bytes match, else from the store.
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
        let path = self.path_of(&key);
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

    /// True when all of `entries` have files of the right length here. Bytes are not checked.
    pub fn has_all(&self, store: &ShardStore, entries: &[SegmentEntry]) -> bool {
        entries.iter().all(|entry| self.file_of(store, entry).is_some())
    }

    /// The file of a segment, if it is here and has the right length. Bytes are not checked.
    pub fn file_of(&self, store: &ShardStore, entry: &SegmentEntry) -> Option<PathBuf> {
        let (generation, shard) = (store.generation(), store.shard());
        let path = self.path_of(&Key { generation, shard, id: entry.id.clone() });
        fs::metadata(&path).is_ok_and(|facts| facts.len() == entry.num_bytes).then_some(path)
    }

    /// Marks `open` as damaged: the next caller gets the segment opened again, with every byte checked.
    pub fn mark_damaged(&self, open: &Arc<OpenSegment>) {
        if let Some(cached) = self.state.lock().cached.get_mut(&open.key)
            && std::ptr::eq(cached.open.as_ptr(), Arc::as_ptr(open))
        {
            cached.open = Weak::new();
        }
    }

    /// Bytes on disk, including segments in use.
    pub fn num_bytes(&self) -> u64 {
        self.state.lock().cached.values().map(|cached| cached.num_bytes).sum()
    }

    /// Deletes every cached segment that is not in use, and returns the files that stay. Blocks.
    pub fn erase_unused(&self) -> Result<Vec<PathBuf>, CacheError> {
        let mut state = self.state.lock();
        let unused = state.cached.iter().filter(|(_, cached)| cached.open.strong_count() == 0);
        for key in unused.map(|(key, _)| key.clone()).collect::<Vec<_>>() {
            let path = self.path_of(&key);
            match fs::remove_file(&path) {
                Err(error) if error.kind() != io::ErrorKind::NotFound => {
                    return Err(disk(&path)(error));
                }
                _ => state.cached.remove(&key),
            };
        }
        Ok(state.cached.keys().map(|key| self.path_of(key)).collect())
    }

    fn find_open(&self, key: &Key) -> Option<Arc<OpenSegment>> {
        let mut state = self.state.lock();
        state.num_openings += 1;
        let last_used = state.num_openings;
        let cached = state.cached.get_mut(key)?;
        cached.last_used = last_used;
        cached.open.upgrade()
    }

    /// True when the file is there with the right bytes. A damaged file is removed, so that it is
    /// fetched again and never served.
    async fn is_intact(&self, path: &Path, entry: &SegmentEntry) -> Result<bool, CacheError> {
        let (path, entry) = (path.to_owned(), entry.clone());
        blocking(move || match has_bytes_of(&path, &entry) {
            Ok(true) => Ok(true),
            Ok(false) if ax_planted::bug("disk-trusted") => Ok(true),
            Ok(false) => {
                metrics::counter!("ax_query_cache_corrupt_total").increment(1);
                tracing::warn!(?path, "a cached segment is damaged; fetching it again");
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

    /// Removes unused segments until the rest fits the budget.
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
            let path = self.path_of(&key);
            match fs::remove_file(&path) {
                Ok(()) => metrics::counter!("ax_query_cache_evictions_total").increment(1),
                Err(error) => tracing::warn!(?path, %error, "cannot remove a cached segment"),
            }
            state.cached.remove(&key);
        }
    }

    fn path_of(&self, key: &Key) -> PathBuf {
        let Key { generation, shard, id } = key;
        local_folder(&self.dir, *generation, *shard).join(format!("{id}.seg"))
    }

    /// Lists the files that are there, and removes incomplete ones. Bytes are checked when a file is opened.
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

/// Folders named by `letter` and a number.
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
