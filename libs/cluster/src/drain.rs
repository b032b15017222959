//! Drain requests, which make a process hand over its work and exit.

use crate::{
    Cluster, ClusterError, DrainRequest, Generations, Lock, Member, Role,
    level::{CONFIRMED_DRAINS, require_job_support},
    role_name,
};
use ax_coordination::{Expect, LeaseKeeper};
use ax_model::{Code, CodedError, Generation};
use std::time::Duration;
use tokio::time::Instant;

/// Lifetime of a request. A process that is disconnected for longer must not exit unexpectedly when
/// it reconnects.
const LASTS: Duration = Duration::from_secs(60);
/// How long the lock blocks other requests if its holder crashes mid-request.
const LOCK_TTL: Duration = Duration::from_secs(5);
/// How long to wait for the lock. Longer than `LOCK_TTL`, so that a crashed holder's lock expires.
const LOCK_WAIT: Duration = Duration::from_secs(8);
/// Interval between attempts to acquire the lock.
const LOCK_POLL: Duration = Duration::from_millis(50);

impl Cluster {
    /// Requests a drain of the members with this id or node name, and returns them. Unless `force`
    /// is set, refuses to drain the last member of a role or a coordinator that is needed for
    /// quorum.
    pub async fn request_drain(&self, name: &str, force: bool) -> Result<Vec<Member>, CodedError> {
        // Serialise requests, or two of them could each assume that the other's member stays. The
        // lock is released when the lease is dropped.
        let lease = LeaseKeeper::start(self.store().clone(), LOCK_TTL).await;
        let lease = lease.map_err(ClusterError::from)?;
        let deadline = Instant::now() + LOCK_WAIT;
        while Lock::try_take(self, "drains", "a request", &lease).await?.is_none() {
            if Instant::now() >= deadline {
                let fault = CodedError::new(Code::NotReady, "another drain request is in progress");
                return Err(fault.hint("try again, or send SIGTERM to the process"));
            }
            tokio::time::sleep(LOCK_POLL).await;
        }
        self.request_drain_alone(name, force).await
    }

    async fn request_drain_alone(
        &self,
        name: &str,
        force: bool,
    ) -> Result<Vec<Member>, CodedError> {
        // Read the requests before the members. By the time a request expires, its member is marked
        // as draining or has left, so this order cannot miss a drain.
        let asked = self.ids::<DrainRequest>().await?;
        let members = self.list::<Member>().await?.into_iter().map(|stored| stored.value);
        let is_named = |it: &Member| {
            it.id == name || it.id.rsplit_once('-').is_some_and(|(node, _)| node == name)
        };
        let (named, mut others): (Vec<_>, Vec<_>) = members.partition(is_named);
        if named.is_empty() {
            let fault =
                CodedError::new(Code::NotFound, format!("no member or node is named `{name}`"));
            return Err(fault.hint("run `ax status` to list members"));
        }
        named.iter().try_for_each(require_job_support)?;
        let generations = self.list::<ax_proto::cluster::Generations>().await?.pop();
        let served =
            generations.map_or(Generation::FIRST, |all| Generations(all.value).served().generation);
        let num_all = num_coordinators(&named) + num_coordinators(&others);
        others.retain(|other| {
            !other.draining && !asked.contains(&other.id) && !is_cold(other, served)
        });
        if !force
            && let Some(last) =
                named.iter().find(|it| others.iter().all(|other| other.role != it.role))
        {
            let message =
                format!("{} is the last member with the role {}", last.id, role_name(last.role()));
            return Err(CodedError::new(Code::LastOfRole, message)
                .hint("start another one and wait until it is ready, or use --force"));
        }
        let num_leaving = num_all - num_coordinators(&others);
        if !force
            && num_coordinators(&named) > 0
            && self.store().spare_voters().await.is_some_and(|spare| spare < num_leaving)
        {
            let message = format!("draining {name} could leave the quorum without a majority");
            let hint =
                "recover the voters that `ax quorum status` reports as unavailable, or use --force";
            return Err(CodedError::new(Code::LastOfRole, message).hint(hint));
        }
        let lease = self.store().grant(LASTS).await.map_err(ClusterError::from)?;
        for member in &named {
            let request = DrainRequest { member: member.id.clone(), done: false };
            self.put(&request, Expect::Any, Some(lease)).await?;
        }
        Ok(named)
    }

    /// Waits until a drain is requested for the member with this id.
    pub async fn drain_requested(&self, id: &str) {
        let mut requests = self.table::<DrainRequest>();
        while !requests.rows().contains_key(id) {
            requests.changed().await;
        }
    }

    /// Records, for one minute, that this member has handed over its work. A member that leaves
    /// without confirming has crashed.
    pub async fn confirm_drain(&self, id: &str) -> Result<(), ClusterError> {
        let lease = self.store().grant(LASTS).await?;
        let done = DrainRequest { member: id.to_owned(), done: true };
        self.put(&done, Expect::Any, Some(lease)).await.map(drop)
    }
}

/// Checks whether a member's release supports drain confirmation.
pub fn confirms_drains(member: &Member) -> bool {
    member.level >= CONFIRMED_DRAINS
}

/// Checks whether this is a query node that has joined but is still loading its shards, and so
/// receives no requests yet.
fn is_cold(member: &Member, served: Generation) -> bool {
    member.role() == Role::Query && member.level > 0 && !member.generations.contains(&served.0)
}

fn num_coordinators(members: &[Member]) -> usize {
    members.iter().filter(|it| it.role() == Role::Coordinator).count()
}
