//! Takes over repositories from busier processes, a few at a time.
//!
//! The underloaded process makes the request, because only it can check whether a local path exists
//! on its machine. The holder releases its claim between checks. While the request exists, no third
//! process claims the repository.

use crate::{
    IngestError, IngestHandle, Phase,
    cluster::ClusterRecords,
    ports::Records as _,
    replicas::{CLAIMS, Replicas},
};
use ax_cluster::{IngestRequest, Lock, Member, Record as _, Role};
use ax_coordination::Expect;
use ax_git::source::SourceLocation;
use ax_model::now_ms;
use ax_telemetry::try_blocking;
use std::{collections::BTreeMap, time::Duration};
use tokio::time::sleep;

/// Interval between rebalancing rounds.
const ROUND_EVERY: Duration = Duration::from_secs(10);
/// Maximum number of repositories moved per round. Each one may have to be cloned.
const MOVES_PER_ROUND: usize = 8;
/// Interval between attempts to claim the requested repositories.
const CLAIM_EVERY: Duration = Duration::from_millis(500);
/// Number of claim attempts before the requests are withdrawn.
const CLAIM_ATTEMPTS: u32 = 30;
/// How long a process stops taking repositories after it has had to hand some back.
const PAUSE_AFTER_FAILURE: Duration = Duration::from_secs(1800);

/// Moved repositories, mapped to their previous holders.
type Moves = BTreeMap<String, String>;

/// Runs until dropped.
pub(super) async fn run(records: &ClusterRecords, ingest: &IngestHandle) {
    let members = records.cluster().table::<Member>();
    let mut moved = Moves::new();
    loop {
        sleep(ROUND_EVERY).await;
        let phase = |name: &str| Some(ingest.progress().borrow().get(name)?.phase.clone());
        moved.retain(|name, _| phase(name).is_some_and(|phase| phase != Phase::Done.as_str()));
        if moved.keys().any(|name| phase(name).is_some_and(|phase| phase != Phase::Failed.as_str()))
        {
            continue; // They are still being cloned.
        }
        if !moved.is_empty() {
            // They synced on their previous holders. This process may lack a key, a route or disk
            // space.
            tracing::warn!(repos = ?moved.keys(), "cannot read the repositories taken over from other processes; handing them back");
            if let Err(error) = transfer(records, ingest, &std::mem::take(&mut moved)).await {
                tracing::debug!(%error, "cannot hand repositories back");
            }
            sleep(PAUSE_AFTER_FAILURE).await;
        }
        let rows = members.rows();
        let num_processes = rows.values().filter(|member| member.role() == Role::Ingest).count();
        // A restarting process keeps its share. Dividing that share evenly would cause clones.
        let num_restarting = records.replicas().map_or(0, Replicas::num_restarting);
        match run_round(records, ingest, num_processes + num_restarting).await {
            Ok(moves) => moved = moves,
            Err(error) => tracing::debug!(%error, "cannot rebalance; will retry in the next round"),
        }
    }
}

/// Runs one rebalancing round, and returns the requested repositories.
async fn run_round(
    records: &ClusterRecords,
    ingest: &IngestHandle,
    num_processes: usize,
) -> Result<Moves, IngestError> {
    if num_processes < 2 {
        return Ok(Moves::new());
    }
    let share = ingest.num_registered() / num_processes;
    if ingest.progress().borrow().len() >= share {
        return Ok(Moves::new());
    }
    let mut movable = ingest.registered(|_| true);
    movable.retain(|registration| {
        records
            .shown(&registration.name)
            .is_some_and(|progress| progress.phase == Phase::Done.as_str())
    });
    if let Some(replicas) = records.replicas() {
        movable.sort_by_cached_key(|registration| replicas.own_copy(&registration.name).is_none());
    }
    let holders = Lock::holders(records.cluster(), CLAIMS).await?;
    let taker = records.holder().to_owned();
    let moves = try_blocking(move || {
        let reachable =
            movable.into_iter().filter(|registration| is_reachable(&registration.source));
        let names =
            choose(&taker, share, &holders, reachable.map(|registration| registration.name));
        let moves = names.iter().filter_map(|name| holders.get_key_value(name));
        Ok::<Moves, IngestError>(moves.map(|(name, from)| (name.clone(), from.clone())).collect())
    })
    .await?;
    let takers = moves.keys().map(|name| (name.clone(), records.holder().to_owned()));
    transfer(records, ingest, &takers.collect()).await?;
    Ok(moves)
}

