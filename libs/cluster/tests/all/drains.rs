//! A drain leaves somebody to do the work.

use ax_cluster::{Cluster, LEVEL, Lock, Member, Role};
use ax_coordination::{
    Expect, LeaseKeeper,
    embedded::{EmbeddedConfig, EmbeddedStore},
};
use ax_model::Code;
use std::{path::Path, sync::Arc, time::Duration};
use tokio::time;

async fn cluster(folder: &Path) -> Cluster {
    // No request to the store may time out when a test advances the clock.
    let config = EmbeddedConfig {
        timeout: Duration::from_secs(3600),
        ..EmbeddedConfig::new(folder.to_owned())
    };
    Cluster::new(Arc::new(EmbeddedStore::open(config).await.unwrap()))
}

/// Advances the clock until `work` has finished. A clock that stayed paused would not wait for the store's thread.
async fn fast_forward<T>(work: impl Future<Output = T>) -> T {
    let mut work = std::pin::pin!(work);
    loop {
        if let Ok(output) = time::timeout(Duration::from_millis(50), &mut work).await {
            return output;
        }
        time::pause();
        time::advance(Duration::from_secs(1)).await;
        time::resume();
    }
}

async fn put_query_node(cluster: &Cluster, id: &str, generations: Vec<u32>) {
    let role = Role::Query.into();
    let member = Member { id: id.into(), role, level: LEVEL, generations, ..Default::default() };
    cluster.put(&member, Expect::Any, None).await.unwrap();
}

#[tokio::test]
async fn a_query_node_counts_once_it_has_loaded_its_shards() {
    let folder = tempfile::tempdir().unwrap();
    let cluster = cluster(folder.path()).await;
    put_query_node(&cluster, "old", vec![1]).await;
    for loaded in [Vec::new(), vec![2]] {
        put_query_node(&cluster, "new", loaded).await;
        assert_eq!(cluster.request_drain("old", false).await.unwrap_err().code, Code::LastOfRole);
    }
    put_query_node(&cluster, "new", vec![1]).await;
    assert_eq!(cluster.request_drain("old", false).await.unwrap()[0].id, "old");
}

#[tokio::test]
async fn of_two_drains_at_once_one_is_refused() {
    let folder = tempfile::tempdir().unwrap();
    let cluster = cluster(folder.path()).await;
    put_query_node(&cluster, "a", vec![1]).await;
    put_query_node(&cluster, "b", vec![1]).await;
    let (a, b) = tokio::join!(cluster.request_drain("a", false), cluster.request_drain("b", false));
    let refusals: Vec<_> = [a, b].into_iter().filter_map(Result::err).map(|it| it.code).collect();
    assert_eq!(refusals, [Code::LastOfRole]);
}

#[tokio::test]
async fn a_request_that_hangs_holds_the_next_up_for_a_while_only() {
    let folder = tempfile::tempdir().unwrap();
    let cluster = cluster(folder.path()).await;
    put_query_node(&cluster, "a", vec![1]).await;
    let lease =
        LeaseKeeper::start(cluster.store().clone(), Duration::from_secs(600)).await.unwrap();
    let lock = Lock::try_take(&cluster, "drains", "hanging", &lease).await.unwrap().unwrap();
    assert_eq!(
        fast_forward(cluster.request_drain("a", true)).await.unwrap_err().code,
        Code::NotReady
    );
    lock.release().await.unwrap();
    assert_eq!(cluster.request_drain("a", true).await.unwrap()[0].id, "a");
}
