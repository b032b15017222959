//! A purge in a cluster with Kafka, etcd and S3.

use super::{scan::copies_in, *};
use anyhow::ensure;
use ax_e2e::{Cluster, cluster::Settings};
use ax_harness::eventually;
use rdkafka::admin::{AdminClient, AdminOptions, AlterConfig, ConfigSource, ResourceSpecifier};
use serde_json::json;
use std::collections::BTreeMap;

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn secret_is_erased_from_every_disk_the_topic_and_the_bucket() {
    let variables = vec![("AX_INGEST__POLL_REMOTE_SECONDS", "1".to_owned())];
    let settings = Settings { variables, shards: 2, has_own_broker: true, ..Settings::default() };
    let mut cluster = Cluster::start("purge", settings).await.unwrap();
    let api = &cluster.api("query-1").unwrap();
    let repo = repo_with_files(&cluster.repos(), "shop").await;
    leak(&repo).await;
    ax(
        api,
        &format!("repos add file://{} --name shop --history all --wait", repo.path().display()),
        0,
    )
    .await;
    for node in ["query-1", "query-2"] {
        cluster.api(node).unwrap().wait_for_count("leaked", 2, WITHIN).await.unwrap();
        cluster.api(node).unwrap().wait_for_count("type:diff leaked", 1, WITHIN).await.unwrap();
    }
    ax(api, "snapshot create with-secret", 0).await;
    force_push(&repo).await;
    prune(&repo).await;
    api.wait_for_count("leaked", 0, WITHIN).await.unwrap();

    let disks = ["coordinator", "indexer-1", "indexer-2", "ingest", "query-1"];
    let mut places = Vec::from(disks.map(|name| cluster.data_of(name)));
    places.extend([cluster.topic_files(), cluster.objects()]);
    let offline = cluster.data_of("query-2");
    let is_everywhere = async || {
        for place in places[3..].iter().chain([&offline]) {
            ensure!(!copies_in(place).is_empty(), "{}", place.display());
        }
        Ok(())
    };
    eventually(WITHIN, "the scan finds the secret", is_everywhere).await.unwrap();

    cluster.kill9("query-2").unwrap();
    let report = purge_across_a_crash(&mut cluster, api).await;
    assert_eq!(count(&report, "snapshots"), 1);
    assert_eq!(count(&report, "large-texts"), 2, "the file and its diff");
    assert_eq!(report["remaining"], json!([]));
    assert_eq!(places.iter().flat_map(|it| copies_in(it)).collect::<Vec<_>>(), [] as [&Path; 0]);
    check_topic_settings_are_restored(&cluster, api).await;
    api.wait_for_count("type:diff harmless", 1, WITHIN).await.unwrap();

    assert!(!copies_in(&offline).is_empty());
    cluster.restart("query-2").await.unwrap();
    let is_clean = async || {
        let copies = copies_in(&offline);
        ensure!(copies.is_empty(), "{copies:?}");
        Ok(())
    };
    eventually(WITHIN, "the node cleans its disk", is_clean).await.unwrap();
    repo.write("keys/small.env", "harmless again\n").unwrap();
    repo.commit("fixed").await.unwrap();
    api.wait_for_count("harmless", 21, WITHIN).await.unwrap();
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn purge_reaches_both_mirrors_although_one_was_down() {
    let variables = vec![("AX_INGEST__POLL_REMOTE_SECONDS", "1".to_owned())];
    let settings = Settings { variables, shards: 1, has_own_broker: true, ..Settings::default() };
    let mut cluster = Cluster::start("purge-mirrors", settings).await.unwrap();
    cluster.start_anew("ingest-2", ax_e2e::ax::binary().await.unwrap()).await.unwrap();
    let api = &cluster.api("query-1").unwrap();
    let repo = repo_with_files(&cluster.repos(), "shop").await;
    api.register(&format!("file://{}", repo.path().display()), "shop").await.unwrap();
    let disks = ["ingest", "ingest-2"].map(|name| cluster.data_of(name));
    let wait_for_secret = async |expected: [bool; 2]| {
        let check = async || {
            let found = disks.each_ref().map(|disk| !copies_in(disk).is_empty());
            ensure!(found == expected, "{found:?}");
            Ok(())
        };
        eventually(WITHIN, "the expected mirrors have the secret", check).await.unwrap();
    };
    for is_down in [false, true] {
        // A blob that was purged before would not be indexed again.
        repo.write("keys/small.env", format!("leaked = {SECRET} {is_down}\n")).unwrap();
        repo.commit("oops").await.unwrap();
        let blob = id_of(&repo, "HEAD:keys/small.env").await;
        wait_for_secret([true, true]).await;
        force_push(&repo).await;
        prune(&repo).await;
        if is_down {
            cluster.kill9("ingest-2").unwrap();
        }
        purge(api, &format!("shop --blob {blob}"), 0).await;
        assert_eq!(disks.each_ref().map(|disk| !copies_in(disk).is_empty()), [false, is_down]);
    }
    cluster.restart("ingest-2").await.unwrap();
    wait_for_secret([false, false]).await;
    crate::mirrors::wait_for_standbys(&cluster, 1).await;
}

/// Purges `keys`, and kills the leader while the purge waits for the indexers. Returns the report.
async fn purge_across_a_crash(cluster: &mut Cluster, api: &Api) -> Value {
    let indexers = ["indexer-1", "indexer-2"];
    indexers.iter().for_each(|name| cluster.kill9(name).unwrap());
    let task = json!({"purge": {"repository": "shop", "paths": ["keys"]}});
    let submitted = api.request(reqwest::Method::POST, "/api/v1/jobs").json(&task).send().await;
    let job: Value = submitted.unwrap().json().await.unwrap();
    let path = &format!("/api/v1/jobs/{}", job["id"].as_str().unwrap());
    let wait_until = async |what: &str, holds: fn(&Value) -> bool| {
        let check = async || {
            let job = api.get_ok(path, &[]).await?;
            ensure!(holds(&job), "{job}");
            Ok(job)
        };
        eventually(WITHIN, what, check).await.unwrap()
    };
    wait_until("it waits", |job| job["step"].to_string().contains("no indexer is running")).await;
    cluster.kill9("coordinator").unwrap();
    for name in indexers.into_iter().chain(["coordinator"]) {
        cluster.restart(name).await.unwrap();
    }
    let mut job = wait_until("it ends", |job| job["ended_at_ms"] != 0).await;
    assert!(job["failure"].is_null(), "{job}");
    job["outcome"]["purge"].take()
}

async fn check_topic_settings_are_restored(cluster: &Cluster, api: &Api) {
    const LAG: &str = "max.compaction.lag.ms";
    let (stream, options) = (cluster.stream(), AdminOptions::new());
    let mut config = rdkafka::ClientConfig::new();
    let admin: AdminClient<_> =
        config.set("bootstrap.servers", &stream.bootstrap).create().unwrap();
    let topic = ResourceSpecifier::Topic(&stream.topic);
    let settings = async || {
        let mut described = admin.describe_configs(&[topic], &options).await.unwrap();
        let own = described.remove(0).unwrap().entries.into_iter();
        let own = own.filter(|entry| entry.source == ConfigSource::DynamicTopic);
        own.map(|entry| (entry.name, entry.value.unwrap())).collect::<BTreeMap<_, _>>()
    };
    let usual = settings().await;
    assert!(!usual.contains_key(LAG) && usual["cleanup.policy"] == "compact", "{usual:?}");

    // A leader that dies during the compaction leaves the topic like this.
    let lowered = AlterConfig::new(topic).set(LAG, "1001");
    let lowered = usual.iter().fold(lowered, |change, (name, value)| change.set(name, value));
    admin.alter_configs(&[lowered], &options).await.unwrap();
    let is_lowered = async || {
        ensure!(settings().await.contains_key(LAG));
        Ok(())
    };
    eventually(WITHIN, "the broker has the setting", is_lowered).await.unwrap();
    purge(api, "shop --path keys", 0).await;
    assert_eq!(settings().await, usual);
}
