//! Storage of the generations record. Each change is one conditional write to the object store, and
//! is then copied to the coordination store.

use super::{Replicated, ReplicationError, Replicator, newest_in};
use crate::Generations;
use ax_model::{CodedError, ContentHash, Generation};
use ax_proto::cluster as wire;
use ax_store::Store;
use prost::Message;

impl Generations {
    /// Reads the generations from the object store and mounts them. `partitions` is the partition
    /// count that the cluster was initialised with.
    pub async fn read(store: &Store, partitions: u32) -> Result<Self, ReplicationError> {
        let id = wire::Generations::default().object_id();
        let newest = newest_in(store, wire::Generations::KIND, id).await?;
        let all =
            newest.and_then(|(_, record)| record).map_or_else(|| Self::first(partitions), Self);
        all.mount_in(store);
        Ok(all)
    }

    /// Mounts the generations that live in other stores. Call this before using a newly discovered
    /// generation.
    pub(crate) fn mount_in(&self, store: &Store) {
        for entry in self.entries() {
            store.mount(Generation(entry.generation), &entry.store);
        }
    }

    /// Updates the generations in the object store. On conflict, reapplies `change` to the new
    /// record.
    pub async fn update<T>(
        store: &Store,
        partitions: u32,
        change: impl Fn(&mut Self) -> Result<T, CodedError>,
    ) -> Result<T, CodedError> {
        loop {
            let before = Self::read(store, partitions).await?;
            let mut after = before.clone();
            let result = change(&mut after)?;
            if after == before {
                return Ok(result);
            }
            let record = wire::Generations { number: before.0.number + 1, ..after.0 };
            if super::write_to(store, wire::Generations::KIND, &record).await? {
                Self(record).mount_in(store);
                return Ok(result);
            }
        }
    }

    /// Serialises the record for a node's local disk: a checksum followed by the record.
    pub fn to_bytes(&self) -> Vec<u8> {
        let record = self.0.encode_to_vec();
        [&ContentHash::of(&record).0[..], &record].concat()
    }

    /// Parses the output of `to_bytes`. Returns `None` if it is corrupt.
    pub fn from_bytes(bytes: &[u8]) -> Option<Self> {
        let (_, record) = bytes
            .split_first_chunk()
            .filter(|(checksum, record)| ContentHash::of(record).0 == **checksum)?;
        wire::Generations::decode(record).ok().map(Self)
    }
}

impl Replicator {
    /// Reconciles the generations between the two stores. Versions are never deleted, so none can
    /// be created twice.
    pub async fn reconcile_generations(&self) -> Result<(), ReplicationError> {
        self.reconcile(self.differences::<wire::Generations>(false, i64::MIN).await?).await
    }
}
