//! The store on a disk that fails: it recovers by itself, and loses nothing that it acknowledged.

mod disk;

use super::*;
use crate::{Event, LeaseId};
use disk::FailingDisk;
use health::Health;
use log_file::{FILE_NAME, LogFile};
use std::collections::BTreeMap;
use tempfile::TempDir;

/// A store on a failing disk.
struct FaultyStore {
    store: EmbeddedStore,
    disk: FailingDisk,
    clock: Arc<ManualClock>,
    dir: TempDir,
}

async fn open(disk: FailingDisk) -> FaultyStore {
    let dir = tempfile::tempdir().unwrap();
    let clock = Arc::new(ManualClock::default());
    let config = EmbeddedConfig {
        clock: clock.clone(),
        tick: Duration::from_millis(5),
        snapshot_every: 10,
        ..EmbeddedConfig::new(dir.path())
    };
    let file = LogFile::mounted(dir.path(), disk.mount());
    let pauses = (Duration::from_millis(1), Duration::from_millis(4));
    let store = EmbeddedStore::open_on(config, Disk { file, pauses }).await.unwrap();
    FaultyStore { store, disk, clock, dir }
}

impl FaultyStore {
    async fn put(&self, key: &str, lease: Option<LeaseId>) -> Result<Revision, CoordinationError> {
        let value = vec![7; 3_000].into();
        match self.store.put(key, value, Expect::Any, lease).await? {
            CasOutcome::Done(revision) => Ok(revision),
            CasOutcome::Conflict(entry) => panic!("{entry:?} stands in the way of anything"),
        }
    }

    async fn recovered(&self) {
        self.store.driver.handle.recovered().await.unwrap();
    }

    async fn starts_recovering(&self) {
        let mut health = self.store.driver.handle.health.clone();
        health.wait_for(|health| matches!(health, Health::Recovering(_))).await.unwrap();
    }

    async fn has(&self, key: &str) -> bool {
        self.store.get(key).await.unwrap().is_some()
    }

    async fn is_gone(&self, key: &str) {
        while self.has(key).await {
            tokio::task::yield_now().await; // a tick of the store's own will do it
        }
    }
}

/// Writes under faults that begin after `after` steps, and repeats each write until it is acknowledged. False when
/// there was no fault.
async fn puts_survive_faults(after: u64, num_steps: u64) -> bool {
    let faulty = open(FailingDisk::default()).await;
    let mut watch = faulty.store.watch("", Revision(1)).await.unwrap();
    faulty.disk.fail(after, num_steps);
    let mut acknowledged = BTreeMap::new();
    let mut is_checked = false;
    for n in 0..24 {
        let key = format!("k{n:02}");
        let revision = loop {
            match faulty.put(&key, None).await {
                Ok(revision) => break revision,
                Err(error) => assert_eq!(error.code().as_str(), "AX-K001", "{error}"),
            }
            faulty.recovered().await;
        };
        acknowledged.insert(key, revision);
        if faulty.disk.has_failed() && !is_checked {
            survives_power_failure(&faulty).await; // before the log is written anew by a snapshot
            is_checked = true;
        }
    }
    let listing = loop {
        match faulty.store.list("k").await {
            Ok(listing) => break listing,
            Err(error) => assert!(error.is_retryable(), "{error}"), // the last snapshot failed
        }
        faulty.recovered().await;
    };
    for (entry, (key, revision)) in listing.entries.iter().zip(&acknowledged) {
        assert_eq!((&entry.key, entry.modified), (key, *revision), "after {after}");
    }
    assert_eq!(listing.entries.len(), acknowledged.len());

    let mut seen = 0;
    while seen < listing.revision.0 {
        for event in watch.next().await.unwrap() {
            seen += 1;
            assert_eq!(event.revision(), Revision(seen), "after {after}: every change, once");
            assert!(matches!(event, Event::Put(_)));
        }
    }
    survives_power_failure(&faulty).await;
    faulty.disk.has_failed()
}

/// Checks that the store's content is on the disk, and not only in the kernel's cache.
async fn survives_power_failure(faulty: &FaultyStore) {
    let Ok(listing) = faulty.store.list("k").await else { return }; // it fails just now
    let rebooted = open(faulty.disk.after_power_failure()).await;
    assert_eq!(rebooted.store.list("k").await.unwrap(), listing);
}

