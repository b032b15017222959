//! The store as every process sees it, also one that runs a member.

mod admin;
mod call;
mod finder;
mod status;
mod watch;

pub use admin::ChangeError;
pub use status::{MemberRole, MemberStatus, QuorumStatus};

use super::{
    Access, new_id,
    proto::{Outcome, call::Op},
};
use crate::{
    CasOutcome, Coordination, CoordinationError, Entry, LeaseId, Listing, Revision, Usage, Watch,
    Write, embedded::whole_ms,
};
use finder::Reports;
use std::{
    sync::{Arc, atomic::AtomicU64},
    time::Duration,
};
use tokio_util::task::AbortOnDropHandle;

/// The settings of a client.
#[derive(Clone)]
pub struct ClientConfig {
    /// Addresses of members, as `host:port`. One that answers is enough: it names the others.
    pub endpoints: Vec<String>,
    /// What it shows.
    pub access: Access,
    /// A call is repeated for so long; then it is [`CoordinationError::Unavailable`].
    pub timeout: Duration,
}

impl ClientConfig {
    /// With the usual timeout.
    pub fn new(endpoints: Vec<String>, access: Access) -> Self {
        Self { endpoints, access, timeout: Duration::from_secs(5) }
    }
}

/// A client of a quorum. Calls and watches go on across a change of the leader, and a write takes effect at most once.
/// Cheap to clone.
#[derive(Clone)]
pub struct QuorumClient(Arc<Inner>);

struct Inner {
    config: ClientConfig,
    id: u64,
    sequence: AtomicU64,
    /// The quorum that answered last, and so the one whose revisions the caller knows.
    quorum: AtomicU64,
    reports: tokio::sync::watch::Receiver<Reports>,
    _finder: AbortOnDropHandle<()>,
}

impl QuorumClient {
    /// Begins to look for the leader. Has to be called within a tokio runtime.
    pub fn new(config: ClientConfig) -> Self {
        let (sender, reports) = tokio::sync::watch::channel(Reports::default());
        let _finder = AbortOnDropHandle::new(tokio::spawn(finder::run(config.clone(), sender)));
        let (sequence, quorum) = (AtomicU64::new(0), AtomicU64::new(0));
        Self(Arc::new(Inner { config, id: new_id(), sequence, quorum, reports, _finder }))
    }

    /// Returns once a leader has answered. [`CoordinationError::Broken`] when all endpoints refuse the password.
    pub async fn connect(config: ClientConfig) -> Result<Self, CoordinationError> {
        let client = Self::new(config);
        client.members().await?;
        Ok(client)
    }
}

#[async_trait::async_trait]
impl Coordination for QuorumClient {
    async fn get(&self, key: &str) -> Result<Option<Entry>, CoordinationError> {
        Ok(self.call(Op::Get(key.to_owned())).await?.entries.pop().map(Into::into))
    }

    async fn list(&self, prefix: &str) -> Result<Listing, CoordinationError> {
        let answer = self.call(Op::List(prefix.to_owned())).await?;
        let entries = answer.entries.into_iter().map(Into::into).collect();
        Ok(Listing { entries, revision: Revision(answer.revision) })
    }

    async fn write(&self, write: Write) -> Result<CasOutcome, CoordinationError> {
        write.check_size()?;
        let key = write.guard.as_ref().map(|guard| guard.key.clone()).unwrap_or_default();
        let mut answer = self.call(Op::Write(write.into())).await?;
        match answer.outcome() {
            Outcome::Done => Ok(CasOutcome::Done(Revision(answer.revision))),
            Outcome::Conflict => Ok(CasOutcome::Conflict(answer.entries.pop().map(Into::into))),
            Outcome::GuardLost => Err(CoordinationError::GuardLost { key }),
            other => Err(CoordinationError::Broken(format!("the leader answered {other:?}"))),
        }
    }

    async fn grant(&self, ttl: Duration) -> Result<LeaseId, CoordinationError> {
        Ok(LeaseId(self.call(Op::GrantMs(whole_ms(ttl))).await?.lease))
    }

    async fn renew(&self, lease: LeaseId) -> Result<Duration, CoordinationError> {
        Ok(Duration::from_millis(self.call(Op::Renew(lease.0)).await?.ttl_ms))
    }

    async fn revoke(&self, lease: LeaseId) -> Result<(), CoordinationError> {
        self.call(Op::Revoke(lease.0)).await.map(drop)
    }

    async fn watch(
        &self,
        prefix: &str,
        from: Revision,
    ) -> Result<Box<dyn Watch>, CoordinationError> {
        Ok(Box::new(watch::QuorumWatch::new(self.clone(), prefix, from)))
    }

    /// There is no quota, but callers learn from this whether the store answers.
    async fn usage(&self) -> Result<Option<Usage>, CoordinationError> {
        self.members().await.map(|_| None)
    }

    async fn spare_voters(&self) -> Option<usize> {
        let mut voters = self.status().await.members;
        voters.retain(|it| matches!(it.role, MemberRole::Leader | MemberRole::Voter));
        let num_well = voters.iter().filter(|it| it.problem.is_none()).count();
        Some(num_well.saturating_sub(voters.len() / 2 + 1))
    }
}
