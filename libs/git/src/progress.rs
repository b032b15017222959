//! Import progress: files, bytes and estimated time remaining.

use ax_model::{CodedError, RepoName};
use ax_proto::cluster::{EmittedVersions, IngestProgress, SourceNotes, TagHashes};
use parking_lot::Mutex;
use std::{
    sync::atomic::{AtomicBool, AtomicU64, Ordering},
    time::{Duration, Instant},
};
use tokio::sync::watch;

/// Phase of a step.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Phase {
    /// Fetching a remote for the first time.
    Cloning,
    /// Fetching a remote.
    Fetching,
    /// Scanning a directory.
    Scanning,
    /// Comparing trees.
    Diffing,
    /// Emitting changes.
    Emitting,
    /// All changes are in the stream.
    Done,
    /// The step failed and will be retried.
    Failed,
}

impl Phase {
    /// Returns the stable name used by the API.
    pub fn as_str(self) -> &'static str {
        match self {
            Self::Cloning => "cloning",
            Self::Fetching => "fetching",
            Self::Scanning => "scanning",
            Self::Diffing => "diffing",
            Self::Emitting => "emitting",
            Self::Done => "done",
            Self::Failed => "failed",
        }
    }
}

/// Progress of one repository, shared between the worker threads and the code that reports it.
pub struct Progress {
    name: RepoName,
    started_at_ms: i64,
    registration_number: Option<u64>,
    selection: u32,
    /// Whether there is anything to import. If not, the step may find that nothing has changed.
    is_import: AtomicBool,
    files_done: AtomicU64,
    files_total: AtomicU64,
    /// Whether `files_total` is still growing. An estimate from it would then be far too short.
    is_counting: AtomicBool,
    bytes_done: AtomicU64,
    state: Mutex<State>,
    /// Description of any content that is missing even though the steps succeed.
    lack: Mutex<String>,
    notes: Mutex<SourceNotes>,
    emitted: Mutex<Option<EmittedVersions>>,
    tags: Mutex<Option<TagHashes>>,
    shown: watch::Sender<IngestProgress>,
}

/// Progress state other than the counters.
#[derive(Clone)]
struct State {
    phase: Phase,
    since: Instant,
    failure: String,
    version: String,
}

impl Progress {
    /// Creates the progress tracker for a new step.
    pub fn new(name: RepoName, started_at_ms: i64) -> Self {
        let first = IngestProgress {
            name: name.to_string(),
            phase: Phase::Diffing.as_str().to_owned(),
            started_at_ms,
            remaining_ms: -1,
            ..Default::default()
        };
        Self {
            name,
            started_at_ms,
            registration_number: None,
            selection: 0,
            is_import: AtomicBool::new(false),
            files_done: AtomicU64::new(0),
            files_total: AtomicU64::new(0),
            is_counting: AtomicBool::new(false),
            bytes_done: AtomicU64::new(0),
            state: Mutex::new(State {
                phase: Phase::Diffing,
                since: Instant::now(),
                failure: String::new(),
                version: String::new(),
            }),
            lack: Mutex::default(),
            notes: Mutex::default(),
            emitted: Mutex::default(),
            tags: Mutex::default(),
            shown: watch::Sender::new(first),
        }
    }

    /// Sets the number of the registration that the step uses. A client compares it with the number
    /// of its own change, to recognise progress that predates the change.
    pub fn for_registration(self, number: u64) -> Self {
        Self { registration_number: Some(number), ..self }
    }

    /// Sets the hash of the branches and paths that the step imports.
    pub fn for_selection(self, selection: u32) -> Self {
        Self { selection, ..self }
    }

    /// Returns that hash, or zero if it was not set.
    pub fn selection(&self) -> u32 {
        self.selection
    }

    /// Subscribes to progress updates.
    pub fn watch(&self) -> watch::Receiver<IngestProgress> {
        self.shown.subscribe()
    }

