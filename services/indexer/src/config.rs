//! The configuration of an indexer.

use crate::{Health, batch_collector::BatchLimits};
use ax_engine::{Analysers, MergePolicy};
use ax_model::SegmentId;
use ax_store::LocalSegmentSources;
use std::{collections::BTreeSet, path::PathBuf, sync::Arc, time::Duration};
use tokio::sync::{Semaphore, watch};

/// How an indexer works.
#[derive(Debug, Clone)]
pub struct IndexerConfig {
    /// Folder for segments being built or merged.
    pub scratch: PathBuf,
    /// Whether definitions are extracted.
    pub symbols: bool,
    /// A segment whose definitions would take longer to extract, on all cores, is published without them;
    /// they are added soon afterwards.
    pub symbols_within: Duration,
    /// Time between two checks that the object store still has a shard's manifest and segments. Zero turns them off.
    pub check_store_every: Duration,
    /// Minimum time between two downloads of the same segment by these checks.
    pub verify_every: Duration,
    /// The analysers that are installed; `None` while that is not known.
    pub analysers: watch::Receiver<Option<Analysers>>,
    /// What they have not seen of a new segment in this time, they see after it is published.
    pub analysers_within: Duration,
    /// Segments that contain purged text. They are rewritten without their dead documents before any other compaction.
    pub purged_segments: watch::Receiver<BTreeSet<SegmentId>>,
    /// Permits to extract such definitions: as many shards do so at the same time. Shared by all shards of a process,
    /// since each takes as much memory as a merge.
    pub parsing: Arc<Semaphore>,
    /// Permits to begin a shard with the segments of another generation, shared likewise. Each takes disk for the old shard.
    pub seeding: Arc<Semaphore>,
    /// Lease of the member: a dead indexer is noticed after this.
    pub lease_ttl: Duration,
    /// Most bytes of records in one batch.
    pub max_batch_bytes: usize,
    /// Most records in one batch.
    pub max_batch_records: usize,
    /// Most bytes of text in one segment, before merging.
    pub max_segment_text_bytes: u64,
    /// A batch is closed when nothing came for this long.
    pub quiet: Duration,
    /// A batch is closed this long after its first record.
    pub max_batch_age: Duration,
    /// A generation that is not served closes a batch no sooner than this after its first record, unless it is full. By then
    /// the one that is served has published the same push, without sharing cores and store with it.
    pub head_start: Duration,
    /// A step at the object store that takes longer is reported as a failure of its shard.
    pub slow_after: Duration,
    /// A shard that has changes to apply and has applied none for this long is reported as one that stands still.
    pub stalled_after: Duration,
    /// When segments are merged.
    pub merge: MergePolicy,
    /// Folders of other roles on this machine, which may have segments that a merge needs.
    pub local_sources: LocalSegmentSources,
    /// Whether its shards make progress.
    pub health: Health,
}

impl IndexerConfig {
    /// The defaults, with `scratch` as working folder.
    pub fn new(scratch: PathBuf) -> Self {
        Self {
            scratch,
            symbols: true,
            symbols_within: Duration::from_millis(50),
            check_store_every: Duration::ZERO,
            verify_every: Duration::from_secs(86_400),
            analysers: watch::channel(Some(Analysers::default())).1,
            analysers_within: Duration::from_millis(200),
            purged_segments: watch::channel(BTreeSet::new()).1,
            parsing: Arc::new(Semaphore::new(1)),
            seeding: Arc::new(Semaphore::new(1)),
            lease_ttl: Duration::from_secs(3),
            max_batch_bytes: 32 << 20,
            max_batch_records: 50_000,
            max_segment_text_bytes: 64 << 20,
            quiet: Duration::from_millis(20),
            max_batch_age: Duration::from_secs(1),
            head_start: Duration::from_millis(500),
            slow_after: Duration::from_secs(30),
            stalled_after: Duration::from_secs(60),
            merge: MergePolicy::default(),
            local_sources: LocalSegmentSources::default(),
            health: Health::default(),
        }
    }

    pub(crate) fn intake(&self) -> BatchLimits {
        BatchLimits {
            max_bytes: self.max_batch_bytes,
            max_records: self.max_batch_records,
            quiet: self.quiet,
            max_age: self.max_batch_age,
        }
    }
}
