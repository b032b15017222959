//! Tests of the compaction scheduler.

use super::*;
use crate::compaction::{entry, manifest};
use ax_model::{Epoch, OffsetRange};
use ax_store::{LocalSegmentSources, Store, StoreConfig};
use tempfile::TempDir;
use tokio::time::timeout;

/// Returns a scheduler over an empty store, so every job fails. The configuration supplies its
/// permits.
async fn scheduler() -> (Scheduler, IndexerConfig, TempDir) {
    let folder = tempfile::tempdir().unwrap();
    let store = Store::open(&StoreConfig::directory(folder.path().join("store"))).unwrap();
    let config = IndexerConfig::new(folder.path().join("scratch"));
    let of = manifest(Vec::new());
    let place = (of.generation, of.shard, Epoch(2));
    let sources = LocalSegmentSources::default();
    let scratch = Scratch::fresh(&config.scratch, place, &config.merge, sources).await;
    let store = store.shard(of.generation, of.shard);
    (Scheduler::new(store, &scratch.unwrap(), &config), config, folder)
}

fn unparsed(id: &str) -> SegmentEntry {
    SegmentEntry { num_unparsed: 1, unparsed_bytes: 1, ..entry(id, 1) }
}

/// A shard keeps its place in the parse queue while it does other work.
#[tokio::test]
async fn busy_shard_keeps_its_place_in_the_parse_queue() {
    let (mut scheduler, config, _folder) = scheduler().await;
    let manifest = manifest(vec![unparsed("a")]);
    let held = Arc::clone(&config.parsing).acquire_owned().await.unwrap();
    scheduler.start_due(&manifest);
    assert!(timeout(Duration::ZERO, scheduler.next()).await.is_err(), "it is not our turn");
    let mut other = Box::pin(Arc::clone(&config.parsing).acquire_owned());
    assert!(timeout(Duration::ZERO, &mut other).await.is_err(), "nor theirs");
    scheduler.start_due(&manifest); // a batch has come in between
    drop(held);
    assert!(timeout(Duration::ZERO, &mut other).await.is_err(), "we were here first");
    assert!(scheduler.next().await.unwrap().is_none() && scheduler.permit.is_some());
    scheduler.start_due(&self::manifest(vec![entry("a", 1)])); // parsed by now
    drop(other.await.unwrap());
    assert!(!scheduler.is_running() && scheduler.queued.is_none());
}

#[tokio::test]
async fn shard_with_nothing_to_parse_leaves_the_queue() {
    let (mut scheduler, config, _folder) = scheduler().await;
    let held = Arc::clone(&config.parsing).acquire_owned().await.unwrap();
    scheduler.start_due(&manifest(vec![unparsed("a")]));
    let waits = timeout(Duration::ZERO, scheduler.next()).await.is_err();
    assert!(waits && scheduler.queued.is_some());
    scheduler.start_due(&manifest(vec![entry("a", 1)]));
    drop(held);
    assert_eq!(config.parsing.available_permits(), 1);
}

/// A failed compaction does not stop the worker, and is not retried immediately.
#[tokio::test]
async fn work_that_fails_is_backed_off_and_other_work_begins() {
    let (mut scheduler, config, _folder) = scheduler().await;
    let manifest = manifest(vec![unparsed("a"), entry("b", 1), unparsed("c")]);
    for id in ["c", "a"] {
        let parts = [SegmentId(id.to_owned())];
        scheduler.start_due(&manifest);
        assert!(scheduler.next().await.unwrap().is_none() && scheduler.permit.is_some());
        scheduler.start_due(&manifest);
        assert_eq!(scheduler.parsing.running.as_ref().unwrap().parts, parts);
        assert!(scheduler.next().await.unwrap().is_none(), "it fails");
        let (now, backoff) = (Instant::now(), &mut scheduler.parsing.backoff);
        assert_eq!(backoff.add_failure(&parts, now), Duration::from_secs(2), "twice");
        (0..5).for_each(|_| _ = backoff.add_failure(&parts, now)); // longer than this test
    }
    scheduler.start_due(&manifest);
    assert!(!scheduler.is_running() && scheduler.queued.is_none(), "both wait");
    assert_eq!(config.parsing.available_permits(), 1);
    assert_eq!(scheduler.retry_at, scheduler.parsing.backoff.next_retry(Instant::now()));
    assert!(scheduler.retry_at.is_some());
    scheduler.retry_at = Some(Instant::now());
    assert!(scheduler.next().await.unwrap().is_none(), "it is time to look again");
}

