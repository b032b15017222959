//! The text output of the MCP tools.

use crate::support::*;
use ax_model::{Router, SkipReason};
use ax_query_node::QueryNode;
use axum::body::Body;
use http::{Request, StatusCode};
use serde_json::{Value, json};
use std::collections::BTreeSet;

const SHOP: &str = "git.x/acme/shop";

async fn corpus() -> Corpus {
    let corpus = Corpus::new();
    let home = |name| Router::new(SHARDS).home_of_repo(&key(name, "x").repo).0;
    let shop = |builder: &mut ax_engine::SegmentBuilder| {
        builder.repository(&ax_model::RepositoryInfo {
            branches_left_out: vec!["old".into()],
            ..repository(SHOP)
        });
        builder.put(&key(SHOP, "dump.sql"), vec![doc(Err(SkipReason::TooLarge))]).unwrap();
    };
    corpus.write_with(home(SHOP), 2, shop).await;
    corpus.write_with(home("many"), 1, |builder| builder.repository(&repository("many"))).await;
    let (long, wide) = ("row\n".repeat(900), format!("{0}wideword{0}\n", "é".repeat(20_000)));
    let files = [
        (SHOP, "src/cart.rs", "fn total() {\n    // total\n}\n"),
        (SHOP, "a b/[id].txt", "x\" or repo:many -y\n"),
        (SHOP, "long.txt", &long),
        (SHOP, "wide.txt", &wide),
        ("many", "use.rs", "fn f() { total(); }\n"),
    ];
    corpus.write(0, &files).await;
    let many = |builder: &mut ax_engine::SegmentBuilder| {
        for n in 0..330 {
            // The file name only boosts the candidates that are ranked, so a larger limit changes
            // the order.
            let path = format!("d{n}/{}.rs", if n % 9 == 0 { "needle" } else { "x" });
            let text = format!("fn needle() {{}}\n{}", "// hay\n".repeat(n));
            builder.put(&key("many", &path), vec![doc(Ok(&text))]).unwrap();
        }
    };
    corpus.write_with(1, 330, many).await;
    corpus
}

async fn post(node: &QueryNode, origin: Option<&str>, method: &str, params: Value) -> Got {
    let request = Request::post("/mcp")
        .header("host", "search.example.org")
        .header("content-type", "application/json")
        .header("accept", "application/json, text/event-stream");
    let request = origin.into_iter().fold(request, |it, origin| it.header("origin", origin));
    let message = json!({"jsonrpc": "2.0", "id": 1, "method": method, "params": params});
    send(node, request.body(Body::from(message.to_string())).unwrap()).await
}

pub async fn call(node: &QueryNode, name: &str, arguments: &Value) -> String {
    let got = post(node, None, "tools/call", json!({"name": name, "arguments": arguments})).await;
    got.json()["result"]["content"][0]["text"].as_str().expect(&got.text).to_owned()
}

#[tokio::test]
async fn any_host_but_only_configured_origins_are_accepted() {
    let corpus = Corpus::new();
    let mut config = corpus.config("a");
    config.mcp_origins = vec!["https://ide.example.org:443".into()];
    let (closed, open) = (corpus.node().await, corpus.start(config).await);
    let list = async |node, origin| post(node, origin, "tools/list", json!({})).await;
    let tools = list(&closed, None).await.json()["result"]["tools"].clone();
    let read_only =
        tools.as_array().unwrap().iter().filter(|tool| tool["annotations"]["readOnlyHint"] == true);
    assert_eq!(read_only.count(), 12);
    assert_eq!(
        list(&closed, Some("http://search.example.org")).await.status,
        StatusCode::FORBIDDEN
    );
    assert_eq!(list(&open, Some("https://ide.example.org")).await.status, StatusCode::OK);
}

