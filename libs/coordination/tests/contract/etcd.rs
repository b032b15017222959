//! What the etcd back end owes beyond the contract: it outlives etcd's crashes and pauses.

use crate::{
    backend::{LONG, config, connect, put},
    late_watch,
    watches::{Fold, after},
};
use ax_coordination::{
    Coordination, CoordinationError, Expect, MAX_VALUE_BYTES, Revision,
    etcd::{EtcdConfig, EtcdStore, EtcdTls},
};
use ax_harness::{Authority, Etcd, eventually, free_port};
use std::{
    sync::{
        Arc,
        atomic::{AtomicBool, Ordering},
    },
    time::{Duration, Instant},
};
use tokio::{task::JoinSet, time::timeout};

/// Writes until told to stop; what was acknowledged.
async fn write_until(store: Arc<EtcdStore>, writer: u32, stop: Arc<AtomicBool>) -> Vec<Revision> {
    let mut acknowledged = Vec::new();
    for n in 0.. {
        if stop.load(Ordering::Relaxed) {
            break;
        }
        let key = format!("w/{writer}/{}", n % 5);
        match store.put(&key, n.to_string().into(), Expect::Any, None).await {
            Ok(outcome) => acknowledged.push(crate::backend::done(outcome)),
            Err(error) => assert!(error.is_retryable(), "{error}"),
        }
    }
    acknowledged
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_watch_resumes_without_a_gap_when_etcd_is_killed_and_restarted() {
    let mut server = Etcd::start().await.unwrap();
    let store = Arc::new(connect(&server).await);
    let start = put(&*store, "start", "x", None).await;
    let stop = Arc::new(AtomicBool::new(false));
    let mut writers = JoinSet::new();
    for writer in 0..4 {
        writers.spawn(write_until(store.clone(), writer, stop.clone()));
    }
    let mut watch = late_watch::open(store.clone(), "w/", after(start)).await;
    let mut fold = Fold::default();
    for _ in 0..3 {
        let goal = fold.revisions.len() + 200;
        while fold.revisions.len() < goal {
            fold.add(timeout(LONG, watch.next()).await.expect("events in time").unwrap());
        }
        server.kill9().unwrap();
        server.restart().await.unwrap();
    }
    stop.store(true, Ordering::Relaxed);
    let mut acknowledged = writers.join_all().await.concat();
    acknowledged.sort_unstable();
    while fold.revisions.last() < acknowledged.last() {
        fold.add(timeout(LONG, watch.next()).await.expect("events in time").unwrap());
    }
    let missing: Vec<_> = acknowledged
        .iter()
        .filter(|revision| fold.revisions.binary_search(revision).is_err())
        .collect();
    assert_eq!(missing, [] as [&Revision; 0]);
    // A write that was not acknowledged may still have happened, and may still be on its way here.
    eventually(LONG, "the watch has seen all", async || {
        if let Ok(events) = timeout(Duration::from_millis(100), watch.next()).await {
            fold.add(events?);
        }
        fold.check(&*store, "w/").await
    })
    .await
    .unwrap();
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn calls_fail_in_bounded_time_while_etcd_is_away_and_work_once_it_is_back() {
    let mut server = Etcd::start().await.unwrap();
    let request_timeout = Duration::from_secs(4);
    let store =
        EtcdStore::connect(EtcdConfig { request_timeout, ..config(&server) }).await.unwrap();
    put(&store, "k", "0", None).await;
    for round in 0..2 {
        match round {
            0 => server.pause().unwrap(),
            _ => server.kill9().unwrap(),
        }
        let began = Instant::now();
        let calls = async {
            tokio::join!(
                store.put("k", "1".into(), Expect::Any, None),
                store.get("k"),
                store.list(""),
                store.grant(LONG),
                store.renew(ax_coordination::LeaseId(7))
            )
        };
        // `timeout` polls the calls first. If the process stalls past both deadlines, the calls still finish first.
        let (write, read, list, grant, renew) =
            timeout(request_timeout * 7 / 4, calls).await.expect("a call outlasted its timeout");
        let took = began.elapsed();
        let errors = [write.err(), read.err(), list.err(), grant.err(), renew.err()];
        for error in errors {
            assert!(matches!(error, Some(CoordinationError::Unavailable(_))), "{round}: {error:?}");
        }
        assert!(round > 0 || took >= request_timeout, "another time-out ended them: {took:?}");
        match round {
            0 => server.resume().unwrap(),
            _ => server.restart().await.unwrap(),
        }
        eventually(LONG, "it works again", async || Ok(store.get("k").await?)).await.unwrap();
        put(&store, "k", "2", None).await;
    }
}

#[tokio::test]
async fn an_etcd_that_is_not_there_is_unavailable() {
    let endpoint = format!("http://127.0.0.1:{}", free_port().unwrap());
    let config = EtcdConfig {
        endpoints: vec![endpoint],
        request_timeout: Duration::from_millis(300),
        ..EtcdConfig::default()
    };
    let error = EtcdStore::connect(config).await.err();
    assert!(matches!(error, Some(CoordinationError::Unavailable(_))), "{error:?}");
}

#[tokio::test]
async fn an_endpoint_that_is_no_address_is_refused() {
    let config =
        EtcdConfig { endpoints: vec!["http://not an address".into()], ..EtcdConfig::default() };
    let error = EtcdStore::connect(config).await.err();
    assert!(matches!(error, Some(CoordinationError::Broken(_))), "{error:?}");
}

/// A refused connection is certain not to have written anything, so the next endpoint gets its turn.
#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_dead_endpoint_among_others_is_not_felt() {
    let server = Etcd::start().await.unwrap();
    let mut config = config(&server);
    config.endpoints.insert(0, format!("http://127.0.0.1:{}", free_port().unwrap()));
    config.endpoints.push(format!("http://127.0.0.1:{}", free_port().unwrap()));
    let store = EtcdStore::connect(config).await.unwrap();
    for n in 0..50 {
        let lease = store.grant(LONG).await.unwrap();
        put(&store, &format!("k{n}"), "v", Some(lease)).await;
        store.renew(lease).await.unwrap();
    }
    let mut watch = store.watch("k", Revision(1)).await.unwrap();
    let mut fold = Fold::default();
    while fold.revisions.len() < 50 {
        match timeout(LONG, watch.next()).await.expect("events in time") {
            // On a busy machine it opens too late to say that nothing was missed. Then its user begins again.
            Err(CoordinationError::Interrupted { .. }) if fold.revisions.is_empty() => {
                watch = store.watch("k", Revision(1)).await.unwrap();
            }
            events => fold.add(events.unwrap()),
        }
    }
    fold.check(&store, "").await.unwrap();
}

/// One page of these would be longer than any message that is taken.
#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_listing_of_large_values_comes_in_pages_that_fit() {
    let server = Etcd::start().await.unwrap();
    let store = connect(&server).await;
    let value = bytes::Bytes::from(vec![7; MAX_VALUE_BYTES]);
    for n in 0..70 {
        let key = format!("k{n:02}");
        crate::backend::done(store.put(&key, value.clone(), Expect::Absent, None).await.unwrap());
    }
    // a page of it may take longer than a request has, on a machine that stands still now and then
    let listed = async || Ok(store.list("k").await?);
    let listing = eventually(LONG, "the listing", listed).await.unwrap();
    assert_eq!(listing.entries.len(), 70);
    assert!(listing.entries.is_sorted_by_key(|entry| entry.key.clone()));
    assert!(listing.entries.iter().all(|entry| entry.value == value));
    // A watch from the beginning would need one such message too, and is sent to the listing.
    let mut watch = late_watch::open(Arc::new(store), "k", Revision(1)).await;
    let refused = timeout(LONG, watch.next()).await.unwrap();
    assert!(matches!(refused, Err(CoordinationError::Compacted { .. })), "{refused:?}");
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn namespaces_do_not_see_each_other() {
    let server = Etcd::start().await.unwrap();
    let (one, other) = (connect(&server).await, connect(&server).await);
    put(&one, "k", "one", None).await;
    assert_eq!(other.get("k").await.unwrap(), None);
    let at = put(&other, "k", "other", None).await;
    assert_eq!(one.list("").await.unwrap().entries.len(), 1);
    let mut watch = late_watch::open(Arc::new(other), "", Revision(1)).await;
    let events = timeout(LONG, watch.next()).await.unwrap().unwrap();
    assert_eq!((events.len(), events[0].key(), events[0].revision()), (1, "k", at));
}

/// With the commands that `ax status` and docs/guides/etcd.md name.
#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_full_etcd_says_so_and_takes_writes_again_once_there_is_room() {
    let server = Etcd::start_small(16 << 20).await.unwrap();
    let store = connect(&server).await;
    let lease = store.grant(LONG).await.unwrap();
    put(&store, "kept", "v", Some(lease)).await;
    let megabyte = bytes::Bytes::from(vec![7; MAX_VALUE_BYTES]);
    let full = loop {
        if let Err(error) = store.put("large", megabyte.clone(), Expect::Any, None).await {
            break error;
        }
    };
    assert!(matches!(full, CoordinationError::Full), "{full:?}");
    let granted = store.grant(LONG).await;
    assert!(matches!(granted, Err(CoordinationError::Full)), "{granted:?}");
    let usage = store.usage().await.unwrap().unwrap();
    assert!(usage.is_full && usage.num_bytes > 15 << 20, "{usage:?}");
    // Whoever is there stays there.
    store.renew(lease).await.unwrap();
    assert!(store.get("kept").await.unwrap().is_some());

    store.compact(usage.revision).await.unwrap();
    store.compact(usage.revision).await.unwrap(); // by another coordinator
    etcdctl(&server, "defrag --cluster");
    etcdctl(&server, "alarm disarm");
    let usage = store.usage().await.unwrap().unwrap();
    assert!(!usage.is_full && usage.num_bytes < 4 << 20, "{usage:?}");
    put(&store, "large", "v", None).await;
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn only_who_has_a_certificate_gets_in() {
    let (authority, other) = (Authority::new().unwrap(), Authority::new().unwrap());
    let server = Etcd::start_secure(&authority).await.unwrap();
    let read = |path: &std::path::Path| std::fs::read_to_string(path).unwrap();
    let connect = async |trusted: &Authority, of: Option<&Authority>| {
        let identity = of.map(|authority| authority.sign("client", &["client"]).unwrap());
        let identity = identity.map(|files| (read(&files.certificate), read(&files.key)));
        let tls = EtcdTls { authorities: Some(read(&trusted.file())), identity };
        let endpoints = vec![server.endpoint().to_owned()];
        EtcdStore::connect(EtcdConfig { endpoints, tls, ..EtcdConfig::default() }).await
    };
    let store = connect(&authority, Some(&authority)).await.unwrap();
    put(&store, "secure", "yes", None).await;
    for (why, refused) in [
        ("no certificate", connect(&authority, None).await),
        ("a certificate of others", connect(&authority, Some(&other)).await),
        ("a server of others", connect(&other, Some(&authority)).await),
    ] {
        assert!(matches!(refused, Err(CoordinationError::Unavailable(_))), "{why}");
    }
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_user_needs_its_password_and_its_namespace_and_outlives_its_token() {
    let server = Etcd::start().await.unwrap();
    for command in [
        "user add root:root",
        "user add ax:right",
        "role add ax",
        "role grant-permission ax --prefix readwrite ax/",
        "user grant-role ax ax",
        "auth enable",
    ] {
        etcdctl(&server, command);
    }
    let connect = async |password: Option<&str>| {
        let user = password.map(|password| ("ax".to_owned(), password.to_owned()));
        let endpoints = vec![server.endpoint().to_owned()];
        EtcdStore::connect(EtcdConfig { endpoints, user, ..EtcdConfig::default() }).await
    };
    for password in [None, Some("wrong")] {
        let refused = connect(password).await.err();
        assert!(matches!(refused, Some(CoordinationError::Broken(_))), "{password:?}: {refused:?}");
    }
    let store = connect(Some("right")).await.unwrap();
    let lease = store.grant(LONG).await.unwrap();
    // etcd forgets all tokens, as it does one that was not used for five minutes.
    let forget_tokens = || {
        etcdctl(&server, "--user root:root auth disable");
        etcdctl(&server, "auth enable");
    };
    forget_tokens();
    let revision = put(&store, "key", "value", Some(lease)).await;
    forget_tokens();
    let mut watch = late_watch::open(Arc::new(store.clone()), "", revision).await;
    timeout(LONG, watch.next()).await.unwrap().unwrap();
    store.renew(lease).await.unwrap();
    store.compact(store.usage().await.unwrap().unwrap().revision).await.unwrap();
}

fn etcdctl(server: &Etcd, command: &str) {
    let mut etcdctl = std::process::Command::new("etcdctl");
    etcdctl.env("ETCDCTL_API", "3").args(["--endpoints", server.endpoint()]);
    let output = etcdctl.args(command.split(' ')).output().unwrap();
    assert!(output.status.success(), "{command}: {output:?}");
}
