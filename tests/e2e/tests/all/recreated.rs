//! The topic is deleted and recreated under a running cluster. Shards serve their old documents
//! until ingest has refilled the stream, and are then rebuilt automatically, so that the index
//! matches the stream again (I1).

use anyhow::{Context as _, ensure};
use ax_changes::{ChangeLog as _, kafka::KafkaLog};
use ax_e2e::{
    Api, Cluster, GitRepo, ax,
    cluster::{QUERY_NODES, Settings},
    fold,
};
use ax_harness::{eventually, get};
use rdkafka::{
    ClientConfig,
    admin::{AdminClient, AdminOptions},
    client::DefaultClientContext,
};
use serde_json::Value;
use std::time::Duration;

/// Longer than ingest caches the stream's state, with a margin for a busy machine.
const WITHIN: Duration = Duration::from_secs(180);
const FILES: u64 = 24;

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn recreated_topic_is_reindexed_automatically() {
    // The checks expect both indexers to keep their shards, also under load.
    let settings = Settings::default();
    let mut cluster = Cluster::start("recreated", settings).await.unwrap();
    let repo = filled(&cluster).await.unwrap();
    let wanted = repo.documents().await.unwrap();
    cluster.wait_until_consistent(&wanted, &QUERY_NODES, WITHIN).await.unwrap();

    cluster.kill9("ingest").unwrap();
    recreate(&cluster).await.unwrap();
    every_shard_stands_still(&cluster).await.unwrap();
    no_indexer_is_ready(&cluster).await.unwrap();
    alerts_and_logs_say_so(&cluster).await.unwrap();
    // The existing files are still searchable.
    let front = cluster.front().unwrap();
    for name in QUERY_NODES {
        answers_say_so(&cluster.api(name).unwrap()).await.unwrap();
    }

    // Changes made meanwhile are emitted to the new stream with everything else.
    repo.remove("src/file0.txt").unwrap();
    repo.write("src/late.txt", "pushed after the topic was made anew\n").unwrap();
    repo.commit("meanwhile").await.unwrap();
    let wanted = repo.documents().await.unwrap();
    cluster.restart("ingest").await.unwrap();
    cluster.wait_until_consistent(&wanted, &QUERY_NODES, WITHIN).await.unwrap();
    eventually(WITHIN, "ingest emits everything again", async || {
        wanted.expect("by the new stream", &fold::stream(cluster.log().await?).await?)
    })
    .await
    .unwrap();
    is_as_ever(&cluster, 1).await.unwrap();

    let asked = ask(front.base(), &["shards", "rebuild", "--all", "--json"]).await.unwrap();
    let asked: Value = serde_json::from_str(&asked).unwrap();
    let shards = asked["shards"].as_array().unwrap();
    assert_eq!(shards.len(), cluster.shards() as usize, "{asked}");
    assert!(shards.iter().all(|shard| shard["number"] == 2 && shard["already"] == false));
    is_as_ever(&cluster, 2).await.unwrap();
    cluster.wait_until_consistent(&wanted, &QUERY_NODES, WITHIN).await.unwrap();

    // Rebuild a single shard, with text output.
    let said = ask(front.base(), &["shards", "rebuild", "1"]).await.unwrap();
    assert!(said.starts_with("shard 1: rebuild 3 was requested\n"), "{said}");
    eventually(WITHIN, "it is rebuilt", async || {
        let head = cluster.shard(1)?.head().await?.context("it was published")?;
        ensure!(head.manifest.rebuilt.0 == 3, "{:?}", head.manifest.rebuild);
        Ok(())
    })
    .await
    .unwrap();
    cluster.wait_until_consistent(&wanted, &QUERY_NODES, WITHIN).await.unwrap();
    assert_eq!(cluster.logged(" ERROR ").unwrap(), Vec::<String>::new());
}

/// Registers a repository with a file in every shard, followed by a deletion.
async fn filled(cluster: &Cluster) -> anyhow::Result<GitRepo> {
    let repo = GitRepo::init(cluster.repos().join("steady"), "steady").await?;
    for n in 0..FILES {
        repo.write(&format!("src/file{n}.txt"), format!("number {n}\n"))?;
    }
    repo.commit("all there is").await?;
    let source = repo.path().to_str().context("a test's folder has a plain name")?;
    let front = cluster.front()?;
    front.register(source, repo.name()).await?;
    front.wait_for_count("number", FILES, WITHIN).await?;
    repo.remove("src/file1.txt")?;
    repo.commit("one less").await?;
    Ok(repo)
}

