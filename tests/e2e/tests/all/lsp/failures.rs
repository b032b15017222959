//! The language server survives outages, rejected credentials and invalid messages.

use super::{
    Company, Home, WITHIN,
    editor::{describe, path},
};
use ax_e2e::standalone::Standalone;
use ax_harness::eventually;
use serde_json::json;

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn stalled_request_can_be_cancelled_and_an_outage_is_reported_once() {
    let mut company = Company::start().await;
    let mut editor = company.editor(company.shop.path(), &[]).await;

    company.server.process().pause().unwrap();
    let id = editor.start("workspace/symbol", json!({"query": "Audit"})).await;
    editor.notify("$/cancelRequest", json!({"id": id})).await;
    let response = editor.response().await;
    assert!(response["id"] == id && response["error"]["code"] == -32800, "{response}");

    company.server.process().kill9().unwrap();
    for _ in 0..3 {
        assert_eq!(editor.symbols("Audit").await, json!(null));
    }
    assert!(
        matches!(&editor.warnings[..], [only] if only.contains("cannot reach")),
        "{:?}",
        editor.warnings
    );

    company.server.kill_and_restart().await.unwrap();
    let recovered = eventually(WITHIN, "results return", async || {
        anyhow::ensure!(editor.symbols("Audit").await[0]["name"] == "Audit");
        Ok(())
    });
    recovered.await.unwrap();

    company.server.process().kill9().unwrap();
    editor.symbols("Audit").await;
    let outages = editor.warnings.iter().filter(|text| text.contains("cannot reach"));
    assert_eq!(outages.count(), 2, "{:?}", editor.warnings);
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn saved_key_is_used_without_a_restart_and_limits_the_results() {
    const TOKEN: &str = "the-admin-token-of-this-test";
    let home = Home::new();
    let open = home.repository("open", &[("a.go", "package a\nfunc Needle() {}\n")]).await;
    let secret = home.repository("secret", &[("b.go", "package b\nfunc Needle() {}\n")]).await;
    let sign_in = [
        ("AX_CLUSTER__ADMIN_TOKEN", TOKEN),
        ("AX_PROXY__PEERS", "127.0.0.1"),
        ("AX_ACCESS__URL", "http://localhost"),
    ];
    let (data, repos) = (home.path.join("data"), [open.path(), secret.path()]);
    let mut server = Standalone::spawn(&data, &repos, &sign_in).await.unwrap();
    server.ready().await.unwrap();
    let admin = server.api().with_token(TOKEN).unwrap();
    admin.wait_for_count("sym:Needle", 2, WITHIN).await.unwrap();

    let mut editor = home.editor(admin.base(), &[]).await;
    editor.initialize(&home.path, json!({})).await;
    for _ in 0..2 {
        assert_eq!(editor.symbols("Needle").await, json!(null));
    }
    assert!(
        matches!(&editor.warnings[..], [only] if only.contains("AX-A014")),
        "{:?}",
        editor.warnings
    );

    let key = admin.command(&["keys", "create", "editor", "--repo", "open"]).await.unwrap().stdout;
    let login = format!("'{}' = '{}'\n", admin.base(), String::from_utf8(key).unwrap().trim());
    std::fs::create_dir_all(home.path.join(".config/automatosx")).unwrap();
    std::fs::write(home.path.join(".config/automatosx/logins.toml"), login).unwrap();
    let found = eventually(WITHIN, "the key is accepted", async || {
        let found = editor.symbols("Needle").await;
        anyhow::ensure!(!found.is_null(), "{:?}", editor.warnings);
        Ok(found)
    });
    assert_eq!(describe(&found.await.unwrap()), ["open/a.go:1:5-11"]);
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn cache_is_pruned_and_its_failure_is_reported() {
    let company = Company::start().await;
    let mut editor = company.editor(company.shop.path(), &["--cache-mib", "0"]).await;
    let first = path(&editor.symbols("Audit").await[0]["location"]);
    let second = path(&editor.symbols("ChargeCard").await[0]["location"]);
    let pruned = eventually(WITHIN, "the earlier copy is deleted", async || {
        anyhow::ensure!(!first.exists());
        Ok(())
    });
    pruned.await.unwrap();
    assert!(second.exists(), "the latest result must stay");

    let file = company.shop.path().join("go.mod");
    let mut editor =
        company.editor(company.shop.path(), &["--cache-dir", file.to_str().unwrap()]).await;
    assert_eq!(editor.symbols("Audit").await, json!([]));
    assert!(
        matches!(&editor.warnings[..], [only] if only.contains("--cache-dir")),
        "{:?}",
        editor.warnings
    );
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn invalid_messages_get_errors_and_the_session_continues() {
    let home = Home::new();
    let unused = format!("http://127.0.0.1:{}", ax_harness::free_port().unwrap());
    let mut editor = home.editor(&unused, &["--stdio"]).await;
    editor.start("workspace/symbol", json!({"query": "a"})).await;
    assert_eq!(editor.response().await["error"]["code"], -32002);
    editor.initialize(&home.path, json!("not an object")).await;
    editor.notify("textDocument/didOpen", json!([1])).await;
    editor.notify("$/cancelRequest", json!(7)).await;
    for (message, code) in [
        ("{", -32700),
        ("[]", -32600),
        (r#"{"id": "a", "method": "initialize"}"#, -32600),
        (r#"{"id": "b", "method": "textDocument/rename"}"#, -32601),
        (r#"{"id": "c", "method": "textDocument/hover", "params": {"position": -1}}"#, -32602),
    ] {
        editor.send(message).await;
        assert_eq!(editor.response().await["error"]["code"], code, "{message}");
    }
    assert_eq!(editor.request("shutdown", json!(null)).await, json!(null));
    editor.notify("exit", json!(null)).await;
    assert_eq!(editor.close().await, Some(0));

    assert_eq!(home.editor(&unused, &[]).await.close().await, Some(1), "without shutdown");
}
