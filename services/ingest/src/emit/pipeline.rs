//! The threads and channels that run one emission.

use super::{
    append::Appender,
    batcher::Outgoing,
    budget::{Budget, Reservation},
    contents::Contents,
    feed::{NumPaths, feed},
    version::{VersionMaker, Weight, weigh},
};
use crate::{
    IngestError,
    emit::job::Job,
    plan::{Unreadable, UnreadableFiles},
};
use ax_git::{progress::Progress, tree_diff::PathChange};
use ax_model::{Content, FileVersion, SkipReason};
use ax_telemetry::{in_background, try_blocking};
use futures::FutureExt as _;
use gix::{ObjectId, bstr::BString};
use parking_lot::Mutex;
use std::sync::{
    Arc,
    atomic::{AtomicI64, AtomicU64, Ordering},
    mpsc as sync_mpsc,
};
use tokio::sync::mpsc;

/// Maximum memory for the paths passed to the filters in one call.
const GROUP_BYTES: usize = 768 << 10;

/// The changes that an emission made to the repository's totals.
#[derive(Debug, Default)]
pub struct Counted {
    files: AtomicI64,
    bytes: AtomicI64,
    skipped: AtomicI64,
    emitted: AtomicU64,
    unreadable: Mutex<UnreadableFiles>,
}

impl Counted {
    /// Returns the change in the number of files, text bytes and skipped versions.
    pub fn deltas(&self) -> (i64, i64, i64) {
        let load = |value: &AtomicI64| value.load(Ordering::Relaxed);
        (load(&self.files), load(&self.bytes), load(&self.skipped))
    }

    /// Returns the number of paths emitted.
    pub fn emitted(&self) -> u64 {
        self.emitted.load(Ordering::Relaxed)
    }

    /// Returns the emitted files that could not be read.
    pub fn unreadable(&self) -> UnreadableFiles {
        self.unreadable.lock().clone()
    }

    fn note_unreadable(&self, path: &BString, versions: &[FileVersion]) {
        for version in versions {
            if version.content == Content::Skipped(SkipReason::Unreadable)
                && let Ok(blob) = ObjectId::try_from(version.blob.0.as_slice())
            {
                self.unreadable.lock().add(Unreadable { path: path.clone(), blob });
            }
        }
    }

    fn add(&self, was: (bool, Weight), is: (bool, Weight)) {
        let add = |to: &AtomicI64, plus: u64, minus: u64| {
            to.fetch_add(signed(plus) - signed(minus), Ordering::Relaxed);
        };
        add(&self.files, is.0.into(), was.0.into());
        add(&self.bytes, is.1.text_bytes, was.1.text_bytes);
        add(&self.skipped, is.1.num_skipped, was.1.num_skipped);
        self.emitted.fetch_add(1, Ordering::Relaxed);
    }
}

/// Emits all paths and waits until they are acknowledged or have failed permanently. New content
/// goes first if many other paths are emitted too, for example after the spread changes.
pub async fn run(
    job: Arc<Job>,
    num_paths: NumPaths,
    appender: &mut Appender,
    budget: &Budget,
    progress: &Arc<Progress>,
) -> Result<Counted, IngestError> {
    let counted = Arc::new(Counted::default());
    let (paths_tx, paths) = sync_mpsc::sync_channel(4 * job.config.readers.max(1));
    let paths = Arc::new(Mutex::new(paths));
    // The memory budget is the real bound. The channel capacity only limits the number of empty
    // files.
    let (records_tx, records) = mpsc::channel(1024);
    let walker = try_blocking({
        let (job, progress) = (job.clone(), progress.clone());
        move || feed(&job, num_paths, &progress, &paths_tx)
    });
    let is_import = appender.has_backpressure(); // imports run at lower priority
    let readers: Vec<_> = (0..job.config.readers.max(1))
        .map(|_| {
            let (job, paths, counted) = (job.clone(), paths.clone(), counted.clone());
            let (budget, records_tx) = (budget.clone(), records_tx.clone());
            let work = move || read(&job, &paths, &budget, &counted, &records_tx);
            match is_import {
                true => in_background("ax-import", ax_telemetry::Priority::Reduced, work).boxed(),
                false => try_blocking(work).boxed(),
            }
        })
        .collect();
    drop((paths, records_tx)); // lets each side detect when the other finishes
    let appended = appender.drain(records, progress).await;
    let mut outcome = appended;
    for reader in readers {
        outcome = first_failure(outcome, reader.await);
    }
    outcome = first_failure(outcome, walker.await);
    if job.stop.load(Ordering::Relaxed) {
        outcome = first_failure(outcome, Err(IngestError::Stopped));
    }
    outcome?;
    Ok(Arc::into_inner(counted).unwrap_or_default())
}