async fn recreate(cluster: &Cluster) -> anyhow::Result<()> {
    let stream = cluster.stream();
    let admin: AdminClient<DefaultClientContext> =
        ClientConfig::new().set("bootstrap.servers", &stream.bootstrap).create()?;
    let old = KafkaLog::connect(stream.clone()).await?.log_id().await?;
    let deleted = admin.delete_topics(&[stream.topic.as_str()], &AdminOptions::new()).await?;
    ensure!(deleted[0].is_ok(), "{deleted:?}");
    // The broker learns of the deletion after the controller. Until then, connecting finds the old topic and creates none.
    eventually(WITHIN, "the topic is created again", async || {
        let log = KafkaLog::connect(stream.clone()).await?;
        ensure!(log.log_id().await? != old, "the broker still has the old topic");
        Ok(())
    })
    .await
}

async fn every_shard_stands_still(cluster: &Cluster) -> anyhow::Result<()> {
    let front = cluster.front()?;
    eventually(WITHIN, "every shard says that the stream is another one", async || {
        for shard in shards(&front.status().await?)? {
            let failure = shard["published"]["failure"].as_str().unwrap_or_default();
            ensure!(failure.starts_with("AX-C001"), "{shard}");
        }
        Ok(())
    })
    .await
}

async fn answers_say_so(node: &Api) -> anyhow::Result<()> {
    eventually(WITHIN, "answers say that they stand still", async || {
        let answer = node.search("number", &[]).await?;
        let missing = answer["summary"]["missing"].as_array().context("missing is a list")?;
        let is_said = missing.iter().any(|missing| missing["code"] == "AX-S008");
        ensure!(is_said && answer["summary"]["num_files"] == FILES - 1, "{}", answer["summary"]);
        Ok(())
    })
    .await
}

/// Checks that the metrics and the log report the problem, and keep reporting it.
async fn alerts_and_logs_say_so(cluster: &Cluster) -> anyhow::Result<()> {
    eventually(WITHIN, "it is said again", async || {
        let blocked = cluster.logged("the shard is stalled")?.len();
        ensure!(blocked > 2 * cluster.shards() as usize, "{blocked} lines");
        Ok(())
    })
    .await?;
    let mut num_blocked = 0;
    for name in ["indexer-1", "indexer-2"] {
        let (_, page) = get(&format!("{}/metrics", cluster.api(name)?.base())).await?;
        let lines = page.lines().filter(|line| line.starts_with("ax_indexer_blocked{"));
        num_blocked += lines.filter(|line| line.ends_with(" 1")).count();
    }
    ensure!(num_blocked == cluster.shards() as usize, "{num_blocked} shards are blocked");
    Ok(())
}

async fn no_indexer_is_ready(cluster: &Cluster) -> anyhow::Result<()> {
    for name in ["indexer-1", "indexer-2"] {
        let (status, said) = get(&format!("{}/readyz", cluster.api(name)?.base())).await?;
        ensure!(status == 503 && said.contains("AX-C001"), "{name}: {status} {said}");
    }
    Ok(())
}

/// Checks that no shard is stalled or rebuilding, and that each has been rebuilt the given number
/// of times.
async fn is_as_ever(cluster: &Cluster, rebuilt: u64) -> anyhow::Result<()> {
    let front = cluster.front()?;
    eventually(WITHIN, "every shard goes on", async || {
        for shard in shards(&front.status().await?)? {
            let published = &shard["published"];
            let well = published["failure"] == "" && published["rebuild"] == Value::Null;
            ensure!(well && published["rebuilt"] == rebuilt, "{shard}");
        }
        Ok(())
    })
    .await
}

fn shards(status: &Value) -> anyhow::Result<Vec<Value>> {
    status["shards"].as_array().cloned().context("shards is a list")
}

/// Runs a client command, and returns its output.
async fn ask(base: &str, args: &[&str]) -> anyhow::Result<String> {
    let output = ax::client(base, args).await?;
    ensure!(output.status.success(), "{}", String::from_utf8_lossy(&output.stderr));
    Ok(String::from_utf8(output.stdout)?)
}
