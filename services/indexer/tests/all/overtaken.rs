//! Changes from a repository's former owner are applied only after the stale write is recorded
//! durably.

use crate::support::{Fixture, put, set};
use anyhow::{Context as _, Result, ensure};
use ax_changes::{NewRecord, codec};
use ax_cluster::{Cluster, Overtaken, replication::Replicator};
use ax_coordination::etcd::{EtcdConfig, EtcdStore};
use ax_harness::{Etcd, Fault, Proxy};
use std::sync::Arc;

/// Marks a change as emitted by the owner with this takeover number.
fn by(takeover: u64, record: NewRecord) -> NewRecord {
    let header = (codec::TAKEOVER.to_owned(), takeover.to_string().into());
    NewRecord { headers: vec![header], ..record }
}

async fn cluster(endpoint: String) -> Result<Cluster> {
    let config = EtcdConfig { endpoints: vec![endpoint], ..EtcdConfig::default() };
    Ok(Cluster::new(Arc::new(EtcdStore::connect(config).await?)))
}

/// The note survives even if the indexer exits before the coordination store recovers.
#[tokio::test(flavor = "multi_thread")]
async fn stale_write_note_survives_an_exit_during_a_coordination_outage() -> Result<()> {
    let etcd = Etcd::start().await?;
    let proxy = Proxy::start(etcd.endpoint().trim_start_matches("http://")).await?;
    let mut fixture = Fixture::new().await?;
    fixture.cluster = cluster(format!("http://{}", proxy.address())).await?;
    fixture.assign("a", 1).await?;
    let indexer = fixture.start("a");
    let at = fixture.append(vec![by(9, put("x", "of the later one"))]).await?;
    ensure!(fixture.paths_at(at).await? == set(&["x"]));
    proxy.set(Fault::Close);
    let at = fixture.append(vec![by(5, put("y", "of the earlier one"))]).await?;
    ensure!(fixture.paths_at(at).await? == set(&["x", "y"]), "indexing goes on");
    indexer.stop().await?;
    // Act as the leader does when it reconnects to the coordination store.
    let replicator =
        Replicator::new(cluster(etcd.endpoint().to_owned()).await?, fixture.store.clone());
    ensure!(replicator.cluster().get::<Overtaken>("r").await?.is_none(), "it was away");
    replicator.reconcile(replicator.differences::<Overtaken>(false, 0).await?).await?;
    let note = replicator.cluster().get::<Overtaken>("r").await?.context("the note")?;
    ensure!(note.value.takeover == 9, "{note:?}");
    Ok(())
}