#[tokio::test]
async fn a_shard_settles_once_it_has_been_quiet() {
    let (mut scheduler, config, _folder) = scheduler().await;
    scheduler.policy.expunge_percent = u64::MAX;
    let pass_time = |scheduler: &mut Scheduler| scheduler.quiet.as_mut().unwrap().1 -= QUIET;
    let mut entries = vec![entry("a", 20 << 20), entry("b", 20 << 20)];
    scheduler.start_due(&manifest(entries.clone()));
    pass_time(&mut scheduler);
    let (range, changed) = (OffsetRange { from: Offset(1), to: Offset(99) }, Instant::now());
    entries.push(SegmentEntry { range, ..entry("c", 1) });
    scheduler.start_due(&manifest(entries.clone()));
    assert!(!scheduler.is_running(), "a change restarts the wait");
    assert!(scheduler.retry_at.unwrap() >= changed + QUIET);
    pass_time(&mut scheduler);
    let held = Arc::clone(&config.parsing).acquire_owned().await.unwrap();
    scheduler.start_due(&manifest(entries.clone()));
    assert!(!scheduler.is_running() && scheduler.retry_at.is_some(), "one shard at a time");
    drop(held);
    scheduler.start_due(&manifest(entries.clone()));
    assert_eq!(scheduler.merging.running.as_ref().unwrap().parts, ids(&entries));
    assert!(scheduler.next().await.unwrap().is_none(), "it fails");
    scheduler.start_due(&manifest(entries));
    assert!(!scheduler.is_running() && scheduler.retry_at.is_some(), "it waits");
}

fn provisional(count: usize) -> Manifest {
    let one = |n: usize| SegmentEntry { is_provisional: true, ..unparsed(&n.to_string()) };
    manifest((0..count).map(one).collect())
}

#[tokio::test]
async fn provisional_segments_are_rewritten_together_when_the_import_ends() {
    let (mut scheduler, _config, _folder) = scheduler().await;
    let manifest = provisional(20);
    scheduler.start_due(&manifest);
    assert!(!scheduler.is_running() && scheduler.retry_at.is_some());
    scheduler.import.as_mut().unwrap().1 -= IMPORT_GAP;
    scheduler.start_due(&manifest);
    assert!(scheduler.next().await.unwrap().is_none() && scheduler.permit.is_some());
    scheduler.start_due(&manifest);
    assert_eq!(scheduler.parsing.running.as_ref().unwrap().parts, ids(&manifest.segments));
}

#[tokio::test]
async fn import_has_not_ended_while_its_records_arrive() {
    let (mut scheduler, _config, _folder) = scheduler().await;
    let manifest = provisional(20);
    scheduler.start_due(&manifest);
    scheduler.import.as_mut().unwrap().1 -= IMPORT_GAP;
    scheduler.extend_import(Instant::now());
    scheduler.start_due(&manifest);
    assert!(scheduler.queued.is_none() && scheduler.retry_at.is_some());
}

#[tokio::test]
async fn import_whose_rewrite_keeps_failing_is_reported_until_it_is_replaced() {
    let (mut scheduler, _config, _folder) = scheduler().await;
    let stuck = provisional(2);
    for _ in 0..7 {
        assert_eq!(scheduler.import_warning(&stuck), "");
        scheduler.parsing.backoff.add_failure(&ids(&stuck.segments), Instant::now());
    }
    assert!(scheduler.import_warning(&stuck).starts_with("shard 3 cannot finish an import"));
    assert_eq!(scheduler.import_warning(&manifest(vec![entry("rewritten", 1)])), "");
}

