//! Tracks the copies of each remote's mirror, so that history stays available without its owner.
//!
//! The **owner** holds the repository's claim, and polls the code host. When the refs change, it
//! publishes their digest with a higher **version**, before it emits any change. The **standby**
//! then fetches. That fetch started after the owner's, so the standby's mirror has reached at least
//! the same version. A mirror answers requests only if it has reached the newest known version.

mod duty;
mod gate;
mod ownership;

pub(crate) use duty::Duty;
pub use gate::MirrorGate;
pub(crate) use ownership::Ownership;

use crate::IngestError;
use ax_cluster::{Cluster, LockHolder, Member, MirrorCopy, Record as _, Role, Table};
use ax_coordination::Expect;
use duty::Candidate;
use parking_lot::Mutex;
use std::{collections::HashMap, time::Duration};
use tokio::{sync::Semaphore, time::Instant};

/// Key prefix of the locks that processes use to claim repositories.
pub const CLAIMS: &str = "ingest/";
/// How long a process may take to restart before its mirrors are cloned elsewhere.
const RESTART_GRACE: Duration = Duration::from_secs(300);

/// Maximum number of concurrent clones of standby mirrors.
const MAX_CLONES: usize = 2;

/// One process's view of all mirrors.
pub struct Replicas {
    cluster: Cluster,
    /// The fields that all of this process's records share.
    pub(crate) own: MirrorCopy,
    pub(crate) copies: Table<MirrorCopy>,
    pub(crate) members: Table<Member>,
    pub(crate) holders: Table<LockHolder>,
    pub(crate) clones: Semaphore,
    /// The time when each disk was first missed.
    missed_at: Mutex<HashMap<String, Instant>>,
    /// The time when each free repository was first left to a process that has its mirror.
    yielded_at: Mutex<HashMap<String, Instant>>,
}

impl Replicas {
    pub(crate) fn follow(cluster: &Cluster, holders: Table<LockHolder>, own: MirrorCopy) -> Self {
        Self {
            cluster: cluster.clone(),
            own,
            copies: cluster.table(),
            members: cluster.table(),
            holders,
            clones: Semaphore::new(MAX_CLONES),
            missed_at: Mutex::default(),
            yielded_at: Mutex::default(),
        }
    }

    pub(crate) async fn loaded(&self) {
        tokio::join!(self.copies.loaded(), self.members.loaded(), self.holders.loaded());
    }

    /// Checks whether the view is current enough to fetch or delete mirrors.
    pub(crate) fn is_live(&self) -> bool {
        self.copies.is_live() && self.members.is_live() && self.holders.is_live()
    }

    /// Returns the running processes that replicate mirrors.
    pub(crate) fn running(&self) -> Vec<Member> {
        let rows = self.members.rows();
        let running: Vec<_> = rows
            .values()
            .filter(|member| member.role() == Role::Ingest && !member.disk.is_empty())
            .cloned()
            .collect();
        self.missed_at.lock().retain(|disk, _| !is_running(&running, disk));
        running
    }

    pub(crate) fn newest(&self, name: &str) -> Option<MirrorCopy> {
        self.copies.of_repository(name).into_iter().next()
    }

    pub(crate) fn own_copy(&self, name: &str) -> Option<MirrorCopy> {
        self.copies.of_repository(name).into_iter().find(|copy| copy.disk == self.own.disk)
    }

    /// Checks whether a copy's process has been down for too long, or has returned with another disk.
    pub(crate) fn is_lost(&self, copy: &MirrorCopy, running: &[Member]) -> bool {
        if copy.disk == self.own.disk || is_running(running, &copy.disk) {
            return false;
        }
        let is_same_node =
            |member: &Member| member.id.rsplit_once('-').is_some_and(|(node, _)| node == copy.node);
        running.iter().any(is_same_node) || !is_within_grace(&self.missed_at, &copy.disk)
    }

    /// Counts the processes that have mirrors, and are down but expected back.
    pub(crate) fn num_restarting(&self) -> usize {
        let (running, rows) = (self.running(), self.copies.rows());
        let by_disk: HashMap<_, _> = rows.values().map(|copy| (&copy.disk, copy)).collect();
        by_disk.into_values().filter(|copy| self.is_restarting(copy, &running)).count()
    }

    fn is_restarting(&self, copy: &MirrorCopy, running: &[Member]) -> bool {
        !is_running(running, &copy.disk) && !self.is_lost(copy, running)
    }

    /// Checks whether to leave a free repository to a process that need not clone it. This lasts
    /// only for a while, because that process may be stuck.
    pub(crate) fn should_yield(&self, name: &str) -> bool {
        let running = self.running();
        self.own_copy(name).is_none()
            && self.copies.of_repository(name).iter().any(|copy| is_running(&running, &copy.disk))
            && is_within_grace(&self.yielded_at, name)
    }

    /// Returns this process's task for a repository that it does not own.
    pub(crate) fn duty(&self, name: &str) -> Duty {
        let (running, copies) = (self.running(), self.copies.of_repository(name));
        let Some(LockHolder(owner)) = self.holders.rows().get(&format!("{CLAIMS}{name}")).cloned()
        else {
            return Duty::Retain;
        };
        self.yielded_at.lock().remove(name);
        let present = running.iter().map(|member| Candidate {
            disk: &member.disk,
            zone: &member.zone,
            is_running: true,
            is_owner: member.id == owner,
            version: copies.iter().find(|copy| copy.disk == member.disk).map(|copy| copy.version),
        });
        let restarting = copies.iter().filter(|copy| self.is_restarting(copy, &running));
        let restarting = restarting.map(|copy| Candidate {
            disk: &copy.disk,
            zone: &copy.zone,
            is_running: false,
            is_owner: false,
            version: Some(copy.version),
        });
        let newest = copies.first().map_or(0, |copy| copy.version);
        duty::choose(name, &self.own.disk, &Vec::from_iter(present.chain(restarting)), newest)
    }

    /// Publishes that this process's standby has reached the version in `reached`, unless that is known.
    pub(crate) async fn publish(&self, reached: MirrorCopy) -> Result<(), IngestError> {
        let MirrorCopy { name, version, refs, .. } = reached;
        let copy = MirrorCopy { name, version, refs, ..self.own.clone() };
        if self.own_copy(&copy.name).as_ref() != Some(&copy) {
            self.cluster.put(&copy, Expect::Any, None).await?;
        }
        Ok(())
    }

    /// Deletes the record of a copy.
    pub(crate) async fn forget(&self, copy: &MirrorCopy) -> Result<(), IngestError> {
        self.cluster.delete::<MirrorCopy>(&copy.id(), Expect::Any).await?;
        Ok(())
    }
}

pub(crate) fn is_running(running: &[Member], disk: &str) -> bool {
    running.iter().any(|member| member.disk == disk)
}

fn is_within_grace(since: &Mutex<HashMap<String, Instant>>, key: &str) -> bool {
    since.lock().entry(key.to_owned()).or_insert_with(Instant::now).elapsed() < RESTART_GRACE
}
