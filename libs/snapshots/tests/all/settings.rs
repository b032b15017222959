//! A snapshot brings back plugins, permissions, connections and the schedule.

use crate::support::{Bucket, create, run};
use ax_cluster::{
    Connection,
    jobs::{NamedSnapshot, Restore, Schedule, job::Task},
    replication::{Replicated, read_all, write_to},
};
use ax_model::Code;
use ax_proto::{
    access::{ApiKey, NamedGrant, RepositorySet},
    connections::ConnectionSettings,
};
use ax_snapshots::{Progress, schedule};
use object_store::ObjectStoreExt;
use sha2::{Digest, Sha256};

const COMPONENT: &str = "the code of a plugin";

fn digest() -> String {
    hex::encode(Sha256::digest(COMPONENT))
}

async fn put<R: Replicated>(bucket: &Bucket, record: R) {
    assert!(write_to(&bucket.store, R::KIND, &record).await.unwrap());
}

async fn only<R: Replicated + std::fmt::Debug>(bucket: &Bucket) -> R {
    let [record] = read_all::<R>(&bucket.store, u64::MAX).await.unwrap().try_into().unwrap();
    record
}

/// A cluster with one setting of each kind, and a backup that has its snapshot `a`.
async fn backed_up() -> (Bucket, Bucket) {
    let (home, backup) = (Bucket::formed().await, Bucket::empty());
    home.store.put_component(&digest(), COMPONENT.into()).await.unwrap();
    home.store.create_catalogue(7, digest().into()).await.unwrap();
    put(&home, NamedGrant { name: "team".into(), number: 1, ..Default::default() }).await;
    put(&home, RepositorySet { name: "web".into(), number: 1, ..Default::default() }).await;
    put(&home, ApiKey { id: "key".into(), number: 1, ..Default::default() }).await;
    put(&home, ax_cluster::monitors::Monitor { id: "m".into(), number: 1, ..Default::default() })
        .await;
    let settings = Some(ConnectionSettings { token: "secret".into(), ..Default::default() });
    put(&home, Connection { name: "acme".into(), settings, number: 1, ..Default::default() }).await;
    let hourly = Task::ScheduleSnapshots(Schedule { every_seconds: 3600, ..Default::default() });
    run(&home.backups(&backup), 1, hourly).await.unwrap();
    run(&home.backups(&backup), 2, create("a", "there")).await.unwrap();
    (home, backup)
}

async fn restore(from: &Bucket, frozen: bool) -> (Bucket, String) {
    let (new, wanted) =
        (Bucket::empty(), Restore { name: "a".into(), frozen, ..Default::default() });
    let outcome = from.backups(&new).restore_into(&wanted, "new", &Progress::default()).await;
    (new, outcome.unwrap().summary)
}

#[tokio::test]
async fn restore_from_a_backup_brings_back_all_settings_except_tokens() {
    let (_, backup) = backed_up().await;
    let (new, summary) = restore(&backup, false).await;
    assert_eq!(new.store.catalogue(7).await.unwrap().unwrap(), digest());
    assert_eq!(new.store.component(&digest(), 100).await.unwrap().unwrap(), COMPONENT);
    assert_eq!(only::<NamedGrant>(&new).await.name, "team");
    assert_eq!(only::<RepositorySet>(&new).await.name, "web");
    assert_eq!(only::<ApiKey>(&new).await.id, "key");
    let connection = only::<Connection>(&new).await.settings.unwrap();
    assert_eq!((connection.token.as_str(), connection.paused), ("", true));
    assert!(summary.contains("All monitors are paused"), "{summary}");
    assert!(summary.contains("ax connections add acme"), "{summary}");
    assert_eq!(schedule::read(&new.store).await.unwrap().unwrap().every_seconds, 3600);
}

#[tokio::test]
async fn restore_explains_how_to_start_a_standalone_server_and_a_cluster() {
    let (_, backup) = backed_up().await;
    let (_, summary) = restore(&backup, false).await;
    let lines: Vec<&str> = summary.lines().collect();
    assert!(lines[1].starts_with("standalone server: run `ax serve`"), "{summary}");
    assert!(lines[2].starts_with("cluster: ") && lines[2].contains("shards = 1`"), "{summary}");
}

#[tokio::test]
async fn frozen_restore_has_plugins_but_takes_no_snapshots() {
    let (_, backup) = backed_up().await;
    let (new, _) = restore(&backup, true).await;
    assert_eq!(new.store.newest_catalogue().await.unwrap(), 7);
    assert_eq!(schedule::read(&new.store).await.unwrap(), None);
}

#[tokio::test]
async fn restore_from_the_clusters_own_store_keeps_a_later_revocation() {
    let (home, _) = backed_up().await;
    put(&home, ApiKey { id: "key".into(), number: 2, revoked: true, ..Default::default() }).await;
    let (new, _) = restore(&home, true).await;
    assert!(only::<ApiKey>(&new).await.revoked);
}

#[tokio::test]
async fn damaged_plugin_fails_verification_but_not_the_restore() {
    let (home, backup) = backed_up().await;
    let path = format!("plugins/components/{}.wasm", digest());
    backup.objects.put(&path.into(), "damaged".into()).await.unwrap();
    let verify = Task::VerifySnapshot(NamedSnapshot { name: "a".into() });
    let fault = run(&backup.backups(&home), 3, verify).await.unwrap_err();
    assert_eq!(fault.code, Code::PluginUnavailable);
    let (_, summary) = restore(&backup, false).await;
    assert!(summary.contains("is missing or damaged"), "{summary}");
}
