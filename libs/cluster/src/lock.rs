//! A lease-based lock that avoids duplicate work. It provides no fencing: a holder that stalls past
//! its lease may resume while another process holds the lock. Use compare-and-set for safety.

use crate::{Cluster, ClusterError, Row};
use ax_coordination::{CasOutcome, Expect, LeaseKeeper};
use bytes::Bytes;
use std::collections::BTreeMap;

/// Prefix of lock keys.
const PREFIX: &str = "locks/";

/// The holder of a lock. Watch these rows instead of retrying a lock, because every attempt is a write.
#[derive(Clone, PartialEq)]
pub struct LockHolder(pub String);

impl Row for LockHolder {
    const KEY_PREFIX: &'static str = PREFIX;

    fn parse(_key: &str, value: &Bytes) -> Result<Self, ClusterError> {
        Ok(Self(String::from_utf8_lossy(value).into_owned()))
    }
}

/// A lock that is held until it is released or its lease expires.
pub struct Lock {
    cluster: Cluster,
    key: String,
    at: ax_coordination::Revision,
}

impl Lock {
    /// Acquires the lock `name` if it is free or already attached to `lease`. Returns `None` if it
    /// has another holder.
    pub async fn try_take(
        cluster: &Cluster,
        name: &str,
        holder: &str,
        lease: &LeaseKeeper,
    ) -> Result<Option<Self>, ClusterError> {
        let key = format!("{PREFIX}{name}");
        let value = Bytes::copy_from_slice(holder.as_bytes());
        let put = |expect| cluster.store().put(&key, value.clone(), expect, Some(lease.id()));
        let taken = match put(Expect::Absent).await? {
            // The key is left over from an attempt whose response was lost, or from a failed
            // release. Rewrite it, so that a release that is still in flight cannot delete it.
            CasOutcome::Conflict(Some(left)) if left.lease == Some(lease.id()) => {
                put(Expect::At(left.modified)).await?
            }
            outcome => outcome,
        };
        Ok(match taken {
            CasOutcome::Done(at) => Some(Self { cluster: cluster.clone(), key, at }),
            CasOutcome::Conflict(_) => None,
        })
    }

    /// Checks whether the lock `name` is held.
    pub async fn is_held(cluster: &Cluster, name: &str) -> Result<bool, ClusterError> {
        Ok(cluster.store().get(&format!("{PREFIX}{name}")).await?.is_some())
    }

    /// Returns the holders of all locks whose names start with `prefix`, keyed by the rest of the
    /// name.
    pub async fn holders(
        cluster: &Cluster,
        prefix: &str,
    ) -> Result<BTreeMap<String, String>, ClusterError> {
        let prefix = format!("{PREFIX}{prefix}");
        let entries = cluster.store().list(&prefix).await?.entries.into_iter();
        let holders = entries.filter_map(|entry| {
            let name = entry.key.strip_prefix(&prefix)?.to_owned();
            Some((name, String::from_utf8_lossy(&entry.value).into_owned()))
        });
        Ok(holders.collect())
    }

    /// Releases the lock, if it is still ours.
    pub async fn release(self) -> Result<(), ClusterError> {
        self.cluster.store().delete(&self.key, Expect::At(self.at)).await?;
        Ok(())
    }
}
