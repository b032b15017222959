//! Reshards a cluster into another store during pushes and queries, and then restores it from
//! nothing but a backup.

use super::{WITHIN, ax, refused, report, says, shows};
use crate::support::{EVERGREEN, EVERGREEN_FILES, Rehearsal};
use ax_e2e::{
    Cluster,
    churn::Churn,
    cluster::{QUERY_NODES, ROLES, Settings},
};
use ax_harness::eventually;
use std::time::Instant;

const OTHER: &str = "s3://automatosx/other";
const EARLIER: &str = "s3://automatosx/earlier";
const BACKUP: &str = "s3://automatosx/backup";

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn cluster_is_resharded_switched_back_and_restored_from_a_backup() {
    let variables = vec![("AX_STORE__OTHERS", format!("{BACKUP},{EARLIER},{OTHER}"))];
    let settings = Settings { shards: 2, variables, ..Settings::default() };
    let mut rehearsal = Rehearsal::start("generations", settings).await.unwrap();
    switch_while_processes_die(&mut rehearsal).await;
    lose_all_but_the_stream(&mut rehearsal).await;
    lose_everything(&mut rehearsal).await;
    rehearsal.no_alarms().unwrap();
}

async fn switch_while_processes_die(rehearsal: &mut Rehearsal) {
    let front = &rehearsal.front.clone();
    let churn = Churn::start(rehearsal.take_state().unwrap());
    refused(front, "generation start --shards 3", "multiple").await;
    ax(front, &format!("generation start --shards 6 --store {OTHER}")).await;
    for name in ["indexer-1", "coordinator"] {
        rehearsal.probe.answers_more(5).await.unwrap();
        rehearsal.cluster.restart(name).await.unwrap();
    }
    rehearsal.keep_state(churn.stop().await.unwrap());
    shows(front, 1, &rehearsal.wanted().await.unwrap()).await;
    ax(front, "generation switch").await;
    rehearsal.churn_for(10).await.unwrap();
    all_show(rehearsal, 2).await;

    let of_ingest = eventually(WITHIN, "alpha is read", async || front.version_of("alpha").await);
    let of_ingest = of_ingest.await.unwrap();
    let answer = front.search(EVERGREEN, &[("wait_for", &of_ingest)]).await.unwrap();
    let of_second = answer["summary"]["version"].as_str().unwrap();
    assert!(of_second.starts_with("g2.") && of_second.split(',').count() == 6, "{of_second}");
    assert_eq!(
        front.get_ok("/api/v1/repos", &[]).await.unwrap()["repositories"].as_array().unwrap().len(),
        5
    );
    says(front, "generation back", "generation 1 is now being served").await; // refused while it lags
    refused(front, "generation back", "no switch to undo").await;
    all_show(rehearsal, 1).await;
    front.search(EVERGREEN, &[("wait_for", of_second)]).await.unwrap();

    ax(front, "generation switch").await;
    ax(front, "generation drop").await;
    rehearsal.probe.answers_more(5).await.unwrap();
    rehearsal.probe.check().unwrap(); // I13: shards of two generations would have files twice, or lack them
    rehearsal.cluster.empty_etcd().await.unwrap();
    rehearsal.push_marker().await.unwrap();
    all_show(rehearsal, 2).await;
    ax(front, "shards rebuild 5").await;
    says(front, "status --json", r#""rebuilt":1"#).await;
    all_show(rehearsal, 2).await;
}

/// Pushes after the snapshot are recovered from the stream, without ingest.
async fn lose_all_but_the_stream(rehearsal: &mut Rehearsal) {
    let front = &rehearsal.front.clone();
    ax(front, &format!("snapshot create earlier --to {EARLIER}")).await;
    rehearsal.push_marker().await.unwrap();
    all_show(rehearsal, 2).await;
    let (cluster, program) = (&mut rehearsal.cluster, ax_e2e::ax::binary().await.unwrap());
    lose_nodes(cluster).await;
    cluster.set_variable("AX_STORE__OTHERS", BACKUP);
    restore(cluster, "earlier", EARLIER).await;
    for name in ["coordinator", "indexer-1", "query-1", "query-2"] {
        cluster.start_anew(name, program).await.unwrap();
    }
    all_show(rehearsal, 2).await;
    for name in ["ingest", "indexer-2"] {
        rehearsal.cluster.start_anew(name, program).await.unwrap();
    }
    rehearsal.push_marker().await.unwrap();
    all_show(rehearsal, 2).await;
}

async fn lose_nodes(cluster: &mut Cluster) {
    for name in ROLES {
        cluster.kill9(name).unwrap();
        let _ = std::fs::remove_dir_all(cluster.data_of(name)); // a coordinator has none
    }
    cluster.empty_etcd().await.unwrap();
}

/// Makes a backup the cluster's own store.
async fn restore(cluster: &mut Cluster, name: &str, store: &str) {
    cluster.set_variable("AX_STORE__URL", store);
    let config = cluster.config_path();
    let command =
        format!("restore {name} --from {store} --into {store} --config {}", config.display());
    ax(&cluster.front().unwrap(), &command).await;
}

/// No process, disk, record of etcd, topic or object of the cluster is used again.
async fn lose_everything(rehearsal: &mut Rehearsal) {
    ax(&rehearsal.front, &format!("snapshot create last --to {BACKUP}")).await;
    let cluster = &mut rehearsal.cluster;
    lose_nodes(cluster).await;
    cluster.set_variable("AX_CHANGES__TOPIC", "another");
    cluster.set_variable("AX_STORE__OTHERS", "");
    let (began, program) = (Instant::now(), ax_e2e::ax::binary().await.unwrap());
    restore(cluster, "last", BACKUP).await;
    cluster.start_anew("query-1", program).await.unwrap();
    cluster
        .api("query-1")
        .unwrap()
        .wait_for_count(EVERGREEN, EVERGREEN_FILES, WITHIN)
        .await
        .unwrap();
    report(format!(
        "from a backup alone, the first right answer came after {:.1?}",
        began.elapsed()
    ));
    // Indexers are ready only when ingest has filled the new stream.
    for name in ["coordinator", "ingest", "indexer-1", "query-2"] {
        cluster.start_anew(name, program).await.unwrap();
    }
    rehearsal.push_marker().await.unwrap();
    all_show(rehearsal, 2).await;
}

async fn all_show(rehearsal: &Rehearsal, generation: u32) {
    for name in QUERY_NODES {
        shows(
            &rehearsal.cluster.api(name).unwrap(),
            generation,
            &rehearsal.wanted().await.unwrap(),
        )
        .await;
    }
}