/// Each write, flush and change of length fails in its turn, alone or with those after it.
#[tokio::test]
async fn any_step_of_the_disk_may_fail_and_nothing_acknowledged_is_lost() {
    for (num_steps, stride) in [(1, 1), (6, 5)] {
        let mut after = 0;
        while puts_survive_faults(after, num_steps).await {
            after += stride;
        }
        println!("{num_steps} failures at any of {after} steps");
        assert!(after > 100, "a put takes several steps, and so does a snapshot");
    }
}

#[tokio::test]
async fn while_the_disk_is_full_callers_are_told_and_watches_wait() {
    let faulty = open(FailingDisk::default()).await;
    faulty.put("before", None).await.unwrap();
    let mut watch = faulty.store.watch("", Revision(1)).await.unwrap();
    assert_eq!(watch.next().await.unwrap().len(), 1);
    faulty.disk.fill();
    for _ in 0..20 {
        let refused = faulty.put("refused", None).await.unwrap_err();
        assert!(matches!(refused, CoordinationError::Unavailable(_)), "{refused}");
    }
    let unread = faulty.store.get("before").await.unwrap_err();
    assert!(unread.to_string().contains("trying to reopen the log"), "{unread}");
    let next = tokio::spawn(async move { watch.next().await });
    faulty.disk.heal();
    faulty.recovered().await;
    assert!(faulty.has("before").await);
    let revision = faulty.put("after", None).await.unwrap();
    let events = next.await.unwrap().unwrap();
    assert_eq!(events.first().unwrap().revision(), Revision(2), "of {revision:?}");
}

/// Time in which nobody could renew does not count, and a lease that had ended stays ended.
#[tokio::test]
async fn leases_lose_and_win_nothing_by_a_full_disk() {
    let faulty = open(FailingDisk::default()).await;
    let seconds = Duration::from_secs;
    let long = faulty.store.grant(seconds(10)).await.unwrap();
    let short = faulty.store.grant(seconds(5)).await.unwrap();
    faulty.put("long", Some(long)).await.unwrap();
    faulty.put("short", Some(short)).await.unwrap();
    faulty.clock.advance(seconds(4));
    faulty.store.renew(long).await.unwrap();
    faulty.disk.fill();
    faulty.put("refused", None).await.unwrap_err();
    faulty.clock.advance(seconds(30));
    faulty.disk.heal();
    faulty.recovered().await;
    assert!(faulty.has("short").await, "one second is left of it");
    faulty.clock.advance(Duration::from_millis(999));
    assert!(faulty.has("short").await);

    faulty.disk.fill();
    faulty.clock.advance(Duration::from_millis(1));
    faulty.starts_recovering().await; // its end could not be written
    faulty.disk.heal();
    faulty.recovered().await;
    let gone = faulty.store.renew(short).await;
    assert!(matches!(gone, Err(CoordinationError::LeaseGone(_))), "{gone:?}");
    faulty.is_gone("short").await;
    assert!(faulty.has("long").await);
    faulty.clock.advance(seconds(9));
    faulty.is_gone("long").await;
}

#[tokio::test]
async fn a_log_that_is_gone_does_not_come_back_empty() {
    let faulty = open(FailingDisk::default()).await;
    faulty.put("k", None).await.unwrap();
    faulty.disk.fill();
    faulty.put("refused", None).await.unwrap_err();
    std::fs::remove_file(faulty.dir.path().join(FILE_NAME)).unwrap();
    faulty.disk.heal();
    let ended = faulty.store.driver.handle.recovered().await;
    assert!(matches!(ended, Err(CoordinationError::Broken(_))), "{ended:?}");
    let broken = faulty.store.get("k").await.unwrap_err();
    assert!(broken.to_string().contains("removed or replaced"), "{broken}");
}

#[tokio::test]
async fn a_store_in_trouble_can_be_closed() {
    let faulty = open(FailingDisk::default()).await;
    faulty.disk.fill();
    faulty.put("refused", None).await.unwrap_err();
    let mut watch = faulty.store.watch("", Revision(1)).await.unwrap();
    let (ended, ()) = tokio::join!(watch.next(), faulty.store.close());
    assert!(matches!(ended, Err(CoordinationError::Unavailable(_))), "{ended:?}");
}
