//! Nodes discover each other through the coordination store, and keep working without it.

use crate::support::*;
use ax_cluster::{Cluster, Member};
use ax_coordination::embedded::{EmbeddedConfig, EmbeddedStore};
use ax_query_node::{Deps, QueryNode};
use std::sync::Arc;

async fn member(corpus: &Corpus, cluster: &Cluster, id: &str) -> QueryNode {
    let mut config = corpus.config(id);
    config.grpc = Some("127.0.0.1:0".parse().unwrap());
    config.member_ttl = std::time::Duration::from_secs(60); // The lease must not expire on a busy machine.
    let deps = Deps { cluster: Some(cluster.clone()), ..corpus.deps() };
    QueryNode::start(config, deps).await.unwrap()
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn nodes_discover_each_other_and_survive_a_coordination_outage() {
    let corpus = Corpus::new();
    for shard in 0..SHARDS {
        corpus.write(shard, &[("r", &format!("f{shard}.txt"), "needle\n")]).await;
    }
    let embedded = EmbeddedConfig::new(corpus.dir.path().join("coordination"));
    let embedded = Arc::new(EmbeddedStore::open(embedded).await.unwrap());
    let cluster = Cluster::new(embedded.clone());
    let a = member(&corpus, &cluster, "a").await;
    let b = member(&corpus, &cluster, "b").await;
    eventually("both see both", || async {
        a.peers().members().len() == 2 && b.peers().members().len() == 2
    })
    .await;
    let status = get(&a, "/api/v1/status").await.json();
    assert_eq!(status["members"].as_array().unwrap().len(), 2);
    eventually("an answer of both", || async {
        let answer = get(&a, "/api/v1/search?q=needle").await.json();
        let shards = answer["summary"]["shards"].as_array().unwrap().clone();
        let by = |id: &str| shards.iter().any(|shard| shard["node"] == id);
        by("a") && by("b")
    })
    .await;
    embedded.close().await;
    for _ in 0..3 {
        let answer = get(&b, "/api/v1/search?q=needle").await.json();
        assert_eq!(answer["summary"]["num_files"], SHARDS);
        assert_eq!(answer["summary"]["partial"], false);
    }
    corpus.write(0, &[("r", "late.txt", "needle\n")]).await;
    eventually("fresh without hints", || async {
        let answer = get(&b, "/api/v1/search?q=needle").await.json();
        answer["summary"]["num_files"] == SHARDS + 1
    })
    .await;
    assert!(a.readiness().why_not().is_none() && b.readiness().why_not().is_none());
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn draining_node_receives_no_new_requests() {
    let corpus = Corpus::new();
    let embedded = EmbeddedConfig::new(corpus.dir.path().join("coordination"));
    let cluster = Cluster::new(Arc::new(EmbeddedStore::open(embedded).await.unwrap()));
    let a = member(&corpus, &cluster, "a").await;
    let b = member(&corpus, &cluster, "b").await;
    eventually("both are warm, and a sees both", || async {
        let members = cluster.list::<Member>().await.unwrap();
        members.iter().all(|row| !row.value.generations.is_empty())
            && a.peers().members().len() == 2
    })
    .await;
    b.start_leaving();
    eventually("only a is left", || async {
        a.peers().members().iter().map(|member| &member.id).eq(["a"])
    })
    .await;
    assert!(b.readiness().why_not().is_some());
    b.shutdown().await;
}
