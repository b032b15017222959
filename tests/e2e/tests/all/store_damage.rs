//! The object store loses or damages objects. Responses are never silently wrong, and the index repairs itself.

use anyhow::ensure;
use ax_e2e::{GitRepo, standalone::Standalone};
use ax_harness::eventually;
use serde_json::Value;
use std::{
    fs,
    path::{Path, PathBuf},
    time::Duration,
};
use tempfile::TempDir;
use tokio::process::Command;

const WITHIN: Duration = Duration::from_secs(180);

struct Site {
    server: Standalone,
    repo: GitRepo,
    folder: TempDir,
}

impl Site {
    /// A server with one shard and the files `one` and `two`. Its indexer checks the store every `check_seconds`.
    async fn start(check_seconds: &str) -> Self {
        let folder = tempfile::tempdir().unwrap();
        let repo = GitRepo::init(folder.path().join("repo"), "repo").await.unwrap();
        let server = spawn(folder.path(), check_seconds).await;
        let site = Self { server, repo, folder };
        site.push(&["one", "two"], 2).await;
        site.wait_until_published().await;
        site
    }

    async fn push(&self, names: &[&str], num_files: u64) {
        for name in names {
            self.repo.write(name, format!("word_{name}\n")).unwrap();
        }
        self.repo.commit("push").await.unwrap();
        self.server.api().wait_for_count("word_", num_files, WITHIN).await.unwrap();
    }

    /// Waits for the last manifest of a push, which can follow the one that has its files. If that
    /// manifest arrived after the damage, it would restore the newest version without a rebuild.
    async fn wait_until_published(&self) {
        let is_published = async || {
            let status = self.server.api().status().await?;
            let (shard, import) = (&status["shards"][0], &status["repositories"][0]);
            let position = &shard["here"]["position"];
            ensure!(import["version"] == format!("g1.0:{position}"), "{status}");
            ensure!(shard["published"]["position"] == *position, "{status}");
            Ok(())
        };
        eventually(WITHIN, "the whole push is published", is_published).await.unwrap();
    }

    fn path(&self, path: &str) -> PathBuf {
        self.folder.path().join(path)
    }

    fn stored_segments(&self) -> Vec<PathBuf> {
        let files = fs::read_dir(self.path("data/store/g1/s00000/segments")).unwrap();
        files.map(|file| file.unwrap().path()).collect()
    }

    /// Copies the shard while nothing writes it, pushes more, and returns the copy.
    async fn copy_and_push(&mut self) -> PathBuf {
        self.server.process().pause().unwrap();
        let copy = self.path("copy");
        let shard = self.path("data/store/g1/s00000");
        assert!(
            Command::new("cp").arg("-a").args([&shard, &copy]).status().await.unwrap().success()
        );
        self.server.process().resume().unwrap();
        self.repo.remove("one").unwrap();
        self.push(&["three", "four"], 3).await;
        self.wait_until_published().await;
        copy
    }

    fn newest_manifest(&self) -> PathBuf {
        let files = fs::read_dir(self.path("data/store/g1/s00000/manifests")).unwrap();
        let files = files.map(|file| file.unwrap().path());
        files.filter(|file| file.extension().is_some_and(|it| it == "pb")).max().unwrap()
    }

    fn kill_and_empty_caches(&mut self) {
        self.server.process().kill9().unwrap();
        for cache in ["data/query", "data/indexer"] {
            fs::remove_dir_all(self.path(cache)).unwrap();
        }
    }

    /// Waits for a repair that needs no rebuild, and that the server reports with `message`.
    async fn wait_for_repair_from_copy(&mut self, message: &str) {
        let is_logged = async || {
            ensure!(self.server.log()?.contains(message));
            Ok(())
        };
        eventually(WITHIN, message, is_logged).await.unwrap();
        self.check_store_alone(2).await;
        assert_eq!(
            self.server.api().status().await.unwrap()["shards"][0]["published"]["rebuilt"],
            0
        );
    }

    /// Checks that the index still takes pushes, and that the store has all of it.
    async fn check_store_alone(&mut self, num_files: u64) {
        self.push(&["later"], num_files + 1).await;
        self.kill_and_empty_caches();
        self.server.kill_and_restart().await.unwrap();
        self.server.api().wait_for_count("word_", num_files + 1, WITHIN).await.unwrap();
    }

