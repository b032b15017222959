//! A worker's local scratch directory, for segments that are being built and for merge inputs.
//!
//! The directory is cleaned after each publish:
//!
//! | file | action |
//! |---|---|
//! | an input of a running job | retained |
//! | a small segment in the manifest | retained, because it will be merged soon |
//! | a large segment in the manifest | removed once a local query node has had time to link it |
//! | a segment that has been replaced | removed |
//! | anything else, which may be the output of a job or of a failed build | removed if no job is running |
//!
//! If a merge needs a removed segment, it links it from another role on this machine or downloads
//! it. Between batches, only merges write to this directory.

use crate::{IndexerError, build::KnownSegments};
use ax_engine::{KnownSegment, MergePolicy};
use ax_model::{Epoch, Generation, Manifest, SegmentId, ShardId};
use ax_store::LocalSegmentSources;
use ax_telemetry::blocking;
use parking_lot::Mutex;
use std::{
    collections::{BTreeMap, BTreeSet},
    io,
    path::{Path, PathBuf},
    sync::{
        Arc,
        atomic::{AtomicU64, Ordering},
    },
    time::Duration,
};

/// How long to retain a large segment, so that a local query node can link it instead of
/// downloading it.
const HANDED_OVER_AFTER: Duration = Duration::from_secs(60);

/// The scratch directory of one worker in one epoch.
pub(crate) struct Scratch {
    folder: PathBuf,
    /// Segments up to this size are retained, because they will be merged again.
    small_bytes: u64,
    known: Arc<Mutex<KnownSegments>>,
    /// The files that have been in a manifest, as opposed to the unpublished output of a job.
    published: Mutex<BTreeSet<SegmentId>>,
}

impl Scratch {
    /// Creates a new directory under `root`. The epoch alone is not a unique name: after the
    /// coordination store is lost, a worker can start with the same epoch as one that is still
    /// shutting down and about to remove its directory.
    pub async fn fresh(
        root: &Path,
        (generation, shard, epoch): (Generation, ShardId, Epoch),
        policy: &MergePolicy,
        local_sources: LocalSegmentSources,
    ) -> Result<Self, IndexerError> {
        static NUMBER: AtomicU64 = AtomicU64::new(0);
        let name = format!("e{epoch}-{}", NUMBER.fetch_add(1, Ordering::Relaxed));
        let folder = ax_store::local_folder(root, generation, shard).join(name);
        tokio::fs::create_dir_all(&folder).await?;
        // Larger segments are rarely merged again.
        let small_bytes = policy.max_bytes / policy.fan_in.max(2) as u64;
        let known = Arc::new(Mutex::new(KnownSegments::new(folder.clone(), local_sources)));
        Ok(Self { folder, small_bytes, known, published: Mutex::default() })
    }

    /// Returns the path of the directory.
    pub fn folder(&self) -> &Path {
        &self.folder
    }

    /// Returns the cache of local segments from which definitions can be copied.
    pub fn known(&self) -> Arc<Mutex<KnownSegments>> {
        Arc::clone(&self.known)
    }

    /// Opens and returns the segments of `manifest` that are available locally.
    pub async fn open_local_segments(
        &self,
        manifest: &Manifest,
    ) -> Result<Vec<Arc<KnownSegment>>, IndexerError> {
        let (known, manifest) = (self.known(), manifest.clone());
        Ok(blocking(move || known.lock().of(&manifest)).await?)
    }

    /// Removes files according to the table in the module documentation. Must not be called while a
    /// segment is being built. `inputs` are those of the running jobs, or `None` if there are none.
    pub async fn sweep(
        &self,
        manifest: &Manifest,
        inputs: Option<&BTreeSet<SegmentId>>,
    ) -> Result<(), IndexerError> {
        let before = std::mem::take(&mut *self.published.lock());
        let entries: BTreeMap<_, _> =
            manifest.all_segments().map(|entry| (&entry.id, entry)).collect();
        let mut files = tokio::fs::read_dir(&self.folder).await?;
        while let Some(file) = files.next_entry().await? {
            let id = segment_id(&file.path());
            let entry = id.as_ref().and_then(|id| entries.get(id).copied());
            let is_input = |id: &SegmentId| inputs.is_some_and(|inputs| inputs.contains(id));
            let published = id.filter(|id| entry.is_some() || before.contains(id) || is_input(id));
            let stays = match (&published, entry) {
                (Some(id), _) if is_input(id) => true,
                (_, Some(entry)) => entry.num_bytes <= self.small_bytes || is_young(&file).await,
                (Some(_), None) => false,
                (None, None) => inputs.is_some(),
            };
            if stays {
                self.published.lock().extend(published);
            } else {
                remove(&file.path()).await?;
            }
        }
        // A parse job holds the lock while it opens segments. Another sweep follows that job.
        if let Some(mut known) = self.known.try_lock() {
            known.keep_only(manifest);
        }
        Ok(())
    }

