//! Filters.

use super::{WITHIN, guests, shop};
use anyhow::ensure;
use ax_harness::eventually;
use base64::{Engine, engine::general_purpose::STANDARD};
use reqwest::Method;
use serde_json::json;

const SECRET: &str = "s3cr3ts3cr3ts3cr3ts3cr3ts3cr3ts3cr3t";

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn with_the_required_filter_no_secret_is_stored_sent_or_logged() {
    let (small, large) = (
        format!("token = ghp_{SECRET}\n"),
        format!("{}token = ghp_{SECRET}\n", "filler\n".repeat(100_000)),
    );
    let files =
        [("small.txt", &*small), ("large.txt", &large), (".env", SECRET), ("plain.txt", "token\n")];
    let (shop, ann) =
        shop(&files, &[("AX_PLUGINS__REQUIRED", "secrets"), ("AX_STORE__COMPRESSION", "none")])
            .await;
    let waits = async || {
        let repo = ann.api.repo("shop").await?.to_string();
        ensure!(repo.contains("AX-W006") && repo.contains("ax plugin install secrets"), "{repo}");
        Ok(())
    };
    eventually(WITHIN, "ingest says what it waits for", waits).await.unwrap();
    assert!(ann.ax("plugin install secrets").await.contains("is running"));
    ann.finds("token", "large.txt plain.txt small.txt").await;
    ann.finds(&format!("\"ghp_{}\"", "*".repeat(36)), "large.txt small.txt").await;
    assert_eq!(shop.server.skipped("shop").await.unwrap(), [(".env".into(), "filtered".into())]);

    let first = shop.repo.git(&["rev-parse", "HEAD"]).await.unwrap();
    let blob = shop.repo.git(&["rev-parse", "HEAD:.env"]).await.unwrap();
    shop.repo.write("small.txt", "later\n").unwrap();
    shop.repo.remove(".env").unwrap();
    shop.repo.commit("second").await.unwrap();
    ann.finds("later", "small.txt").await;
    // Until ingest reports the new head, the page treats the first commit as current.
    let second = shop.repo.git(&["rev-parse", "HEAD"]).await.unwrap();
    let is_reported = async || {
        let repo = ann.api.repo("shop").await?.to_string();
        ensure!(repo.contains(second.trim()), "{repo}");
        Ok(())
    };
    eventually(WITHIN, "the second commit is the head", is_reported).await.unwrap();
    for (path, version, is_shown) in [
        ("small.txt", ("commit", &first), true),
        (".env", ("commit", &first), false),
        (".env/", ("commit", &first), false),
        (".env/.", ("commit", &first), false),
        ("small.txt", ("blob", &blob), false),
    ] {
        let (_, html) = ann
            .api
            .get_text("/file", &[("repo", "shop"), ("path", path), (version.0, version.1.trim())])
            .await
            .unwrap();
        assert!(
            !html.contains(SECRET) && html.contains("******") == is_shown,
            "{path} {version:?}: {html}"
        );
    }
    let kept = walkdir::WalkDir::new(shop.folder.path().join("data")).into_iter().flatten();
    let kept: Vec<_> = kept
        .filter_map(|entry| {
            Some(String::from_utf8_lossy(&std::fs::read(entry.path()).ok()?).into_owned())
        })
        .collect();
    assert!(kept.iter().any(|text| text.contains("ghp_****")), "texts can be read there");
    assert!(kept.iter().chain([&shop.server.log().unwrap()]).all(|text| !text.contains(SECRET)));
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn filter_applies_to_already_indexed_files_and_fails_closed() {
    let files = [
        ("keep", "kept word\n"),
        ("redact", "Redact word\n"),
        ("skip", "Skip word\n"),
        ("trap", "! word\n"),
    ];
    let (mut shop, ann) = shop(&files, &[]).await;
    ann.finds("word", "keep redact skip trap").await;
    ann.install(guests::censor(), "censor@1.0.0").await;
    ann.finds("word", "keep redact").await;
    ann.finds("\"****** word\"", "redact").await;
    let skipped = shop.server.skipped("shop").await.unwrap();
    assert_eq!(
        skipped,
        [("skip".into(), "filtered".into()), ("trap".into(), "filter-failed".into())]
    );
    shop.repo.write("skip", "mended word\n").unwrap();
    shop.repo.commit("second").await.unwrap();
    ann.finds("word", "keep redact skip").await;
    let counts = async || {
        let repo = ann.api.repo("shop").await?;
        ensure!(repo["num_skipped"] == 1 && repo["num_files"] == 4, "{repo}");
        Ok(())
    };
    eventually(WITHIN, "the counts are those after the filter", counts).await.unwrap();

    // Delete the plugin's file and its compiled code.
    for lost in walkdir::WalkDir::new(shop.server.data()).into_iter().flatten() {
        if lost
            .path()
            .extension()
            .is_some_and(|extension| extension == "wasm" || extension == "code")
        {
            std::fs::remove_file(lost.path()).unwrap();
        }
    }
    shop.server.kill_and_restart().await.unwrap();
    shop.repo.write("new", "Redact new word\n").unwrap();
    shop.repo.commit("third").await.unwrap();
    ann.sees("censor", |plugin| {
        plugin["state"] == "broken" && plugin["reason"].as_str().unwrap().contains("missing")
    })
    .await;
    let stands = async || {
        let (repo, (_, metrics)) =
            (ann.api.repo("shop").await?, ann.api.get_text("/metrics", &[]).await?);
        ensure!(
            repo.to_string().contains("AX-W006") && metrics.contains("ax_plugins_unwell 1"),
            "{repo}"
        );
        Ok(())
    };
    eventually(WITHIN, "ingest stands still, and says so", stands).await.unwrap();
    ann.finds("word", "keep redact skip").await;
    ann.ax("plugin remove censor").await;
    ann.finds("word", "keep new redact skip trap").await;
    ann.finds("content:Redact", "new redact").await;
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_lost_catalogue_lets_nothing_through() {
    let (mut shop, ann) = shop(&[("redact", "Redact word\n")], &[]).await;
    ann.install(guests::censor(), "censor@1.0.0").await;
    ann.finds("\"****** word\"", "redact").await;
    shop.repo.write("second", "word\n").unwrap();
    shop.repo.commit("second").await.unwrap();
    ann.finds("word", "redact second").await; // so the checkpoint knows of the filter
    let mut all = walkdir::WalkDir::new(shop.server.data()).into_iter().flatten();
    let registry = all.find(|entry| entry.path().ends_with("plugins/components")).unwrap();
    std::fs::remove_dir_all(registry.path().parent().unwrap()).unwrap();
    let alarms = async || {
        ensure!(ann.api.get_text("/metrics", &[]).await?.1.contains("ax_plugins_unwell 1"));
        Ok(())
    };
    eventually(WITHIN, "a running process misses it", alarms).await.unwrap();

    shop.server.kill_and_restart().await.unwrap();
    ann.publish(guests::censor(), "censor@2.0.0").await;
    shop.repo.write("new", "Redact word\n").unwrap();
    shop.repo.commit("third").await.unwrap();
    let stands = async || {
        let repo = ann.api.repo("shop").await?.to_string();
        ensure!(repo.contains("is missing from the store"), "{repo}");
        Ok(())
    };
    eventually(WITHIN, "ingest stands still, and says so", stands).await.unwrap();
    ann.ax("plugin install censor").await;
    ann.finds("\"****** word\"", "new redact").await;
    assert_eq!(
        ann.api.search("content:Redact", &[]).await.unwrap()["files"][0],
        serde_json::Value::Null
    );
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_filter_whose_host_does_not_answer_drops_nothing() {
    let silent = std::net::TcpListener::bind("127.0.0.1:0").unwrap();
    let host = silent.local_addr().unwrap().to_string();
    let policy = [("AX_PLUGINS__CAPABILITIES", "http"), ("AX_PLUGINS__HOSTS", &host)];
    let (_shop, ann) = shop(&[("a", "word\n")], &policy).await;
    ann.finds("word", "a").await;
    let url = format!("http://{host}/");
    let asks = format!(
        "(loop $again (call $get (i32.const 100) (i32.const {}) (i32.const 16)) (br $again))",
        url.len()
    );
    let asker = guests::guest("filter", &asks, &format!(r#"(data (i32.const 100) "{url}")"#));
    let manifest = format!("capabilities = ['http']\nhosts = ['{host}']\nlimits.call_ms = 500");
    ann.install(asker.with(&manifest), "asker@1.0.0").await;
    let stands = async || {
        let repo = ann.api.repo("shop").await?.to_string();
        ensure!(repo.contains("timed out waiting for CPU time or a response"), "{repo}");
        Ok(())
    };
    eventually(WITHIN, "ingest stands still, and says so", stands).await.unwrap();
    assert_eq!(super::paths(&ann.api.search("word", &[]).await.unwrap()), ["a"]);
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn filter_trial_leaves_no_state_and_replaces_no_installed_filter() {
    let (_shop, ann) = shop(&[("redact", "Redact word\n")], &[]).await;
    let package = STANDARD.encode(guests::censor().package().unwrap().bytes);
    let send = async |method| {
        let request = ann.api.request(method, "/api/v1/plugins/guest/trial");
        request.json(&json!({"package": package})).send().await.unwrap().status()
    };
    assert!(send(Method::POST).await.is_success());
    ann.finds("\"****** word\"", "redact").await;
    assert!(send(Method::DELETE).await.is_success());
    ann.finds("content:Redact", "redact").await;
    assert!(send(Method::POST).await.is_success());
    ann.install(guests::censor(), "guest@1.0.0").await;
    ann.sees("guest", |plugin| plugin["state"] == "running").await;
    assert_eq!(send(Method::POST).await, 409);

    // Simulate the state after `ax plugin dev` is killed, with and without an installed version.
    ann.ax("plugin disable guest").await;
    for is_installed in [true, false] {
        assert!(send(Method::POST).await.is_success());
        let said = ann.ax("plugin remove guest").await;
        assert!(
            said.contains("Ended the trial of guest")
                && said.contains("has been removed") == is_installed,
            "{said}"
        );
    }
    ann.is_refused("plugin install ", "plugin name is empty").await;
}
