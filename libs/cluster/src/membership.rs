//! A process as a member of the cluster.

use crate::{Cluster, ClusterError, Member, PutOutcome, Record};
use ax_coordination::{Expect, LeaseKeeper};
use std::{sync::Arc, time::Duration};

/// The membership of a process. Dropping it ends the lease, and with it the record.
pub struct Membership {
    cluster: Cluster,
    member: Member,
    lease: Arc<LeaseKeeper>,
}

impl Membership {
    /// Joins with a lease of `ttl`. When the lease is lost (a long stall, an unreachable store),
    /// [`Membership::lost`] returns. All work in the member's name must stop then, until it joins again.
    pub async fn join(
        cluster: &Cluster,
        member: Member,
        ttl: Duration,
    ) -> Result<Self, ClusterError> {
        let lease = Arc::new(LeaseKeeper::start(cluster.store().clone(), ttl).await?);
        cluster.put(&member, Expect::Any, Some(lease.id())).await?;
        Ok(Self { cluster: cluster.clone(), member, lease })
    }

    /// The record that the others see.
    pub fn member(&self) -> &Member {
        &self.member
    }

    /// Tells the others that this process is about to leave.
    pub async fn drain(&mut self) -> Result<(), ClusterError> {
        self.update(Member { draining: true, ..self.member.clone() }).await
    }

    /// Replaces the record that the others see.
    pub async fn update(&mut self, member: Member) -> Result<(), ClusterError> {
        self.member = member;
        self.cluster.put(&self.member, Expect::Any, Some(self.lease.id())).await?;
        Ok(())
    }

    /// True once the lease counts as lost.
    pub fn is_lost(&self) -> bool {
        self.lease.is_lost()
    }

    /// Returns when the lease counts as lost.
    pub async fn lost(&self) {
        self.lease.lost().await;
    }

    /// The lease, for records that must end with this membership.
    pub fn lease(&self) -> &Arc<LeaseKeeper> {
        &self.lease
    }

    /// Leaves at once, without waiting for the lease to end.
    pub async fn leave(self) -> Result<PutOutcome, ClusterError> {
        self.cluster.delete::<Member>(&Record::id(&self.member), Expect::Any).await
    }
}
