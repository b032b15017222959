//! Fetches follow webhooks and push times, and stop when the host limits requests.

use super::{
    WITHIN, declared, deliver,
    double::{Double, TOKEN, WORD},
    fails_with, says, serve, webhook,
};
use anyhow::ensure;
use ax_e2e::GitRepo;
use ax_harness::eventually;
use serde_json::json;

/// No poll is due during a test, so only a webhook can cause a fetch.
const NO_POLLS: &str = "[ingest]\npoll_remote_seconds = 86400\n[cluster]\nlease_ttl_ms = 60000";

/// Gives the host's first repository a git repository of its own.
async fn own_repo(host: &Double) -> GitRepo {
    let repo = GitRepo::init(host.folder.path().join("own"), "repo").await.unwrap();
    repo.git(&["pull", "-q", "../repo"]).await.unwrap();
    host.change(0, |it| it.git = Some(repo.path().to_owned()));
    repo
}

async fn push(repo: &GitRepo, file: &str) {
    repo.write(file, format!("{WORD}\n")).unwrap();
    repo.commit("push").await.unwrap();
}

async fn send_push_webhook(ingest: &str, host: &Double, id: usize) {
    let (path, url) = (format!("acme/r{id}"), format!("{}/acme/r{id}", host.url));
    let repository = json!({"id": id, "full_name": path, "private": false, "html_url": url});
    deliver(ingest, "push", &json!({"repository": repository})).await;
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn push_is_found_by_its_webhook() {
    let host = &Double::start("github", 2).await;
    let repo = own_repo(host).await;
    let config = declared(host, &format!("sync_seconds = 3600\n{NO_POLLS}"));
    let (server, ingest) = serve(&[host], &config).await;
    let api = server.api();
    api.wait_for_count(WORD, 2, WITHIN).await.unwrap();

    push(&repo, "b.txt").await;
    send_push_webhook(&ingest, host, 0).await;
    api.wait_for_count(WORD, 3, WITHIN).await.unwrap();
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn push_is_found_by_its_push_time() {
    // A round of polls for so many quiet repositories takes longer than `WITHIN`.
    const COUNT: usize = 14;
    let host = &Double::start("github", COUNT).await;
    let repo = own_repo(host).await;
    let set_push_time = |at: &'static str| {
        for listed in host.state().repos.values_mut() {
            (listed.pushed_at, listed.git) = (Some(at), Some(repo.path().to_owned()));
        }
    };
    set_push_time("2020-01-01T00:00:00Z");
    let (server, _) = serve(&[host], &declared(host, "[cluster]\nlease_ttl_ms = 60000")).await;
    let api = server.api();
    api.wait_for_count(WORD, COUNT as u64, WITHIN).await.unwrap();

    push(&repo, "b.txt").await;
    set_push_time("2020-01-02T00:00:00Z");
    says(api, "sync acme", "14 unchanged").await;
    api.wait_for_count(WORD, 2 * COUNT as u64, WITHIN).await.unwrap();
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn rate_limited_fetch_pauses_all_requests_to_the_host_and_is_reported() {
    let host = &Double::start("github", 3).await;
    let repo = own_repo(host).await;
    let config = declared(host, &format!("sync_seconds = 3600\n{NO_POLLS}"));
    let (server, ingest) = serve(&[host], &config).await;
    let api = server.api();
    api.wait_for_count(WORD, 3, WITHIN).await.unwrap();

    host.state().limits_git = Some("3600");
    send_push_webhook(&ingest, host, 1).await;
    let is_reported = async || {
        let shown = api.get_ok("/api/v1/connections/acme", &[]).await?;
        let until_ms = shown["state"]["paused_until_ms"].as_i64().unwrap_or(0);
        ensure!(shown["state"]["num_failing"] == 1, "{shown}");
        ensure!(until_ms > ax_model::now_ms() + 1_800_000, "{shown}");
        Ok(())
    };
    eventually(WITHIN, "the failing fetch is reported", is_reported).await.unwrap();
    says(api, "list", "1 fetch failing: AX-H004").await;

    // Neither a fetch nor a listing reaches the host, but a deleted repository is still hidden.
    let num_requests = host.state().credentials.len();
    host.state().limits_git = None;
    push(&repo, "b.txt").await;
    push(&repo, "c.txt").await;
    send_push_webhook(&ingest, host, 0).await;
    webhook(&ingest, host, "deleted", 2).await;
    fails_with(api, "AX-H004").await;
    api.wait_for_count(WORD, 2, WITHIN).await.unwrap();
    assert_eq!(host.state().credentials.len(), num_requests);

    // A new token ends the pause, and the webhook has not been forgotten.
    host.rotate(&format!("{TOKEN}-2"));
    api.wait_for_count(WORD, 4, WITHIN).await.unwrap();
}
