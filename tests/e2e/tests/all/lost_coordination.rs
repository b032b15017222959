//! The coordination store loses all its data. Registrations and checkpoints are restored
//! automatically from the object store, and new commits are indexed. No document is ever missing,
//! even if a repository is registered again meanwhile (I1, I8).

use anyhow::{Context as _, ensure};
use ax_e2e::{Api, Cluster, GitRepo, cluster::Settings, probe::Probe, standalone::Standalone};
use ax_harness::eventually;
use std::{fs, time::Duration};

const WITHIN: Duration = Duration::from_secs(180);
const FILES: u64 = 40;
/// Ingest imports everything again. A query node that has not seen the earlier import of the same
/// registration reports this as a first import.
const IMPORTING: &[&str] = &["AX-R011"];

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn an_emptied_etcd_is_filled_again() {
    let mut cluster =
        Cluster::start("lost_coordination", Settings::default().like_production()).await.unwrap();
    let (front, folder) = (cluster.front().unwrap(), cluster.repos());
    let nodes = cluster.shape().query_nodes();
    let repo = filled(&folder, "steady").await.unwrap();
    let idle = filled(&folder, "idle").await.unwrap();
    for repo in [&repo, &idle] {
        register(&front, repo).await.unwrap();
    }
    for node in &nodes {
        cluster.api(node).unwrap().wait_for_count("number", 2 * FILES, WITHIN).await.unwrap();
    }
    done(&front, &["idle", "steady"]).await.unwrap();
    let gone = GitRepo::init(folder.join("gone"), "gone").await.unwrap();
    gone.write("last.txt", "last seen\n").unwrap();
    gone.commit("last").await.unwrap();
    register(&front, &gone).await.unwrap();
    done(&front, &["gone"]).await.unwrap();
    for node in &nodes {
        cluster.api(node).unwrap().wait_for_count("last seen", 1, WITHIN).await.unwrap();
    }
    let last_seen = gone.documents().await.unwrap();
    fs::rename(gone.path(), folder.join("elsewhere")).unwrap(); // in one step: never without branches
    is_missed(&front, "gone").await.unwrap();
    let probe = Probe::start_allowing(&front, "number", 2 * FILES, IMPORTING);

    cluster.empty_etcd().await.unwrap();
    register(&front, &repo).await.unwrap(); // at the worst moment: nothing is restored yet
    repo.write("late.txt", "pushed afterwards\n").unwrap();
    repo.commit("late").await.unwrap();
    front.wait_for_count("pushed afterwards", 1, WITHIN).await.unwrap();
    eventually(WITHIN, "all repositories are registered", async || {
        let status = front.status().await?;
        let listed = status["repositories"].as_array().context("repositories is a list")?;
        let names: Vec<_> = listed.iter().filter_map(|repo| repo["name"].as_str()).collect();
        ensure!(names == ["gone", "idle", "steady"], "{names:?}");
        ensure!(status["coordination"]["restored"].as_u64() > Some(0), "{status}");
        Ok(())
    })
    .await
    .unwrap();
    // Each repository's status is restored, although it has no new commits.
    done(&front, &["idle", "steady"]).await.unwrap();
    is_missed(&front, "gone").await.unwrap();
    register(&front, &idle).await.unwrap();
    idle.write("later.txt", "pushed later\n").unwrap();
    idle.commit("later").await.unwrap();
    front.wait_for_count("pushed later", 1, WITHIN).await.unwrap();

    let mut wanted = repo.documents().await.unwrap();
    wanted.files.extend(idle.documents().await.unwrap().files);
    wanted.files.extend(last_seen.files);
    cluster.wait_until_consistent(&wanted, &nodes, WITHIN).await.unwrap();
    probe.check().unwrap();
    assert_eq!(cluster.logged(" ERROR ").unwrap(), Vec::<String>::new());
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_standalone_server_finds_its_records_again() {
    let folder = tempfile::tempdir().unwrap();
    let repo = filled(folder.path(), "steady").await.unwrap();
    let data = folder.path().join("data");
    let shards = [("AX_CLUSTER__SHARDS", "3")];
    let mut server = Standalone::spawn(&data, &[], &shards).await.unwrap();
    server.ready().await.unwrap();
    register(server.api(), &repo).await.unwrap();
    server.imported("steady").await.unwrap();
    server.process().kill9().unwrap();
    fs::remove_dir_all(data.join("coordination")).unwrap();
    drop(server);

    // Simulate a machine with a different number of cores.
    let mut server = Standalone::spawn(&data, &[], &[("AX_CLUSTER__SHARDS", "2")]).await.unwrap();
    server.ready().await.unwrap();
    let probe = Probe::start_allowing(server.api(), "number", FILES, IMPORTING);
    done(server.api(), &["steady"]).await.unwrap();
    repo.write("late.txt", "pushed afterwards\n").unwrap();
    repo.commit("late").await.unwrap();
    server.api().wait_for_count("pushed afterwards", 1, WITHIN).await.unwrap();
    probe.check().unwrap();
}

async fn filled(folder: &std::path::Path, name: &str) -> anyhow::Result<GitRepo> {
    let repo = GitRepo::init(folder.join(name), name).await?;
    for n in 0..FILES {
        repo.write(&format!("src/file{n}.txt"), format!("number {n}\n"))?;
    }
    repo.commit("all there is").await?;
    Ok(repo)
}

async fn register(api: &Api, repo: &GitRepo) -> anyhow::Result<()> {
    let source = repo.path().to_str().context("a test's folder has a plain name")?;
    api.register(source, repo.name()).await
}

/// Waits until the imports and their checkpoints are complete, without any reported failure.
async fn done(api: &Api, names: &[&str]) -> anyhow::Result<()> {
    for name in names {
        eventually(WITHIN, "it is imported", async || {
            api.version_of(name).await?;
            let repo = api.repo(name).await?;
            ensure!(repo["progress"]["failure"] == "", "{repo}");
            Ok(())
        })
        .await?;
    }
    Ok(())
}

/// Waits until a repository is reported as missing.
async fn is_missed(api: &Api, name: &str) -> anyhow::Result<()> {
    eventually(WITHIN, "it is missed", async || {
        let repo = api.repo(name).await?;
        let failure = repo["progress"]["failure"].as_str().unwrap_or_default();
        ensure!(failure.starts_with("AX-R001"), "{repo}");
        Ok(())
    })
    .await
}
