//! A command with `--wait` says why it is still waiting, and ends when the cause is gone.

use ax_e2e::{Cluster, GitRepo, ax, cluster::Settings};
use ax_harness::{Process, Spec};
use std::time::Duration;

const WITHIN: Duration = Duration::from_secs(180);

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn adding_a_repository_reports_that_no_indexer_is_running() {
    let settings = Settings { shards: 1, ..Settings::default() };
    let mut cluster = Cluster::start("waiting", settings).await.unwrap();
    let api = cluster.api("query-1").unwrap();
    let repo = GitRepo::init(cluster.repos().join("repo"), "repo").await.unwrap();
    repo.write("file", "word\n").unwrap();
    repo.commit("first").await.unwrap();
    cluster.kill9("indexer-1").unwrap();
    cluster.kill9("indexer-2").unwrap();

    let folder = tempfile::tempdir().unwrap();
    let spec = Spec::new("client", ax::binary().await.unwrap())
        .args(["repos", "add", "--wait", "--server", api.base()])
        .arg(repo.path())
        .log(folder.path().join("log"));
    let mut client = Process::spawn(spec).unwrap();
    let message = "still waiting: no indexer is running";
    client.wait_for_log(message, WITHIN).await.unwrap();

    cluster.restart("indexer-1").await.unwrap();
    assert!(client.wait_exit(WITHIN).await.unwrap().success(), "{}", client.log_tail());
    assert_eq!(client.log().unwrap().matches(message).count(), 1);
    // Without a version token, a replica that has not loaded the manifest yet may respond.
    let token = api.version_of("repo").await.unwrap();
    let response = api.search("content:word", &[("wait_for", &token)]).await.unwrap();
    assert_eq!(response["files"].as_array().unwrap().len(), 1, "{response}");
}
