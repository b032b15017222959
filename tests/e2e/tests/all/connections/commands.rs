//! `ax connections` and its API, on one server.

use super::{
    SECRET, WITHIN, declared,
    double::{Double, WORD, reply},
    hosts::install_app,
    says, serve, webhook,
};
use anyhow::ensure;
use ax_harness::eventually;
use serde_json::json;

/// If the lease expired on a busy machine, ingest would forget which repositories the last listing
/// missed.
const LONG_LEASE: &str = "cluster.lease_ttl_ms = 60000";

pub fn add(name: &str, host: &Double) -> String {
    let (kind, url, file) = (host.state().kind, &host.url, host.token_file());
    let what =
        if kind == "list" { format!("--address {url}/acme/r0.git") } else { "--org acme".into() };
    format!("add {name} --kind {kind} --url {url} --token-file {file} --token-user ann {what}")
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn every_kind_of_host_becomes_searchable() {
    let hosts = futures::future::join_all(ax_hosts::KINDS.map(|kind| Double::start(kind, 1))).await;
    install_app(&hosts[0]);
    let (server, _) = serve(&Vec::from_iter(&hosts), LONG_LEASE).await;
    for (kind, host) in ax_hosts::KINDS.into_iter().zip(&hosts) {
        let app = if kind == "github" { " --app-id 7 --installation-id 9" } else { "" };
        says(server.api(), &(add(kind, host) + app), "saved").await;
    }
    server.api().wait_for_count(WORD, hosts.len() as u64, WITHIN).await.unwrap();
    says(server.api(), "list", "gerrit").await;
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn an_operator_plans_syncs_and_removes() {
    let host = &Double::start("github", 6).await;
    host.change(5, |repo| repo.fork = true);
    let (server, ingest) = serve(&[host], LONG_LEASE).await;
    let (api, add) = (server.api(), add("acme", host) + " --paused");
    let count = async |num| api.wait_for_count(WORD, num, WITHIN).await.unwrap();
    says(api, "show acme", "AX-H001").await;
    says(api, &add, "6 to add").await;
    says(api, &format!("{add} --exclude-forks"), "AX-H007").await;
    says(api, &format!("{add} --exclude-forks --replace"), "r5  exclude.forks").await;
    says(api, "sync acme", "5 added, 1 skipped").await;
    count(5).await;
    says(api, "show acme --json", r#""num_repositories":5"#).await;

    webhook(&ingest, host, "deleted", 4).await;
    count(4).await;
    says(api, "sync acme", "a webhook says it is deleted").await; // the listing is stale

    host.state().repos.retain(|id, _| *id < 2);
    says(api, "plan acme", "2 to remove after a second listing").await;
    says(api, "sync acme", "2 to remove after a second listing").await;
    says(api, "sync acme", "2 held").await;
    says(api, "show acme", "2 removals on hold").await;
    says(api, "sync acme --allow-removals", "2 removed").await;
    count(2).await;

    says(api, &format!("webhook acme --url {ingest}"), "/webhooks/github").await;
    says(api, &format!("webhook acme --url {ingest} --create"), "AX-A001").await;
    host.state().script.push_back(Some(reply(429, &[("retry-after", "3000")], "")));
    for _ in 0..2 {
        says(api, "sync acme", "AX-H004").await;
    }
    assert_eq!(host.state().answered.last(), Some(&429));
    host.rotate("another");
    says(api, &format!("{add} --replace"), "2 unchanged").await;

    let settings = json!({"kind": "github", "url": host.url, "orgs": ["acme"], "token_file": host.token_file()});
    let post = reqwest::Client::new().post(format!("{}/api/v1/connections", api.base()));
    let refused = post.json(&json!({"name": "file", "settings": settings})).send().await.unwrap();
    assert!(
        refused.text().await.unwrap().contains("can only be set in the server's configuration")
    );

    api.register(host.folder.path().join("repo").to_str().unwrap(), "by-hand").await.unwrap();
    count(3).await;
    let ax = async |words: &[&str]| {
        let ran = ax_e2e::ax::client(api.base(), words).await.unwrap();
        assert!(ran.status.success(), "{ran:?}");
    };
    let listed = api.command(&["repos", "list"]).await.unwrap();
    assert!(String::from_utf8_lossy(&listed.stdout).contains("by-hand"), "{listed:?}");
    ax(&["snapshot", "create", "before"]).await;
    says(api, "remove acme", "to be removed with it: 2").await;
    count(1).await;
    says(api, "list", "no connections").await;
    ax(&["restore", "before"]).await;
    says(api, &add, "registered without a connection").await;
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn declared_connections_are_applied_and_undeclared_ones_removed() {
    let host = &Double::start("github", 3).await;
    let (server, ingest) = serve(&[host], &declared(host, "sync_seconds = 3600")).await;
    server.api().wait_for_count(WORD, 3, WITHIN).await.unwrap();
    host.change(3, |repo| repo.path = "acme/r3".into());
    webhook(&ingest, host, "created", 3).await;
    server.api().wait_for_count(WORD, 4, WITHIN).await.unwrap();
    // The repository is hidden, and then listed as private because the token can still read it.
    host.change(0, |repo| repo.private = true);
    webhook(&ingest, host, "privatized", 0).await;
    server.api().wait_for_count(&format!("{WORD} public:no"), 1, WITHIN).await.unwrap();
    says(server.api(), "remove acme", "AX-H002").await;
    says(server.api(), &format!("webhook acme --url {ingest} --create"), "/webhooks/github").await;
    assert_eq!(host.state().hooks[0]["config"]["secret"], SECRET);
    drop(server);
    let renamed = |more| declared(host, more).replace("connections.acme", "connections.renamed");
    let (server, _) = serve(&[host], &renamed("sync_seconds = 3600")).await;
    let is_adopted = async || {
        let shown = server.api().get_ok("/api/v1/connections/renamed", &[]).await?;
        let is_saved = shown["state"]["complete_at_ms"].as_i64() > Some(0);
        ensure!(shown["num_repositories"] == 4 && is_saved, "{shown}");
        Ok(())
    };
    eventually(WITHIN, "the new name has the repositories", is_adopted).await.unwrap();
    drop(server);
    let fewer = renamed("sync_seconds = 1\nexclude.repos = ['*/r[123]']");
    for (config, left) in [(fewer.as_str(), 1), ("cluster.lease_ttl_ms = 1500", 0)] {
        let (server, _) = serve(&[host], config).await;
        server.api().wait_for_count(WORD, left, WITHIN).await.unwrap();
    }
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn git_sends_the_token_to_no_other_server() {
    let (host, other) = (&Double::start("github", 1).await, &Double::start("github", 1).await);
    host.state().moved_to = Some(other.url.clone());
    let (server, _) = serve(&[host, other], &format!("{LONG_LEASE}\n{}", declared(host, ""))).await;
    let has_failed = async || {
        let repo = server.api().repo(&host.name("acme/r0")).await?;
        ensure!(repo["progress"]["phase"] == "failed", "{repo}");
        Ok(())
    };
    eventually(WITHIN, "the fetch fails", has_failed).await.unwrap();
    assert_eq!(other.state().credentials.concat(), "");
}
