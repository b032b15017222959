//! What the collector leaves (I10), what can be restored of that (I11), and that the rest goes.

use crate::support::{Bucket, create, delete, keep_one, publish_to, run};
use ax_model::{Code, Generation, ShardId};
use ax_snapshots::{at_time, named};
use ax_store::{
    Pins,
    faults::{Fault, Op, Rule},
};
use futures::FutureExt;
use object_store::ObjectStoreExt;
use std::time::Duration;

#[tokio::test]
async fn every_moment_within_the_retention_comes_back_wherever_the_collector_dies() {
    let (bucket, mut model) = (Bucket::formed().await, Vec::new());
    for step in 1..=90 {
        let now = i64::from(step) * 10;
        model.push(bucket.publish(now).await);
        if step % 3 == 0 {
            bucket.faults.inject(Rule::nth(step * 7 % 41, Fault::DieAfter));
            let _ = bucket.collector(100).run(&Pins::default(), now).await;
            bucket.faults.heal();
        }
        for then in model.iter().rev().take(11) {
            for at in [then.created_at_ms, then.created_at_ms + 9] {
                assert_eq!(
                    at_time(&bucket.store, at).await.unwrap().manifests,
                    std::slice::from_ref(then)
                );
            }
            assert!(bucket.has_all_of(then).await);
        }
    }
    bucket.collect(100, 1000).await;
    assert_eq!(at_time(&bucket.store, 899).await.unwrap_err().code, Code::UnknownSnapshot);
    assert_eq!((bucket.count("segments").await, bucket.count("archive").await), (2, 0));
}

#[tokio::test]
async fn a_snapshot_keeps_its_segments_until_it_is_deleted() {
    for (retention, is_dropped) in [(0, false), (50, false), (0, true), (50, true)] {
        let bucket = Bucket::formed().await;
        let (backups, mut collector) = (bucket.backups(&bucket), bucket.collector(retention));
        let then = bucket.publish(10).await;
        run(&backups, 1, create("a", "")).await.unwrap();
        for now in (20..200).step_by(10) {
            bucket.publish(now).await;
            collector.run(&Pins::default(), now).await.unwrap();
        }
        if is_dropped {
            collector.set_dropped();
            collector.run(&Pins::default(), 200).await.unwrap();
            assert!(bucket.shard().head().await.is_err(), "it must not look empty");
            assert_eq!(at_time(&bucket.store, 195).await.is_ok(), retention > 0);
        }
        let served = if is_dropped { 0 } else { 2 };
        collector.run(&Pins::default(), 1000).await.unwrap();
        assert!(bucket.has_all_of(&then).await);
        assert_eq!(bucket.count("segments").await, served + 1);
        run(&backups, 2, delete("a")).await.unwrap();
        collector.run(&Pins::default(), 1000).await.unwrap();
        assert_eq!((bucket.count("segments").await, bucket.count("archive").await), (served, 0));
    }
}

#[tokio::test]
async fn a_snapshot_that_the_collector_overtakes_is_taken_again() {
    let bucket = Bucket::formed().await;
    bucket.publish(10).await;
    bucket.faults.inject(Rule::next(
        Op::Create,
        "snapshots/",
        Fault::Slow(Duration::from_millis(200)),
    ));
    let backups = bucket.backups(&bucket);
    let mut taking = Box::pin(run(&backups, 1, create("a", "")));
    // It stands before its write for as long as nobody polls it.
    while bucket.faults.counts().of(Op::Create) == 0 {
        assert!((&mut taking).now_or_never().is_none());
        tokio::task::yield_now().await;
    }
    bucket.publish(20).await;
    let newest = bucket.publish(30).await;
    bucket.collect(0, 40).await;
    taking.await.unwrap();
    assert_eq!(named(&bucket.store, "a").await.unwrap().manifests, [newest]);
}

#[tokio::test]
async fn a_damaged_snapshot_stops_the_collector_until_it_is_deleted() {
    let bucket = Bucket::formed().await;
    for now in [10, 20, 30] {
        bucket.publish(now).await;
    }
    bucket.objects.put(&"snapshots/a.pb".into(), "AXSN".into()).await.unwrap();
    assert!(bucket.collector(0).run(&Pins::default(), 40).await.is_err());
    assert_eq!(bucket.count("segments").await, 3);
    run(&bucket.backups(&bucket), 1, delete("a")).await.unwrap();
    bucket.collect(0, 40).await;
    assert_eq!(bucket.count("segments").await, 2);
}

#[tokio::test]
async fn a_moment_before_the_damage_comes_back() {
    let bucket = Bucket::formed().await;
    let then = bucket.publish(10).await;
    let path = format!("g1/s00000/manifests/{:020}.pb", bucket.publish(20).await.version.0);
    bucket.objects.put(&path.into(), "AXMF".into()).await.unwrap();
    assert_eq!(at_time(&bucket.store, 15).await.unwrap().manifests, [then]);
}

#[tokio::test]
async fn import_steps_of_any_size_are_not_restore_points() {
    for num_bytes in [1, 16 << 20] {
        check_import_leaves_a_gap(num_bytes).await;
    }
}

async fn check_import_leaves_a_gap(num_bytes: usize) {
    let bucket = Bucket::formed().await;
    let before = bucket.publish(10_000).await;
    let step = bucket.publish_import_step(20_000, num_bytes).await;
    bucket.publish(30_000).await; // still contains the provisional segment
    let after = bucket.publish(40_000).await;
    bucket.publish(50_000).await;
    bucket.collect(3_600_000, 60_000).await;
    assert!(!bucket.has_all_of(&step).await, "the provisional segment is deleted");
    for (at_ms, wanted) in [(19_999, before), (40_000, after)] {
        assert!(bucket.has_all_of(&wanted).await);
        assert_eq!(at_time(&bucket.store, at_ms).await.unwrap().manifests, [wanted]);
    }
    let refused = at_time(&bucket.store, 35_000).await.unwrap_err();
    assert_eq!(refused.code, Code::UnknownSnapshot);
    assert!(refused.hint.ends_with("00:00:19Z and 1970-01-01T00:00:40Z"), "{refused:?}");
}

#[tokio::test]
async fn suggested_times_avoid_the_overlapping_gaps_of_all_shards() {
    let bucket = Bucket::with_shards(2).await;
    for (shard, from_ms, until_ms) in [(0, 20_500, 40_000), (1, 35_000, 60_500)] {
        let shard = bucket.store.shard(Generation::FIRST, ShardId(shard));
        publish_to(&shard, from_ms, "x", true).await;
        publish_to(&shard, from_ms + 1, "still has the provisional segment", false).await;
        publish_to(&shard, until_ms, "complete", false).await;
        publish_to(&shard, 90_000, "later", false).await;
        shard.collect(&keep_one(3_600_000), &Pins::default(), 100_000).await.unwrap();
    }
    for at_ms in [25_000, 55_000] {
        let refused = at_time(&bucket.store, at_ms).await.unwrap_err();
        assert!(refused.hint.ends_with("00:00:20Z and 1970-01-01T00:01:01Z"), "{refused:?}");
    }
    for at_ms in [20_000, 61_000] {
        at_time(&bucket.store, at_ms).await.unwrap();
    }
}