    /// Marks the step as an import, which enables progress reporting.
    pub fn begin(&self) {
        self.is_import.store(true, Ordering::Relaxed);
    }

    /// Checks whether there is anything to import.
    pub fn is_import(&self) -> bool {
        self.is_import.load(Ordering::Relaxed)
    }

    /// Adds newly discovered files to the total.
    pub fn found(&self, num_files: u64) {
        self.files_total.fetch_add(num_files, Ordering::Relaxed);
    }

    /// Runs `count`, which completes the total with [`Self::found`]. The remaining time is unknown
    /// until it returns.
    pub fn while_counting<T>(&self, count: impl FnOnce() -> T) -> T {
        self.is_counting.store(true, Ordering::Relaxed);
        let result = count();
        self.is_counting.store(false, Ordering::Relaxed);
        result
    }

    /// Sets the number of files to emit.
    pub fn expect(&self, num_files: u64) {
        self.begin();
        self.files_total.store(num_files, Ordering::Relaxed);
    }

    /// Counts files that were read, or whose changes were acknowledged.
    pub fn add(&self, num_files: u64, num_bytes: u64) {
        self.files_done.fetch_add(num_files, Ordering::Relaxed);
        self.bytes_done.fetch_add(num_bytes, Ordering::Relaxed);
    }

    /// Sets all counts to zero.
    pub fn reset_counts(&self) {
        for count in [&self.files_done, &self.files_total, &self.bytes_done] {
            count.store(0, Ordering::Relaxed);
        }
    }

    /// Returns the number of files and bytes acknowledged so far.
    pub fn done(&self) -> (u64, u64) {
        (self.files_done.load(Ordering::Relaxed), self.bytes_done.load(Ordering::Relaxed))
    }

    /// Enters a phase. `version` is the version token reached, or empty if there is none.
    pub fn enter(&self, phase: Phase, version: &str) {
        if phase == Phase::Diffing {
            self.files_done.store(0, Ordering::Relaxed); // scanned, but not yet emitted
            self.files_total.store(0, Ordering::Relaxed);
        }
        let lack = if phase == Phase::Done { self.lack.lock().clone() } else { String::new() };
        self.set(phase, lack, version.to_owned());
    }

    /// Records a description of missing content, which is reported when the step finishes.
    pub fn lacks(&self, what: String) {
        *self.lack.lock() = what;
    }

    /// Records the notes of the source's latest snapshot.
    pub fn set_notes(&self, notes: SourceNotes) {
        *self.notes.lock() = notes;
    }

    /// Records the tags of the source's latest snapshot.
    pub fn set_tags(&self, tags: TagHashes) {
        *self.tags.lock() = Some(tags);
    }

    /// Records the version that an emission of files has reached. After a first import, no earlier
    /// version applies, because it may belong to another change stream.
    pub fn emitted_files(&self, version: &str, is_first_import: bool) {
        let first_import = if is_first_import { version } else { "" }.to_owned();
        let (files, history) = (version.to_owned(), first_import.clone());
        *self.emitted.lock() = Some(EmittedVersions { first_import, files, history, selection: 0 });
    }

    /// Records the version that the import of the history has reached.
    pub fn emitted_history(&self, version: String) {
        self.emitted.lock().get_or_insert_default().history = version;
    }

    /// Sets the version that the repository had before this step.
    pub fn set_version(&self, version: &str) {
        version.clone_into(&mut self.state.lock().version);
    }

    /// Finishes a step that found no changes.
    pub fn rest(&self) {
        let version = self.state.lock().version.clone();
        self.enter(Phase::Done, &version);
    }

    /// Finishes a step that failed and will be retried.
    pub fn fail(&self, fault: &CodedError) {
        let version = self.state.lock().version.clone();
        self.set(Phase::Failed, fault.to_string(), version);
    }

    fn set(&self, phase: Phase, failure: String, version: String) {
        *self.state.lock() = State { phase, since: Instant::now(), failure, version };
        self.publish();
    }

