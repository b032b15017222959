//! The quorum client. Every process uses it, including those that run a member.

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

/// Client settings.
#[derive(Clone)]
pub struct ClientConfig {
    /// Member addresses, as `host:port`. One reachable member is enough to discover the rest.
    pub endpoints: Vec<String>,
    /// The client's credentials.
    pub access: Access,
    /// How long a call is retried before it fails with [`CoordinationError::Unavailable`].
    pub timeout: Duration,
}

impl ClientConfig {
    /// Creates a configuration with the default timeout.
    pub fn new(endpoints: Vec<String>, access: Access) -> Self {
        Self { endpoints, access, timeout: Duration::from_secs(5) }
    }
}

/// A quorum client. Calls and watches survive leader changes, and a write takes effect at most
/// once. Cheap to clone.
#[derive(Clone)]
pub struct QuorumClient(Arc<Inner>);

struct Inner {
    config: ClientConfig,
    id: u64,
    sequence: AtomicU64,
    /// The id of the quorum that responded last, to which the caller's revisions refer.
    quorum: AtomicU64,
    reports: tokio::sync::watch::Receiver<Reports>,
    _finder: AbortOnDropHandle<()>,
}

impl QuorumClient {
    /// Creates a client and starts leader discovery. Must be called within a tokio runtime.
    pub fn new(config: ClientConfig) -> Self {
        let (sender, reports) = tokio::sync::watch::channel(Reports::default());
        let _finder = AbortOnDropHandle::new(tokio::spawn(finder::run(config.clone(), sender)));
        let (sequence, quorum) = (AtomicU64::new(0), AtomicU64::new(0));
        Self(Arc::new(Inner { config, id: new_id(), sequence, quorum, reports, _finder }))
    }

    /// Creates a client and waits for a leader to respond. Fails with [`CoordinationError::Broken`]
    /// if all endpoints reject the password.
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
            other => Err(CoordinationError::Broken(format!(
                "unexpected response from the leader: {other:?}"
            ))),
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

    /// Returns no usage, because there is no quota. Callers still use this as a health check.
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