    /// Removes the directory.
    pub async fn remove(self) {
        if let Err(error) = remove(&self.folder).await {
            tracing::warn!(folder = ?self.folder, %error, "cannot remove a worker's scratch directory");
        }
    }
}

fn segment_id(path: &Path) -> Option<SegmentId> {
    Some(SegmentId(path.file_name()?.to_str()?.strip_suffix(".seg")?.to_owned()))
}

async fn is_young(file: &tokio::fs::DirEntry) -> bool {
    let modified = file.metadata().await.ok().and_then(|facts| facts.modified().ok());
    modified.and_then(|at| at.elapsed().ok()).is_some_and(|age| age < HANDED_OVER_AFTER)
}

/// Removes a file or directory if it exists.
async fn remove(path: &Path) -> io::Result<()> {
    let removed = match tokio::fs::symlink_metadata(path).await {
        Ok(facts) if facts.is_dir() => tokio::fs::remove_dir_all(path).await,
        Ok(_) => tokio::fs::remove_file(path).await,
        Err(error) => Err(error),
    };
    match removed {
        Err(error) if error.kind() != io::ErrorKind::NotFound => Err(error),
        _ => Ok(()),
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::compaction::{entry, manifest};
    use std::{collections::BTreeSet, fs, time::SystemTime};

    fn names(folder: &Path) -> BTreeSet<String> {
        let names = fs::read_dir(folder).unwrap().map(|file| file.unwrap().file_name());
        names.map(|name| name.into_string().unwrap()).collect()
    }

    #[tokio::test]
    async fn exiting_worker_keeps_the_files_of_a_successor_with_the_same_epoch() {
        let (root, policy) = (tempfile::tempdir().unwrap(), MergePolicy::default());
        let place = (Generation(1), ShardId(0), Epoch(1));
        let fresh = || Scratch::fresh(root.path(), place, &policy, LocalSegmentSources::default());
        let (ending, next) = (fresh().await.unwrap(), fresh().await.unwrap());
        fs::write(next.folder().join("a.seg"), "").unwrap();
        ending.remove().await;
        assert!(next.folder().join("a.seg").exists());
    }

    #[tokio::test]
    async fn sweep_removes_files_that_no_job_needs() {
        let root = tempfile::tempdir().unwrap();
        let place = (Generation(1), ShardId(3), Epoch(2));
        let policy =
            MergePolicy { fan_in: 4, floor_bytes: 1, max_bytes: 400, ..Default::default() };
        let scratch = Scratch::fresh(root.path(), place, &policy, LocalSegmentSources::default())
            .await
            .unwrap();
        for name in ["small.seg", "large.seg", "fresh.seg", "part.seg", "x.seg.1.part"] {
            let file = fs::File::create(scratch.folder().join(name)).unwrap();
            if name != "fresh.seg" {
                file.set_modified(SystemTime::now() - 2 * HANDED_OVER_AFTER).unwrap();
            }
        }
        fs::create_dir(scratch.folder().join("half-built")).unwrap();
        let all = names(scratch.folder());
        let segments = [("small", 100), ("large", 101), ("fresh", 101), ("elsewhere", 1)];
        let manifest = manifest(segments.map(|(id, num_bytes)| entry(id, num_bytes)).to_vec());
        let inputs = BTreeSet::from([SegmentId("large".to_owned())]);
        scratch.sweep(&manifest, Some(&inputs)).await.unwrap();
        assert_eq!(names(scratch.folder()), all, "a job reads or may be writing them");
        scratch.sweep(&manifest, None).await.unwrap();
        let left = ["fresh.seg", "small.seg"].map(str::to_owned);
        assert_eq!(names(scratch.folder()), BTreeSet::from(left));
        let merged = self::manifest(vec![entry("fresh", 101)]);
        scratch.sweep(&merged, Some(&inputs)).await.unwrap();
        assert_eq!(names(scratch.folder()).len(), 1, "a replaced segment does not wait for a job");
        let folder = scratch.folder().to_owned();
        scratch.remove().await;
        assert!(!folder.exists());
    }
}
