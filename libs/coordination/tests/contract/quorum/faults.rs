//! Members that die, fall behind, or come back with less than they had.

use super::Group;
use crate::{
    backend::{LONG, TTL, put},
    watches::{Fold, write_concurrently},
};
use ax_coordination::{
    Coordination, CoordinationError, Revision,
    embedded::quorum::{ClientConfig, QuorumClient},
};
use std::{sync::Arc, time::Duration};
use tokio::time::timeout;

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn each_write_happens_once_and_is_watched_once_while_two_of_five_die() {
    let group = Group::of(5).await;
    let store: Arc<dyn Coordination> = Arc::new(group.client());
    let mut watch = store.watch("w/", Revision(1)).await.unwrap();
    let mut fold = Fold::default();
    let watch_and_kill = async {
        for num_events in [60, 160, 320] {
            while fold.revisions.len() < num_events {
                fold.add(timeout(LONG, watch.next()).await.unwrap().unwrap());
            }
            if num_events < 320 {
                drop(group.take(group.leader().await));
            }
        }
    };
    let (written, ()) = tokio::join!(write_concurrently(&store, "w/", 16, 20), watch_and_kill);
    assert_eq!(written, (1..=320).map(Revision).collect::<Vec<_>>());
    assert_eq!(fold.revisions, written);
    fold.check(&*store, "w/").await.unwrap();
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_member_that_is_far_behind_gets_a_snapshot() {
    let group = Group::new(3);
    for place in 0..3 {
        let mut config = group.config(place);
        config.store.snapshot_every = 10;
        group.start_with(place, config).await;
    }
    group.settled().await;
    let client = group.client();
    drop(group.take(2));
    write_concurrently(&(Arc::new(client.clone()) as _), "w/", 8, 10).await;
    let before = client.list("").await.unwrap();
    group.start(2).await;
    for address in &group.addresses[..2] {
        super::members::remove(&client, address).await;
    }
    assert_eq!(client.list("").await.unwrap(), before);
    let forgotten = client.watch("", Revision(1)).await.unwrap().next().await;
    assert!(matches!(forgotten, Err(CoordinationError::Compacted { .. })), "{forgotten:?}");
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_leader_without_a_majority_answers_nothing_and_leases_begin_again() {
    let group = Group::of(3).await;
    let client = group.client();
    let impatient = QuorumClient::new(ClientConfig {
        timeout: Duration::from_millis(300),
        ..group.client_config()
    });
    let lease = client.grant(TTL).await.unwrap();
    put(&client, "k", "v", Some(lease)).await;
    let leader = group.leader().await;
    for other in [1, 2] {
        group.take((leader + other) % 3).close().await;
    }
    let (read, renewed) = tokio::join!(impatient.get("k"), impatient.renew(lease));
    assert!(read.unwrap_err().is_retryable() && renewed.unwrap_err().is_retryable());
    group.waits_for(leader, "a quorum leader").await;
    assert!(client.status().await.leader().is_none());
    group.clock.advance(10 * TTL);
    group.start((leader + 1) % 3).await;
    assert!(client.get("k").await.unwrap().is_some());
    assert_eq!(client.renew(lease).await.unwrap(), TTL);
}

/// The clocks of the others stand still, so that none of them ever campaigns by itself.
async fn start_under_the_first(group: &Group, place: usize) {
    let mut config = group.config(place);
    // Slow enough to keep the lead on a busy machine.
    config.store.tick = if place == 0 { Duration::from_millis(200) } else { 100 * LONG };
    group.start_with(place, config).await;
}

async fn led_by_the_first() -> Group {
    let group = Group::new(3);
    for place in 0..3 {
        start_under_the_first(&group, place).await;
    }
    group.settled().await;
    group
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_member_whose_log_came_back_from_a_backup_ends() {
    let group = led_by_the_first().await;
    let file = group.folder(2).join("coordination.redb");
    group.take(2).close().await;
    let backup = std::fs::read(&file).unwrap();
    start_under_the_first(&group, 2).await;
    group.take(1).close().await;
    put(&group.client(), "k", "only on 0 and 2", None).await;
    start_under_the_first(&group, 1).await;
    group.take(2).close().await;
    std::fs::write(&file, backup).unwrap();
    start_under_the_first(&group, 2).await;
    let error = timeout(LONG, group.take(2).ended()).await.unwrap();
    assert!(error.to_string().contains("ax quorum replace"), "{error}");
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn an_orderly_end_hands_the_lead_over() {
    let group = led_by_the_first().await;
    let client = group.client();
    put(&client, "k", "v", None).await;
    group.take(0).close().await;
    assert!(client.get("k").await.unwrap().is_some());
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn clients_notice_a_quorum_that_was_founded_again() {
    let group = Group::of(3).await;
    let client = group.client();
    let lease = client.grant(TTL).await.unwrap();
    let mut watch = client.watch("", Revision(1)).await.unwrap();
    (0..3).for_each(|place| group.lose_disk(place));
    group.start_all().await;
    assert!(timeout(LONG, watch.next()).await.unwrap().unwrap_err().must_list());
    assert_ne!(client.grant(TTL).await.unwrap(), lease);
}
