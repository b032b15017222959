//! A client whose leader is killed while a call is under way.

use super::Group;
use ax_coordination::{
    CasOutcome, Coordination, CoordinationError, Entry, LeaseId, Listing, Revision, Watch, Write,
    embedded::quorum::QuorumClient,
};
use std::{
    sync::{
        Arc,
        atomic::{AtomicBool, AtomicU32, Ordering},
    },
    time::Duration,
};

pub struct Killer {
    group: Arc<Group>,
    client: QuorumClient,
    num_calls: AtomicU32,
    has_killed: AtomicBool,
}

impl Killer {
    pub fn new(group: Arc<Group>) -> Self {
        Self { client: group.client(), group, num_calls: 0.into(), has_killed: false.into() }
    }

    /// Kills at the second call, or at the first one after it that finds a leader.
    async fn around<T>(&self, call: impl Future<Output = T>) -> T {
        let is_due = self.num_calls.fetch_add(1, Ordering::SeqCst) >= 1;
        let kill = async {
            tokio::task::yield_now().await;
            if is_due
                && let Some(leader) = self.group.leader_now()
                && !self.has_killed.swap(true, Ordering::SeqCst)
            {
                drop(self.group.take(leader));
            }
        };
        tokio::join!(call, kill).0
    }
}

#[async_trait::async_trait]
impl Coordination for Killer {
    async fn get(&self, key: &str) -> Result<Option<Entry>, CoordinationError> {
        self.around(self.client.get(key)).await
    }

    async fn list(&self, prefix: &str) -> Result<Listing, CoordinationError> {
        self.around(self.client.list(prefix)).await
    }

    async fn write(&self, write: Write) -> Result<CasOutcome, CoordinationError> {
        self.around(self.client.write(write)).await
    }

    async fn grant(&self, ttl: Duration) -> Result<LeaseId, CoordinationError> {
        self.around(self.client.grant(ttl)).await
    }

    async fn renew(&self, lease: LeaseId) -> Result<Duration, CoordinationError> {
        self.around(self.client.renew(lease)).await
    }

    async fn revoke(&self, lease: LeaseId) -> Result<(), CoordinationError> {
        self.around(self.client.revoke(lease)).await
    }

    async fn watch(
        &self,
        prefix: &str,
        from: Revision,
    ) -> Result<Box<dyn Watch>, CoordinationError> {
        self.around(self.client.watch(prefix, from)).await
    }
}
