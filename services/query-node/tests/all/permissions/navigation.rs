//! Navigation into a dependency that the caller may not read.

use super::*;
use serde_json::json;

const APP: &str = "package app\n\nimport \"example.org/vault\"\n\nfunc run() { vault.Open() }\n";
const VAULT: &str = "package vault\n\n// Open reveals the combination.\nfunc Open() {}\n";

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn hidden_dependency_stays_hidden_after_an_admin_has_resolved_it() {
    let site = Site::of(&["hidden", "web/a"]).await;
    let files = [
        ("web/a", "go.mod", "module example.org/app\n\nrequire example.org/vault v1.0.0\n"),
        ("web/a", "app.go", APP),
        ("hidden", "go.mod", "module example.org/vault\n"),
        ("hidden", "safe.go", VAULT),
    ];
    site.corpus.write(0, &files).await;
    // MCP tools look up the repository's record.
    let add_records = |builder: &mut ax_engine::SegmentBuilder| {
        for name in ["hidden", "web/a"] {
            builder.repository(&support::repository(name));
        }
    };
    for shard in 0..support::SHARDS {
        site.corpus.write_with(shard, 2, add_records).await;
    }
    let node = site.start(site.config("solo", &[grant("web", "web/*")])).await;
    let ann = Who::Person("ann", "web");
    let at = "repo=web/a&path=app.go&line=5&col=20";
    let arguments = json!({"repo": "web/a", "path": "app.go", "line": 5, "name": "Open"});
    let params = json!({"name": "resolve_symbol", "arguments": arguments});
    let call = json!({"jsonrpc": "2.0", "id": 1, "method": "tools/call", "params": params});
    let routes =
        ["/api/v1/definitions", "/api/v1/references", "/api/v1/hover", "/name", "/part/hover"];
    let requests = routes.map(|route| (format!("{route}?{at}"), Value::Null));
    for (line, body) in requests.into_iter().chain([("POST /mcp".to_owned(), call)]) {
        let for_admin = ask(&node, ADMIN, &line, &body).await.text;
        assert!(for_admin.contains("safe.go"), "{line}: {for_admin}");
        let for_ann = ask(&node, ann, &line, &body).await;
        assert_eq!(for_ann.status, 200, "{line}: {}", for_ann.text);
        let leaks = ["safe.go", "combination"].iter().any(|secret| for_ann.text.contains(secret));
        assert!(!leaks, "{line}: {}", for_ann.text);
    }
    let found = ask(&node, ann, &format!("/api/v1/definitions?{at}"), &Value::Null).await.json();
    assert_eq!(found["external"], "example.org/vault");
    for line in [
        "/api/v1/outline?repo=hidden&path=safe.go",
        "/api/v1/implementations?repo=hidden&path=safe.go&line=4&col=6",
    ] {
        assert_eq!(ask(&node, ADMIN, line, &Value::Null).await.status, 200, "{line}");
        assert_eq!(ask(&node, ann, line, &Value::Null).await.json()["code"], "AX-A002", "{line}");
    }
}
