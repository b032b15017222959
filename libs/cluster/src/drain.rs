//! Requests that a process hand its work over and end.

use crate::{
    Cluster, ClusterError, DrainRequest, Generations, Lock, Member, Role,
    level::{CONFIRMED_DRAINS, require_level_of},
    role_name,
};
use ax_coordination::{Expect, LeaseKeeper};
use ax_model::{Code, Fault, Generation};
use std::time::Duration;
use tokio::time::Instant;

/// How long a request stays. A process that is cut off for longer must not end when nobody expects it any more.
const LASTS: Duration = Duration::from_secs(60);
/// How long the lock of a node that died in the middle of a request holds the next one up.
const LOCK_TTL: Duration = Duration::from_secs(5);
/// Longest wait for that lock: more than it outlives a node that died.
const LOCK_WAIT: Duration = Duration::from_secs(8);
/// Time between two attempts to take that lock.
const LOCK_POLL: Duration = Duration::from_millis(50);

impl Cluster {
    /// Asks the members of this id or node to drain, and returns them. Only by `force` drains the last of a role, or a
    /// coordinator that the quorum's majority needs.
    pub async fn request_drain(&self, name: &str, force: bool) -> Result<Vec<Member>, Fault> {
        // One at a time, or each of two would count on the other to stay. The lock goes with its lease.
        let lease = LeaseKeeper::start(self.store().clone(), LOCK_TTL).await;
        let lease = lease.map_err(ClusterError::from)?;
        let deadline = Instant::now() + LOCK_WAIT;
        while Lock::try_take(self, "drains", "a request", &lease).await?.is_none() {
            if Instant::now() >= deadline {
                let fault = Fault::new(Code::NotReady, "another request to drain has not ended");
                return Err(fault.hint("try again, or send the process SIGTERM"));
            }
            tokio::time::sleep(LOCK_POLL).await;
        }
        self.request_drain_alone(name, force).await
    }

    async fn request_drain_alone(&self, name: &str, force: bool) -> Result<Vec<Member>, Fault> {
        // In this order: a member that was asked is draining or gone by the time that its request expires.
        let asked = self.ids::<DrainRequest>().await?;
        let members = self.list::<Member>().await?.into_iter().map(|stored| stored.value);
        let is_named = |it: &Member| {
            it.id == name || it.id.rsplit_once('-').is_some_and(|(node, _)| node == name)
        };
        let (named, mut others): (Vec<_>, Vec<_>) = members.partition(is_named);
        if named.is_empty() {
            let fault = Fault::new(Code::NotFound, format!("no member or node is called `{name}`"));
            return Err(fault.hint("`ax status` lists them"));
        }
        named.iter().try_for_each(require_level_of)?;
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
            let message = format!("{} is the last of the role {}", last.id, role_name(last.role()));
            return Err(Fault::new(Code::LastOfRole, message)
                .hint("start another and wait until it is ready, or add --force"));
        }
        let num_leaving = num_all - num_coordinators(&others);
        if !force
            && num_coordinators(&named) > 0
            && self.store().spare_voters().await.is_some_and(|spare| spare < num_leaving)
        {
            let message = format!("without {name} the quorum may have no majority");
            let hint = "bring back the voters that `ax quorum status` misses, or add --force";
            return Err(Fault::new(Code::LastOfRole, message).hint(hint));
        }
        let lease = self.store().grant(LASTS).await.map_err(ClusterError::from)?;
        for member in &named {
            let request = DrainRequest { member: member.id.clone(), done: false };
            self.put(&request, Expect::Any, Some(lease)).await?;
        }
        Ok(named)
    }

    /// Returns once the member of this id is asked to drain.
    pub async fn drain_requested(&self, id: &str) {
        let mut requests = self.table::<DrainRequest>();
        while !requests.rows().contains_key(id) {
            requests.changed().await;
        }
    }

    /// Says, for a minute, that the member of this id has handed its work over. A member that goes without has crashed.
    pub async fn confirm_drain(&self, id: &str) -> Result<(), ClusterError> {
        let lease = self.store().grant(LASTS).await?;
        let done = DrainRequest { member: id.to_owned(), done: true };
        self.put(&done, Expect::Any, Some(lease)).await.map(drop)
    }
}

/// Whether a member's release confirms a drain.
pub fn confirms_drains(member: &Member) -> bool {
    member.level >= CONFIRMED_DRAINS
}

/// A query node is a member before it has loaded its shards, and gets no requests until then.
fn is_cold(member: &Member, served: Generation) -> bool {
    member.role() == Role::Query && member.level > 0 && !member.generations.contains(&served.0)
}

fn num_coordinators(members: &[Member]) -> usize {
    members.iter().filter(|it| it.role() == Role::Coordinator).count()
}
