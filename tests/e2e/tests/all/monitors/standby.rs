//! Monitors in a standby region.

use super::*;
use crate::standby::{start_regions, wait_for_copy};

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn standby_sends_the_undelivered_and_the_missed_events_only_after_its_promotion() {
    let (folder, receiver) = (tempfile::tempdir().unwrap(), Receiver::start().await);
    let variables = [("AX_MONITORS__ALLOWED_HOSTS", receiver.host.as_str())];
    let [mut primary, standby] = start_regions(folder.path(), &variables).await;
    let add = format!("monitors add old legacy_call --webhook http://{}/hook", receiver.host);
    ax(primary.api(), &add).await;
    let repo = import(primary.api(), folder.path(), "shop").await;
    receiver.is_down.store(true, Ordering::SeqCst);
    let undelivered = push(&repo, "cart.py", "legacy_call(1)\n").await;
    let failed = receiver.wait_for("/hook", &undelivered).await;
    wait_for_copy(standby.api()).await;

    primary.process().kill9().unwrap();
    let missed = push(&repo, "order.py", "legacy_call(2)\n").await;
    // By then, the queued event is overdue in the standby.
    let is_overdue = async || {
        let lag_ms = standby.api().status().await?["standby"]["lag_ms"].as_i64();
        lag_ms.filter(|lag_ms| *lag_ms > 17_000).context("the claim may not have expired")
    };
    receiver.is_down.store(false, Ordering::SeqCst);
    eventually(WITHIN, "the event is overdue", is_overdue).await.unwrap();
    assert!(receiver.all("/hook").iter().all(|request| !request.is_accepted));

    ax(standby.api(), "promote").await;
    let delivered = receiver.wait_for("/hook", &undelivered).await;
    assert_eq!(delivered.json()["event"], failed.json()["event"]);
    receiver.wait_for("/hook", &missed).await;
}
