//! Rankers and commands.

use super::{Person, guests, paths, shop};
use ax_e2e::GitRepo;
use axum::{Router, response::Redirect, routing::get};
use reqwest::Method;
use serde_json::{Value, json};

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn ranker_reorders_the_best_200_and_a_failure_keeps_the_order() {
    let files: Vec<_> = (0..80)
        .map(|number| {
            (format!("{number:02}.txt"), format!("needle\n{}", "hay ".repeat(number * 9)))
        })
        .chain((0..200).map(|number| (format!("{number}.c"), format!("pin{}", " ".repeat(number)))))
        .chain([("tests/last.c".to_owned(), format!("pin{}", " ".repeat(999)))])
        .collect();
    let files: Vec<_> = files.iter().map(|(path, text)| (&**path, &**text)).collect();
    let (mut shop, ann) = shop(&files, &[("AX_PLUGINS__BUDGET_FAILURES", "2")]).await;
    ann.api.wait_for_count("needle", 80, super::WITHIN).await.unwrap();
    ann.api.wait_for_count("pin", 201, super::WITHIN).await.unwrap();
    let ask = async |query: &str| ann.api.search(query, &[("limit", "3")]).await.unwrap();
    let before = ask("needle").await;
    assert!(!paths(&before).contains(&"79.txt"));
    ann.install(guests::by_size(1), "sizes@1.0.0").await;
    let ranked = ask("needle").await;
    assert_eq!(paths(&ranked), ["79.txt", "78.txt", "77.txt"], "{ranked}");
    assert_eq!(paths(&ask("pin").await), ["199.c", "198.c", "197.c"], "the largest is the 201st");
    assert!(ranked["files"][0]["signals"].is_null() && ranked["summary"]["more"] == true);
    assert_eq!(paths(&ask("needle sort:path").await), ["00.txt", "01.txt", "02.txt"]);
    assert!(ann.ax("query explain needle").await.contains("plugin:sizes"));

    let endless = guests::guest("ranker", guests::FOR_EVER, "").with("limits.fuel = 100_000");
    ann.install(endless, "sizes@2.0.0").await;
    let mut said: Vec<String> = Vec::new();
    let goes_off = async || {
        let answer = ask("needle").await;
        assert_eq!(
            (paths(&answer), &answer["summary"]["partial"]),
            (paths(&before), &json!(false))
        );
        let advice = answer["summary"]["advice"][0]["text"].as_str().unwrap();
        let word = ["fuel", "throttled", "switched off"]
            .into_iter()
            .find(|text| advice.contains(text))
            .unwrap();
        said.push(word.to_owned());
        anyhow::ensure!(word == "switched off");
        Ok(())
    };
    ax_harness::eventually(super::WITHIN, "it is switched off", goes_off).await.unwrap();
    assert_eq!(said.iter().filter(|reason| *reason == "fuel").count(), 9, "three budgets");
    ann.sees("sizes", |plugin| plugin["state"] == "off" && plugin["failures"] == 9).await;
    assert!(ann.ax("plugin").await.contains("sizes: 3 calls failed in one minute"));
    let log = shop.server.log().unwrap();
    assert!(
        ["\"warned\"", "\"throttled\"", "was switched off"]
            .map(|text| log.find(text).unwrap())
            .is_sorted()
    );
    let (_, metrics) = ann.api.get_text("/metrics", &[]).await.unwrap();
    assert!(
        metrics
            .contains(r#"ax_plugin_failures_total{plugin="sizes",world="ranker",cause="fuel"} 9"#),
        "{metrics}"
    );
    for name in ["calls_total", "seconds", "fuel_total", "memory_bytes"] {
        let is_of =
            |line: &str| line.contains(name) && line.contains(r#"{plugin="sizes",world="ranker""#);
        assert!(metrics.lines().any(is_of), "{name}: {metrics}");
    }
    ann.ax("plugin enable sizes").await;
    assert!(ask("needle").await["summary"]["advice"][0]["text"].as_str().unwrap().contains("fuel"));

    let asks = "(loop $again (call $config (i32.const 0) (i32.const 9) (i32.const 0)) (br $again))";
    let slow =
        guests::guest("ranker", asks, "").with("capabilities = ['config']\nlimits.call_ms = 50");
    ann.install(slow, "sizes@3.0.0").await;
    let late = ask("needle").await;
    assert_eq!(paths(&late), paths(&before));
    assert!(
        late["summary"]["advice"][0]["text"].as_str().unwrap().contains("longer than 50ms"),
        "{late}"
    );

    // The pipe has no writer, so the ranker never finishes loading after the next start.
    let key = shop.server.data().join("compiled/key");
    std::fs::remove_file(&key).unwrap();
    assert!(std::process::Command::new("mkfifo").arg(&key).status().unwrap().success());
    shop.server.kill_and_restart().await.unwrap();
    let says_so = async || {
        let answer = ann.api.search("needle", &[]).await?;
        let advice = answer["summary"]["advice"].to_string();
        anyhow::ensure!(advice.contains("`sizes` is not loaded"), "{answer}");
        Ok(())
    };
    ax_harness::eventually(super::WITHIN, "it says so", says_so).await.unwrap();
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn compilation_is_stopped_at_its_limit() {
    let (_shop, ann) = shop(&[("a", "word\n")], &[("AX_PLUGINS__COMPILE_BYTES", "67108864")]).await;
    ann.write(&guests::guest(
        "command",
        &"local.get 0 if call $f end ".repeat(50_000),
        "(func $f)",
    ));
    ann.is_refused("plugin publish --in plugin", "67108864 bytes of memory").await;
    ann.finds("word", "a").await;
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_command_finds_what_its_caller_may_read() {
    let token = "the-admin-token-of-these-tests";
    let sign_in = [
        ("AX_CLUSTER__ADMIN_TOKEN", token),
        ("AX_PROXY__PEERS", "127.0.0.1"),
        ("AX_PROXY__GROUPS_HEADER", "X-Forwarded-Groups"),
        ("AX_ACCESS__URL", "http://localhost"),
    ];
    let (shop, nobody) = shop(&[("a.txt", "needle\n")], &sign_in).await;
    let admin = Person { token, ..Person::new(&nobody.api.with_token(token).unwrap()) };
    let hidden = GitRepo::init(shop.folder.path().join("hidden"), "hidden").await.unwrap();
    hidden.write("b.txt", "needle and more\n").unwrap();
    hidden.commit("first").await.unwrap();
    admin.ax(&format!("repos add {} --wait", hidden.path().display())).await;
    admin.ax("grants add web --group web --repo shop").await;
    admin.finds("needle", "a.txt b.txt").await;
    admin.install(guests::lister(), "lister@1.0.0").await;
    admin.install(guests::by_size(1), "sizes@1.0.0").await;
    admin.install(guests::tagger("t"), "tagger@1.0.0").await;
    admin.finds("tag:t", "a.txt b.txt").await;
    assert_eq!(admin.ax("x lister needle").await, "hiddenshop\n");

    let reader = nobody.api.as_person("ann", "web").unwrap();
    let post = async |path: &str, body: Value| {
        let answer = reader.request(Method::POST, path).json(&body).send().await.unwrap();
        (answer.status().as_u16(), answer.json::<Value>().await.unwrap())
    };
    assert_eq!(
        post("/api/v1/x/lister", json!({"arguments": ["needle"]})).await,
        (200, json!({"output": "shop", "coverage": {"complete": true, "gaps": []}}))
    );
    assert!(!reader.search("needle select:tag", &[]).await.unwrap().to_string().contains("b.txt"));
    assert_eq!(post("/api/v1/plugins/lister", json!({"remove": {}})).await.0, 403);
    assert_eq!(reader.get_text("/plugins", &[]).await.unwrap().0, 403);
    nobody.is_refused("x lister needle", "AX-A014").await;
    admin.is_refused("x lister (", "AX-W005: lister: AX-Q001").await;
    admin.is_refused("x tagger", "available commands: lister").await;
    admin.ax("plugin install lister --grant log").await;
    admin
        .is_refused("x lister needle", "the `search` capability, which it has not been granted")
        .await;
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn plugin_gets_its_settings_and_can_reach_only_its_allowed_host() {
    let listener = tokio::net::TcpListener::bind("127.0.0.1:0").await.unwrap();
    let host = listener.local_addr().unwrap().to_string();
    let routes = Router::new()
        .route("/ticket", get(async || "open \u{1b}[2J"))
        .route("/moved", get(async || Redirect::to("/ticket")))
        .route("/large", get(async || "x".repeat(5 << 20)));
    tokio::spawn(async { axum::serve(listener, routes).await });
    let policy = [("AX_PLUGINS__CAPABILITIES", "http,config"), ("AX_PLUGINS__HOSTS", &host)];
    let (_shop, ann) = shop(&[("a", "")], &policy).await;
    ann.install(guests::fetcher(&host), "fetcher@1.0.0").await;
    assert_eq!(ann.ax(&format!("x fetcher http://{host}/ticket")).await, "open \\u{1b}[2J\n");
    assert_eq!(ann.ax(&format!("x fetcher http://{host}/moved")).await, "");
    ann.is_refused(&format!("x fetcher http://{host}/large"), "the response exceeds 4194304 bytes")
        .await;
    // The same server under another name.
    ann.is_refused(
        &format!("x fetcher http://{}/ticket", host.replace("127.0.0.1", "localhost")),
        "not in its `hosts` list",
    )
    .await;

    ann.publish(guests::echo(), "echo@1.0.0").await;
    ann.is_refused("plugin install echo", "add `--grant config`").await;
    ann.ax("plugin install echo --grant config").await;
    assert_eq!(ann.ax("x echo --word").await, "default\n");
    ann.ax("plugin install echo --set word=a=b").await;
    assert_eq!(ann.ax("x echo").await, "a=b\n");
    ann.ax("plugin review echo@1.0.0 rejected").await;
    ann.sees("echo", |plugin| plugin["state"] == "broken").await;
    ann.is_refused("x echo", "rejected in review").await;
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn an_old_version_finishes_its_call_while_the_new_one_answers() {
    let listener = tokio::net::TcpListener::bind("127.0.0.1:0").await.unwrap();
    let host = listener.local_addr().unwrap().to_string();
    let meeting = std::sync::Arc::new(tokio::sync::Barrier::new(2));
    let in_call = meeting.clone();
    let held = async move || {
        in_call.wait().await;
        in_call.wait().await;
        "old"
    };
    tokio::spawn(async { axum::serve(listener, Router::new().route("/", get(held))).await });
    let policy = [
        ("AX_PLUGINS__CAPABILITIES", "http,config"),
        ("AX_PLUGINS__HOSTS", &host),
        ("AX_PLUGINS__CALL_MS", "120000"),
    ];
    let (_shop, ann) = shop(&[("a", "")], &policy).await;
    ann.install(guests::fetcher(&host), "it@1.0.0").await;
    ann.publish(guests::echo(), "it@2.0.0").await;
    let upgrade = async {
        meeting.wait().await;
        ann.ax("plugin upgrade it --grant config").await;
        assert_eq!(ann.ax("x it").await, "default\n");
        meeting.wait().await;
    };
    let call = format!("x it http://{host}/");
    assert_eq!(tokio::join!(ann.ax(&call), upgrade).0, "old\n");
}
