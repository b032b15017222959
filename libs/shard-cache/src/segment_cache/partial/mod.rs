//! A **partial file** is a sparse copy of a segment that holds only the frames that were needed.
//!
//! The engine maps the file, and pins each range before it reads it. A missing frame is downloaded,
//! verified, and written to its place. An evicted frame becomes a hole again. Partial files are not
//! reused after a restart, because nothing on the disk says which of their frames are complete.

mod budget;
mod frame_state;
mod load;

pub(super) use budget::FrameBudget;

use super::{CacheError, error::disk};
use ax_engine::Pager;
use ax_model::{Code, CodedError};
use ax_store::{FrameReader, SMALL_FRAME_BYTES};
use frame_state::{Eviction, FrameState};
use parking_lot::{Condvar, Mutex};
use std::{
    fs::{self, File},
    io,
    ops::Range,
    os::unix::fs::FileExt as _,
    path::{Path, PathBuf},
    sync::{
        Arc, Weak,
        atomic::{AtomicU64, Ordering::Relaxed},
    },
    time::{Duration, Instant},
};
use tokio::runtime::Handle;

/// Maximum number of adjacent frames that one request downloads.
const MAX_FRAMES_PER_REQUEST: usize = 32;
/// How long a search waits for a frame.
const MAX_WAIT: Duration = Duration::from_secs(5);
/// How long a search waits while the store does not respond. Waiting searches hold admission
/// permits, so longer waits would also block the searches whose data is cached.
const MAX_WAIT_WHEN_STALLED: Duration = Duration::from_millis(250);
/// How long a failed load is reported if nothing tries it again.
const REPORT_FOR: Duration = Duration::from_secs(600);

/// The local file of a segment that is read on demand. Dropping it deletes the file.
#[derive(Debug)]
pub(crate) struct PartialFile {
    this: Weak<Self>,
    path: PathBuf,
    file: File,
    reader: FrameReader,
    frames: Box<[FrameState]>,
    /// The size of the present frames, as counted in the budget.
    num_bytes: AtomicU64,
    budget: Arc<FrameBudget>,
    runtime: Handle,
    failures: Mutex<Failures>,
    /// Signalled, with `failures` locked, whenever a frame stops being busy.
    changed: Condvar,
}

/// The failed loads of a file.
#[derive(Debug, Default)]
struct Failures {
    count: u64,
    latest: Option<CodedError>,
    /// The time, frames and error of the latest failure that a retry is unlikely to fix.
    lasting: Option<(Instant, Range<usize>, CodedError)>,
}

impl Failures {
    fn record(&mut self, frames: Range<usize>, error: CodedError) {
        if matches!(error.code, Code::SegmentCorrupt | Code::StoreFull) {
            self.lasting = Some((Instant::now(), frames, error.clone()));
        }
        (self.count, self.latest) = (self.count + 1, Some(error));
    }
}

impl PartialFile {
    /// Creates an empty file at `path`. Returns `None` if its file system cannot punch holes. This
    /// call blocks.
    pub(super) fn create(
        path: PathBuf,
        reader: FrameReader,
        budget: Arc<FrameBudget>,
        runtime: Handle,
    ) -> Result<Option<Arc<Self>>, CacheError> {
        let file = File::create_new(&path).map_err(disk(&path))?;
        let num_bytes = reader.byte_range(&(0..reader.num_frames())).end;
        let this = Arc::new_cyclic(|this| Self {
            this: this.clone(),
            path,
            file,
            frames: (0..reader.num_frames()).map(|_| FrameState::default()).collect(),
            reader,
            num_bytes: AtomicU64::new(0),
            budget,
            runtime,
            failures: Mutex::default(),
            changed: Condvar::new(),
        });
        this.file.set_len(num_bytes as u64).map_err(disk(&this.path))?;
        match punch_hole(&this.file, 0..SMALL_FRAME_BYTES) {
            Err(error) if error.kind() == io::ErrorKind::Unsupported => Ok(None),
            probed => probed.map_err(disk(&this.path)).map(|()| Some(this)),
        }
    }

    pub(super) fn path(&self) -> &Path {
        &self.path
    }

    /// Returns the number of frames, present or not.
    pub(crate) fn num_frames(&self) -> usize {
        self.frames.len()
    }

    /// Returns the error if frames are corrupt in the store, or recently did not fit on the disk.
    pub(crate) fn lasting_fault(&self) -> Option<CodedError> {
        let mut failures = self.failures.lock();
        failures.lasting.take_if(|(at, frames, _)| {
            at.elapsed() > REPORT_FOR
                || self.frames[frames.clone()].iter().all(FrameState::is_present)
        });
        failures.lasting.as_ref().map(|(_, _, error)| error.clone())
    }

    /// If every frame is present, renames the file to `dest` and returns true. From then on, the
    /// file is never modified, and no longer counts towards the budget. This call blocks.
    pub(super) fn complete(&self, dest: &Path) -> Result<bool, CacheError> {
        let is_complete = self.pin_frames(0..self.frames.len());
        let renamed = if is_complete { fs::rename(&self.path, dest) } else { Ok(()) };
        if is_complete && renamed.is_ok() {
            self.frames.iter().for_each(FrameState::keep);
            self.budget.release(self.num_bytes.swap(0, Relaxed));
        }
        self.frames.iter().for_each(FrameState::unpin);
        renamed.map(|()| is_complete).map_err(disk(dest))
    }

