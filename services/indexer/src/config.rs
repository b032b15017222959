//! The configuration of an indexer.

use crate::{Health, batch_collector::BatchLimits};
use ax_engine::{Analysers, MergePolicy};
use ax_model::SegmentId;
use ax_store::LocalSegmentSources;
use std::{collections::BTreeSet, path::PathBuf, sync::Arc, time::Duration};
use tokio::sync::{Semaphore, watch};

/// The indexer's settings.
#[derive(Debug, Clone)]
pub struct IndexerConfig {
    /// Directory for segments that are being built or merged.
    pub scratch: PathBuf,
    /// Whether to extract symbol definitions.
    pub symbols: bool,
    /// Time budget for extracting definitions, using all cores. A segment that would take longer is
    /// published without them, and they are added soon afterwards.
    pub symbols_within: Duration,
    /// Interval between checks that the object store still has a shard's manifest and segments.
    /// Zero disables the checks.
    pub check_store_every: Duration,
    /// Whether to ask ingest to store a large text again if it is missing or damaged. Otherwise its
    /// change is quarantined immediately.
    pub requests_lost_texts: bool,
    /// Minimum time between two downloads of the same segment by these checks.
    pub verify_every: Duration,
    /// The installed analysers, or `None` if they are not known yet.
    pub analysers: watch::Receiver<Option<Analysers>>,
    /// Time budget for analysing a new segment. Remaining files are analysed after it is published.
    pub analysers_within: Duration,
    /// Segments that contain purged text. They are rewritten without their dead documents before any other compaction.
    pub purged_segments: watch::Receiver<BTreeSet<SegmentId>>,
    /// Permits that limit how many shards extract deferred definitions concurrently. Shared by all
    /// shards in the process, because each job needs as much memory as a merge.
    pub parsing: Arc<Semaphore>,
    /// Permits to seed a shard from another generation, also shared by all shards. Each job needs
    /// disk space for the source shard.
    pub seeding: Arc<Semaphore>,
    /// The TTL of the membership lease. A dead indexer is detected after this time.
    pub lease_ttl: Duration,
    /// Maximum total size of the records in a batch.
    pub max_batch_bytes: usize,
    /// Maximum number of records in a batch.
    pub max_batch_records: usize,
    /// Maximum size of the file contents in a segment, before merging.
    pub max_segment_text_bytes: u64,
    /// Idle time after which a batch is closed.
    pub quiet: Duration,
    /// Maximum time that a batch stays open after its first record.
    pub max_batch_age: Duration,
    /// Number of bytes after which an import is large, and gets provisional segments.
    pub large_import_bytes: usize,
    /// Minimum age of a batch in a generation that is not being served, unless the batch is full.
    /// This lets the served generation publish the same push first, without competing for CPU and
    /// the store.
    pub head_start: Duration,
    /// Time after which a pending object store call is reported as a shard failure.
    pub slow_after: Duration,
    /// Time after which a shard that has pending changes but makes no progress is reported as
    /// stalled.
    pub stalled_after: Duration,
    /// The merge policy.
    pub merge: MergePolicy,
    /// The directories of other roles on this machine, which may hold segments that a merge needs.
    pub local_sources: LocalSegmentSources,
    /// The health of the indexer's shards.
    pub health: Health,
}

impl IndexerConfig {
    /// Creates the default configuration, with `scratch` as the working directory.
    pub fn new(scratch: PathBuf) -> Self {
        Self {
            scratch,
            symbols: true,
            symbols_within: Duration::from_millis(50),
            check_store_every: Duration::ZERO,
            requests_lost_texts: false,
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
            large_import_bytes: 1 << 20,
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
            large_import_bytes: self.large_import_bytes,
        }
    }
}