/// Returns false for a local path that is missing or empty on this machine. Blocking.
fn is_reachable(source: &str) -> bool {
    match SourceLocation::parse(source) {
        Ok(SourceLocation::Local(path)) => {
            path.read_dir().is_ok_and(|mut entries| entries.next().is_some())
        }
        Ok(SourceLocation::Remote(url)) if url.scheme == gix::url::Scheme::File => {
            std::path::Path::new(&url.path.to_string()).exists()
        }
        location => location.is_ok(),
    }
}

/// Chooses repositories for `taker`, from processes that hold more than their `share`.
fn choose(
    taker: &str,
    share: usize,
    holders: &BTreeMap<String, String>,
    movable: impl Iterator<Item = String>,
) -> Vec<String> {
    let mut counts = BTreeMap::<&str, usize>::new();
    for holder in holders.values() {
        *counts.entry(holder).or_default() += 1;
    }
    let missing = share.saturating_sub(counts.get(taker).copied().unwrap_or(0));
    let from_busy = movable.filter(|name| {
        let count = holders.get(name).and_then(|holder| counts.get_mut(holder.as_str()));
        count.filter(|count| **count > share).map(|count| *count -= 1).is_some()
    });
    from_busy.take(missing.min(MOVES_PER_ROUND)).collect()
}

/// Moves each repository to its new holder, which may be this process. Always withdraws the
/// requests afterwards, because they lock out all other processes.
async fn transfer(
    records: &ClusterRecords,
    ingest: &IngestHandle,
    takers: &BTreeMap<String, String>,
) -> Result<(), IngestError> {
    let requests = takers.iter().map(|(name, taker)| IngestRequest {
        name: name.clone(),
        taker: taker.clone(),
        traceparent: String::new(),
        at_ms: now_ms(),
    });
    let requests: Vec<_> = requests.collect();
    let is_open = |request: &&IngestRequest| {
        request.taker != records.holder() || !ingest.holds(&request.name)
    };
    let sent = async {
        for request in &requests {
            tracing::info!(repo = request.name, to = request.taker, "moving a repository");
            records.send(request).await?;
        }
        for _ in
            (0..CLAIM_ATTEMPTS).take_while(|_| requests.iter().any(|request| is_open(&request)))
        {
            sleep(CLAIM_EVERY).await;
            for request in requests.iter().filter(is_open) {
                ingest.kick(&request.name, None);
            }
        }
        Ok(())
    }
    .await;
    for id in requests.iter().map(IngestRequest::id) {
        while records.cluster().delete::<IngestRequest>(&id, Expect::Any).await.is_err() {
            sleep(CLAIM_EVERY).await;
        }
    }
    sent
}

#[cfg(test)]
mod tests {
    use super::*;

    /// Each letter is the holder of one repository. Returns the former holders of those that `x` takes.
    fn taken_from(holders: &str, share: usize) -> String {
        let holders = holders.chars().enumerate();
        let holders: BTreeMap<_, _> =
            holders.map(|(at, holder)| (format!("{at:02}"), holder.to_string())).collect();
        let chosen = choose("x", share, &holders, holders.keys().cloned());
        chosen.iter().map(|name| holders[name].as_str()).collect()
    }

    #[test]
    fn new_process_takes_its_share_from_the_busy_ones() {
        assert_eq!(taken_from("aaaaaabbbbbb", 4), "aabb");
        assert_eq!(taken_from("aabbbbbbx", 3), "bb");
    }

    #[test]
    fn balanced_cluster_moves_nothing() {
        assert_eq!(taken_from("aaaxx", 2), "");
    }

    #[test]
    fn moves_per_round_are_limited() {
        assert_eq!(taken_from(&"a".repeat(90), 45).len(), MOVES_PER_ROUND);
    }
}
