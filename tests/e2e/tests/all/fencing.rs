//! An indexer is paused while its shards are reassigned. When it resumes, the manifest chain must
//! reject its writes, and it must report that it was fenced (I4, I5).

use crate::support::{CONSISTENT_WITHIN, EVERGREEN, EVERGREEN_FILES, Rehearsal};
use anyhow::{Context as _, ensure};
use ax_e2e::{Cluster, cluster::Settings, probe::Probe};
use ax_harness::{Fault, eventually};
use serde_json::Value;
use std::time::Duration;

/// The process to pause. Its connection to etcd can be cut.
const SLEEPER: &str = "indexer-1";
const MOVED_WITHIN: Duration = Duration::from_secs(180);
/// Long enough for etcd reconnections and the expiry of a lease.
const NOTICED_WITHIN: Duration = Duration::from_secs(180);

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn an_owner_that_wakes_up_late_is_fenced() {
    let mut rehearsal =
        Rehearsal::start("fencing", Settings::with_short_leases().like_production()).await.unwrap();
    wakes_up_uninformed(&mut rehearsal).await.unwrap();
    wakes_up(&mut rehearsal).await.unwrap();
    a_query_node_that_stands_still_is_passed_by(&mut rehearsal).await.unwrap();
    rehearsal.no_alarms().unwrap();
}

/// In the worst case, the indexer cannot learn of the reassignment, so only the store can fence it.
/// It reads the pushes, builds segments, and fails to publish them.
async fn wakes_up_uninformed(rehearsal: &mut Rehearsal) -> anyhow::Result<()> {
    let lost = wait_until_it_owns_shards(rehearsal).await?;
    rehearsal.cluster.pause(SLEEPER)?;
    rehearsal.cluster.etcd_of_one().set(Fault::Blackhole);
    moved(&rehearsal.cluster, &lost).await?;
    let marker = rehearsal.push_marker().await?;
    marker.wait(&rehearsal.front, CONSISTENT_WITHIN).await?;
    let owned = heads(&rehearsal.cluster, &lost).await?;
    rehearsal.cluster.resume(SLEEPER)?;
    for (shard, _) in &lost {
        says_fenced(rehearsal, *shard).await?; // each of them got some of the push
    }
    unchanged(&rehearsal.cluster, &lost, &owned).await?;
    rehearsal.wait_until_consistent().await?;
    rehearsal.cluster.etcd_of_one().set(Fault::None);
    rehearsal.wait_until_consistent().await?;
    rehearsal.probe.check()
}

/// In the common case, the indexer learns of the new owner either before or after it tries to
/// publish.
async fn wakes_up(rehearsal: &mut Rehearsal) -> anyhow::Result<()> {
    let lost = wait_until_it_owns_shards(rehearsal).await?;
    rehearsal.cluster.pause(SLEEPER)?;
    moved(&rehearsal.cluster, &lost).await?;
    rehearsal.churn_for(30).await?;
    rehearsal.cluster.resume(SLEEPER)?;
    rehearsal.churn_for(30).await?;
    rehearsal.wait_until_consistent().await?;
    rehearsal.probe.check()
}

/// The other node hedges its requests for the paused node's shards to a replica. Requests that the
/// load balancer sends to the paused node would block, so they are not checked.
async fn a_query_node_that_stands_still_is_passed_by(
    rehearsal: &mut Rehearsal,
) -> anyhow::Result<()> {
    let probe = Probe::start(&rehearsal.cluster.api("query-1")?, EVERGREEN, EVERGREEN_FILES);
    probe.answers_more(5).await?;
    rehearsal.cluster.pause("query-2")?;
    probe.answers_more(50).await?;
    rehearsal.cluster.resume("query-2")?;
    probe.check()?;
    drop(probe);
    rehearsal.wait_until_consistent().await
}

/// Waits until the sleeper owns shards, and returns them with its member id.
async fn wait_until_it_owns_shards(rehearsal: &Rehearsal) -> anyhow::Result<Vec<(u32, String)>> {
    let front = &rehearsal.front;
    eventually(MOVED_WITHIN, "the sleeper owns shards", async || {
        let shards = owners(&front.status().await?)?;
        let ours: Vec<_> =
            shards.into_iter().filter(|(_, owner)| owner.starts_with(SLEEPER)).collect();
        ensure!(!ours.is_empty(), "it owns none");
        Ok(ours)
    })
    .await
}

/// Waits until each of these shards was assigned to, and published by, another member.
async fn moved(cluster: &Cluster, lost: &[(u32, String)]) -> anyhow::Result<()> {
    let front = cluster.front()?;
    eventually(MOVED_WITHIN, "the shards are another's", async || {
        let now = owners(&front.status().await?)?;
        for (shard, was) in lost {
            let owner = now.iter().find(|(other, _)| other == shard).context("a shard is gone")?;
            ensure!(owner.1 != *was && !owner.1.is_empty(), "shard {shard} is still {was}'s");
            let head = cluster.shard(*shard)?.head().await?.context("it was published before")?;
            ensure!(head.manifest.writer != *was, "shard {shard} is not taken over yet");
        }
        Ok(())
    })
    .await
}

fn owners(status: &Value) -> anyhow::Result<Vec<(u32, String)>> {
    let shards = status["shards"].as_array().context("shards is a list")?;
    let owner = |row: &Value| {
        let shard = u32::try_from(row["shard"].as_u64().context("a shard has a number")?)?;
        Ok((shard, row["indexer"].as_str().unwrap_or_default().to_owned()))
    };
    shards.iter().map(owner).collect()
}

/// The newest epoch of each shard.
async fn heads(cluster: &Cluster, shards: &[(u32, String)]) -> anyhow::Result<Vec<u64>> {
    let mut epochs = Vec::new();
    for (shard, _) in shards {
        let head = cluster.shard(*shard)?.head().await?.context("it was published")?;
        epochs.push(head.manifest.epoch.0);
    }
    Ok(epochs)
}

/// Waits until the sleeper logs that it was fenced off `shard`.
async fn says_fenced(rehearsal: &mut Rehearsal, shard: u32) -> anyhow::Result<()> {
    let sleeper = rehearsal.cluster.process(SLEEPER)?;
    let log = sleeper.log_path().to_owned();
    let said = format!("shard={shard} ");
    sleeper
        .wait_for(
            &format!("says that it is fenced off shard {shard}"),
            NOTICED_WITHIN,
            async || {
                let log = String::from_utf8_lossy(&std::fs::read(&log)?).into_owned();
                let mut lines =
                    log.lines().filter(|line| line.contains("fenced by another writer"));
                ensure!(lines.any(|line| line.contains(&said)), "not yet");
                Ok(())
            },
        )
        .await
}

/// Checks that the paused indexer wrote no manifest from the takeover's epoch onwards.
async fn unchanged(
    cluster: &Cluster,
    lost: &[(u32, String)],
    epochs: &[u64],
) -> anyhow::Result<()> {
    for ((shard, was), epoch) in lost.iter().zip(epochs) {
        for link in cluster.shard(*shard)?.history().await? {
            let late = link.manifest.epoch.0 >= *epoch && link.manifest.writer == *was;
            ensure!(!late, "{was} published version {} of shard {shard}", link.version());
        }
    }
    Ok(())
}
