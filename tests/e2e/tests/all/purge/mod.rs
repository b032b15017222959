//! `ax purge`, proved by decompressing and scanning everything that the cluster has stored.

mod cluster;
mod scan;
mod standalone;
mod standby;

use ax_e2e::{Api, GitRepo};
use serde_json::Value;
use std::{path::Path, time::Duration};

const WITHIN: Duration = Duration::from_secs(180);
const SECRET: &str = "hunter2zq8xk41mv7ty0pw3";

/// A repository with enough clean files that regular compaction would not rewrite a segment for one dead document.
async fn repo_with_files(folder: &Path, name: &str) -> GitRepo {
    let repo = GitRepo::init(folder.join(name), name).await.unwrap();
    for number in 0..20 {
        repo.write(&format!("src/{number}.txt"), format!("harmless {name} {number}\n")).unwrap();
    }
    repo.commit("clean").await.unwrap();
    repo
}

/// Commits a small file with the secret, and one that is too large for the change stream.
async fn leak(repo: &GitRepo) {
    repo.write("keys/small.env", format!("leaked = {SECRET}\n")).unwrap();
    repo.write("keys/large.txt", format!("{}leaked {SECRET}\n", "filler\n".repeat(80_000)))
        .unwrap();
    repo.commit("oops").await.unwrap();
}

/// Drops the last commit, as a force push does. The objects stay in the repository.
async fn force_push(repo: &GitRepo) {
    repo.git(&["reset", "-q", "--hard", "HEAD~"]).await.unwrap();
}

async fn prune(repo: &GitRepo) {
    repo.git(&["reflog", "expire", "--expire=now", "--all"]).await.unwrap();
    repo.git(&["gc", "-q", "--prune=now"]).await.unwrap();
}

async fn id_of(repo: &GitRepo, revision: &str) -> String {
    repo.git(&["rev-parse", revision]).await.unwrap().trim().to_owned()
}

/// Runs `ax` with the words of `arguments`, checks its exit status, and returns its standard output and error.
async fn ax(api: &Api, arguments: &str, status: i32) -> (String, String) {
    let output = api.command(&arguments.split(' ').collect::<Vec<_>>()).await.unwrap();
    let [out, err] = [output.stdout, output.stderr].map(|bytes| String::from_utf8(bytes).unwrap());
    println!("$ ax {arguments}\n{err}{out}");
    assert_eq!(output.status.code(), Some(status));
    (out, err)
}

/// Runs `ax purge`, and returns its report.
async fn purge(api: &Api, arguments: &str, status: i32) -> Value {
    let (out, _) = ax(api, &format!("purge {arguments} --yes --json"), status).await;
    serde_json::from_str::<Value>(&out).unwrap()["purge"].take()
}

fn count(report: &Value, place: &str) -> u64 {
    let mut places = report["places"].as_array().unwrap().iter();
    places.find(|entry| entry["place"] == place).unwrap()["count"].as_u64().unwrap()
}
