//! In some seeds the repositories are remotes, and the ingest processes replicate their mirrors.
//!
//! Query nodes send history requests to any ingest process, as hedging may. Each push moves the tag
//! [`TAG`], so the commit of that tag shows how new an answer is.

mod faults;
mod observed;

pub use faults::{MirrorFault, connect};
pub use observed::{Observed, check_settled};

use crate::{
    network::{self, Service},
    process::Process,
    random,
    repository::Repository,
    scenario::REPOSITORIES,
    trace,
    world::{World, pause, world},
};
use ax_cluster::{Cluster, Member, Membership, MirrorCopy, Registration, Role};
use ax_ingest::replicas::MirrorGate;
use ax_proto::search::{HistoryPart, HistoryRequest};
use std::{path::PathBuf, sync::Arc, time::Duration};
use tokio::runtime::Handle;

pub const TAG: &str = "latest";

/// The part of an ingest process that answers history requests.
#[derive(Clone)]
pub struct HistoryServer {
    runtime: Handle,
    gate: Arc<MirrorGate>,
    data_dir: PathBuf,
}

impl HistoryServer {
    pub fn start(cluster: &Cluster, data_dir: PathBuf) -> Self {
        let gate = Arc::new(MirrorGate::new(cluster, data_dir.clone()));
        Self { runtime: Handle::current(), gate, data_dir }
    }

    /// Returns the commit of the tag, or `None` if the mirror refuses to answer.
    async fn resolve(self, name: &str, version: u64) -> Option<String> {
        let (name, source) = (name.to_owned(), Repository::source(name));
        let registration = Registration { name, source, ..Default::default() };
        let (part, commit) = (HistoryPart::Resolve.into(), TAG.to_owned());
        let request = HistoryRequest { part, commit, ..Default::default() };
        let reading = async {
            ax_git_service::read(&self.data_dir, &registration, &request, &Default::default())
        };
        let mut response = self.gate.read(&registration, version, reading).await.ok()?;
        // An answer without a commit would claim that the tag does not exist.
        Some(response.commits.pop().unwrap_or_default().id)
    }
}

/// Keeps an ingest process in the list of members.
pub async fn stay_member(cluster: Cluster, member: Member, ttl: Duration) {
    loop {
        if let Ok(joined) = Membership::join(&cluster, member.clone(), ttl).await {
            joined.lost().await;
        }
        pause(ttl / 3).await;
    }
}

/// Sends a query node's history requests.
pub async fn send_requests(process: Process) {
    let copies = process.cluster().table::<MirrorCopy>();
    let ingests = ingest_machines(&world());
    loop {
        pause(random::millis(20..=600)).await;
        let (name, machine) = (random::pick(&REPOSITORIES), random::pick(&ingests));
        let version = copies.of_repository(name).first().map_or(0, |copy| copy.version);
        let process = process.clone();
        tokio::spawn(async move {
            let commit = ask(&process, machine, name, version).await;
            trace::note(format_args!("disk{machine} has {commit:.6?} for {name} at {version}"));
            world().mirrors.check_answer(name, version, machine, commit);
        });
    }
}

async fn ask(from: &Process, machine: usize, name: &'static str, version: u64) -> Option<String> {
    let find = move |world: &mut World, _| world.machines[machine].history.clone();
    let server =
        network::call(from, Service::Peers, format!("resolve {name}"), find).await.ok()??;
    let answering = server.runtime.clone().spawn(server.resolve(name, version));
    tokio::time::timeout(Duration::from_secs(10), answering).await.ok()?.ok()?
}

fn ingest_machines(world: &World) -> Vec<usize> {
    (0..world.machines.len())
        .filter(|number| world.machines[*number].role == Role::Ingest)
        .collect()
}
