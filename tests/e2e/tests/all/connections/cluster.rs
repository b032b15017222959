//! Connections in a cluster with two ingest processes, one of which dies, and an etcd that loses its data.

use super::{
    SECRET, WITHIN,
    commands::add,
    declared,
    double::{Double, WORD},
    fails_with, says, webhook,
};
use ax_cluster::{Member, Membership, Role};
use ax_e2e::{Cluster, cluster::Settings, probe::Probe};
use std::fs;

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn connections_outlive_their_ingest_and_coordination() {
    let (github, gitlab) = (&Double::start("github", 3).await, &Double::start("gitlab", 2).await);
    let authorities = github.folder.path().join("both.pem");
    fs::write(&authorities, [github, gitlab].map(|host| fs::read(&host.ca_file).unwrap()).concat())
        .unwrap();
    let variables = vec![
        ("AX_INGEST__CA_FILE", authorities.display().to_string()),
        ("AX_COORDINATION__PREFIX", "/ax/".into()),
        ("AX_INGEST__WEBHOOK_SECRET", SECRET.into()),
    ];
    let mut cluster = Cluster::start(
        "connections",
        Settings { variables, shards: 2, ..Settings::with_short_leases() },
    )
    .await
    .unwrap();
    let front = &cluster.front().unwrap();
    let count = async |num| front.wait_for_count(WORD, num, WITHIN).await.unwrap();

    let older =
        Member { id: "older".into(), role: Role::Ingest.into(), level: 1, ..Member::default() };
    let older = Membership::join(&cluster.records().await.unwrap(), older, WITHIN).await.unwrap();
    let config =
        fs::read_to_string(cluster.config_path()).unwrap() + &declared(github, "sync_seconds = 1");
    fs::write(cluster.config_path(), config).unwrap();
    cluster.start_anew("ingest-2", ax_e2e::ax::binary().await.unwrap()).await.unwrap();
    fails_with(front, "AX-G003").await;
    cluster.kill9("ingest-2").unwrap();
    let unaware = cluster.process("ingest").unwrap();
    unaware.wait_for_log("its repositories are retained", WITHIN).await.unwrap();
    cluster.restart("ingest").await.unwrap();
    says(front, &add("lab", gitlab), "AX-G003").await;
    drop(older);
    count(3).await;
    says(front, &(add("lab", gitlab) + " --sync-seconds 1"), "saved").await;
    count(5).await;

    let probe = Probe::start(front, &format!("{WORD} repo:r[01]$"), 4);
    cluster.start_anew("ingest-2", ax_e2e::ax::binary().await.unwrap()).await.unwrap();
    webhook(cluster.api("ingest-2").unwrap().base(), github, "deleted", 2).await;
    count(4).await;
    github.state().repos.remove(&2);

    let grow =
        |id| [github, gitlab].map(|host| host.change(id, |repo| repo.path = format!("acme/r{id}")));
    cluster.kill9("ingest").unwrap();
    grow(3);
    count(6).await;
    cluster.kill9("ingest-2").unwrap();
    cluster.empty_etcd().await.unwrap();
    cluster.restart("ingest").await.unwrap();
    grow(4);
    count(8).await;
    probe.check().unwrap();
    assert_eq!(cluster.logged(super::TOKEN).unwrap(), Vec::<String>::new());
}
