//! Keeps views up to date by watching publish notifications and polling the store.

use super::{RefreshRules, Shards, offer_copies, open_spans::OpenSpans, view::since};
use ax_cluster::{Assignment, Cause, Member, Published, Table, shard_key};
use ax_model::{Code, ManifestVersion, ShardId};
use std::sync::Arc;
use tokio::{
    sync::{Semaphore, watch},
    task::JoinSet,
};

/// Number of concurrent shard refreshes: enough to hide the store's latency without saturating its
/// bandwidth.
const REFRESHES: usize = 8;

/// Number of idle shards that each poll checks in the store, while notifications work.
const IDLE_CHECKS_PER_POLL: u32 = 4;
/// Maximum number of polls between two such checks of a shard.
const MAX_POLLS_PER_CHECK: u32 = 24;

/// The shards that this node must keep open.
pub trait LocalPlacement: Send + Sync {
    /// Checks whether `shard` is placed on this node.
    fn has(&self, shard: ShardId) -> bool;
    /// Returns a receiver that is notified when the placement changes.
    fn changes(&self) -> watch::Receiver<()>;
}

/// The coordination records that describe the progress of indexers.
pub struct IndexerRecords {
    /// Publish notifications.
    pub published: Table<Published>,
    /// Assignments of shards to indexers.
    pub assignments: Table<Assignment>,
    /// All processes in the cluster.
    pub members: Table<Member>,
}

/// Opens the shards placed on this node, and refreshes all open shards. Each shard has its own
/// task, so a large download or a store failure does not delay other shards.
pub struct ShardRefresher {
    shards: Arc<Shards>,
    placement: Arc<dyn LocalPlacement>,
    /// The source of publish notifications. They only reduce latency, and may be missing or wrong.
    cluster: Option<IndexerRecords>,
    rules: RefreshRules,
    room: Semaphore,
}

/// The newest version according to publish notifications, and the traces that it belongs to.
#[derive(Default)]
struct Hint {
    version: ManifestVersion,
    causes: Vec<Cause>,
}

/// One sender per shard.
type Hints = Vec<watch::Sender<Hint>>;

/// A guard that counts a shard in a gauge until it is dropped.
struct CountedShard(metrics::Gauge);

impl CountedShard {
    fn without_store() -> Self {
        Self::new(metrics::gauge!("ax_query_shards_without_store"))
    }

    fn faulty(code: Code) -> Self {
        Self::new(metrics::gauge!("ax_query_faulty_shards", "code" => code.as_str()))
    }

    fn new(gauge: metrics::Gauge) -> Self {
        gauge.increment(1);
        Self(gauge)
    }
}

impl Drop for CountedShard {
    fn drop(&mut self) {
        self.0.decrement(1);
    }
}

impl ShardRefresher {
    /// Creates a refresher for `shards`.
    pub fn new(
        shards: Arc<Shards>,
        placement: Arc<dyn LocalPlacement>,
        cluster: Option<IndexerRecords>,
        rules: RefreshRules,
    ) -> Self {
        Self { shards, placement, cluster, rules, room: Semaphore::new(REFRESHES) }
    }

    /// Runs until the future is dropped. Does not open any shard before `placement_known`
    /// completes.
    pub async fn run(self, placement_known: impl Future<Output = ()>) {
        let mut published = self.cluster.as_ref().map(|cluster| cluster.published.clone());
        // A query can open a shard in the meantime, and needs the notifications to detect a
        // rollback.
        let note_hints = async {
            loop {
                self.send_hints(published.as_ref(), &Hints::new());
                changed(&mut published).await;
            }
        };
        tokio::select! {
            biased;
            () = placement_known => {}
            () = note_hints => {}
        }
        self.shards.expect_refreshes(&self.rules);
        metrics::gauge!("ax_query_shards_without_store").increment(0);
        let refresher = Arc::new(self);
        let mut tasks = JoinSet::new(); // dropping this future aborts the tasks
        let mut hints = Hints::new();
        refresher.send_hints(published.as_ref(), &hints); // The first refresh needs them to detect a rollback.
        for shard in (0..refresher.shards.len()).map(ShardId) {
            let (sender, receiver) = watch::channel(Hint::default());
            hints.push(sender);
            tasks.spawn(refresher.clone().follow(shard, receiver));
        }
        if let Some(published) = published.clone() {
            let (shards, generation) = (refresher.shards.clone(), refresher.rules.generation);
            tasks.spawn(offer_copies::run(shards, generation, published));
        }
        loop {
            changed(&mut published).await;
            refresher.send_hints(published.as_ref(), &hints);
        }
    }

