//! Implements [`crate::ports`] for a real cluster, using `ax-cluster` and `ax-store`.

use crate::{
    HostReport, IngestError, PublishedOffsets,
    merge_host_facts::merge_host_facts,
    monitors::{ActiveMonitors, MonitorCatalogue},
    ports::{BlobSink, Claim, Orphan, Records, StoredCheckpoint},
    registration_diff::compare_sorted,
    replicas::{CLAIMS, Replicas},
};
use async_trait::async_trait;
use ax_cluster::{
    Cluster, ClusterError, IngestRequest, Lock, LockHolder, MirrorCopy, Record as _, Table,
    replication::{ReplicationError, Replicator},
};
use ax_content::UsedFilters;
use ax_coordination::{CoordinationError, Expect, LeaseKeeper};
use ax_model::{Code, RepoName, StoredBlob};
use ax_proto::cluster::{IngestCheckpoint, IngestProgress, Overtaken, Registration};
use bytes::Bytes;
use std::{
    collections::{BTreeMap, BTreeSet},
    sync::{Arc, OnceLock},
    time::Duration,
};
use tokio::sync::{Mutex, OnceCell, watch};

/// How long to wait for the registrations to load for the first time.
const LOAD_FOR: Duration = Duration::from_secs(2);

#[async_trait]
impl BlobSink for ax_store::Store {
    async fn put(&self, bytes: Bytes) -> Result<StoredBlob, IngestError> {
        self.put_blob(bytes).await.map_err(store_error)
    }

    fn for_emission(&self) -> Option<Arc<dyn BlobSink>> {
        Some(Arc::new(self.blob_writer()))
    }
}

#[async_trait]
impl BlobSink for ax_store::BlobWriter {
    async fn put(&self, bytes: Bytes) -> Result<StoredBlob, IngestError> {
        ax_store::BlobWriter::put(self, bytes).await.map_err(store_error)
    }

    async fn confirm(&self) -> Result<(), IngestError> {
        ax_store::BlobWriter::check_not_collected(self).await.map_err(store_error)
    }
}

fn store_error(error: ax_store::StoreError) -> IngestError {
    IngestError::Blobs {
        code: error.code(),
        reason: error.to_string(),
        retryable: error.is_retryable(),
    }
}

/// [`Records`] in the coordination store, replicated to the object store. A record that is missing
/// from the coordination store is treated as new or removed only if it is also missing from the
/// object store.
pub struct ClusterRecords {
    cluster: Cluster,
    replicator: Replicator,
    registrations: Table<Registration>,
    progress: Table<IngestProgress>,
    changes: Mutex<Table<Registration>>,
    /// Names of the registrations at the last read.
    names: Mutex<BTreeSet<String>>,
    /// Lease shared by all of this process's claims. If it is lost, the next claim replaces it.
    lease: Mutex<Option<Arc<LeaseKeeper>>>,
    holder: String,
    lease_ttl: Duration,
    /// Requests between ingest processes. Only watched if this process runs [`crate::sharing`].
    requests: OnceLock<Table<IngestRequest>>,
    /// Filters recorded in the checkpoints, cached when all checkpoints are first read.
    used_filters: OnceCell<UsedFilters>,
    monitors: MonitorCatalogue,
    holders: Table<LockHolder>,
    replicas: Option<Replicas>,
}

impl ClusterRecords {
    /// Creates a record store backed by `cluster` and `store`. `holder` identifies this process.
    /// Its claims expire `lease_ttl` after it exits.
    pub fn new(
        cluster: Cluster,
        store: ax_store::Store,
        holder: impl Into<String>,
        lease_ttl: Duration,
    ) -> Self {
        let registrations = cluster.table();
        Self {
            changes: Mutex::new(registrations.clone()),
            registrations,
            progress: cluster.table(),
            holders: cluster.view(),
            replicas: None,
            names: Mutex::default(),
            monitors: MonitorCatalogue::new(cluster.clone(), store.clone()),
            replicator: Replicator::new(cluster.clone(), store),
            cluster,
            lease: Mutex::default(),
            holder: holder.into(),
            lease_ttl,
            requests: OnceLock::new(),
            used_filters: OnceCell::new(),
        }
    }

