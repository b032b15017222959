//! Founding, growing, replacing and removing.

use super::Group;
use crate::backend::{LONG, put};
use ax_coordination::{
    Coordination,
    embedded::{
        EmbeddedConfig, EmbeddedStore,
        quorum::{ChangeError, Member, MemberConfig, QuorumClient},
    },
};
use ax_harness::eventually;
use tokio::{net::TcpListener, time::timeout};

/// On a busy machine a voter may be silent for long enough that a removal is refused.
pub async fn remove(client: &QuorumClient, member: &str) {
    eventually(LONG, "a removal", async || Ok(client.remove(member).await?)).await.unwrap();
}

#[track_caller]
fn assert_refused(outcome: Result<(), ChangeError>, why: &str) {
    assert!(
        matches!(&outcome, Err(ChangeError::Refused(said)) if said.contains(why)),
        "{outcome:?}"
    );
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn an_embedded_store_grows_into_three_voters() {
    let group = Group::new(1);
    let alone = EmbeddedStore::open(EmbeddedConfig::new(group.folder(0))).await.unwrap();
    put(&alone, "k", "v", None).await;
    let before = alone.list("").await.unwrap();
    alone.close().await;
    group.start(0).await;
    let client = group.client();
    assert_refused(client.remove(&group.addresses[0]).await, "last voter");
    for place in [1, 2] {
        assert_refused(client.add(&group.addresses[place]).await, "cannot reach");
        group.start(place).await;
        group.waits_for(place, "ax quorum add").await;
        timeout(LONG, client.add(&group.addresses[place])).await.unwrap().unwrap();
    }
    client.add(&group.addresses[2]).await.unwrap();
    group.settled().await;
    group.take(0).close().await;
    assert_eq!(client.list("").await.unwrap(), before, "its only endpoint is gone");

    // Its log serves neither alone nor elsewhere.
    assert!(EmbeddedStore::open(EmbeddedConfig::new(group.folder(0))).await.is_err());
    let moved = MemberConfig { address: group.addresses[3].clone(), ..group.config(0) };
    let listener = TcpListener::bind(&moved.address).await.unwrap();
    assert!(Member::start(moved, listener).await.is_err());

    // Without its disk, and knowing only itself, it founds nothing.
    std::fs::remove_dir_all(group.folder(0)).unwrap();
    group.start(0).await;
    group.waits_for(0, "ax quorum replace").await;
    assert_refused(client.init().await, "already exists");
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_voter_that_lost_its_disk_counts_for_nothing_until_it_is_replaced() {
    let group = Group::of(3).await;
    let (client, address) = (group.client(), &group.addresses[0]);
    put(&client, "k", "v", None).await;
    group.lose_disk(0);
    group.take(1).close().await;
    group.take(2).close().await;
    group.start(0).await;
    group.waits_for(0, &group.addresses[1]).await;
    group.start(1).await;
    group.waits_for(0, "ax quorum replace").await;
    assert!(timeout(5 * MemberConfig::ELECTION_TIMEOUT, client.get("k")).await.is_err());
    group.start(2).await;
    assert_refused(client.add(address).await, "ax quorum replace");
    timeout(LONG, client.replace(address, None)).await.unwrap().unwrap();
    group.settled().await;
    drop(group.take(1));
    assert!(client.get("k").await.unwrap().is_some());
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn the_leader_is_replaced_and_no_removal_takes_the_majority() {
    let group = Group::of(3).await;
    let (client, addresses) = (group.client(), &group.addresses);
    put(&client, "k", "v", None).await;
    group.start(3).await;
    let old = group.leader().await;
    assert_refused(client.replace(&addresses[old], None).await, "has its log");
    timeout(LONG, client.replace(&addresses[old], Some(&addresses[3]))).await.unwrap().unwrap();
    assert_refused(client.remove(&addresses[old]).await, "not a member");
    assert_refused(client.add(&addresses[old]).await, "empty directory");
    let down = (old + 1) % 3;
    group.take(down).close().await;
    put(&client, "other", "v", None).await;
    assert_refused(client.remove(&addresses[3]).await, "to form a majority");
    remove(&client, &addresses[down]).await;
    assert!(client.get("k").await.unwrap().is_some());
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_quorum_of_one_is_founded_by_an_operator() {
    let group = Group::new(1);
    group.start(0).await;
    group.waits_for(0, "ax quorum init").await;
    let client = group.client();
    client.init().await.unwrap();
    put(&client, "k", "v", None).await;
    drop(group.take(0));
    group.start(0).await;
    assert!(client.get("k").await.unwrap().is_some());
    assert!(client.status().await.is_healthy());
}
