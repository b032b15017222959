//! Kills each process in turn with SIGKILL, during pushes and queries. Query nodes use mutual TLS.
//! Afterwards, git, the change stream, the segments and all query nodes must agree (I1, I2), every
//! manifest chain must be valid (I3, I4), and no query may have failed or been incomplete (I8).
//! History must be available during each outage.

use crate::support::{CONSISTENT_WITHIN, Drill, Rehearsal};
use anyhow::ensure;
use ax_e2e::{churn::Churn, cluster::Settings};
use ax_harness::{Authority, Identity, eventually};
use std::time::{Duration, Instant};

/// A generous deadline for a file to be searchable again after a kill.
const FRESH_WITHIN: Duration = Duration::from_secs(180);

/// Each process to kill, and whether a push must become searchable while it is down.
const KILLS: [(&str, bool); 9] = [
    ("indexer-1", true),
    ("indexer-2", true),
    ("coordinator", true),
    ("query-1", true),
    ("query-2", true),
    ("ingest", true),
    ("etcd", false),
    ("kafka", false),
    ("s3", false),
];

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn killing_any_process_loses_no_data_and_fails_no_query() {
    // Manifests are retained long enough to be checked after a kill, but are still collected during
    // the test.
    let authority = Authority::new().unwrap();
    let variables = between_nodes(&authority).unwrap();
    let keep = Duration::from_secs(30);
    let settings =
        Settings { keep, variables, has_own_broker: true, ..Settings::with_short_leases() };
    let mut rehearsal = Rehearsal::start("cluster", settings.like_production()).await.unwrap();
    rehearsal.wait_for_standby().await;
    let mut drills = Vec::new();
    for (name, is_replaced) in KILLS {
        drills.push(kill_one(&mut rehearsal, name, is_replaced).await.unwrap());
    }
    drills.push(without_coordination_and_stream(&mut rehearsal).await.unwrap());
    wait_for_sees_an_own_push_across_a_failover(&mut rehearsal).await.unwrap();
    old_manifests_were_collected(&rehearsal).await.unwrap();
    rehearsal.no_alarms().unwrap();
    crate::support::print(&drills, rehearsal.probe.slowest(), rehearsal.probe.answered());
}

/// Configures mutual TLS between query nodes.
pub fn between_nodes(authority: &Authority) -> anyhow::Result<Vec<(&'static str, String)>> {
    let Identity { certificate, key } = authority.sign("node", &["query.automatosx"])?;
    let files = [
        ("AX_CLUSTER__CA_FILE", authority.file()),
        ("AX_CLUSTER__CERTIFICATE_FILE", certificate),
        ("AX_CLUSTER__KEY_FILE", key),
    ];
    Ok(files.map(|(name, file)| (name, file.display().to_string())).to_vec())
}

/// Kills `name` while changes flow, pushes, and measures until the push is searchable.
async fn kill_one(
    rehearsal: &mut Rehearsal,
    name: &'static str,
    is_replaced: bool,
) -> anyhow::Result<Drill> {
    let churn = Churn::start(rehearsal.take_state()?);
    rehearsal.probe.answers_more(10).await?; // some commits are on their way
    let killed_at = Instant::now();
    rehearsal.cluster.kill9(name)?;
    rehearsal.check_history().await?;
    let marker = rehearsal.push_marker().await?;
    if !is_replaced {
        rehearsal.probe.answers_more(20).await?; // a moment without it
        rehearsal.cluster.restart(name).await?;
    }
    marker.wait(&rehearsal.front, FRESH_WITHIN).await?;
    let fresh_after = killed_at.elapsed();
    if is_replaced {
        rehearsal.cluster.restart(name).await?;
    }
    // Pushes are still indexed after the recovery.
    rehearsal.push_marker().await?.wait(&rehearsal.front, FRESH_WITHIN).await?;
    rehearsal.keep_state(churn.stop().await?);
    rehearsal.wait_until_consistent().await?;
    rehearsal.probe.check()?;
    Ok(Drill { name, fresh_after, settled_after: killed_at.elapsed() })
}

