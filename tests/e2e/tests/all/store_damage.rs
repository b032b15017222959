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
        site
    }

    async fn push(&self, names: &[&str], num_files: u64) {
        for name in names {
            self.repo.write(name, format!("word_{name}\n")).unwrap();
        }
        self.repo.commit("push").await.unwrap();
        self.server.api().wait_for_count("word_", num_files, WITHIN).await.unwrap();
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
        copy
    }

    /// Waits for a rebuild because of `code`. Until then, each response must be partial or have just the `expected` files.
    async fn wait_for_repair(&mut self, code: &str, expected: &[&str]) {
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
        assert!(self.server.log().unwrap().contains(code));
        self.push(&["later"], expected.len() as u64 + 1).await;
        // The store alone has everything again.
        self.server.process().kill9().unwrap();
        for cache in ["data/query", "data/indexer"] {
            fs::remove_dir_all(self.path(cache)).unwrap();
        }
        self.server.kill_and_restart().await.unwrap();
        self.server.api().wait_for_count("word_", expected.len() as u64 + 1, WITHIN).await.unwrap();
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
    let api = site.server.api().clone();
    let is_hinted = async || {
        let shard = &api.status().await?["shards"][0];
        ensure!(shard["published"]["position"] == shard["here"]["position"], "{shard}");
        Ok(())
    };
    eventually(WITHIN, "the hint is written", is_hinted).await.unwrap();
    site.server.process().kill9().unwrap();
    fs::remove_dir_all(&shard).unwrap();
    fs::rename(copy, shard).unwrap();
    site.server.kill_and_restart().await.unwrap();
    site.wait_for_repair("AX-S012", &["four", "three", "two"]).await;
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn lost_segment_is_repaired() {
    let mut site = Site::start("1").await;
    site.stored_segments().into_iter().try_for_each(fs::remove_file).unwrap();
    site.wait_for_repair("AX-S002", &["one", "two"]).await;
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn corrupt_segment_is_reported_by_a_ready_node_and_then_repaired() {
    let mut site = Site::start("0").await;
    site.server.process().kill9().unwrap();
    for file in site.stored_segments() {
        let mut bytes = fs::read(&file).unwrap();
        let middle = bytes.len() / 2;
        bytes[middle] ^= 0x10;
        fs::remove_file(&file).unwrap();
        fs::write(file, bytes).unwrap();
    }
    for cache in ["data/query", "data/indexer"] {
        fs::remove_dir_all(site.path(cache)).unwrap();
    }
    site.server.kill_and_restart().await.unwrap();
    let status = site.server.client(&["status"]).await.unwrap();
    let printed = String::from_utf8_lossy(&status.stdout);
    assert!(printed.contains("cannot load shard 0: AX-S002"), "{printed}");
    assert_eq!(status.status.code(), Some(1));

    site.server.process().kill9().unwrap();
    site.server = spawn(site.folder.path(), "1").await;
    site.wait_for_repair("AX-S002", &["one", "two"]).await;
}
