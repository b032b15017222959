//! Runs a monitor and the history index in every fifth seed, and checks their results.

use crate::{
    invariants::record,
    operator::operator,
    process::Process,
    random,
    repository::Repository,
    scenario::REPOSITORIES,
    trace,
    world::{World, pause, world},
};
use async_trait::async_trait;
use ax_cluster::{
    IngestCheckpoint, Role,
    monitors::{Event, Monitor, Target},
    replication::{Replicated, write_to},
};
use ax_invariants::{Violation, violation};
use ax_model::CodedError;
use ax_monitors::{Courier, Notice, SendError, deliver_events};
use ax_proto::search::SearchOptions;
use ax_query_node::QueryNode;
use ax_search::search::Searcher;
use std::{
    collections::{BTreeMap, BTreeSet},
    sync::Arc,
    time::Duration,
};

/// The repository that the monitor watches. It is never removed or force-pushed.
pub const WATCHED: &str = REPOSITORIES[0];

#[derive(Default)]
pub struct Observed {
    pub is_enabled: bool,
    /// The commits that were pushed after the import.
    expected: BTreeSet<String>,
    /// The IDs of the events that the target has received, by commit.
    delivered: BTreeMap<String, BTreeSet<String>>,
    /// The commits in each query node's latest history search.
    searched: BTreeMap<String, BTreeSet<String>>,
}

/// Writes the monitor only to the bucket, as if the coordination store had just lost it.
pub async fn add_monitor() -> anyhow::Result<()> {
    let query = format!("type:commit Push repo:{WATCHED}");
    let monitor = Monitor {
        id: "all".into(),
        query,
        targets: vec![Target::default()],
        number: 1,
        ..Default::default()
    };
    write_to(&operator().store(), Monitor::KIND, &monitor).await?;
    Ok(())
}

pub fn note_push(repository: &Repository) {
    let mut world = world();
    let checkpoint: Option<IngestCheckpoint> = record(&world.etcd, &format!("ingest/{WATCHED}"));
    let is_imported = checkpoint.is_some_and(|checkpoint| checkpoint.at_ms > 0)
        || !world.commits.expected.is_empty();
    if repository.name == WATCHED && is_imported {
        world.commits.expected.extend(repository.commits.last().cloned());
    }
}

/// Starts a query node's deliveries, and its history searches.
pub fn start(process: &Process, node: Arc<QueryNode>) {
    let (cluster, id) = (process.cluster(), process.id.to_string());
    tokio::spawn(deliver_events(cluster.clone(), cluster.table(), UnreliableTarget));
    tokio::spawn(async move {
        loop {
            pause(Duration::from_secs(2)).await;
            let found = Searcher::new(&node.root())
                .search_auxiliary("type:commit count:all", SearchOptions::default())
                .await;
            let commits =
                found.unwrap_or_default().files.into_iter().map(|file| file.commit).collect();
            world().commits.searched.insert(id.clone(), commits);
        }
    });
}

pub fn check_settled(world: &World, repositories: &[Repository]) -> Result<(), Violation> {
    let Observed { is_enabled: true, expected, delivered, searched } = &world.commits else {
        return Ok(());
    };
    if let Some(commit) = expected.iter().find(|commit| !delivered.contains_key(*commit)) {
        return Err(violation!(I17, "the event of commit {commit} was lost"));
    }
    let pushed = &repositories[0].commits[1..];
    if let Some((commit, ids)) =
        delivered.iter().find(|(commit, ids)| ids.len() > 1 || !pushed.contains(commit))
    {
        return Err(violation!(I17, "commit {commit} has the unexpected events {ids:?}"));
    }
    let wanted: BTreeSet<_> =
        repositories.iter().flat_map(|repository| repository.commits.clone()).collect();
    for node in world
        .machines
        .iter()
        .filter(|machine| machine.role == Role::Query)
        .map(|machine| machine.id())
    {
        let found = searched.get(&node).cloned().unwrap_or_default();
        if found != wanted {
            return Err(violation!(
                I1,
                "{node} lacks the commits {:?}, and still has {:?}",
                &wanted - &found,
                &found - &wanted
            ));
        }
    }
    Ok(())
}

struct UnreliableTarget;

#[async_trait]
impl Courier for UnreliableTarget {
    async fn prepare(
        &self,
        monitor: &Monitor,
        event: &Event,
    ) -> Result<Option<Notice>, CodedError> {
        Ok(Some(Notice::new(monitor, event, None, "")))
    }

    async fn send(&self, _: &Target, Notice { event, .. }: &Notice) -> Result<(), SendError> {
        pause(random::millis(0..=500)).await;
        if random::chance(15) {
            return Err("the target is unavailable".to_owned().into());
        }
        trace::count("monitor events");
        world().commits.delivered.entry(event.commit.clone()).or_default().insert(event.id.clone());
        Ok(())
    }
}
