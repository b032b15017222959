//! A node that starts during a store outage serves its cached shards, and marks the results as
//! stale.

use crate::support::*;
use ax_query_node::{Deps, QueryNode};
use ax_store::{
    RetryPolicy, Store,
    faults::{Fault, FaultStore, Op, Rule},
};
use serde_json::Value;
use std::{path::PathBuf, sync::Arc, time::Duration};

/// The corpus' store, which can be made to fail.
fn switched(corpus: &Corpus) -> (Store, FaultStore) {
    let mut switch = None;
    let decorate = |inner| {
        let faults = FaultStore::new(inner);
        switch = Some(faults.clone());
        Arc::new(faults) as _
    };
    let store = corpus.store.decorated(decorate, RetryPolicy::without_waits(2));
    (store, switch.unwrap())
}

fn go_away(store: &FaultStore) {
    Op::ALL.into_iter().for_each(|op| store.inject(Rule::always(op, "", Fault::Unavailable)));
}

async fn start(corpus: &Corpus, store: &Store) -> QueryNode {
    let deps = Deps { store: store.clone(), ..corpus.deps() };
    QueryNode::start(corpus.config("solo"), deps).await.unwrap()
}

async fn ready(node: &QueryNode) {
    eventually("ready", || async { node.readiness().why_not().is_none() }).await;
}

async fn search(node: &QueryNode) -> Value {
    get(node, "/api/v1/search?q=needle").await.json()["summary"].clone()
}

/// Returns a corpus that a node has cached, with one file that was added afterwards.
async fn known() -> (Corpus, Store, FaultStore) {
    let corpus = Corpus::new();
    for shard in 0..SHARDS {
        corpus.write(shard, &[("r", &format!("f{shard}.txt"), "needle\n")]).await;
    }
    let (store, switch) = switched(&corpus);
    let node = start(&corpus, &store).await;
    ready(&node).await;
    assert_eq!(search(&node).await["partial"], false);
    node.shutdown().await;
    corpus.write(1, &[("r", "late.txt", "needle\n")]).await;
    (corpus, store, switch)
}

fn kept(corpus: &Corpus, shard: u32) -> PathBuf {
    corpus.dir.path().join(format!("cache/solo/manifests/g1-s{shard}.pb"))
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn cached_shards_are_served_as_stale_until_the_store_recovers() {
    let (corpus, store, switch) = known().await;
    go_away(&switch);
    let node = start(&corpus, &store).await;
    ready(&node).await;
    let summary = search(&node).await;
    assert_eq!((&summary["num_files"], &summary["partial"]), (&SHARDS.into(), &true.into()));
    let missing = summary["missing"].as_array().unwrap();
    assert_eq!(missing.len(), SHARDS as usize, "each is named: {summary}");
    assert!(missing.iter().all(|shard| shard["code"] == "AX-S004"), "{summary}");
    switch.heal();
    eventually("whole and fresh again", || async {
        let summary = search(&node).await;
        summary["partial"] == false && summary["num_files"] == SHARDS + 1
    })
    .await;
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn missing_or_damaged_cache_is_reported_and_the_node_is_not_ready() {
    let (corpus, store, switch) = known().await;
    let mut manifest = std::fs::read(kept(&corpus, 0)).unwrap();
    let middle = manifest.len() / 2;
    manifest[middle] ^= 1;
    std::fs::write(kept(&corpus, 0), manifest).unwrap();
    std::fs::remove_dir_all(corpus.dir.path().join("cache/solo/g1/s1")).unwrap();
    go_away(&switch);
    let node = start(&corpus, &store).await;
    let summary = search(&node).await;
    assert_eq!(summary["num_files"], SHARDS - 2, "{summary}");
    let lines = get(&node, "/part/lines?repo=r&path=f0.txt&blob=0&q=needle").await.text;
    assert!(lines.contains("was not fully searched"), "the file has not changed: {lines}");
    let why = node.readiness().why_not().expect("it cannot answer every shard");
    assert!(why.message.contains("2 of 4"), "{why}");
    switch.heal();
    ready(&node).await;
    assert_eq!(search(&node).await["num_files"], SHARDS + 1);
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn cache_reveals_that_the_store_has_lost_a_shard() {
    let (corpus, store, switch) = known().await;
    go_away(&switch);
    let node = start(&corpus, &store).await;
    ready(&node).await;
    std::fs::remove_dir_all(corpus.dir.path().join("store/g1/s00002")).unwrap();
    switch.heal();
    eventually("only the lost shard is stale, and it is still served", || async {
        let summary = search(&node).await;
        assert_eq!(summary["partial"], true, "{summary}");
        summary["missing"].as_array().unwrap().len() == 1
            && summary["missing"][0]["code"] == "AX-S012"
            && summary["num_files"] == SHARDS + 1
    })
    .await;
    corpus.write(2, &[("r", "again.txt", "needle\n")]).await;
    eventually("the store has caught up", || async { search(&node).await["partial"] == false })
        .await;
}

/// Results are marked as partial during a long store outage, because they lack the changes made
/// since it began.
#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn long_store_outage_is_reported_in_responses() {
    let (corpus, store, switch) = known().await;
    let mut config = corpus.config("solo");
    config.stale_after = Duration::from_millis(500);
    let node = QueryNode::start(config, Deps { store, ..corpus.deps() }).await.unwrap();
    ready(&node).await;
    eventually("fresh", || async { search(&node).await["partial"] == false }).await;
    go_away(&switch);
    eventually("it says so", || async { search(&node).await["partial"] == true }).await;
    let summary = search(&node).await;
    assert_eq!(summary["num_files"], SHARDS + 1, "it has all the same: {summary}");
    assert_eq!(summary["missing"][0]["code"], "AX-S004", "{summary}");
    switch.heal();
    eventually("fresh again", || async { search(&node).await["partial"] == false }).await;
}
