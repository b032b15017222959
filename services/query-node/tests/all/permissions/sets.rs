//! Named sets of repositories: their use in queries, who may change them, and what readers see.

use super::*;
use crate::support::text;
use serde_json::json;

const OPERATOR: Who<'static> = Who::Person("olga", "operator");
const READER: Who<'static> = Who::Person("ann", "web");

fn config(site: &Site, id: &str) -> QueryConfig {
    let operators =
        Grant { groups: vec!["operator".into()], role: "operator".into(), ..Grant::default() };
    site.config(id, &[grant("web", "web/*"), operators])
}

/// Starts a node with the sets `mixed`, which the reader may read in part, and `merger`.
async fn start() -> (QueryNode, Site) {
    let site = Site::of(&["hidden", "web/a", "web/b"]).await;
    let node = site.start(config(&site, "solo")).await;
    for set in [
        json!({"name": "Mixed", "description": "Some of each", "repositories": ["*/A", "hidden"]}),
        json!({"name": "merger", "repositories": ["hidden"]}),
    ] {
        let added = add(&node, OPERATOR, set).await;
        assert_eq!(added.status, 200, "{}", added.text);
    }
    (node, site)
}

async fn add(node: &QueryNode, who: Who<'_>, set: Value) -> Got {
    ask(node, who, "POST /api/v1/sets", &set).await
}

async fn open(node: &QueryNode, who: Who<'_>, line: &str) -> Got {
    ask(node, who, line, &Value::Null).await
}

/// Returns the repositories that `needle` finds with `filters`, or the error code.
async fn search(node: &QueryNode, who: Who<'_>, filters: &str) -> String {
    let path = format!("/api/v1/search?q=needle+select:repo+{}", filters.replace(' ', "+"));
    let answer = open(node, who, &path).await.json();
    let groups = answer["summary"]["groups"].as_array().into_iter().flatten();
    let names: Vec<&str> =
        groups.map(|group| text(&group["name"])).chain(answer["code"].as_str()).collect();
    names.join(" ")
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn set_selects_its_members_until_it_is_replaced_or_removed() {
    let (node, _site) = start().await;
    for (filters, expected) in [
        ("set:mixed", "hidden web/a"),
        ("set:mixed case:yes", "hidden web/a"),
        ("-set:mixed", "web/b"),
        ("set:mixed -set:merger", "web/a"),
        ("(set:merger or repo:web/b)", "hidden web/b"),
        ("set:missing", "AX-Q005"),
    ] {
        assert_eq!(search(&node, ADMIN, filters).await, expected, "{filters}");
    }
    assert_eq!(search(&node, ADMIN, &["set:mixed"; 17].join(" ")).await, "AX-Q003");
    let symbols = open(&node, ADMIN, "/api/v1/symbols?q=needle+set:merger").await.text;
    assert!(symbols.contains("hidden") && !symbols.contains("web/"), "{symbols}");

    let mut other = json!({"name": "mixed", "repositories": ["web/b"]});
    assert_eq!(add(&node, OPERATOR, other.clone()).await.json()["code"], "AX-A024");
    other["replace"] = json!(true);
    assert_eq!(add(&node, OPERATOR, other).await.status, 200);
    assert_eq!(search(&node, ADMIN, "set:mixed").await, "web/b");

    assert_eq!(open(&node, READER, "DELETE /api/v1/sets/mixed").await.status, 403);
    assert_eq!(open(&node, OPERATOR, "DELETE /api/v1/sets/mixed").await.status, 200);
    assert_eq!(open(&node, OPERATOR, "DELETE /api/v1/sets/mixed").await.status, 404);
    assert_eq!(search(&node, ADMIN, "set:mixed").await, "AX-Q005");
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn invalid_set_is_rejected_with_its_field() {
    let (node, _site) = start().await;
    for (set, field) in [
        (json!({"name": "2fa", "repositories": ["a"]}), "name"),
        (json!({"name": "a", "repositories": []}), "repositories"),
        (json!({"name": "a", "repositories": ["https://a.example/b"]}), "repositories"),
        (json!({"name": "a", "repositories": vec!["x".repeat(500); 17]}), "repositories"),
        (
            json!({"name": "a", "repositories": ["a"], "description": "x".repeat(201)}),
            "description",
        ),
    ] {
        let refused = add(&node, OPERATOR, set).await.json();
        assert_eq!([text(&refused["code"]), text(&refused["field"])], ["AX-A001", field]);
    }
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn reader_learns_nothing_about_unreadable_members_or_sets() {
    let (node, _site) = start().await;
    eventually("the reader's permissions are loaded", || async {
        search(&node, READER, "set:mixed").await == "web/a"
    })
    .await;
    for path in [
        "/api/v1/sets",
        "/api/v1/sets/mixed",
        "/api/v1/search?q=needle+set:mixed&explain",
        "/api/v1/search/stream?q=needle+set:mixed&explain",
        "/api/v1/search?q=zzqq+set:mixed",
        "/api/v1/symbols?q=zzqq+set:mixed",
        "/",
        "/?q=zzqq+set:mixed",
        "/part/suggestions?q=set:",
    ] {
        // Suggestions have a time limit, so a response may lack them.
        eventually(path, || async {
            let shown = open(&node, READER, path).await.text;
            for secret in ["merger", "(?:hidden", "\"hidden\"]", "[\"hidden\""] {
                assert!(!shown.contains(secret), "{path} shows {secret}: {shown}");
            }
            // A restricted reader gets no steps from `explain`, so the set is not mentioned there.
            shown.contains(if path.ends_with("explain") { "web/a" } else { "mixed" })
        })
        .await;
    }
    let details = open(&node, READER, "/api/v1/sets/mixed").await.json();
    assert_eq!(details["members"], json!(["web/a"]));
    assert_eq!(details["set"]["repositories"], json!([]));
    for path in ["/api/v1/sets/NAME", "/api/v1/search?q=needle+-set:NAME"] {
        let hidden = open(&node, READER, &path.replace("NAME", "merger")).await;
        let missing = open(&node, READER, &path.replace("NAME", "absent")).await;
        assert_eq!(hidden.text.replace("merger", "absent"), missing.text);
    }
    let explained = open(&node, ADMIN, "/api/v1/search?q=needle+set:mixed&explain").await.text;
    assert!(explained.contains(r#""condition":"set:mixed""#), "{explained}");
    let details = open(&node, OPERATOR, "/api/v1/sets/mixed").await.json();
    assert_eq!(details["members"], json!(["hidden", "web/a"]));
    assert_eq!(details["set"]["repositories"], json!(["*/A", "hidden"]));
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn set_applies_on_other_nodes_and_their_leaves() {
    let site = Site::of(&["web/a", "web/b"]).await;
    let member =
        |id: &str| QueryConfig { grpc: Some("127.0.0.1:0".parse().unwrap()), ..config(&site, id) };
    let (a, b) = (site.start(member("a")).await, site.start(member("b")).await);
    let added = add(&b, OPERATOR, json!({"name": "first", "repositories": ["web/a"]})).await;
    assert_eq!(added.status, 200, "{}", added.text);
    eventually("both leaves return only the set's files", || async {
        let got = open(&a, READER, "/api/v1/search?q=needle+set:first").await;
        let answer = got.json();
        let files = answer["files"].as_array().into_iter().flatten();
        let repos: Vec<&str> = files.map(|file| text(&file["repo"])).collect();
        got.text.contains("\"node\":\"b\"") && repos == ["web/a"; 4]
    })
    .await;
}
