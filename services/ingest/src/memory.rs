//! In-memory coordination records and blobs, for tests and benchmarks.

use crate::{
    HostReport, IngestError, PublishedOffsets,
    merge_host_facts::merge_host_facts,
    ports::{BlobSink, Claim, Orphan, Records, StoredCheckpoint},
};
use async_trait::async_trait;
use ax_model::{ContentHash, RepoName, StoredBlob};
use ax_proto::cluster::{IngestCheckpoint, IngestProgress, Overtaken, Registration};
use bytes::Bytes;
use parking_lot::Mutex;
use std::{
    collections::BTreeMap,
    sync::{
        Arc,
        atomic::{AtomicU64, Ordering},
    },
};
use tokio::sync::{Notify, watch};

/// In-memory [`Records`]. Clones share the same data.
#[derive(Clone, Default)]
pub struct MemoryRecords(Arc<Inner>);

#[derive(Default)]
struct Inner {
    state: Mutex<State>,
    changed: Notify,
}

#[derive(Default)]
struct State {
    revision: u64,
    registrations: BTreeMap<String, Registration>,
    checkpoints: BTreeMap<String, StoredCheckpoint>,
    progress: BTreeMap<String, IngestProgress>,
    overtaken: BTreeMap<String, Overtaken>,
    claims: BTreeMap<String, Arc<AtomicU64>>,
    published: Option<watch::Sender<PublishedOffsets>>,
}

impl MemoryRecords {
    /// Registers a repository, or updates its registration.
    pub fn register(&self, registration: Registration) {
        let name = registration.name.clone();
        self.0.state.lock().registrations.insert(name, registration);
        self.0.changed.notify_one();
    }

    /// Sets the offsets that the indexers have published. They are unknown until the first call.
    pub fn publish(&self, offsets: PublishedOffsets) {
        let mut state = self.0.state.lock();
        state.published.get_or_insert_default().send_replace(offsets);
    }

    /// Returns how many times a repository's claim was checked. Each step checks it at least once.
    pub fn num_looks(&self, name: &str) -> u64 {
        self.0.state.lock().claims.get(name).map_or(0, |claim| claim.load(Ordering::Relaxed))
    }

    /// Records that late changes arrived after newer ones for a repository, as an indexer would.
    pub fn overtake(&self, found: Overtaken) {
        self.0.state.lock().overtaken.insert(found.name.clone(), found);
    }

    /// Returns the last reported progress.
    pub fn progress(&self, name: &str) -> Option<IngestProgress> {
        self.0.state.lock().progress.get(name).cloned()
    }
}

/// A claim that counts how often it is checked.
struct CountingClaim(Arc<AtomicU64>);

impl Claim for CountingClaim {
    fn is_lost(&self) -> bool {
        self.0.fetch_add(1, Ordering::Relaxed);
        Arc::strong_count(&self.0) < 2 // `MemoryRecords` has dropped it
    }
}

#[async_trait]
impl Records for MemoryRecords {
    async fn registrations(&self) -> Result<Arc<BTreeMap<String, Registration>>, IngestError> {
        Ok(Arc::new(self.0.state.lock().registrations.clone()))
    }

    async fn changed(&self) {
        self.0.changed.notified().await;
    }

    async fn save_host_facts(&self, name: &str, report: &HostReport) -> Result<(), IngestError> {
        let known = self.0.state.lock().registrations.get(name).cloned();
        if let Some(now) = known.and_then(|known| merge_host_facts(&known, report)) {
            self.register(now);
        }
        Ok(())
    }

    async fn forget(&self, name: &RepoName) -> Result<(), IngestError> {
        let mut state = self.0.state.lock();
        if state.registrations.get(name.as_str()).is_none_or(|registration| registration.removed) {
            state.progress.remove(name.as_str());
            state.registrations.remove(name.as_str());
        }
        Ok(())
    }

    async fn claim(&self, name: &RepoName) -> Result<Option<Box<dyn Claim>>, IngestError> {
        let claims = &mut self.0.state.lock().claims;
        if claims.get(name.as_str()).is_some_and(|held| Arc::strong_count(held) > 1) {
            return Ok(None);
        }
        let held = Arc::<AtomicU64>::default();
        claims.insert(name.to_string(), held.clone());
        Ok(Some(Box::new(CountingClaim(held))))
    }

    async fn load(&self, name: &RepoName) -> Result<Option<StoredCheckpoint>, IngestError> {
        Ok(self.0.state.lock().checkpoints.get(name.as_str()).cloned())
    }

    async fn orphans(&self) -> Result<Vec<Orphan>, IngestError> {
        let state = self.0.state.lock();
        let found =
            state.checkpoints.iter().filter(|(name, _)| !state.registrations.contains_key(*name));
        Ok(found.map(|(_, stored)| Orphan::from(&stored.value)).collect())
    }

    async fn emitted(&self) -> Result<BTreeMap<String, bool>, IngestError> {
        let state = self.0.state.lock();
        let known = state.checkpoints.iter();
        Ok(known.map(|(name, stored)| (name.clone(), stored.value.at_ms != 0)).collect())
    }

    async fn save(
        &self,
        checkpoint: IngestCheckpoint,
        expected: Option<u64>,
    ) -> Result<u64, IngestError> {
        let mut state = self.0.state.lock();
        let found = state.checkpoints.get(&checkpoint.name).map(|stored| stored.revision);
        if found != expected {
            return Err(IngestError::Superseded);
        }
        state.revision += 1;
        let revision = state.revision;
        let name = checkpoint.name.clone();
        state.checkpoints.insert(name, StoredCheckpoint { value: checkpoint, revision });
        Ok(revision)
    }

    async fn drop_checkpoint(&self, name: &RepoName, expected: u64) -> Result<(), IngestError> {
        let mut state = self.0.state.lock();
        match state.checkpoints.get(name.as_str()) {
            Some(stored) if stored.revision != expected => return Err(IngestError::Superseded),
            _ => {}
        }
        state.checkpoints.remove(name.as_str());
        state.progress.remove(name.as_str());
        Ok(())
    }

    fn published_offsets(&self) -> Option<watch::Receiver<PublishedOffsets>> {
        self.0.state.lock().published.as_ref().map(watch::Sender::subscribe)
    }

    async fn overtaken(&self) -> Result<Vec<Overtaken>, IngestError> {
        Ok(self.0.state.lock().overtaken.values().cloned().collect())
    }

    async fn forget_overtaken(&self, name: &RepoName) -> Result<(), IngestError> {
        self.0.state.lock().overtaken.remove(name.as_str());
        Ok(())
    }

    async fn show(&self, progress: IngestProgress) -> Result<(), IngestError> {
        self.0.state.lock().progress.insert(progress.name.clone(), progress);
        Ok(())
    }

    fn shown(&self, name: &str) -> Option<IngestProgress> {
        self.progress(name)
    }
}

/// In-memory [`BlobSink`]. Clones share the same data.
#[derive(Clone, Default)]
pub struct MemoryBlobs(Arc<Mutex<BTreeMap<[u8; 32], Bytes>>>);

impl MemoryBlobs {
    /// Returns a stored blob.
    pub fn get(&self, blob: &StoredBlob) -> Option<Bytes> {
        self.0.lock().get(&blob.hash).cloned()
    }
}

#[async_trait]
impl BlobSink for MemoryBlobs {
    async fn put(&self, bytes: Bytes) -> Result<StoredBlob, IngestError> {
        let hash = ContentHash::of(&bytes).0;
        let num_bytes = bytes.len() as u64;
        self.0.lock().insert(hash, bytes);
        Ok(StoredBlob { hash, num_bytes })
    }
}
