//! An undelivered event survives the loss of every process, and of the coordination store.

use super::*;
use ax_cluster::{monitors::Monitor, replication::read_all};
use ax_e2e::{Cluster, cluster::Settings};

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn events_survive_kills_and_an_emptied_etcd() {
    let receiver = Receiver::start().await;
    let variables = vec![("AX_MONITORS__ALLOWED_HOSTS", receiver.host.clone())];
    let settings = Settings { variables, shards: 2, ..Settings::default() };
    let mut cluster = Cluster::start("monitors", settings).await.unwrap();
    let (api, store) = (&cluster.api("query-1").unwrap(), cluster.store().unwrap());
    ax(api, &format!("monitors add old legacy_call --webhook http://{}/hook", receiver.host)).await;
    let repo = import(api, &cluster.repos(), "shop").await;
    receiver.is_down.store(true, Ordering::SeqCst);
    let first = push(&repo, "a.py", "legacy_call(1)\n").await;
    let refused = receiver.wait_for("/hook", &first).await;
    let has_backup =
        async || read_all::<Monitor>(&store, u64::MAX).await?.pop().context("no backup");
    eventually(WITHIN, "the monitor is backed up", has_backup).await.unwrap();

    let roles = ["coordinator", "ingest", "indexer-1", "indexer-2", "query-1", "query-2"];
    roles.iter().for_each(|role| cluster.kill9(role).unwrap());
    cluster.empty_etcd().await.unwrap();
    let second = push(&repo, "b.py", "legacy_call(2)\n").await;
    receiver.is_down.store(false, Ordering::SeqCst);
    roles.iter().for_each(|role| cluster.spawn_again(role).unwrap());
    assert_eq!(
        receiver.wait_for("/hook", &first).await.headers["webhook-id"],
        refused.headers["webhook-id"]
    );
    receiver.wait_for("/hook", &second).await;
    assert!(
        receiver
            .all("/hook")
            .iter()
            .all(|it| it.body.contains(&first) || it.body.contains(&second))
    );
}
