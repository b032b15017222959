//! Two ingest processes share the repositories and forward webhooks. Responses report it when ingest fails or is down.

use anyhow::ensure;
use ax_e2e::{Api, Cluster, GitRepo, ax, cluster::Settings};
use ax_harness::eventually;
use hmac::{Hmac, KeyInit as _, Mac as _};
use serde_json::{Value, json};
use std::{fs, time::Duration};

const WITHIN: Duration = Duration::from_secs(180);
const SECRET: &str = "secret-of-webhooks";
const NAMES: [&str; 4] = ["a", "b", "c", "d"];

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn second_ingest_takes_its_share_and_staleness_is_reported() {
    let variables = vec![
        ("AX_INGEST__WEBHOOK_SECRET", SECRET.to_owned()),
        // Only webhooks can start a fetch.
        ("AX_INGEST__POLL_REMOTE_SECONDS", "3600".to_owned()),
        ("AX_QUERY__INGEST_GRACE_SECONDS", "1".to_owned()),
    ];
    let settings = Settings { variables, shards: 1, ..Settings::default() };
    let mut cluster = Cluster::start("sharing", settings).await.unwrap();
    let api = &cluster.api("query-1").unwrap();
    let repo = import_under_all_names(&cluster, api).await;

    cluster.start_anew("ingest-2", ax::binary().await.unwrap()).await.unwrap();
    let has_half_each = async || {
        let copies = crate::mirrors::copies(&cluster).await?;
        let counts = ["ingest", "ingest-2"]
            .map(|node| copies.iter().filter(|copy| copy.is_owner && copy.node == node).count());
        ensure!(counts == [2, 2], "{copies:?}");
        Ok(())
    };
    eventually(WITHIN, "each process has two repositories", has_half_each).await.unwrap();

    // Half of these webhooks reach the process that does not hold the repository.
    let second = cluster.api("ingest-2").unwrap();
    repo.write("file", "second\n").unwrap();
    repo.commit("second").await.unwrap();
    for name in NAMES {
        send_webhook(&second, name).await;
    }
    api.wait_for_count("content:second", 4, WITHIN).await.unwrap();

    let before_ms = ax_model::now_ms();
    fs::rename(repo.path(), cluster.repos().join("elsewhere")).unwrap();
    send_webhook(&second, "a").await;
    let summary = wait_until_stale(api, "a", "AX-R003").await;
    assert_eq!(summary["partial"], false);
    assert!(summary["stale"][0]["since_ms"].as_i64().unwrap() >= before_ms, "{summary}");
    let other = api.search("second repo:b", &[]).await.unwrap();
    assert!(other["summary"]["stale"].is_null(), "{other}");
    for (name, is_stale) in [("a", true), ("b", false)] {
        let query = format!("second repo:{name}");
        let exported = api.command(&["search", &query, "--export", "csv"]).await.unwrap();
        assert_eq!(exported.status.success(), !is_stale, "{exported:?}");
        let filter = format!("repo:{name}");
        let rewrite = ["rewrite", "--regex", "second", "third", "--filter", &filter];
        let rewritten = api.command(&rewrite).await.unwrap();
        assert_eq!(rewritten.status.success(), !is_stale, "{rewritten:?}");
        let (_, html) = api.get_text("/tree", &[("repo", name)]).await.unwrap();
        assert_eq!(html.contains("has not been updated"), is_stale, "{name}");
    }

    cluster.kill9("ingest").unwrap();
    cluster.kill9("ingest-2").unwrap();
    assert_eq!(wait_until_stale(api, "", "AX-R009").await["partial"], true);
    let notice = "may be missing, because no ingest is running";
    let printed = api.command(&["search", "second"]).await.unwrap();
    assert!(String::from_utf8_lossy(&printed.stderr).contains(notice), "{printed:?}");
    for page in ["/", "/symbols"] {
        let (_, html) = api.get_text(page, &[("q", "second")]).await.unwrap();
        assert_eq!(html.matches(notice).count(), 1, "{page}");
    }
    let found = api.search("content:second repo:b", &[]).await.unwrap();
    let file = [("repo", "b"), ("path", found["files"][0]["path"].as_str().unwrap())];
    assert_eq!(api.get_ok("/api/v1/file", &file).await.unwrap()["stale"][0]["code"], "AX-R009");
    assert!(api.get_text("/file", &file).await.unwrap().1.contains(notice));
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn ingest_that_cannot_clone_hands_repositories_back() {
    let variables = vec![("AX_INGEST__POLL_REMOTE_SECONDS", "1".to_owned())];
    let settings = Settings { variables, shards: 1, ..Settings::default() };
    let mut cluster = Cluster::start("handing-back", settings).await.unwrap();
    let api = &cluster.api("query-1").unwrap();
    let repo = import_under_all_names(&cluster, api).await;

    // A file takes the place of the directory for clones.
    let data = cluster.data_of("ingest-2").join("ingest");
    fs::create_dir_all(&data).unwrap();
    fs::write(data.join("mirrors"), "").unwrap();
    cluster.start_anew("ingest-2", ax::binary().await.unwrap()).await.unwrap();
    cluster.process("ingest-2").unwrap().wait_for_log("handing them back", WITHIN).await.unwrap();

    repo.write("file", "second\n").unwrap();
    repo.commit("second").await.unwrap();
    api.wait_for_count("content:second", 4, WITHIN).await.unwrap();
}

async fn import_under_all_names(cluster: &Cluster, api: &Api) -> GitRepo {
    let repo = GitRepo::init(cluster.repos().join("repo"), "repo").await.unwrap();
    repo.write("file", "first\n").unwrap();
    repo.commit("first").await.unwrap();
    for name in NAMES {
        api.register(&format!("file://{}", repo.path().display()), name).await.unwrap();
    }
    api.wait_for_count("content:first", 4, WITHIN).await.unwrap();
    repo
}

async fn wait_until_stale(api: &Api, repo: &str, code: &str) -> Value {
    let is_stale = async || {
        let summary = api.search("second", &[]).await?["summary"].take();
        ensure!(
            summary["stale"][0]["repo"] == repo && summary["stale"][0]["code"] == code,
            "{summary}"
        );
        Ok(summary)
    };
    eventually(WITHIN, code, is_stale).await.unwrap()
}

async fn send_webhook(ingest: &Api, name: &str) {
    let body = json!({"repository": {"full_name": name}}).to_string();
    let mac = Hmac::<sha2::Sha256>::new_from_slice(SECRET.as_bytes()).unwrap().chain_update(&body);
    let signature = format!("sha256={}", hex::encode(mac.finalize().into_bytes()));
    let request = ingest.request(reqwest::Method::POST, "/webhooks/github");
    let response =
        request.header("x-hub-signature-256", signature).body(body).send().await.unwrap();
    assert_eq!(response.status(), 202);
}