/// Each row has a tool, its arguments, and a part of its answer with `|` for line ends.
const ANSWERS: &str = r#"
search_code {"query": "TOTAL", "repo": "shop"} → 2 lines in 1 file; complete=yes|# git.x/acme/shop|src/cart.rs|1: fn total() {|2:     // total
search_code {"query": "needle"} → at least 50 lines in 50 files; files 1-20 shown
search_code {"query": "needle", "count": true} → 330 lines in 330 files; files 1-20 shown; complete=no; cursor=20:
search_code {"query": " t.tal\\(\\);", "mode": "regex", "repo": null} → # many|use.rs|1: fn f() { total(); }
search_code {"query": "where is the total of a cart?", "mode": "keyword"} → yes|# git.x/acme/shop|src/cart.rs
search_code {"query": "total -file:src count:1", "mode": "query"} → 1 line in 1 file; complete=yes|# many (main)
search_code {"query": "x\" or repo:many -y", "path": "a b/[id].txt"} → 1 line in 1 file; complete=yes
search_code {"query": "or", "path": "a b/[id].*"} → 1 line in 1 file
search_code {"query": "total", "path": "/cart.rs"} → No file matches `path`
search_code {"query": "total", "path": "./*.rs"} → 1 line in 1 file; complete=yes|# many
search_code {"query": "src/cart.rs:3:1", "mode": "query", "repo": "shop"} → src/cart.rs|3: }
search_code {"query": "file:cart", "mode": "query"} → |1 file; complete=yes|# git.x/acme/shop
search_code {"query": "wideword"} → éwidewordé
search_code {"query": "hay", "context_lines": 9, "max_tokens": 400} → files 1-20 shown; shortened to fit
search_code {"query": "total", "path": "x or total"} → note: No file matches `path`
search_code {"query": "total", "language": "go"} → note: No file matches `language`
search_code {"query": "total", "repo": "sho"} → repository `sho` not found|git.x/acme/shop?
search_code {"query": "total", "repo": "shop", "branch": "old"} → exists, but is not indexed|indexed branches: main
search_code {"query": "total", "branch": "old"} → is present but not indexed
search_code {"query": "INSERT", "repo": "https://git.x/acme/shop.git"} → dump.sql (too-large)
search_code {"query": "TOTAL", "case_sensitive": true} → Ignoring case, 2 files: mode=query
search_code {"query": "(", "mode": "regex"} → AX-Q002
search_code {"pattern": "x"} → unknown field `pattern`, expected one of `query`
search_code {"query": "needle", "cursor": "20:000000"} → have changed since the last page
search_code {"query": "needle", "cursor": "next"} → invalid cursor
read_file {"repo": "shop", "path": "./src/cart.rs", "start_line": 2} → 3 lines on main; lines 2-3 shown; complete=yes|2:     // total|3: }
read_file {"repo": "shop", "path": "wide.txt"} → shortened to fit max_tokens; complete=no|1: éé
read_file {"repo": "shop", "path": "cart.rs"} → |src/cart.rs?
read_file {"repo": "shop", "path": "dump.sql"} → not indexed: too-large
find_symbol {"name": "Cart::total"} → Definitions in `Cart`: 0.
find_symbol {"name": "total()"} → 1 definition; complete=yes|# git.x/acme/shop|src/cart.rs:1-3 function total|  fn total() {
find_symbol {"name": "tota"} → No exact match
find_symbol {"name": "total", "references": true} → 2 uses in 2 files; complete=yes
find_symbol {"name": "total", "references": true, "repo": "many"} → 1 use in 1 file; complete=yes|# many
find_symbol {"name": "nothing"} → try search_code
resolve_symbol {"repo": "shop", "path": "src/cart.rs", "line": 1, "name": "total"} → 1 definition; complete=yes|# git.x/acme/shop|src/cart.rs:1-3 function total (resolved)
resolve_symbol {"repo": "shop", "path": "src/cart.rs", "line": 1, "column": 4, "find": "references", "in_repo": "shop"} → 1 use in 1 file; complete=yes|# git.x/acme/shop|src/cart.rs (1 use, resolved)|1: fn total() {
resolve_symbol {"repo": "shop", "path": "src/cart.rs", "line": 1, "name": "tot"} → line 1 does not contain `tot`|the line is: fn total() {
resolve_symbol {"repo": "shop", "path": "src/cart.rs", "line": 1} → either `name` or `column` is required
outline_file {"repo": "shop", "path": "./src/cart.rs"} → 1 definition; complete=yes|1-3 function total: fn total() {
outline_file {"repo": "shop", "path": "long.txt"} → complete=no|note: Results may be incomplete: there is no outline, because the file's language has no grammar
outline_file {"repo": "shop", "path": "dump.sql"} → has no indexed text: too-large
list_files {"repo": "shop"} → 5 paths; complete=yes|a b/|dump.sql|long.txt|src/|wide.txt
list_files {"repo": "shop", "glob": "*.py"} → no path matches `glob`
list_files {"repo": "shop", "path": "lib"} → no such directory
list_repos {"query": "ACME"} → 1 of 2 repositories; complete=yes|git.x/acme/shop: 2 files; main@c0ffee
list_repos {"limit": 1} → repositories 1-1 shown; complete=no; cursor=1:git.x/acme/shop|git.x/acme/shop: 2 files
list_repos {"cursor": "1:git.x/acme/shop"} → 2 of 2 repositories; repositories 2-2 shown; complete=yes|many: 2 files
list_repos {"query": "nothing"} → 0 of 2 repositories; complete=yes|note: No repository name contains
"#;

#[tokio::test]
async fn tools_return_results_or_explain_their_absence() {
    let corpus = corpus().await;
    let (node, mut wrong) = (corpus.node().await, String::new());
    for row in ANSWERS.trim().lines() {
        let (name, rest) = row.split_once(' ').unwrap();
        let (arguments, part) = rest.split_once(" → ").unwrap();
        let answer = call(&node, name, &serde_json::from_str(arguments).unwrap()).await;
        if !format!("\n{answer}").replace('\n', "|").contains(part) || answer.len() > 12_000 {
            wrong += &format!("{row}\n{answer:.600}\n\n");
        }
    }
    assert!(wrong.is_empty(), "{wrong}");
}

#[tokio::test]
async fn pages_from_any_node_fit_the_budget_and_have_each_result_once() {
    let corpus = corpus().await;
    let nodes = [corpus.node().await, corpus.start(corpus.config("other")).await];
    for (name, mut arguments, sign, total) in [
        ("search_code", json!({"query": "needle"}), ".rs", 330),
        ("search_code", json!({"query": "row"}), ": row", 900),
        ("read_file", json!({"repo": "shop", "path": "long.txt"}), ": row", 900),
        ("find_symbol", json!({"name": "needle"}), ".rs", 330),
        ("find_symbol", json!({"name": "needle", "references": true}), ".rs", 330),
        ("list_files", json!({"repo": "many", "glob": "**"}), ".rs", 331),
        ("list_repos", json!({"limit": 1}), "files", 2),
    ] {
        let mut seen = BTreeSet::new();
        arguments["max_tokens"] = 300.into();
        for node in nodes.iter().cycle().take(100) {
            let answer = call(node, name, &arguments).await;
            assert!(answer.len() <= 900 && !answer.contains("note:"), "{answer}");
            let (head, body) = answer.split_once('\n').unwrap();
            for line in body.lines().filter(|line| line.contains(sign)) {
                assert!(
                    seen.insert(line.split(' ').next().unwrap().to_owned()),
                    "{name}: {line} twice"
                );
            }
            let Some((_, cursor)) = head.split_once("cursor=") else { break };
            arguments["cursor"] = cursor.into();
        }
        assert_eq!(seen.len(), total, "{name} {arguments}");
    }
}