    /// Sends the newest publish notification to each shard's task, and records which shards are
    /// stalled.
    fn send_hints(&self, published: Option<&Table<Published>>, hints: &Hints) {
        let rows = published.map(Table::rows).unwrap_or_default();
        for row in rows.values().filter(|row| row.generation == self.rules.generation.0) {
            self.shards.update_freshness(row);
            if let Some(hint) = hints.get(row.shard as usize) {
                let version = ManifestVersion(row.version);
                hint.send_if_modified(|newest| {
                    let is_news = newest.version != version; // It decreases after a rollback.
                    if is_news {
                        *newest = Hint { version, causes: row.causes.clone() };
                    }
                    is_news
                });
            }
        }
    }

    async fn follow(self: Arc<Self>, shard: ShardId, mut hint: watch::Receiver<Hint>) {
        let mut open_spans = OpenSpans::new(shard);
        let mut placement = self.placement.changes();
        let (mut _without_store, mut _faulty) = (None, None);
        let polls_per_check =
            self.shards.len().div_ceil(IDLE_CHECKS_PER_POLL).min(MAX_POLLS_PER_CHECK);
        for turn in (0..polls_per_check).cycle().skip(shard.0 as usize) {
            self.shards.update_owner(shard, self.has_lost_its_indexer(shard));
            let is_placed = self.placement.has(shard);
            if !is_placed {
                self.shards.close_if_idle(shard, self.rules.idle);
            }
            if is_placed || self.shards.is_open(shard) {
                open_spans.begin(&hint.borrow().causes);
                let failure = self.refresh(shard, turn == 0, &mut open_spans).await.err();
                _without_store =
                    (failure == Some(Code::StoreUnavailable)).then(CountedShard::without_store);
            } else {
                _without_store = None;
                self.shards.forget_load_fault(shard);
                open_spans.skip(&hint.borrow().causes);
                if self.shards.open_views().is_empty() {
                    self.shards.cache.update_gauges(); // otherwise, another shard's refresh does it
                }
            }
            _faulty = self.shards.load_fault(shard).map(|fault| CountedShard::faulty(fault.code));
            tokio::select! {
                () = tokio::time::sleep(self.rules.poll) => {}
                Ok(()) = hint.changed() => {}
                Ok(()) = placement.changed(), if !is_placed => {}
            }
        }
    }

    /// Checks whether the shard's assigned indexer has left the cluster. Returns false if the
    /// member list has not been loaded.
    fn has_lost_its_indexer(&self, shard: ShardId) -> bool {
        let Some(cluster) = self.cluster.as_ref().filter(|cluster| cluster.members.is_loaded())
        else {
            return false;
        };
        let assignments = cluster.assignments.rows();
        let indexer = assignments.get(&shard_key(shard.0)).map(|assigned| &assigned.indexer);
        let is_member =
            |id: &String| cluster.members.rows().values().any(|member| member.id == *id);
        indexer.is_some_and(|id| !id.is_empty() && !is_member(id))
    }

    /// Checks whether a new manifest of the shard would be announced to this node.
    fn has_notifications(&self, shard: ShardId) -> bool {
        self.cluster.as_ref().is_some_and(|cluster| cluster.published.is_live())
            && !self.has_lost_its_indexer(shard)
    }

    async fn refresh(
        &self,
        shard: ShardId,
        is_check_due: bool,
        open_spans: &mut OpenSpans,
    ) -> Result<(), Code> {
        let _room = self.room.acquire().await;
        let refreshed = if self.has_notifications(shard)
            && let Some(view) = self.shards.confirm_idle(shard, is_check_due).await
        {
            Ok(view)
        } else {
            self.shards.refresh(shard).await
        };
        match refreshed {
            Ok(view) => {
                open_spans.shown(view.version());
                if let Some(head) = view.head() {
                    metrics::gauge!("ax_query_shard_age_seconds", "shard" => self.rules.generation.label(shard))
                        .set(since(head.manifest.created_at_ms).as_secs_f64());
                }
                Ok(())
            }
            Err(error) => {
                // Keep the open view: it is out of date, but still correct.
                let code = error.code().as_str();
                metrics::counter!("ax_query_refresh_failures_total", "code" => code).increment(1);
                tracing::warn!(%shard, %error, "cannot refresh a shard; will retry");
                Err(error.code())
            }
        }
    }
}

async fn changed(published: &mut Option<Table<Published>>) {
    match published {
        Some(published) => published.changed().await,
        None => std::future::pending().await,
    }
}