    /// Publishes and returns the current progress.
    pub fn publish(&self) -> IngestProgress {
        let State { phase, since, failure, version } = self.state.lock().clone();
        let (files_done, bytes_done) = self.done();
        let files_total = self.files_total.load(Ordering::Relaxed);
        let left = remaining(since.elapsed(), files_done, files_total)
            .filter(|_| !self.is_counting.load(Ordering::Relaxed));
        let notes = self.notes.lock().clone();
        let now = IngestProgress {
            name: self.name.to_string(),
            phase: phase.as_str().to_owned(),
            files_done,
            files_total,
            bytes_done,
            started_at_ms: self.started_at_ms,
            remaining_ms: match phase {
                Phase::Done => 0,
                Phase::Emitting => left.map_or(-1, whole_ms),
                _ => -1,
            },
            failure,
            version,
            failing_since_ms: 0, // set by the service, which tracks earlier attempts
            registration_number: self.registration_number,
            notes: (notes != SourceNotes::default()).then_some(notes),
            emitted: self.emitted.lock().clone(),
            tags: self.tags.lock().clone(),
        };
        self.shown.send_replace(now.clone());
        now
    }
}

fn whole_ms(left: Duration) -> i64 {
    i64::try_from(left.as_millis()).unwrap_or(i64::MAX)
}

/// Estimates the time remaining from the rate so far. Returns `None` if there is too little data.
fn remaining(elapsed: Duration, done: u64, total: u64) -> Option<Duration> {
    if done == 0 || total < done {
        return None;
    }
    Some(elapsed.mul_f64((total - done) as f64 / done as f64))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_estimate_is_proportional() {
        let elapsed = Duration::from_secs(10);
        assert_eq!(remaining(elapsed, 25, 100), Some(Duration::from_secs(30)));
        assert_eq!(remaining(elapsed, 100, 100), Some(Duration::ZERO));
        assert_eq!(remaining(elapsed, 0, 100), None);
        assert_eq!(remaining(elapsed, 5, 0), None, "the total is not known yet");
    }

    #[test]
    fn files_that_were_read_are_still_to_be_emitted() {
        let progress = Progress::new(RepoName::new("r").unwrap(), 7);
        progress.enter(Phase::Scanning, "");
        progress.found(10);
        progress.found(5);
        progress.add(15, 0);
        let now = progress.publish();
        assert_eq!((now.files_done, now.files_total, now.remaining_ms), (15, 15, -1));
        assert!(!progress.is_import(), "it may be as it was");
        progress.enter(Phase::Diffing, "");
        progress.expect(15);
        progress.enter(Phase::Emitting, "");
        let now = progress.publish();
        assert_eq!((now.files_done, now.remaining_ms), (0, -1), "nothing tells how long it takes");
        assert!(progress.is_import());
    }

    #[test]
    fn remaining_time_is_unknown_while_the_total_is_growing() {
        let progress = Progress::new(RepoName::new("r").unwrap(), 7);
        progress.expect(10);
        progress.enter(Phase::Emitting, "");
        progress.add(4, 400);
        let counting = progress.while_counting(|| {
            progress.found(90);
            progress.publish()
        });
        assert_eq!((counting.files_total, counting.remaining_ms), (100, -1));
        assert!(progress.publish().remaining_ms >= 0);
    }

    #[test]
    fn what_is_published_is_seen() {
        let progress = Progress::new(RepoName::new("r").unwrap(), 7);
        let seen = progress.watch();
        progress.expect(10);
        progress.add(4, 400);
        progress.enter(Phase::Emitting, "g1.0:4");
        let now = seen.borrow();
        assert_eq!((now.files_done, now.files_total, now.bytes_done), (4, 10, 400));
        assert!(now.remaining_ms >= 0);
        assert_eq!(now.phase, "emitting");
    }
}
