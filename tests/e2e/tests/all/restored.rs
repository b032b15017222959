//! A server that was restored from a backup, after its own store was lost.

use anyhow::ensure;
use ax_e2e::{GitRepo, standalone::Standalone};
use ax_harness::eventually;
use std::{fs, path::Path, time::Duration};

const WITHIN: Duration = Duration::from_secs(180);

async fn repo_with(folder: &Path, name: &str, text: &str) -> GitRepo {
    let repo = GitRepo::init(folder.join(name), name).await.unwrap();
    repo.write("config.txt", text).unwrap();
    repo.commit("first").await.unwrap();
    repo
}

async fn run(server: &Standalone, args: &[&str]) {
    let output = server.client(args).await.unwrap();
    assert!(output.status.success(), "{args:?}: {output:?}");
}

fn text(path: &Path) -> &str {
    path.to_str().unwrap()
}

/// Takes the snapshot `s` of the server in `first`, and copies it to `backup`.
async fn back_up(server: &Standalone, folder: &Path) {
    let [store, backup] = ["first/store", "backup"].map(|name| folder.join(name));
    let args = ["snapshot", "create", "s", "--store", text(&store), "--to", text(&backup)];
    let has_everything = async || {
        let created = server.client(&args).await?;
        ensure!(created.status.success(), "{created:?}");
        Ok(())
    };
    eventually(WITHIN, "the snapshot is taken", has_everything).await.unwrap();
}

/// Stops the server, and restores its snapshot as the store of `second`.
async fn restore(mut server: Standalone, folder: &Path) {
    server.process().kill9().unwrap();
    let [backup, store] = ["backup", "second/store"].map(|name| folder.join(name));
    run(&server, &["restore", "s", "--from", text(&backup), "--into", text(&store)]).await;
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn filter_is_restored_and_nothing_is_indexed_without_it() {
    let temporary = tempfile::tempdir().unwrap();
    let folder = temporary.path();
    let old = repo_with(folder, "old", "needle https://bob:hunter22@db.example\n").await;
    let new = repo_with(folder, "new", "needle https://bob:hunter33@db.example\n").await;
    let server = Standalone::start(&folder.join("first"), &[]).await.unwrap();
    run(&server, &["plugin", "install", "secrets"]).await;
    run(&server, &["repos", "add", text(old.path()), "--wait"]).await;
    back_up(&server, folder).await;
    restore(server, folder).await;

    // Without `plugins/`, the store is as after a restore of an older release's snapshot.
    let (plugins, elsewhere) = (folder.join("second/store/plugins"), folder.join("plugins"));
    fs::rename(&plugins, &elsewhere).unwrap();
    let mut server = Standalone::start(&folder.join("second"), &[new.path()]).await.unwrap();
    for name in ["old", "new"] {
        let is_held = async || {
            let repo = server.api().repo(name).await?;
            let failure = repo["progress"]["failure"].as_str().unwrap_or_default();
            ensure!(failure.starts_with("AX-W006"), "{repo}");
            Ok(())
        };
        eventually(WITHIN, "ingest waits for the filter", is_held).await.unwrap();
    }
    let commit = old.git(&["rev-parse", "HEAD"]).await.unwrap();
    let version = [("repo", "old"), ("path", "config.txt"), ("commit", commit.trim())];
    assert!(!server.api().get_text("/file", &version).await.unwrap().1.contains("hunter"));

    server.process().kill9().unwrap();
    fs::rename(&elsewhere, &plugins).unwrap();
    server.kill_and_restart().await.unwrap();
    server.api().wait_for_count("needle", 2, WITHIN).await.unwrap();
    server.api().wait_for_count("hunter", 0, WITHIN).await.unwrap();
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn repository_added_after_the_snapshot_is_reported_and_can_be_removed() {
    let temporary = tempfile::tempdir().unwrap();
    let folder = temporary.path();
    let early = repo_with(folder, "early", "needle\n").await;
    let late = repo_with(folder, "late", "needle\n").await;
    let mut server = Standalone::start(&folder.join("first"), &[early.path()]).await.unwrap();
    server.imported("early").await.unwrap();
    back_up(&server, folder).await;
    run(&server, &["repos", "add", text(late.path()), "--wait"]).await;
    restore(server, folder).await;
    // The change stream has survived.
    fs::rename(folder.join("first/changes.redb"), folder.join("second/changes.redb")).unwrap();

    let server = Standalone::start(&folder.join("second"), &[]).await.unwrap();
    let is_reported = async || {
        let response = server.api().search("needle", &[]).await?;
        let stale = &response["summary"]["stale"][0];
        ensure!(stale["repo"] == "late" && stale["code"] == "AX-R010", "{response}");
        Ok(())
    };
    eventually(WITHIN, "the repository is reported", is_reported).await.unwrap();
    assert_eq!(server.api().repo("late").await.unwrap()["state"], "unregistered");
    let status = server.client(&["status"]).await.unwrap();
    assert!(String::from_utf8_lossy(&status.stdout).contains("late: AX-R010"), "{status:?}");
    let other = server.api().search("needle repo:early", &[]).await.unwrap();
    assert!(other["summary"]["stale"].is_null(), "{other}");

    run(&server, &["repos", "remove", "late", "--wait"]).await;
    server.api().wait_for_count("needle", 1, WITHIN).await.unwrap();
}
