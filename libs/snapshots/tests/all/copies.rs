//! Copies in another store, and restores from there.

use crate::support::{Bucket, create, run};
use ax_cluster::{
    Shape,
    jobs::{CreateSnapshot, Job, NamedSnapshot, Restore, job::Task},
    replication::read_all,
};
use ax_model::Code;
use ax_snapshots::{Progress, named};
use ax_store::{
    Snapshot,
    faults::{Fault, Op, Rule},
};
use object_store::ObjectStoreExt;
use std::collections::BTreeSet;

#[tokio::test]
async fn a_copy_or_restore_that_dies_at_any_call_shows_nothing_and_goes_on() {
    for call in 0.. {
        let (home, backup, new) = (Bucket::formed().await, Bucket::empty(), Bucket::empty());
        home.publish(10).await;
        let then = home.publish(20).await;
        backup.faults.inject(Rule::nth(call, Fault::DieAfter));
        let copied = run(&home.backups(&backup), 1, create("a", "there")).await;
        assert!(named(&backup.store, "a").await.is_err() || backup.has_all_of(&then).await);
        backup.faults.heal();
        home.publish(30).await;
        run(&home.backups(&backup), 1, create("a", "there")).await.unwrap();

        let wanted = Restore { name: "a".into(), ..Restore::default() };
        let restore =
            async || backup.backups(&new).restore_into(&wanted, "new", &Progress::default()).await;
        new.faults.inject(Rule::nth(call, Fault::DieAfter));
        let restored = restore().await;
        new.faults.heal();
        if read_all::<Shape>(&new.store, u64::MAX).await.unwrap().is_empty() {
            restore().await.unwrap();
        }
        assert_eq!(new.shard().head().await.unwrap().unwrap().manifest.segments, then.segments);
        assert!(new.has_all_of(&then).await);
        assert_eq!(restore().await.unwrap_err().code, Code::RestoreRefused);
        if copied.is_ok() && restored.is_ok() {
            return assert!(call > 10);
        }
    }
}

#[tokio::test]
async fn progress_counts_the_bytes_that_are_copied() {
    let (mut stopped_at, mut total) = (BTreeSet::new(), 0);
    for call in 0.. {
        let (home, backup) = (Bucket::formed().await, Bucket::empty());
        home.publish(1000).await;
        let segments = home.publish(2_000_000).await.segments;
        total = total.max(segments.iter().map(|it| it.stored_bytes()).sum());
        backup.faults.inject(Rule::nth(call, Fault::DieAfter));
        let job = Job { id: "1".into(), task: Some(create("a", "there")), ..Job::default() };
        let progress = Progress::default();
        if home.backups(&backup).run(&job, &progress).await.is_ok() {
            assert_eq!(progress.bytes(), (total, total));
            break;
        }
        stopped_at.insert(progress.bytes());
    }
    assert!(
        stopped_at.iter().any(|(done, all)| 0 < *done && done < all && *all == total),
        "{stopped_at:?}"
    );
}

#[tokio::test]
async fn each_segment_is_copied_once_and_goes_with_its_last_snapshot() {
    let (home, backup) = (Bucket::formed().await, Bucket::empty());
    for job in 1..=6 {
        home.publish(job * 10).await;
        run(&home.backups(&backup), job, create(if job == 1 { "mine" } else { "" }, "there"))
            .await
            .unwrap();
    }
    assert_eq!(backup.faults.counts().of(Op::Replace), 6);
    for bucket in [&home, &backup] {
        assert_eq!(names(bucket).await, ["1970-01-01T00-00-05Z", "1970-01-01T00-00-06Z", "mine"]);
    }
    assert_eq!(backup.count("segments").await, 1 + 3);
    let again = run(&home.backups(&backup), 7, create("mine", "")).await;
    assert_eq!(again.unwrap_err().code, Code::SnapshotExists);
}

#[tokio::test]
async fn resuming_a_copy_is_suggested_unless_the_backup_has_another_snapshot_of_that_name() {
    let (lost, home) = (Bucket::formed().await, Bucket::formed().await);
    let backup = Bucket::empty();
    run(&lost.backups(&backup), 1, create("a", "there")).await.unwrap();
    let conflict = run(&home.backups(&backup), 2, create("a", "there")).await.unwrap_err();
    assert_eq!(conflict.code, Code::SnapshotExists);
    assert!(conflict.hint.ends_with("create one with another name"), "{}", conflict.hint);

    let broken = Bucket::empty();
    broken.faults.inject(Rule::nth(0, Fault::DieAfter));
    let outage = run(&home.backups(&broken), 3, create("b", "there")).await.unwrap_err();
    assert!(outage.hint.contains("`ax snapshot copy b --to there`"), "{}", outage.hint);
}

#[tokio::test]
async fn only_old_ones_of_this_cluster_expire_by_age() {
    let home = Bucket::formed().await;
    let backups = home.backups(&home);
    run(&backups, 1, create("mine", "")).await.unwrap();
    let now = named(&home.store, "mine").await.unwrap();
    for (name, hours, cluster) in [("young", 1, "c"), ("old", 3, "c"), ("foreign", 3, "d")] {
        let (name, cluster, at_ms) = (name.into(), cluster.into(), now.at_ms - hours * 3_600_000);
        home.store
            .snapshots()
            .create(&Snapshot { name, cluster, at_ms, is_automatic: true, ..now.clone() })
            .await
            .unwrap();
    }
    run(
        &backups,
        2,
        Task::CreateSnapshot(CreateSnapshot { keep_seconds: 7200, ..Default::default() }),
    )
    .await
    .unwrap();
    assert_eq!(names(&home).await, ["1970-01-01T00-00-02Z", "foreign", "mine", "young"]);
}

#[tokio::test]
async fn a_right_checksum_is_not_enough_for_verify() {
    let home = Bucket::formed().await;
    let no_segment = home.publish(10).await.segments.remove(0);
    run(&home.backups(&home), 1, create("a", "")).await.unwrap();
    let verify = Task::VerifySnapshot(NamedSnapshot { name: "a".into() });
    let fault = run(&home.backups(&home), 2, verify).await.unwrap_err();
    assert!(
        fault.message.starts_with("1 of 1") && fault.message.contains(&no_segment.id.0),
        "{fault}"
    );
}

async fn names(bucket: &Bucket) -> Vec<String> {
    let mut names: Vec<_> =
        bucket.store.snapshots().list().await.unwrap().0.iter().map(|it| it.name.clone()).collect();
    names.sort();
    names
}

#[tokio::test]
async fn an_index_that_lacks_a_segment_or_a_shard_gives_no_snapshot() {
    let home = Bucket::formed().await;
    let lost = home.publish(10).await.segments.remove(0);
    home.shard().remove_unpublished(&lost.id).await.unwrap();
    let take = async || run(&home.backups(&home), 1, create("", "")).await.unwrap_err().code;
    assert_eq!(take().await, Code::SegmentCorrupt);
    for version in [1, 2] {
        home.objects.delete(&format!("g1/s00000/manifests/{version:020}.pb").into()).await.unwrap();
    }
    assert_eq!(take().await, Code::NotReady);
    assert!(names(&home).await.is_empty());
}
