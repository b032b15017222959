//! etcd exceeds its quota and rejects writes. Searches and indexing continue. `ax status` reports
//! the problem with the commands that fix it, and those commands restore the cluster.

use anyhow::{Context as _, ensure};
use ax_changes::{ChangeLog as _, codec};
use ax_e2e::{Cluster, GitRepo, ax, cluster::Settings};
use ax_harness::eventually;
use ax_model::{
    BlobId, Change, ChangeBody, Content, DocKey, FileKind, FileVersion, RepoName, Router,
};
use bytes::Bytes;
use std::{fs::File, process::Stdio, time::Duration};
use tokio::process::Command;

const WITHIN: Duration = Duration::from_secs(180);

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn full_etcd_stops_neither_searches_nor_indexing_and_status_shows_the_remedy() {
    // A full etcd grants no new lease, so a process that lost its lease under load could not rejoin.
    let lease_ttl = Duration::from_secs(10);
    let settings = Settings { etcd_quota: 16 << 20, lease_ttl, ..Settings::default() };
    let mut cluster = Cluster::start("full-etcd", settings.like_production()).await.unwrap();
    let front = cluster.front().unwrap();
    let repo = GitRepo::init(cluster.repos().join("one"), "one").await.unwrap();
    push(&repo, "first.txt").await.unwrap();
    front.register(repo.path().to_str().unwrap(), "one").await.unwrap();
    front.wait_for_count("needle", 1, WITHIN).await.unwrap();

    fill(&cluster).await.unwrap();
    let said = told(&cluster).await.unwrap();
    append(&cluster, "second.txt").await.unwrap();
    front.wait_for_count("needle", 2, WITHIN).await.unwrap();
    // A query node that starts now cannot join the cluster, but still serves searches.
    cluster.kill9("query-1").unwrap();
    cluster.restart("query-1").await.unwrap();
    let restarted = cluster.api("query-1").unwrap();
    append(&cluster, "third.txt").await.unwrap();
    restarted.wait_for_count("needle", 3, WITHIN).await.unwrap();
    push(&repo, "fourth.txt").await.unwrap();
    front.wait_for_count("needle", 4, WITHIN).await.unwrap();

    // No indexer can take over now. Both the status and search responses must report that.
    cluster.kill9("indexer-1").unwrap();
    eventually(WITHIN, "its shards are named", async || {
        let output = ax::client(front.base(), &["status"]).await?;
        let printed = String::from_utf8(output.stdout)?;
        ensure!(printed.contains("has exited, and no other indexer has taken over"), "{printed}");
        let (_, answer) = front.get_text("/api/v1/search", &[("q", "needle")]).await?;
        ensure!(answer.contains("AX-S010"), "{answer}");
        Ok(())
    })
    .await
    .unwrap();

    for command in said.split('`').skip(1).step_by(2) {
        type_in(&cluster, command).await.unwrap();
    }
    cluster.restart("indexer-1").await.unwrap();
    eventually(WITHIN, "the status is well again", async || {
        let failure = front.status().await?["coordination"]["failure"].clone();
        ensure!(failure == "", "{failure}");
        Ok(())
    })
    .await
    .unwrap();
    push(&repo, "fifth.txt").await.unwrap();
    front.wait_for_count("needle", 5, WITHIN).await.unwrap();
    let other = GitRepo::init(cluster.repos().join("two"), "two").await.unwrap();
    push(&other, "sixth.txt").await.unwrap();
    front.register(other.path().to_str().unwrap(), "two").await.unwrap();
    front.wait_for_count("needle", 6, WITHIN).await.unwrap();
}

async fn push(repo: &GitRepo, path: &str) -> anyhow::Result<()> {
    repo.write(path, "needle\n")?;
    repo.commit(path).await.map(drop)
}

/// Appends the records that ingest would have emitted before etcd was full.
async fn append(cluster: &Cluster, path: &str) -> anyhow::Result<()> {
    let key = DocKey::new(RepoName::new("streamed")?, path)?;
    let text = Bytes::from_static(b"needle\n");
    let version = FileVersion {
        blob: BlobId(vec![7; 20]),
        branches: vec!["main".to_owned()],
        num_bytes: text.len() as u64,
        content: Content::Inline(text),
        kind: FileKind::Regular,
        encoding: String::new(),
        generated: false,
        vendored: false,
        language: String::new(),
        as_of: 0,
    };
    let shard = Router::new(cluster.shards()).shard_for_key(&key, 1);
    let body = ChangeBody::Put(vec![version]);
    let change = Change { key, body, committed_at_ms: 1, emitted_at_ms: 1 };
    cluster.log().await?.append(vec![codec::encode(&change, shard, None)]).await?;
    Ok(())
}

/// Writes to etcd until it exceeds its quota.
async fn fill(cluster: &Cluster) -> anyhow::Result<()> {
    let value = cluster.repos().join("a megabyte");
    std::fs::write(&value, vec![b'x'; 1 << 20])?;
    for _ in 0..64 {
        let mut put = etcdctl(cluster, "etcdctl put of-somebody-else");
        let put = put.stdin(File::open(&value)?).stderr(Stdio::piped()).output().await?;
        if !put.status.success() {
            let error = String::from_utf8_lossy(&put.stderr).into_owned();
            ensure!(error.contains("database space exceeded"), "{error}");
            return Ok(());
        }
    }
    anyhow::bail!("it takes whatever it gets")
}

/// Waits until `ax status` reports the problem, and returns the report.
async fn told(cluster: &Cluster) -> anyhow::Result<String> {
    let front = cluster.front()?;
    eventually(WITHIN, "`ax status` tells", async || {
        let output = ax::client(front.base(), &["status"]).await?;
        let printed = String::from_utf8(output.stdout)?;
        let line = printed.lines().find(|line| line.contains("AX-K005"));
        let line = line.with_context(|| printed.clone())?;
        ensure!(output.status.code() == Some(1), "{}", output.status);
        Ok(line.to_owned())
    })
    .await
}

async fn type_in(cluster: &Cluster, command: &str) -> anyhow::Result<()> {
    let output = etcdctl(cluster, command).output().await?;
    ensure!(output.status.success(), "{command}: {}", String::from_utf8_lossy(&output.stderr));
    Ok(())
}

fn etcdctl(cluster: &Cluster, command: &str) -> Command {
    let mut shell = Command::new("sh");
    shell.args(["-c", command]).env("ETCDCTL_API", "3");
    shell.env("ETCDCTL_ENDPOINTS", cluster.etcd().endpoint());
    shell
}