/// With the coordinator, etcd and Kafka all down, indexing stops but queries still return complete
/// results.
async fn without_coordination_and_stream(rehearsal: &mut Rehearsal) -> anyhow::Result<Drill> {
    const GONE: [&str; 3] = ["coordinator", "etcd", "kafka"];
    let churn = Churn::start(rehearsal.take_state()?);
    rehearsal.probe.answers_more(10).await?;
    let killed_at = Instant::now();
    for name in GONE {
        rehearsal.cluster.kill9(name)?;
    }
    let marker = rehearsal.push_marker().await?;
    rehearsal.probe.answers_more(100).await?; // longer than the leases
    rehearsal.probe.check()?;
    rehearsal.check_history().await?;
    for name in rehearsal.cluster.shape().query_nodes() {
        let api = rehearsal.cluster.api(name)?;
        let status = api.status().await?;
        ensure!(status["node"]["ready"] == true, "{name}: {status}");
        eventually(FRESH_WITHIN, "the status names what is away", async || {
            let status = api.status().await?;
            let failure = status["coordination"]["failure"].as_str().unwrap_or_default();
            ensure!(failure.starts_with("AX-K001"), "{name}: {status}");
            Ok(())
        })
        .await?;
    }
    for name in GONE.iter().rev() {
        rehearsal.cluster.restart(name).await?;
    }
    marker.wait(&rehearsal.front, FRESH_WITHIN).await?;
    let fresh_after = killed_at.elapsed();
    rehearsal.push_marker().await?.wait(&rehearsal.front, FRESH_WITHIN).await?;
    rehearsal.keep_state(churn.stop().await?);
    rehearsal.wait_until_consistent().await?;
    rehearsal.probe.check()?;
    let name = "coordinator, etcd, kafka";
    Ok(Drill { name, fresh_after, settled_after: killed_at.elapsed() })
}

/// I6: with the token of a push, a search through any node shows the push, also when the owner of its
/// shards died before it could index it.
async fn wait_for_sees_an_own_push_across_a_failover(
    rehearsal: &mut Rehearsal,
) -> anyhow::Result<()> {
    let front = rehearsal.front.clone();
    let repo = rehearsal.marker_repo().name().to_owned();
    let before = front.version_of(&repo).await?;
    rehearsal.cluster.kill9("indexer-1")?;
    let marker = rehearsal.push_marker().await?;
    let token = eventually(CONSISTENT_WITHIN, "ingest tells the version of the push", async || {
        let version = front.version_of(&repo).await?;
        ensure!(version != before, "still {before}");
        Ok(version)
    })
    .await?;
    for name in rehearsal.cluster.shape().query_nodes() {
        let api = rehearsal.cluster.api(name)?;
        let options = [("wait_for", token.as_str()), ("timeout", "120s"), ("all", "true")];
        let answer = api.search(&marker.query, &options).await?;
        let summary = &answer["summary"];
        ensure!(summary["partial"] == false, "{name}: {summary}");
        ensure!(summary["num_files"] == marker.num_files, "{name}, {token}: {summary}");
    }
    rehearsal.cluster.restart("indexer-1").await?;
    rehearsal.wait_until_consistent().await?;
    rehearsal.probe.check()
}

/// Checks that garbage collection ran during the test (I10), so the earlier checks also cover it.
async fn old_manifests_were_collected(rehearsal: &Rehearsal) -> anyhow::Result<()> {
    eventually(CONSISTENT_WITHIN, "old manifests are collected", async || {
        for shard in 0..rehearsal.cluster.shards() {
            let boundary = rehearsal.cluster.shard(shard)?.boundary().await?;
            ensure!(boundary.0 > 1, "nothing of shard {shard} yet");
        }
        Ok(())
    })
    .await?;
    rehearsal.wait_until_consistent().await
}