    /// Enables standby mirrors. `own` has this process's disk, node and zone.
    pub fn replicating(self, own: MirrorCopy) -> Self {
        Self { replicas: Some(Replicas::follow(&self.cluster, self.holders.clone(), own)), ..self }
    }

    /// Checks that a repository was removed, and not lost by the coordination store.
    pub(crate) async fn is_removed(&self, name: &str) -> Result<bool, IngestError> {
        Ok(self.cluster.get::<Registration>(name).await?.is_none()
            && !self.replicator.has_registration_backup(name).await?)
    }

    pub(crate) fn cluster(&self) -> &Cluster {
        &self.cluster
    }

    /// Starts watching the requests between ingest processes.
    pub(crate) fn follow_requests(&self) -> Table<IngestRequest> {
        self.requests.get_or_init(|| self.cluster.table()).clone()
    }

    /// Sends a request that expires with this process's lease.
    pub(crate) async fn send(&self, request: &IngestRequest) -> Result<(), IngestError> {
        self.cluster.put(request, Expect::Any, Some(self.lease().await?.id())).await?;
        Ok(())
    }

    async fn lease(&self) -> Result<Arc<LeaseKeeper>, IngestError> {
        let mut current = self.lease.lock().await;
        if let Some(lease) = current.as_ref().filter(|lease| !lease.is_lost()) {
            return Ok(lease.clone());
        }
        let unavailable = |error: CoordinationError| IngestError::Coordination {
            code: Code::CoordinationUnavailable,
            reason: error.to_string(),
        };
        let new = LeaseKeeper::start(self.cluster.store().clone(), self.lease_ttl).await;
        let new = Arc::new(new.map_err(unavailable)?);
        *current = Some(new.clone());
        Ok(new)
    }

    /// Fails if registrations have disappeared without being removed, which means that the
    /// coordination store lost its data and is being restored. Checks only one missing
    /// registration, as a sample.
    async fn check_lost(&self, now: &BTreeMap<String, Registration>) -> Result<(), IngestError> {
        let mut names = self.names.lock().await;
        let (added, missing) =
            compare_sorted(names.iter().map(|name| (name, ())), now.keys().map(|name| (name, ())));
        if let Some(name) = missing.first()
            && self.replicator.has_registration_backup(name).await?
        {
            return Err(IngestError::Coordination {
                code: Code::CoordinationUnavailable,
                reason: "the store lost registrations, which are being restored".to_owned(),
            });
        }
        for name in &missing {
            names.remove(name);
        }
        names.extend(added.into_iter().map(|(name, ())| name));
        Ok(())
    }
}

/// A lock and its lease. Dropping it releases the lock in the background. If the runtime has shut
/// down, the lock expires with the lease instead.
struct LockClaim {
    lock: Option<Lock>,
    lease: Arc<LeaseKeeper>,
    handover: Option<Handover>,
}

/// Detects when another process requests a repository.
struct Handover {
    requests: Table<IngestRequest>,
    /// The request that this process would send for the repository.
    own: IngestRequest,
}

impl Handover {
    fn is_requested(&self) -> bool {
        let requests = self.requests.rows();
        requests.get(&self.own.id()).is_some_and(|request| request.taker != self.own.taker)
    }
}

impl Claim for LockClaim {
    fn is_lost(&self) -> bool {
        self.lease.is_lost()
    }

    fn is_requested(&self) -> bool {
        self.handover.as_ref().is_some_and(Handover::is_requested)
    }
}

impl Drop for LockClaim {
    fn drop(&mut self) {
        let Some(lock) = self.lock.take() else { return };
        if let Ok(runtime) = tokio::runtime::Handle::try_current() {
            runtime.spawn(async move {
                if let Err(error) = lock.release().await {
                    tracing::debug!(%error, "cannot release a claim; it will expire with its lease");
                }
            });
        }
    }
}

