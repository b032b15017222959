//! Revocation applies on every node, even if etcd is unavailable or loses its data. Set
//! `AX_REVOCATIONS=200` to measure its latency.

use super::{ADMIN_TOKEN, SIGN_IN, WITHIN, run};
use anyhow::ensure;
use ax_e2e::{
    Api, Cluster, GitRepo,
    cluster::{QUERY_NODES, Settings},
};
use ax_harness::eventually;
use reqwest::Method;
use serde_json::json;
use std::time::{Duration, Instant};

/// Polls each node until it returns this number of files, or this error code.
async fn until_all_say(nodes: &[Api], expected: &str) {
    let until = async |node: &Api| {
        let deadline = Instant::now() + WITHIN;
        loop {
            let (_, answer) = node.get("/api/v1/search", &[("q", "needle")]).await.unwrap();
            let said = answer["code"]
                .as_str()
                .map_or(answer["summary"]["num_files"].to_string(), str::to_owned);
            assert_ne!(said, "2", "the hidden repository is found");
            if said == expected {
                return;
            }
            assert!(Instant::now() < deadline, "{answer}");
        }
    };
    futures::future::join_all(nodes.iter().map(until)).await;
}

/// Creates a key for a user in the group `web`. Once the key works, returns a client for each node.
async fn key_of(nodes: &[Api], name: &str) -> Vec<Api> {
    let request = nodes[0].as_person(name, "web").unwrap().request(Method::POST, "/api/v1/keys");
    let made = request.json(&json!({"name": name})).send().await.unwrap();
    let made: serde_json::Value = made.json().await.unwrap();
    let holders: Vec<_> =
        nodes.iter().map(|api| api.with_token(made["secret"].as_str().unwrap()).unwrap()).collect();
    until_all_say(&holders, "1").await;
    holders
}

fn report(what: &str, mut times: Vec<Duration>) {
    times.sort();
    let at = |percent: usize| times[(times.len() * percent).div_ceil(100) - 1];
    println!(
        "{what}, of {}: median {:.0?}, p99 {:.0?}, at most {:.0?}",
        times.len(),
        at(50),
        at(99),
        at(100)
    );
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn revocation_applies_on_every_node_and_survives_the_loss_of_etcd() {
    let more = [("AX_ACCESS__REQUESTS_PER_MINUTE", "0"), ("AX_ACCESS__MAX_AGE_SECONDS", "10")];
    let variables =
        SIGN_IN.into_iter().chain(more).map(|(name, value)| (name, value.to_owned())).collect();
    let mut cluster =
        Cluster::start("access", Settings { variables, ..Settings::default() }).await.unwrap();
    let admin = cluster.front().unwrap().with_token(ADMIN_TOKEN).unwrap();
    for name in ["web", "hidden"] {
        let repo = GitRepo::init(cluster.repos().join(name), name).await.unwrap();
        repo.write("a.txt", "needle\n").unwrap();
        repo.commit("first").await.unwrap();
        run(&admin, &format!("repos add {} --wait", repo.path().display())).await;
    }
    let nodes = QUERY_NODES.map(|name| cluster.api(name).unwrap());
    let ann = nodes.each_ref().map(|api| api.as_person("ann", "web").unwrap());
    let delete = async |path: &str| {
        admin.request(Method::DELETE, path).send().await.unwrap().error_for_status().unwrap()
    };
    let new_key = async || {
        let key = run(&admin, "keys create bot --repo web").await.trim().to_owned();
        let holders = nodes.each_ref().map(|api| api.with_token(&key).unwrap());
        until_all_say(&holders, "1").await;
        (key, holders)
    };

    let rounds = std::env::var_os("AX_REVOCATIONS")
        .map_or(3, |value| value.to_string_lossy().parse().unwrap());
    let (mut of_grants, mut of_keys, mut of_people) = (Vec::new(), Vec::new(), Vec::new());
    for round in 0..rounds {
        run(&admin, "grants add web --group web --repo web").await;
        until_all_say(&ann, "1").await;
        let name = format!("p{round}");
        let holders = key_of(&nodes, &name).await;
        let (began, path) = (Instant::now(), format!("/api/v1/people/{name}"));
        tokio::join!(delete(&path), until_all_say(&holders, "AX-A014"));
        of_people.push(began.elapsed());
        let began = Instant::now();
        tokio::join!(delete("/api/v1/grants/web"), until_all_say(&ann, "0"));
        of_grants.push(began.elapsed());
        let (key, holders) = new_key().await;
        let (began, path) = (Instant::now(), format!("/api/v1/keys/{}", &key[4..12]));
        tokio::join!(delete(&path), until_all_say(&holders, "AX-A014"));
        of_keys.push(began.elapsed());
    }
    report("a grant's removal", of_grants);
    report("a key's revocation", of_keys);
    report("a person's sign-out", of_people);

    let (revoked, stale) = new_key().await;
    run(&admin, "keys revoke bot").await;
    let (_, service) = new_key().await;
    run(&admin, "grants add kept --group web --repo web").await;
    let own = key_of(&nodes, "ann").await;
    for command in ["whoami", "search needle", "repos", "keys"] {
        assert!(!run(&own[0], command).await.contains("hidden"), "{command}");
    }
    assert!(run(&admin, "people show ann").await.contains("1 repository"));

    let store = cluster.store().unwrap();
    let copied = async || {
        let keys =
            ax_cluster::replication::read_all::<ax_proto::access::ApiKey>(&store, u64::MAX).await?;
        ensure!(
            keys.iter().any(|key| key.name == "ann")
                && keys.iter().any(|key| key.id == revoked[4..12] && key.revoked)
        );
        ensure!(
            store.records_up_to("grants", u64::MAX).await?.len() == 2
                && store.records_up_to("people", u64::MAX).await?.len() == rounds + 1
        );
        ensure!(store.records_up_to("registrations", u64::MAX).await?.len() == 2);
        Ok(())
    };
    eventually(WITHIN, "the object store has the records", copied).await.unwrap();
    cluster.kill9("etcd").unwrap();
    until_all_say(&own, "AX-A021").await;
    assert_eq!(nodes[0].with_token(ADMIN_TOKEN).unwrap().count("needle").await.unwrap(), 2);
    cluster.empty_etcd().await.unwrap();
    for holders in [&own[..], &service, &ann] {
        until_all_say(holders, "1").await;
    }
    until_all_say(&stale, "AX-A014").await;
}