#[tokio::test]
async fn too_many_provisional_segments_are_merged_without_parsing() {
    let (mut scheduler, _config, _folder) = scheduler().await;
    scheduler.start_due(&provisional(800));
    assert!(scheduler.merging.running.is_none());
    scheduler.start_due(&provisional(801));
    assert!(scheduler.merging.running.is_some());
}

/// Segments remain eligible for merging after an attempt to expunge them has failed.
#[tokio::test]
async fn segment_is_merged_after_a_failed_expunge() {
    let (mut scheduler, _config, _folder) = scheduler().await;
    scheduler.policy =
        MergePolicy { fan_in: 3, floor_bytes: 10, max_bytes: 100, ..scheduler.policy };
    let range = OffsetRange { from: Offset(1), to: Offset(2) };
    let mut entries = vec![entry("a", 20), SegmentEntry { range, ..entry("b", 20) }];
    scheduler.start_due(&manifest(entries.clone()));
    assert_eq!(scheduler.expunging.running.as_ref().unwrap().parts, ids(&entries));
    assert!(scheduler.next().await.unwrap().is_none(), "it fails");
    scheduler.start_due(&manifest(entries.clone()));
    assert!(!scheduler.is_running() && scheduler.retry_at.is_some(), "it waits");
    entries.push(entry("c", 20));
    scheduler.start_due(&manifest(entries.clone()));
    assert_eq!(scheduler.merging.running.as_ref().unwrap().parts, ids(&entries));
    assert!(scheduler.expunging.running.is_none(), "one of the two at a time");
}

#[tokio::test]
async fn removal_during_a_pause_is_checked_when_the_pause_ends() {
    let (mut scheduler, _config, _folder) = scheduler().await;
    let large = SegmentEntry { num_docs: 100, expunged_to: Offset(2), ..entry("a", 20 << 20) };
    let with_removal = |to| {
        let range = OffsetRange { from: Offset(1), to: Offset(to) };
        manifest(vec![large.clone(), SegmentEntry { range, removed_to: range.to, ..entry("b", 1) }])
    };
    let in_an_hour = Instant::now() + Duration::from_secs(3_600);
    scheduler.removals.admit(&with_removal(2).segments, in_an_hour);
    scheduler.start_due(&with_removal(2));
    assert!(!scheduler.is_running() && scheduler.retry_at.is_none(), "it has been checked");
    scheduler.start_due(&with_removal(3));
    assert!(!scheduler.is_running() && scheduler.retry_at > Some(in_an_hour));
    scheduler.removals.admit(&with_removal(3).segments, scheduler.retry_at.unwrap());
    scheduler.start_due(&with_removal(3));
    assert_eq!(scheduler.expunging.running.as_ref().unwrap().parts, ids(&[large]));
}

#[tokio::test]
async fn segments_with_older_rules_are_parsed_one_at_a_time_after_unparsed_ones() {
    let outdated = |id| SegmentEntry { rules: 0, ..entry(id, 1) };
    for (entries, first) in [
        (vec![outdated("a"), unparsed("b"), outdated("c")], "b"),
        (vec![outdated("a"), entry("b", 1), outdated("c")], "c"),
    ] {
        let (mut scheduler, _config, _folder) = scheduler().await;
        let manifest = manifest(entries);
        scheduler.start_due(&manifest);
        assert!(scheduler.next().await.unwrap().is_none() && scheduler.permit.is_some());
        scheduler.start_due(&manifest);
        let parts = &scheduler.parsing.running.as_ref().unwrap().parts;
        assert_eq!(*parts, [SegmentId(first.to_owned())]);
    }
}