#[async_trait]
impl Records for ClusterRecords {
    async fn registrations(&self) -> Result<Arc<BTreeMap<String, Registration>>, IngestError> {
        // Fail instead of blocking if the coordination store is unavailable at startup. `changed`
        // returns once the registrations have loaded.
        let loaded = tokio::time::timeout(LOAD_FOR, self.registrations.loaded()).await;
        let loaded = loaded.map_err(|_| IngestError::Coordination {
            code: Code::CoordinationUnavailable,
            reason: "the registrations have not been loaded yet".to_owned(),
        })?;
        self.check_lost(&loaded).await?;
        Ok(loaded)
    }

    async fn changed(&self) {
        self.changes.lock().await.changed().await;
    }

    async fn save_host_facts(&self, name: &str, report: &HostReport) -> Result<(), IngestError> {
        loop {
            let found = self.replicator.find_registration(name).await?;
            let Some(now) = found.value.as_ref().and_then(|known| merge_host_facts(known, report))
            else {
                return Ok(());
            };
            if self.replicator.put_registration(&found, now).await?.is_some() {
                return Ok(());
            }
        }
    }

    async fn forget(&self, name: &RepoName) -> Result<(), IngestError> {
        // Delete the progress first. It may record the failure of a repository that never had a
        // checkpoint.
        let stored = self.cluster.get::<Registration>(name.as_str()).await?;
        if stored.is_none_or(|stored| stored.value.removed) {
            self.cluster.delete::<IngestProgress>(name.as_str(), Expect::Any).await?;
        }
        Ok(self.replicator.forget_registration(name.as_str()).await?)
    }

    async fn claim(&self, name: &RepoName) -> Result<Option<Box<dyn Claim>>, IngestError> {
        let handover = self.requests.get().map(|requests| {
            let (name, taker) = (name.to_string(), self.holder.clone());
            let own = IngestRequest { name, taker, ..IngestRequest::default() };
            Handover { requests: requests.clone(), own }
        });
        if handover.as_ref().is_some_and(Handover::is_requested) {
            return Ok(None);
        }
        let key = format!("{CLAIMS}{name}");
        if let Some(replicas) = &self.replicas {
            _ = tokio::time::timeout(LOAD_FOR, replicas.loaded()).await; // The lock reports an outage.
        }
        let is_invited = handover
            .as_ref()
            .is_some_and(|handover| handover.requests.rows().contains_key(&handover.own.id()));
        let is_for_another = match self.holders.rows().get(&key) {
            Some(LockHolder(holder)) => *holder != self.holder,
            None => {
                !is_invited
                    && self
                        .replicas
                        .as_ref()
                        .is_some_and(|replicas| replicas.should_yield(name.as_str()))
            }
        };
        if is_for_another && self.holders.is_live() {
            return Ok(None);
        }
        let lease = self.lease().await?;
        let lock = Lock::try_take(&self.cluster, &key, &self.holder, &lease).await?;
        Ok(lock.map(|lock| {
            Box::new(LockClaim { lock: Some(lock), lease, handover }) as Box<dyn Claim>
        }))
    }

    async fn load(&self, name: &RepoName) -> Result<Option<StoredCheckpoint>, IngestError> {
        let found = self.replicator.load_checkpoint_to_emit(name.as_str()).await?;
        Ok(found.map(|value| StoredCheckpoint { revision: value.number, value }))
    }

    async fn load_as_saved(
        &self,
        name: &RepoName,
    ) -> Result<Option<StoredCheckpoint>, IngestError> {
        let found = self.replicator.load_checkpoint(name.as_str()).await?;
        Ok(found.map(|value| StoredCheckpoint { revision: value.number, value }))
    }

    async fn orphans(&self) -> Result<Vec<Orphan>, IngestError> {
        let all = self.cluster.ids::<IngestCheckpoint>().await?;
        let registered = self.cluster.ids::<Registration>().await?;
        let registered: BTreeSet<String> = registered.into_iter().collect();
        let mut found = Vec::new();
        for name in all.into_iter().filter(|name| !registered.contains(name)) {
            let stored = self.cluster.get::<IngestCheckpoint>(&name).await?;
            let Some(known) = stored.map(|stored| Orphan::from(&stored.value)) else {
                continue;
            };
            // A repository without a registration must be removed, unless the coordination store
            // has merely lost the registration.
            if known.removed_at_ms.is_none()
                && self.replicator.has_registration_backup(&known.name).await?
            {
                continue;
            }
            found.push(known);
        }
        Ok(found)
    }

