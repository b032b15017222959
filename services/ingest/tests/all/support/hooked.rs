//! Wraps each call to the change stream and the records in a hook, so that test doubles share the
//! forwarding code.

use ax_changes::{Appended, Bounds, ChangeLog, LogError, LogReader, NewRecord};
use ax_ingest::{
    HostReport, IngestError, PublishedOffsets,
    memory::MemoryRecords,
    ports::{Claim, Orphan, Records, StoredCheckpoint},
};
use ax_model::{Offset, RepoName, ShardId};
use ax_proto::cluster::{IngestCheckpoint, IngestProgress, Overtaken, Registration};
use futures::future::BoxFuture;
use std::{collections::BTreeMap, sync::Arc};
use tokio::sync::watch;

/// Kinds of calls.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Call {
    Append,
    LoadCheckpoint,
    SaveCheckpoint,
    /// Writes anything other than changes and checkpoints.
    Write,
    Claim,
    /// Reads or shows progress.
    Other,
}

/// Something that happens before, after or instead of a call. `E` is the error of the calls.
#[async_trait::async_trait]
pub trait Hook<E>: Send + Sync + 'static {
    /// Awaits `made` to perform the call, or drops it to skip the call.
    async fn around<T: Send>(&self, call: Call, made: BoxFuture<'_, Result<T, E>>) -> Result<T, E>;
}

/// A change stream with a hook.
pub struct HookedLog<H> {
    pub inner: Arc<dyn ChangeLog>,
    pub hook: H,
}

/// Records in memory with a hook.
pub struct HookedRecords<H> {
    pub inner: MemoryRecords,
    pub hook: H,
}

#[async_trait::async_trait]
impl<H: Hook<LogError>> ChangeLog for HookedLog<H> {
    fn partitions(&self) -> u32 {
        self.inner.partitions()
    }

    async fn log_id(&self) -> Result<String, LogError> {
        self.hook.around(Call::Other, self.inner.log_id()).await
    }

    async fn append(&self, records: Vec<NewRecord>) -> Result<Vec<Appended>, LogError> {
        self.hook.around(Call::Append, self.inner.append(records)).await
    }

    async fn bounds(&self, partition: ShardId) -> Result<Bounds, LogError> {
        self.hook.around(Call::Other, self.inner.bounds(partition)).await
    }

    async fn leader_epoch(&self, partition: ShardId) -> Result<Option<u32>, LogError> {
        self.hook.around(Call::Other, self.inner.leader_epoch(partition)).await
    }

    async fn check_not_truncated(
        &self,
        partition: ShardId,
        position: Offset,
        leader_epoch: u32,
    ) -> Result<(), LogError> {
        let made = self.inner.check_not_truncated(partition, position, leader_epoch);
        self.hook.around(Call::Other, made).await
    }

    async fn read(
        &self,
        partition: ShardId,
        from: Offset,
        log_id: &str,
    ) -> Result<Box<dyn LogReader>, LogError> {
        self.hook.around(Call::Other, self.inner.read(partition, from, log_id)).await
    }
}

#[async_trait::async_trait]
impl<H: Hook<IngestError>> Records for HookedRecords<H> {
    async fn registrations(&self) -> Result<Arc<BTreeMap<String, Registration>>, IngestError> {
        self.hook.around(Call::Other, self.inner.registrations()).await
    }

    async fn changed(&self) {
        self.inner.changed().await;
    }

    async fn save_host_facts(&self, name: &str, report: &HostReport) -> Result<(), IngestError> {
        self.hook.around(Call::Write, self.inner.save_host_facts(name, report)).await
    }

    async fn forget(&self, name: &RepoName) -> Result<(), IngestError> {
        self.hook.around(Call::Write, self.inner.forget(name)).await
    }

    async fn claim(&self, name: &RepoName) -> Result<Option<Box<dyn Claim>>, IngestError> {
        self.hook.around(Call::Claim, self.inner.claim(name)).await
    }

    async fn load(&self, name: &RepoName) -> Result<Option<StoredCheckpoint>, IngestError> {
        self.hook.around(Call::LoadCheckpoint, self.inner.load(name)).await
    }

    async fn orphans(&self) -> Result<Vec<Orphan>, IngestError> {
        self.hook.around(Call::Other, self.inner.orphans()).await
    }

    async fn emitted(&self) -> Result<BTreeMap<String, bool>, IngestError> {
        self.hook.around(Call::Other, self.inner.emitted()).await
    }

    async fn save(
        &self,
        checkpoint: IngestCheckpoint,
        expected: Option<u64>,
    ) -> Result<u64, IngestError> {
        self.hook.around(Call::SaveCheckpoint, self.inner.save(checkpoint, expected)).await
    }

    async fn drop_checkpoint(&self, name: &RepoName, expected: u64) -> Result<(), IngestError> {
        self.hook.around(Call::Write, self.inner.drop_checkpoint(name, expected)).await
    }

    fn published_offsets(&self) -> Option<watch::Receiver<PublishedOffsets>> {
        self.inner.published_offsets()
    }

    fn holder(&self) -> &str {
        self.inner.holder()
    }

    async fn overtaken(&self) -> Result<Vec<Overtaken>, IngestError> {
        self.hook.around(Call::Other, self.inner.overtaken()).await
    }

    async fn forget_overtaken(&self, name: &RepoName) -> Result<(), IngestError> {
        self.hook.around(Call::Write, self.inner.forget_overtaken(name)).await
    }

    async fn show(&self, progress: IngestProgress) -> Result<(), IngestError> {
        self.hook.around(Call::Other, self.inner.show(progress)).await
    }

    fn shown(&self, name: &str) -> Option<IngestProgress> {
        self.inner.shown(name)
    }
}