    /// Verifies a frame, and returns the number of bytes that it read: zero if the frame is absent.
    /// This call blocks.
    pub(crate) fn verify(&self, frame: usize) -> io::Result<u64> {
        let state = &self.frames[frame];
        let range = self.reader.byte_range(&(frame..frame + 1));
        let mut bytes = Vec::new();
        if state.pin_without_use() {
            bytes.resize(range.len(), 0);
        }
        let read = self.file.read_exact_at(&mut bytes, range.start as u64);
        state.unpin();
        read?;
        if !bytes.is_empty() && !self.reader.matches(frame, &bytes) {
            return Err(io::Error::other(format!("frame {frame} does not match its checksum")));
        }
        Ok(bytes.len() as u64)
    }

    /// Pins `frames`, and returns whether all of them are present.
    fn pin_frames(&self, frames: Range<usize>) -> bool {
        let num_missing = self.frames[frames].iter().filter(|frame| !frame.pin()).count();
        num_missing == 0
    }

    /// Loads pinned frames. Unpins them after an error.
    #[cold]
    fn wait_for(&self, frames: Range<usize>, limit: Option<Duration>) -> Result<(), CodedError> {
        let (started, states) = (Instant::now(), &self.frames[frames.clone()]);
        let num_failures = self.failures.lock().count;
        let result = loop {
            self.start_loading(frames.clone());
            let mut failures = self.failures.lock();
            if states.iter().all(FrameState::is_present) {
                break Ok(());
            }
            if !states.iter().any(FrameState::is_absent) {
                let is_late = match limit {
                    Some(limit) => {
                        self.changed.wait_until(&mut failures, started + limit).timed_out()
                    }
                    None => {
                        self.changed.wait(&mut failures);
                        false
                    }
                };
                if is_late {
                    break Err(self.stalled(started.elapsed()));
                }
            }
            // An absent frame has failed to load, or its eviction has just ended.
            let has_failed =
                failures.count != num_failures && states.iter().any(FrameState::is_absent);
            if let Some(error) = failures.latest.as_ref().filter(|_| has_failed) {
                break Err(error.clone());
            }
        };
        metrics::histogram!("ax_query_frame_wait_seconds").record(started.elapsed());
        result.inspect_err(|_| states.iter().for_each(FrameState::unpin))
    }

    fn stalled(&self, waited: Duration) -> CodedError {
        self.budget.is_stalled.store(true, Relaxed);
        let message = format!("the object store did not respond within {waited:.1?}");
        CodedError::new(Code::StoreUnavailable, message)
    }

    /// Evicts a frame unless it is in use.
    fn evict(&self, frame: usize) -> Eviction {
        let eviction = self.frames[frame].begin_eviction();
        if eviction == Eviction::Begun {
            let frames = frame..frame + 1;
            let num_bytes = self.reader.byte_range(&frames).len() as u64;
            self.punch(&frames);
            self.num_bytes.fetch_sub(num_bytes, Relaxed);
            self.budget.release(num_bytes);
            metrics::counter!("ax_query_frame_evictions_total").increment(1);
            let _failures = self.failures.lock();
            self.frames[frame].release();
            self.changed.notify_all();
        }
        eviction
    }

    /// Frees the disk space of busy frames.
    fn punch(&self, frames: &Range<usize>) {
        if let Err(error) = punch_hole(&self.file, self.reader.byte_range(frames)) {
            tracing::warn!(path = ?self.path, %error, "cannot free a part of a cached segment");
        }
    }
}

impl Pager for PartialFile {
    fn pin(&self, range: Range<usize>) -> Result<(), CodedError> {
        let frames = frames_in(range);
        if self.pin_frames(frames.clone()) {
            return Ok(());
        }
        let is_stalled = self.budget.is_stalled.load(Relaxed);
        self.wait_for(frames, Some(if is_stalled { MAX_WAIT_WHEN_STALLED } else { MAX_WAIT }))
    }

    fn unpin(&self, range: Range<usize>) {
        self.frames[frames_in(range)].iter().for_each(FrameState::unpin);
    }

    fn keep(&self, range: Range<usize>) -> Result<(), CodedError> {
        let frames = frames_in(range.clone());
        if !self.pin_frames(frames.clone()) {
            self.wait_for(frames.clone(), None)?; // the store's own timeouts end the wait
        }
        self.frames[frames].iter().for_each(FrameState::keep);
        self.unpin(range);
        Ok(())
    }

    fn request(&self, ranges: &mut dyn Iterator<Item = Range<usize>>) -> bool {
        let missing = ranges.flat_map(frames_in).filter(|frame| !self.frames[*frame].is_present());
        let mut missing = missing.peekable();
        if missing.peek().is_none() {
            return false;
        }
        // Frames are claimed as the iterator runs, so each absent frame is counted once.
        let absent = missing.filter(|frame| self.frames[*frame].is_absent());
        self.start_loading(absent.take(self.budget.room_for_read_ahead()));
        true
    }
}

impl Drop for PartialFile {
    fn drop(&mut self) {
        let _ = fs::remove_file(&self.path); // a completed file has another name
        self.budget.release(*self.num_bytes.get_mut());
        self.budget.forget_dropped();
    }
}

/// Returns the frames that overlap a byte range.
fn frames_in(range: Range<usize>) -> Range<usize> {
    if range.is_empty() {
        return 0..0;
    }
    range.start / SMALL_FRAME_BYTES..range.end.div_ceil(SMALL_FRAME_BYTES)
}

#[cfg(target_os = "linux")]
fn punch_hole(file: &File, range: Range<usize>) -> io::Result<()> {
    use nix::fcntl::{FallocateFlags, fallocate};
    let flags = FallocateFlags::FALLOC_FL_PUNCH_HOLE | FallocateFlags::FALLOC_FL_KEEP_SIZE;
    Ok(fallocate(file, flags, range.start as _, range.len() as _)?)
}

#[cfg(not(target_os = "linux"))]
fn punch_hole(_file: &File, _range: Range<usize>) -> io::Result<()> {
    Err(io::ErrorKind::Unsupported.into())
}
