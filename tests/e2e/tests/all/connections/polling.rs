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
use std::time::{Duration, Instant};

/// No poll is due during a test, so only a webhook can cause a fetch.
const NO_POLLS: &str = "[ingest]\npoll_remote_seconds = 86400\n[cluster]\nlease_ttl_ms = 60000";

/// Gives one of the host's repositories a git repository of its own.
async fn own_repo(host: &Double, id: usize) -> GitRepo {
    let repo = GitRepo::init(host.folder.path().join(format!("own{id}")), "repo").await.unwrap();
    repo.git(&["pull", "-q", "../repo"]).await.unwrap();
    host.change(id, |it| it.git = Some(repo.path().to_owned()));
    repo
}

async fn push(repo: &GitRepo, file: &str) {
    repo.write(file, format!("{WORD}\n")).unwrap();
    repo.commit("push").await.unwrap();
}

async fn send_push_webhook(ingest: &str, host: &Double, id: usize) {
    let (path, url) = (format!("acme/r{id}"), format!("{}/acme/r{id}", host.url));
    let private = host.state().repos[&id].private;
    let repository = json!({"id": id, "full_name": path, "private": private, "html_url": url});
    deliver(ingest, "push", &json!({"repository": repository})).await;
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn push_is_found_by_its_webhook() {
    let host = &Double::start("github", 2).await;
    let repo = own_repo(host, 0).await;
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
    let repo = own_repo(host, 0).await;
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
async fn restart_fetches_only_the_repositories_that_were_pushed_to() {
    const COUNT: usize = 14;
    let host = &Double::start("github", COUNT).await;
    let repo = own_repo(host, 0).await;
    host.state().repos.values_mut().for_each(|it| it.pushed_at = Some("2020-01-01T00:00:00Z"));
    let (mut server, _) = serve(&[host], &declared(host, "[cluster]\nlease_ttl_ms = 10000")).await;
    server.api().wait_for_count(WORD, COUNT as u64, WITHIN).await.unwrap();
    for id in 0..COUNT {
        server.imported(&host.name(&format!("acme/r{id}"))).await.unwrap();
    }

    server.process().kill9().unwrap();
    push(&repo, "b.txt").await;
    host.change(0, |it| it.pushed_at = Some("2999-01-01T00:00:00Z"));
    let before = host.state().num_fetches;
    server.kill_and_restart().await.unwrap();
    server.api().wait_for_count(WORD, COUNT as u64 + 1, WITHIN).await.unwrap();
    let has_checked_all = async || {
        let (_, metrics) = server.api().get_text("/metrics", &[]).await?;
        let count = metrics.lines().find_map(|it| it.strip_prefix("ax_ingest_step_seconds_count "));
        ensure!(count.is_some_and(|count| count.parse::<usize>().unwrap() >= COUNT), "{count:?}");
        Ok(())
    };
    eventually(WITHIN, "every repository is taken over", has_checked_all).await.unwrap();
    // On a busy machine, a few repositories get their turn for a poll.
    let num_fetches = host.state().num_fetches - before;
    assert!(num_fetches < COUNT / 2, "{num_fetches}");
}

/// Reads a number from the environment. `minimum` is also the default.
fn read_size(variable: &str, minimum: u64) -> u64 {
    let size: u64 =
        std::env::var_os(variable).map_or(minimum, |it| it.to_string_lossy().parse().unwrap());
    assert!(size >= minimum, "{variable} must be at least {minimum}");
    size
}

/// Returns the numbers of git requests and API requests that the host has received.
fn count_requests(host: &Double) -> (u64, u64) {
    let state = host.state();
    let (all, api) = (state.credentials.len() as u64, state.answered.len() as u64);
    (all - api, api)
}

/// Run it with `--ignored --nocapture`, and scale it with `AX_REPOSITORIES` and `AX_IDLE_SECONDS`.
#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
#[ignore = "benchmark: idles for 90 s or more, and prints request counts and latencies"]
async fn idle_repositories_cost_few_requests_and_webhooks_find_pushes() {
    const NUM_PUSHES: usize = 5;
    const PAGE_SIZE: u64 = 100;
    const REQUESTS_PER_POLL: u64 = 3;
    const TURN_SECONDS: u64 = 18;
    const SYNC_SECONDS: u64 = 300;
    const BUDGET_PER_REQUEST_MS: u64 = 120;
    const BURST_SECONDS: u64 = 300;
    // No poll is due until 60 s after an import. With a shorter window or fewer repositories, a
    // server that polls every repository could stay within the bound.
    let (count, idle_seconds) =
        (read_size("AX_REPOSITORIES", 30), read_size("AX_IDLE_SECONDS", 90));
    let num_repos = count as usize;
    let host = &Double::start("github", num_repos).await;
    host.state().page_size = PAGE_SIZE as usize;
    for id in 0..num_repos {
        host.change(id, |it| (it.private, it.pushed_at) = (true, Some("2020-01-01T00:00:00Z")));
    }
    let mut pushed = Vec::new();
    for id in num_repos - NUM_PUSHES..num_repos {
        pushed.push((id, own_repo(host, id).await));
    }
    let config = declared(host, "[cluster]\nlease_ttl_ms = 60000");
    let started = Instant::now();
    let (server, ingest) = serve(&[host], &config).await;
    let api = server.api();
    api.wait_for_count(WORD, count, WITHIN * (1 + count as u32 / 200)).await.unwrap();

    let began = Instant::now();
    let (git_before, api_before) = count_requests(host);
    println!(
        "import of {count} repositories: {git_before} git requests, {api_before} API requests"
    );
    // tidy: sleep. The idle time is the subject of the measurement.
    tokio::time::sleep(Duration::from_secs(idle_seconds)).await;
    let (git_after, api_after) = count_requests(host);
    let window = began.elapsed();

    // A large import overdraws the host's request budget, which defers all polls. Polls that were
    // due during the import can therefore fall into the window, and a short window sees no polls.
    let total_seconds = started.elapsed().as_secs();
    let deferred_seconds =
        (count * REQUESTS_PER_POLL * BUDGET_PER_REQUEST_MS / 1000).saturating_sub(BURST_SECONDS);
    if total_seconds < deferred_seconds + TURN_SECONDS {
        println!(
            "warning: the git count is too low, because the import defers polls; \
             raise AX_IDLE_SECONDS well above {deferred_seconds}"
        );
    }
    // The constant terms allow for polls and listings that overlap either end of the window.
    let max_git = (total_seconds / TURN_SECONDS + 3) * REQUESTS_PER_POLL;
    let max_api = (window.as_secs() / SYNC_SECONDS + 2) * (count / PAGE_SIZE + 1);
    let (num_git, num_api) = (git_after - git_before, api_after - api_before);
    println!(
        "idle for {window:.1?}: {num_git} git requests (limit {max_git}), \
         {num_api} API requests (limit {max_api}), {:.0} requests an hour",
        (num_git + num_api) as f64 * 3600.0 / window.as_secs_f64()
    );
    assert!(num_git <= max_git, "too many git requests: {num_git}");
    assert!(num_api <= max_api, "too many API requests: {num_api}");

    // The push times stay old, so no listing can report these pushes.
    for (id, repo) in pushed {
        let word = format!("pushed{id}marker");
        repo.write("b.txt", format!("{word}\n")).unwrap();
        repo.commit("push").await.unwrap();
        let sent = Instant::now();
        send_push_webhook(&ingest, host, id).await;
        api.wait_for_count(&word, 1, WITHIN).await.unwrap();
        println!("webhook to result for acme/r{id}: {} ms", sent.elapsed().as_millis());
    }
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn rate_limited_fetch_pauses_all_requests_to_the_host_and_is_reported() {
    let host = &Double::start("github", 3).await;
    let repo = own_repo(host, 0).await;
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
