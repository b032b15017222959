//! A cluster of one shard, of which there is only the store.

use ax_cluster::{
    Shape,
    jobs::{CreateSnapshot, Job, NamedSnapshot, Outcome, job::Task},
    replication::write_to,
};
use ax_model::{CodedError, ContentHash, Epoch, Generation, Manifest, SegmentEntry, ShardId};
use ax_snapshots::{Backups, Progress};
use ax_store::{
    CollectPolicy, Collector, Pins, RetryPolicy, ShardStore, Store, faults::FaultStore, segment_id,
};
use futures::TryStreamExt;
use object_store::{ObjectStore, memory::InMemory};
use std::{sync::Arc, time::Duration};

pub struct Bucket {
    pub objects: Arc<InMemory>,
    pub store: Store,
    /// Concerns snapshots and the collector, not the writer.
    pub faults: Arc<FaultStore>,
}

impl Bucket {
    pub fn empty() -> Self {
        let objects = Arc::new(InMemory::new());
        let store = Store::over(objects.clone(), RetryPolicy::without_waits(2));
        Self { faults: Arc::new(FaultStore::new(objects.clone())), objects, store }
    }

    /// Returns the store of a cluster with one shard.
    pub async fn formed() -> Self {
        Self::with_shards(1).await
    }

    /// Returns the store of a cluster that began at the time 1.
    pub async fn with_shards(shards: u32) -> Self {
        let (bucket, shape) = (Self::empty(), Shape { id: "c".into(), generation: 1, shards });
        write_to(&bucket.store, "shape", &shape).await.unwrap();
        for shard in (0..shards).map(|shard| bucket.store.shard(Generation::FIRST, ShardId(shard)))
        {
            shard.take_over(Epoch(7), "writer", 1).await.unwrap();
        }
        bucket
    }

    pub fn shard(&self) -> ShardStore {
        self.store.shard(Generation::FIRST, ShardId(0))
    }

    /// Publishes a new segment beside the last one; those before are as merged away.
    pub async fn publish(&self, at_ms: i64) -> Manifest {
        publish_to(&self.shard(), at_ms, &at_ms.to_string(), false).await
    }

    /// Publishes the only kind of version that is not archived.
    pub async fn publish_import_step(&self, at_ms: i64, num_bytes: usize) -> Manifest {
        publish_to(&self.shard(), at_ms, &"x".repeat(num_bytes), true).await
    }

    /// Keeps one link.
    pub fn collector(&self, retention_ms: u64) -> Collector {
        Collector::new(self.faulty().shard(Generation::FIRST, ShardId(0)), keep_one(retention_ms))
    }

    pub async fn collect(&self, retention_ms: u64, now_ms: i64) {
        self.collector(retention_ms).run(&Pins::default(), now_ms).await.unwrap();
    }

    pub async fn count(&self, folder: &str) -> usize {
        self.objects
            .list(Some(&format!("g1/s00000/{folder}").into()))
            .try_collect::<Vec<_>>()
            .await
            .unwrap()
            .len()
    }

    pub async fn has_all_of(&self, manifest: &Manifest) -> bool {
        let folder = tempfile::tempdir().unwrap();
        for entry in &manifest.segments {
            if self.shard().fetch_segment(entry, &folder.path().join("it")).await.is_err() {
                return false;
            }
        }
        !manifest.segments.is_empty()
    }

    /// Every URL means `other`.
    pub fn backups(&self, other: &Self) -> Backups {
        let other = other.faulty();
        Backups {
            store: self.faulty().with_others(Arc::new(move |_| Ok(other.clone()))),
            scratch: std::env::temp_dir(),
        }
    }

    fn faulty(&self) -> Store {
        Store::over(self.faults.clone(), RetryPolicy::without_waits(2))
    }
}

/// Publishes a segment after the last one. The earlier ones are replaced, as in a merge.
pub async fn publish_to(
    shard: &ShardStore,
    at_ms: i64,
    text: &str,
    is_provisional: bool,
) -> Manifest {
    let file = tempfile::NamedTempFile::new().unwrap();
    std::fs::write(&file, text).unwrap();
    let empty = SegmentEntry::new(segment_id(Epoch(7), uuid::Uuid::new_v4()), Default::default());
    let entry = SegmentEntry {
        num_bytes: text.len() as u64,
        checksum: ContentHash::of(text.as_bytes()),
        is_provisional,
        ..empty
    };
    let head = shard.head().await.unwrap().unwrap();
    let mut next = head.next(at_ms);
    next.segments = next.segments.pop().into_iter().collect();
    next.segments.push(shard.put_segment(file.path(), &entry).await.unwrap());
    shard.publish(&head, next).await.unwrap().manifest.clone()
}

/// Returns a policy that retains one manifest.
pub fn keep_one(retention_ms: u64) -> CollectPolicy {
    let retention = Duration::from_millis(retention_ms);
    CollectPolicy { keep_last: 1, keep_for: Duration::ZERO, retention, ..Default::default() }
}

/// Runs a task as the job of this number, which is also its time in seconds.
pub async fn run(backups: &Backups, job: i64, task: Task) -> Result<Outcome, CodedError> {
    let job =
        Job { id: job.to_string(), asked_at_ms: job * 1000, task: Some(task), ..Job::default() };
    backups.run(&job, &Progress::default()).await
}

pub fn create(name: &str, to: &str) -> Task {
    Task::CreateSnapshot(CreateSnapshot {
        name: name.into(),
        to: to.into(),
        keep: 2,
        keep_seconds: 0,
    })
}

pub fn delete(name: &str) -> Task {
    Task::DeleteSnapshot(NamedSnapshot { name: name.into() })
}
