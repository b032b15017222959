//! Publishes versions in the order of their fetches, whatever the processes' clocks show.
//!
//! An owner reads the newest version from the store, and publishes on the condition that it still
//! holds the claim. Every other version was then fetched before this owner got the claim.

use super::{CLAIMS, Replicas};
use crate::IngestError;
use ax_cluster::{ClusterError, LockHolder, MirrorCopy, Record as _, Row};
use ax_coordination::{CoordinationError, Expect, Guard};

/// A claim that the coordination store has just confirmed.
pub(crate) struct Ownership<'a> {
    replicas: &'a Replicas,
    guard: Guard,
    /// The record with the highest version, or an empty record if there is none.
    pub newest: MirrorCopy,
}

impl Replicas {
    /// Fails with [`IngestError::ClaimLost`] unless `holder` has the repository's claim.
    pub(crate) async fn ownership(
        &self,
        name: &str,
        holder: &str,
    ) -> Result<Ownership<'_>, IngestError> {
        let key = format!("{}{CLAIMS}{name}", LockHolder::KEY_PREFIX);
        let (store, prefix) = (self.cluster.store(), format!("{}{name}@", MirrorCopy::PREFIX));
        let (lock, listing) =
            tokio::try_join!(store.get(&key), store.list(&prefix)).map_err(ClusterError::from)?;
        let lock = lock.filter(|lock| lock.value == holder).ok_or(IngestError::ClaimLost)?;
        let entries = listing.entries.iter();
        let copies = entries.filter_map(|entry| MirrorCopy::parse(&entry.key, &entry.value).ok());
        let newest = copies.filter(|copy| copy.name == name).max_by_key(|copy| copy.version);
        Ok(Ownership {
            replicas: self,
            guard: Guard { key, created: lock.created, lease: lock.lease },
            newest: newest.unwrap_or_default(),
        })
    }
}

impl Ownership<'_> {
    /// Publishes that the owner's mirror has `refs`, as `version`.
    pub async fn publish(self, name: &str, version: u64, refs: String) -> Result<(), IngestError> {
        let (name, own) = (name.to_owned(), self.replicas.own.clone());
        let copy = MirrorCopy { name, version, refs, is_owner: true, ..own };
        match self.replicas.cluster.put_guarded(&copy, Expect::Any, self.guard).await {
            Err(ClusterError::Coordination(CoordinationError::GuardLost { .. })) => {
                Err(IngestError::ClaimLost)
            }
            result => Ok(result.map(drop)?),
        }
    }
}
