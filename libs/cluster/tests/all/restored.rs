//! Tables on an etcd whose data was replaced: by an older backup, or by nothing.

use anyhow::ensure;
use ax_cluster::{Cluster, Registration, Table};
use ax_coordination::{
    Expect, LeaseKeeper,
    election::Election,
    etcd::{EtcdConfig, EtcdStore},
};
use ax_harness::{Etcd, Fault, Proxy, eventually};
use std::{collections::BTreeSet, sync::Arc, time::Duration};

/// Long beside what is waited for: a second or two after etcd is there again.
const LONG: Duration = Duration::from_secs(30);

async fn cluster(endpoint: String) -> Cluster {
    let config = EtcdConfig { endpoints: vec![endpoint], ..EtcdConfig::default() };
    Cluster::new(Arc::new(EtcdStore::connect(config).await.unwrap()))
}

/// Registers a repository, as soon as etcd takes it.
async fn register(cluster: &Cluster, name: &str) {
    let row = Registration { name: name.to_owned(), ..Default::default() };
    let put = async || Ok(cluster.put(&row, Expect::Any, None).await?);
    eventually(LONG, "a registration", put).await.unwrap();
}

async fn shows(table: &Table<Registration>, names: &[&str]) {
    let names: BTreeSet<_> = names.iter().map(|name| (*name).to_owned()).collect();
    let look = async || {
        let shown: BTreeSet<_> = table.rows().keys().cloned().collect();
        ensure!(shown == names, "it shows {shown:?}");
        Ok(())
    };
    eventually(LONG, &format!("the table shows {names:?}"), look).await.unwrap();
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_table_shows_what_a_restored_etcd_has_and_follows_it() {
    let (mut etcd, backups) = (Etcd::start().await.unwrap(), tempfile::tempdir().unwrap());
    let backup = backups.path().join("backup");
    let cluster = cluster(etcd.endpoint().to_owned()).await;
    register(&cluster, "old").await;
    etcd.back_up(&backup).unwrap();
    etcd.restart().await.unwrap();
    let table = cluster.table::<Registration>();
    for name in ["new", "newer", "newest"] {
        register(&cluster, name).await;
    }
    shows(&table, &["old", "new", "newer", "newest"]).await;

    etcd.replace_data(Some(&backup)).unwrap();
    etcd.restart().await.unwrap();
    shows(&table, &["old"]).await;
    register(&cluster, "since").await;
    shows(&table, &["old", "since"]).await;

    etcd.replace_data(None).unwrap();
    etcd.restart().await.unwrap();
    shows(&table, &[]).await;
    register(&cluster, "again").await;
    shows(&table, &["again"]).await;
}

/// By the time it comes back, the revisions are higher than those it knew: the numbers say nothing.
#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_table_cut_off_from_an_etcd_that_was_restored_and_grew_misses_nothing() {
    let (mut etcd, backups) = (Etcd::start().await.unwrap(), tempfile::tempdir().unwrap());
    let backup = backups.path().join("backup");
    let direct = cluster(etcd.endpoint().to_owned()).await;
    register(&direct, "old").await;
    etcd.back_up(&backup).unwrap();
    etcd.restart().await.unwrap();
    let proxy = Proxy::start(etcd.endpoint().trim_start_matches("http://")).await.unwrap();
    let through = cluster(format!("http://{}", proxy.address())).await;
    // One has seen a change before it is cut off, the other has nothing but its listing.
    let busy = through.table::<Registration>();
    shows(&busy, &["old"]).await;
    register(&direct, "lost").await;
    shows(&busy, &["old", "lost"]).await;
    let quiet = through.table::<Registration>();
    shows(&quiet, &["old", "lost"]).await;

    proxy.set(Fault::Close);
    etcd.replace_data(Some(&backup)).unwrap();
    etcd.restart().await.unwrap();
    register(&direct, "missed").await;
    for _ in 0..20 {
        register(&direct, "old").await;
    }
    proxy.set(Fault::None);
    for table in [&quiet, &busy] {
        shows(table, &["old", "missed"]).await;
    }
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_leader_that_the_backup_does_not_know_steps_down_and_another_leads() {
    let (mut etcd, backups) = (Etcd::start().await.unwrap(), tempfile::tempdir().unwrap());
    let backup = backups.path().join("backup");
    let store = cluster(etcd.endpoint().to_owned()).await.store().clone();
    let lease = || async {
        Arc::new(LeaseKeeper::start(store.clone(), Duration::from_secs(60)).await.unwrap())
    };
    let (ours, theirs) = (lease().await, lease().await);
    etcd.back_up(&backup).unwrap(); // with the leases, so that these do not end
    etcd.restart().await.unwrap();
    let campaign = async || Ok(Election::campaign(store.clone(), "e", "a", ours.clone()).await?);
    let leader = eventually(LONG, "a leader", campaign).await.unwrap();
    let next = Election::campaign(store.clone(), "e", "b", theirs);
    let replaced = async {
        etcd.replace_data(Some(&backup)).unwrap();
        etcd.restart().await.unwrap();
        leader.lost().await;
    };
    let (next, ()) =
        tokio::time::timeout(LONG, async { tokio::join!(next, replaced) }).await.unwrap();
    assert!(!ours.is_lost());
    next.unwrap();
}
