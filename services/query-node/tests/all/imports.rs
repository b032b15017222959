//! How responses report repositories that are not in the index.

use crate::{mcp::call, support::*};
use ax_cluster::{Cluster, IngestProgress, Registration};
use ax_coordination::{
    Expect,
    embedded::{EmbeddedConfig, EmbeddedStore},
};
use ax_query_node::{Deps, QueryNode};
use serde_json::json;
use std::sync::Arc;

async fn summary(node: &QueryNode, query: &str) -> serde_json::Value {
    get(node, &format!("/api/v1/search?q={query}")).await.json()["summary"].take()
}

async fn advice(node: &QueryNode, query: &str) -> String {
    summary(node, query).await["advice"].to_string()
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn empty_response_names_repositories_that_are_not_indexed_yet() {
    let corpus = Corpus::new();
    corpus.write(0, &[("shop", "a.txt", "hay\n")]).await;
    let embedded = EmbeddedConfig::new(corpus.dir.path().join("coordination"));
    let cluster = Cluster::new(Arc::new(EmbeddedStore::open(embedded).await.unwrap()));
    let registration = Registration { name: "shop".into(), ..Default::default() };
    cluster.put(&registration, Expect::Any, None).await.unwrap();
    let deps = Deps { cluster: Some(cluster.clone()), ..corpus.deps() };
    let node = QueryNode::start(corpus.config("a"), deps).await.unwrap();
    for (phase, version, failure, told) in [
        ("cloning", "", "", "shop is still being indexed"),
        ("failed", "", "AX-R003", "shop could not be imported"),
        ("done", "g1.0:2", "", "shop is still being indexed"),
    ] {
        let (phase, version, failure) = (phase.into(), version.into(), failure.into());
        let progress =
            IngestProgress { name: "shop".into(), phase, version, failure, ..Default::default() };
        cluster.put(&progress, Expect::Any, None).await.unwrap();
        // A first import is a gap, and a push is only a notice.
        let field = if progress.phase == "done" { "advice" } else { "coverage" };
        eventually(told, || async {
            summary(&node, "needle").await[field].to_string().contains(told)
        })
        .await;
        assert!(get(&node, "/api/v1/symbols?q=needle").await.text.contains(told));
        for (tool, arguments) in [
            ("search_code", json!({"query": "needle"})),
            ("find_symbol", json!({"name": "needle"})),
            ("find_symbol", json!({"name": "needle", "references": true})),
        ] {
            eventually(tool, || async { call(&node, tool, &arguments).await.contains(told) }).await;
        }
        assert!(!summary(&node, "needle+repo:web").await.to_string().contains("shop"));
    }
    corpus.write(0, &[("shop", "b.txt", "hay\n")]).await;
    eventually("all is there", || async { !advice(&node, "needle").await.contains("shop") }).await;
}

#[tokio::test]
async fn url_that_matches_another_owners_file_gets_a_notice() {
    let corpus = Corpus::new();
    corpus.write(0, &[("other/web", "a.rs", "x\n"), ("acme/web", "b.rs", "x\n")]).await;
    let node = corpus.node().await;
    let told = advice(&node, "https://github.com/acme/web/blob/main/a.rs").await;
    assert!(told.contains("not found in github.com/acme/web; showing other/web instead"));
    assert_eq!(advice(&node, "https://github.com/acme/web/blob/main/b.rs").await, "null");
}
