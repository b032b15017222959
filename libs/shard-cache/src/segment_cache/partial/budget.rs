//! The disk space and the store requests that all partial files of a cache share.
//!
//! Frames are evicted with the CLOCK algorithm, which approximates LRU without a lock on reads.

use super::{MAX_FRAMES_PER_REQUEST, PartialFile, frame_state::Eviction};
use ax_store::SMALL_FRAME_BYTES;
use parking_lot::Mutex;
use std::{
    collections::VecDeque,
    sync::{
        Arc, Weak,
        atomic::{AtomicBool, AtomicU64, AtomicUsize, Ordering::Relaxed},
    },
};
use tokio::sync::{Semaphore, SemaphorePermit};

/// Number of evictable frames that are retained even if the cache is over its limit. Without them,
/// every read would go to the store.
const MIN_FRAMES: usize = 16;
/// Maximum number of frames in running requests, which bounds their memory.
const MAX_FRAMES_IN_FLIGHT: usize = 512;
/// Maximum number of frames that are requested ahead of their use. Requests can only be joined if
/// they are made together, so this allows for a round of candidates in each of several shards.
const MAX_FRAMES_AHEAD: u64 = 1024;
/// A request counts as at least this many frames, which bounds the number of connections.
const MIN_FRAMES_PER_REQUEST: usize = 8;

/// The shared state of a cache's partial files.
#[derive(Debug)]
pub(crate) struct FrameBudget {
    /// Disk space that frames may use.
    max_bytes: AtomicU64,
    num_bytes: AtomicU64,
    /// The present frames, in the order in which they are considered for eviction.
    clock: Mutex<VecDeque<(Weak<PartialFile>, usize)>>,
    in_flight: Semaphore,
    /// Number of frames that searches have claimed, but that are not loaded yet.
    pub(super) num_claimed: AtomicUsize,
    /// Whether a reader has timed out since the last successful load.
    pub(super) is_stalled: AtomicBool,
}

impl FrameBudget {
    pub(crate) fn new() -> Self {
        Self {
            max_bytes: AtomicU64::new(u64::MAX),
            num_bytes: AtomicU64::new(0),
            clock: Mutex::default(),
            in_flight: Semaphore::new(MAX_FRAMES_IN_FLIGHT),
            num_claimed: AtomicUsize::new(0),
            is_stalled: AtomicBool::new(false),
        }
    }

    /// Returns the disk space that frames use.
    pub(crate) fn num_bytes(&self) -> u64 {
        self.num_bytes.load(Relaxed)
    }

    /// Sets the limit. It takes effect at the next load or [`Self::trim`].
    pub(crate) fn set_max_bytes(&self, max_bytes: u64) {
        self.max_bytes.store(max_bytes, Relaxed);
    }

    pub(crate) fn is_exceeded(&self) -> bool {
        self.num_bytes() > self.max_bytes.load(Relaxed)
    }

    /// Evicts frames until the rest fit, or are all in use. This call blocks.
    pub(crate) fn trim(&self) {
        let num_steps = 2 * self.clock.lock().len(); // the first round may only clear use marks
        for _ in (0..num_steps).take_while(|_| self.is_exceeded()) {
            let Some((weak, frame)) = self.next_candidate() else { return };
            // The lock is not held here, because dropping the last reference to a file takes it.
            let Some(file) = weak.upgrade() else { continue };
            if file.evict(frame) == Eviction::Later {
                self.clock.lock().push_back((weak, frame));
            }
        }
    }

    fn next_candidate(&self) -> Option<(Weak<PartialFile>, usize)> {
        let mut clock = self.clock.lock();
        if clock.len() > MIN_FRAMES { clock.pop_front() } else { None }
    }

    /// Like `room_for_read_ahead`, but for frames that no search has asked for. Returns zero once the
    /// cache is half full, so that they do not displace useful frames.
    pub(super) fn room_for_gaps(&self) -> usize {
        let is_half_full = self.num_bytes() >= self.max_bytes.load(Relaxed) / 2;
        if is_half_full { 0 } else { self.room_for_read_ahead() }
    }

    /// Returns how many more frames may be requested ahead of their use. Read-ahead is limited to a
    /// quarter of the cache, so that frames are not evicted before they are read.
    pub(super) fn room_for_read_ahead(&self) -> usize {
        let quarter = self.max_bytes.load(Relaxed) / 4 / SMALL_FRAME_BYTES as u64;
        let limit = quarter.min(MAX_FRAMES_AHEAD) as usize;
        limit.saturating_sub(self.num_claimed.load(Relaxed))
    }

    /// Waits until a request for `num_frames` may start.
    pub(super) async fn admit(&self, num_frames: usize) -> Option<SemaphorePermit<'_>> {
        let weight = num_frames.clamp(MIN_FRAMES_PER_REQUEST, MAX_FRAMES_PER_REQUEST);
        self.in_flight.acquire_many(weight as u32).await.ok()
    }

    /// Accounts for bytes that are about to be written, and evicts frames to make room for them.
    pub(super) fn reserve(&self, num_bytes: u64) {
        self.num_bytes.fetch_add(num_bytes, Relaxed);
        self.trim();
    }

    pub(super) fn release(&self, num_bytes: u64) {
        self.num_bytes.fetch_sub(num_bytes, Relaxed);
    }

    /// Lowers the limit after a write found the disk full. The cache sets it again later.
    pub(super) fn shrink(&self, needed_bytes: u64) {
        let used = self.num_bytes();
        self.max_bytes.fetch_min(used.saturating_sub(used / 8 + needed_bytes), Relaxed);
        self.trim();
    }

    /// Makes frames that have been loaded candidates for eviction.
    pub(super) fn add(&self, file: &Arc<PartialFile>, frames: impl Iterator<Item = usize>) {
        self.clock.lock().extend(frames.map(|frame| (Arc::downgrade(file), frame)));
    }

    /// Forgets the frames of files that have been dropped.
    pub(super) fn forget_dropped(&self) {
        self.clock.lock().retain(|(file, _)| file.strong_count() > 0);
    }
}