/// Reads, decodes and encodes paths until none are left.
fn read(
    job: &Job,
    paths: &Mutex<sync_mpsc::Receiver<Vec<PathChange>>>,
    budget: &Budget,
    counted: &Counted,
    out: &mpsc::Sender<Outgoing>,
) -> Result<(), IngestError> {
    let repo = ax_git::source::thread_handle(&job.trees);
    let runtime = tokio::runtime::Handle::current();
    let put_blob = |bytes| runtime.block_on(job.blobs.put(bytes));
    let maker = VersionMaker {
        contents: Contents::new(
            repo,
            job.git_dir.clone(),
            job.files.clone(),
            job.config.max_file_bytes,
        ),
        branches: &job.branches,
        as_of: job.as_of,
        old_limits: job.old_limits,
        unreadable: &job.unreadable,
        inline_limit_bytes: job.config.inline_limit_bytes,
        put_blob: &put_blob,
        policy: ax_content::Policy {
            repo: job.records.repo.as_str(),
            filter: &job.config.filter,
            purged_blobs: job.purged.clone(),
        },
    };
    loop {
        let Ok(chunk) = paths.lock().recv() else { return Ok(()) };
        for (group, num_bytes) in groups(&maker, chunk) {
            for outgoing in emit_paths(job, &maker, budget.reserve(num_bytes)?, counted, group)? {
                if out.blocking_send(outgoing).is_err() {
                    return Ok(()); // the appender failed and reports the error
                }
            }
        }
    }
}

/// Groups the paths to read together, with the memory that each group needs. Without filters, each
/// path is its own group.
fn groups(maker: &VersionMaker<'_>, chunk: Vec<PathChange>) -> Vec<(Vec<PathChange>, usize)> {
    let mut groups: Vec<(Vec<PathChange>, usize)> = Vec::new();
    for change in chunk {
        let needed = maker.num_bytes_needed(change.path.as_ref(), &change.new);
        match groups.last_mut().filter(|_| maker.policy.filter.plugins.is_some()) {
            Some((group, sum)) if sum.saturating_add(needed) <= GROUP_BYTES => {
                group.push(change);
                *sum += needed;
            }
            _ => groups.push((vec![change], needed)),
        }
    }
    groups
}

fn emit_paths(
    job: &Job,
    maker: &VersionMaker<'_>,
    mut reservation: Reservation,
    counted: &Counted,
    changes: Vec<PathChange>,
) -> Result<Vec<Outgoing>, IngestError> {
    let (mut before, mut paths) = (Vec::new(), Vec::new());
    for PathChange { path, old, new, .. } in changes {
        let was = match maker.contents.has_history() && !job.recount {
            true => maker.weigh_old(path.as_ref(), &old)?,
            false => Weight::default(), // totals come from the directory scan
        };
        before.push((!old.is_empty() && !job.recount, was));
        let versions = maker.make(path.as_ref(), &new)?;
        paths.push((path, versions));
    }
    maker.filter_inline(&mut paths)?;
    let outgoing = |((path, versions), was): ((BString, Vec<FileVersion>), _)| {
        let is = weigh(&versions);
        counted.add(was, (!versions.is_empty(), is));
        count_skipped(&versions);
        if maker.contents.has_history() {
            counted.note_unreadable(&path, &versions);
        }
        let records = job.records.path(path.as_ref(), versions);
        let reservation =
            reservation.take(records.iter().map(ax_changes::NewRecord::num_bytes).sum());
        Outgoing { records, text_bytes: is.text_bytes, reservation }
    };
    Ok(paths.into_iter().zip(before).map(outgoing).collect())
}

fn count_skipped(versions: &[FileVersion]) {
    for version in versions {
        if let Content::Skipped(reason) = version.content {
            metrics::counter!("ax_ingest_skipped_total", "reason" => reason.as_str()).increment(1);
        }
    }
}

fn first_failure<T>(
    first: Result<T, IngestError>,
    then: Result<T, IngestError>,
) -> Result<T, IngestError> {
    match first {
        Ok(_) => then,
        Err(_) => first,
    }
}

fn signed(value: u64) -> i64 {
    i64::try_from(value).unwrap_or(i64::MAX)
}