    async fn emitted(&self) -> Result<BTreeMap<String, bool>, IngestError> {
        let all = self.replicator.all_checkpoints().await?;
        if !self.used_filters.initialized() {
            // This fails only if another task is filling the cache, or has just filled it.
            _ = self.used_filters.set(UsedFilters::of(&all));
        }
        Ok(all.into_iter().map(|known| (known.name, known.at_ms != 0)).collect())
    }

    async fn save(
        &self,
        checkpoint: IngestCheckpoint,
        expected: Option<u64>,
    ) -> Result<u64, IngestError> {
        if expected.is_none() {
            // Back up the registration before the first checkpoint. If only the checkpoint were
            // restored, the repository would be treated as removed.
            self.replicator.back_up_registration(&checkpoint.name).await?;
        }
        let saved = self.replicator.save_checkpoint(checkpoint, expected).await?;
        saved.ok_or(IngestError::Superseded)
    }

    async fn drop_checkpoint(&self, name: &RepoName, expected: u64) -> Result<(), IngestError> {
        if !self.replicator.drop_checkpoint(name.as_str(), expected).await? {
            return Err(IngestError::Superseded);
        }
        self.cluster.delete::<IngestProgress>(name.as_str(), Expect::Any).await?;
        Ok(())
    }

    fn published_offsets(&self) -> Option<watch::Receiver<PublishedOffsets>> {
        Some(crate::published_offsets::follow(&self.cluster))
    }

    async fn used_filters(&self) -> Result<UsedFilters, IngestError> {
        // After a restart, many steps ask at once. They wait for a single listing.
        let list = || async {
            let all = self.replicator.all_checkpoints().await?;
            Ok::<_, IngestError>(UsedFilters::of(&all))
        };
        self.used_filters.get_or_try_init(list).await.cloned()
    }

    async fn forward_check(&self, name: &str, cause: Option<String>) -> Result<(), IngestError> {
        let request = IngestRequest {
            name: name.to_owned(),
            taker: String::new(),
            traceparent: cause.unwrap_or_default(),
            at_ms: ax_model::now_ms(),
        };
        self.send(&request).await
    }

    fn replicas(&self) -> Option<&Replicas> {
        self.replicas.as_ref()
    }

    fn holder(&self) -> &str {
        &self.holder
    }

    async fn overtaken(&self) -> Result<Vec<Overtaken>, IngestError> {
        let all = self.cluster.list::<Overtaken>().await?;
        Ok(all.into_iter().map(|stored| stored.value).collect())
    }

    async fn forget_overtaken(&self, name: &RepoName) -> Result<(), IngestError> {
        Ok(self.replicator.forget_overtaken(name.as_str()).await?)
    }

    async fn require_history(&self) -> Result<(), ax_model::CodedError> {
        self.cluster.require_history().await
    }

    async fn monitors(&self) -> Result<ActiveMonitors, IngestError> {
        self.monitors.active().await
    }

    async fn submit_events(&self, events: &[ax_proto::monitors::Event]) -> Result<(), IngestError> {
        self.monitors.submit(events).await
    }

    async fn show(&self, progress: IngestProgress) -> Result<(), IngestError> {
        self.cluster.put(&progress, Expect::Any, None).await?;
        Ok(())
    }

    fn shown(&self, name: &str) -> Option<IngestProgress> {
        self.progress.rows().get(name).cloned()
    }
}

impl From<ClusterError> for IngestError {
    fn from(error: ClusterError) -> Self {
        Self::Coordination { code: error.code(), reason: error.to_string() }
    }
}

impl From<ReplicationError> for IngestError {
    fn from(error: ReplicationError) -> Self {
        Self::Coordination { code: error.code(), reason: error.to_string() }
    }
}
