//! A lock by lease, to avoid double work. It is no fence: a holder that stalls past its lease may wake while another
//! one holds the lock. So safety has to come from compare-and-set.

use crate::{Cluster, ClusterError};
use ax_coordination::{CasOutcome, Expect, LeaseKeeper};
use bytes::Bytes;
use std::collections::BTreeMap;

/// Prefix of lock keys.
const PREFIX: &str = "locks/";

/// A lock held under somebody's lease, until released or the lease ends.
pub struct Lock {
    cluster: Cluster,
    key: String,
    at: ax_coordination::Revision,
}

impl Lock {
    /// Takes the lock `name` if it is free or tied to `lease`; `None` when another holds it.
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
            // Left by an attempt whose answer was lost, or by a release that failed. It is written again, so that a
            // release that is still on its way does not remove it.
            CasOutcome::Conflict(Some(left))
                if left.lease == Some(lease.id()) && !ax_planted::bug("own-lock-refused") =>
            {
                put(Expect::At(left.modified)).await?
            }
            outcome => outcome,
        };
        Ok(match taken {
            CasOutcome::Done(at) => Some(Self { cluster: cluster.clone(), key, at }),
            CasOutcome::Conflict(_) => None,
        })
    }

    /// Whether anybody holds the lock `name`.
    pub async fn is_held(cluster: &Cluster, name: &str) -> Result<bool, ClusterError> {
        Ok(cluster.store().get(&format!("{PREFIX}{name}")).await?.is_some())
    }

    /// The holders of all locks whose names start with `prefix`, by the rest of the name.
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
