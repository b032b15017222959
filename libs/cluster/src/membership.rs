//! Cluster membership of a process.

use crate::{Cluster, ClusterError, Member, PutOutcome, Record};
use ax_coordination::{Expect, LeaseKeeper};
use std::{sync::Arc, time::Duration};

/// The membership of a process. Dropping it ends the lease, which deletes the member record.
pub struct Membership {
    cluster: Cluster,
    member: Member,
    lease: Arc<LeaseKeeper>,
}

impl Membership {
    /// Joins the cluster with a lease of `ttl`. [`Membership::lost`] returns if the lease is lost,
    /// for example after a long stall or a store outage. The caller must then stop all work as this
    /// member until it rejoins.
    pub async fn join(
        cluster: &Cluster,
        member: Member,
        ttl: Duration,
    ) -> Result<Self, ClusterError> {
        let lease = Arc::new(LeaseKeeper::start(cluster.store().clone(), ttl).await?);
        cluster.put(&member, Expect::Any, Some(lease.id())).await?;
        Ok(Self { cluster: cluster.clone(), member, lease })
    }

    /// Returns the member record that other processes see.
    pub fn member(&self) -> &Member {
        &self.member
    }

    /// Marks this member as draining, to signal that it is about to leave.
    pub async fn drain(&mut self) -> Result<(), ClusterError> {
        self.update(Member { draining: true, ..self.member.clone() }).await
    }

    /// Replaces the member record.
    pub async fn update(&mut self, member: Member) -> Result<(), ClusterError> {
        self.member = member;
        self.cluster.put(&self.member, Expect::Any, Some(self.lease.id())).await?;
        Ok(())
    }

    /// Checks whether the lease is considered lost.
    pub fn is_lost(&self) -> bool {
        self.lease.is_lost()
    }

    /// Waits until the lease is considered lost.
    pub async fn lost(&self) {
        self.lease.lost().await;
    }

    /// Returns the lease, for records that must expire with this membership.
    pub fn lease(&self) -> &Arc<LeaseKeeper> {
        &self.lease
    }

    /// Leaves the cluster immediately, without waiting for the lease to expire.
    pub async fn leave(self) -> Result<PutOutcome, ClusterError> {
        self.cluster.delete::<Member>(&Record::id(&self.member), Expect::Any).await
    }
}