    /// Waits for a rebuild whose cause is logged. Until then, each response must be partial or have just the `expected` files.
    async fn wait_for_repair(&mut self, cause: &str, expected: &[&str]) {
        let api = self.server.api().clone();
        let is_repaired = async || {
            let (_, response) = api.get("/api/v1/search", &[("q", "word_ sort:path")]).await?;
            ensure!(response["summary"]["partial"] == false, "{response}");
            assert_eq!(paths(&response), expected, "a wrong response is marked as complete");
            let status = api.status().await?;
            let (published, here) =
                (&status["shards"][0]["published"], &status["shards"][0]["here"]);
            ensure!(published["rebuilt"].as_u64() > Some(0), "{status}");
            ensure!(here["manifest_version"] == published["manifest_version"], "{status}");
            ensure!(api.command(&["status"]).await?.status.success(), "{status}");
            Ok(())
        };
        eventually(WITHIN, "the shard is rebuilt", is_repaired).await.unwrap();
        assert!(self.server.log().unwrap().contains(cause));
        self.check_store_alone(expected.len() as u64).await;
    }
}

async fn spawn(folder: &Path, check_seconds: &str) -> Standalone {
    let variables =
        [("AX_CLUSTER__SHARDS", "1"), ("AX_INDEXER__CHECK_STORE_SECONDS", check_seconds)];
    let (data, repo) = (folder.join("data"), folder.join("repo"));
    let mut server = Standalone::spawn(&data, &[&repo], &variables).await.unwrap();
    server.ready().await.unwrap();
    server
}

/// Replaces the file in one step, so that other names of it keep their content.
fn flip_a_bit(file: &Path) {
    let mut bytes = fs::read(file).unwrap();
    let middle = bytes.len() / 2;
    bytes[middle] ^= 0x10;
    let damaged = file.with_extension("damaged");
    fs::write(&damaged, bytes).unwrap();
    fs::rename(damaged, file).unwrap();
}

fn paths(response: &Value) -> Vec<&str> {
    let files = response["files"].as_array().unwrap();
    files.iter().map(|file| file["path"].as_str().unwrap()).collect()
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn rollback_under_a_running_server_is_repaired() {
    let mut site = Site::start("1").await;
    let (copy, shard) = (site.copy_and_push().await, site.path("data/store/g1/s00000"));
    site.server.process().pause().unwrap();
    fs::remove_dir_all(&shard).unwrap();
    fs::rename(copy, shard).unwrap();
    site.server.process().resume().unwrap();
    site.wait_for_repair("AX-S012", &["four", "three", "two"]).await;
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn deleted_shard_is_repaired() {
    let mut site = Site::start("1").await;
    fs::rename(site.path("data/store/g1/s00000"), site.path("deleted")).unwrap();
    site.wait_for_repair("AX-S012", &["one", "two"]).await;
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn rollback_while_the_server_is_stopped_is_repaired() {
    let mut site = Site::start("1").await;
    let (copy, shard) = (site.copy_and_push().await, site.path("data/store/g1/s00000"));
    site.server.process().kill9().unwrap();
    fs::remove_dir_all(&shard).unwrap();
    fs::rename(copy, shard).unwrap();
    site.server.kill_and_restart().await.unwrap();
    site.wait_for_repair("AX-S012", &["four", "three", "two"]).await;
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn lost_segment_is_repaired_from_a_copy() {
    let mut site = Site::start("1").await;
    site.stored_segments().into_iter().try_for_each(fs::remove_file).unwrap();
    site.wait_for_repair_from_copy("repaired a segment from a node's copy").await;
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn corrupt_manifest_without_a_copy_is_repaired() {
    let mut site = Site::start("1").await;
    site.kill_and_empty_caches();
    flip_a_bit(&site.newest_manifest());
    site.server.kill_and_restart().await.unwrap();
    site.wait_for_repair("AX-S003", &["one", "two"]).await;
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn large_file_that_a_rollback_loses_is_indexed_again() {
    let mut site = Site::start("1").await;
    site.repo.write("large", format!("word_large\n{}", "filler\n".repeat(100_000))).unwrap();
    site.push(&[], 3).await;
    site.server.process().kill9().unwrap();
    for folder in ["data/store/g1", "data/store/blobs", "data/store/copies"] {
        let _ = fs::remove_dir_all(site.path(folder)); // The text is in one of the last two.
    }
    site.server.kill_and_restart().await.unwrap();
    site.wait_for_repair("requesting that ingest store lost large files", &["large", "one", "two"])
        .await;
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn corrupt_segment_is_reported_by_a_ready_node_and_then_repaired() {
    let mut site = Site::start("0").await;
    site.kill_and_empty_caches();
    site.stored_segments().iter().for_each(|file| flip_a_bit(file));
    site.server.kill_and_restart().await.unwrap();
    let status = site.server.client(&["status"]).await.unwrap();
    let printed = String::from_utf8_lossy(&status.stdout);
    assert!(printed.contains("cannot load shard 0: AX-S002"), "{printed}");
    assert_eq!(status.status.code(), Some(1));

    site.server.process().kill9().unwrap();
    site.server = spawn(site.folder.path(), "1").await;
    site.wait_for_repair("AX-S002", &["one", "two"]).await;
}
