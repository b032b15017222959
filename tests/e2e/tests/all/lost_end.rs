//! Kafka acknowledges writes before it flushes them. Here it loses the end of every partition,
//! which then grows past the old positions. Both the stream and the index must recover
//! automatically.

use ax_changes::ChangeLog as _;
use ax_e2e::{Cluster, GitRepo, cluster::Settings, fold};
use ax_harness::eventually;
use ax_model::ShardId;
use std::time::Duration;

const WITHIN: Duration = Duration::from_secs(120);
const FILES: u64 = 40;
/// More than the number of earlier states that a checkpoint records.
const PUSHES: u64 = 10;

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn records_that_kafka_lost_are_emitted_and_indexed_again() {
    // No role is killed here, so no lease needs to expire.
    let settings = Settings {
        lease_ttl: Duration::from_secs(60),
        has_own_broker: true,
        ..Settings::default()
    };
    let mut cluster = Cluster::start("lost-end", settings.like_production()).await.unwrap();
    let (front, nodes) = (cluster.front().unwrap(), cluster.shape().query_nodes());
    let repo = GitRepo::init(cluster.repos().join("steady"), "steady").await.unwrap();
    for n in 0..FILES {
        repo.write(&format!("src/file{n}.txt"), format!("number {n}\n")).unwrap();
    }
    repo.commit("all there is").await.unwrap();
    let leaving = GitRepo::init(cluster.repos().join("leaving"), "leaving").await.unwrap();
    leaving.write("a.txt", "soon to leave\n").unwrap();
    leaving.commit("all there is").await.unwrap();
    for repo in [&repo, &leaving] {
        front.register(repo.path().to_str().unwrap(), repo.name()).await.unwrap();
    }
    let mut wanted = repo.documents().await.unwrap();
    wanted.merge(leaving.documents().await.unwrap()).unwrap();
    cluster.wait_until_consistent(&wanted, &nodes, WITHIN).await.unwrap();
    let ends = ends(&cluster).await.unwrap();

    // The lost records cover changed, added and deleted files, a repository's removal, and many
    // later pushes.
    for n in 0..FILES / 2 {
        repo.write(&format!("src/file{n}.txt"), format!("changed {n}\n")).unwrap();
        repo.write(&format!("src/new{n}.txt"), format!("new {n}\n")).unwrap();
    }
    repo.remove("src/file39.txt").unwrap();
    repo.commit("soon to be lost").await.unwrap();
    front.remove(leaving.name()).await.unwrap();
    for n in 0..PUSHES {
        let wanted = repo.documents().await.unwrap();
        cluster.wait_until_consistent(&wanted, &nodes, WITHIN).await.unwrap();
        repo.write("count.txt", format!("{n}\n")).unwrap();
        repo.commit("one more").await.unwrap();
    }
    let wanted = repo.documents().await.unwrap();
    cluster.wait_until_consistent(&wanted, &nodes, WITHIN).await.unwrap();

    cluster.lose_end_of_stream(&ends).await.unwrap();
    wanted.expect("by the API", &front.documents_without_stream().await.unwrap()).unwrap();
    for n in 0..3 * FILES {
        repo.write(&format!("late/file{n}.txt"), format!("late {n}\n")).unwrap();
    }
    repo.commit("the stream grows beyond what it was").await.unwrap();
    let wanted = repo.documents().await.unwrap();
    cluster.wait_until_consistent(&wanted, &nodes, WITHIN).await.unwrap();
    eventually(WITHIN, "the stream holds everything again", async || {
        wanted.expect("by the stream", &fold::stream(cluster.log().await?).await?)
    })
    .await
    .unwrap();
    let said = cluster.logged("lost acknowledged records").unwrap();
    assert!(said.iter().any(|line| line.starts_with("ingest")), "{said:?}");
    let said = cluster.logged("lost records").unwrap();
    assert!(said.iter().any(|line| line.starts_with("indexer")), "{said:?}");
    assert_eq!(cluster.logged(" ERROR ").unwrap(), Vec::<String>::new());
}

async fn ends(cluster: &Cluster) -> anyhow::Result<Vec<u64>> {
    let log = cluster.log().await?;
    let mut ends = Vec::new();
    for shard in 0..cluster.shards() {
        ends.push(log.bounds(ShardId(shard)).await?.end.0);
    }
    Ok(ends)
}
