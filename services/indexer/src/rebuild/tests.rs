use super::*;
use ax_model::{
    ContentHash, Epoch, Generation, ManifestVersion, Offset, OffsetRange, Rebuild, SegmentId,
    ShardId,
};

fn at(position: u64) -> OffsetRange {
    OffsetRange::empty_at(Offset(position))
}

fn manifest(rebuilt: u64, rebuild: Option<Rebuild>) -> Manifest {
    Manifest {
        shard: ShardId(0),
        generation: Generation(1),
        version: ManifestVersion(7),
        epoch: Epoch(2),
        writer: "w".into(),
        previous: ContentHash::default(),
        log_id: "log".into(),
        applied: at(100),
        segments: Vec::new(),
        committed_at_ms: 5,
        created_at_ms: 1_000,
        rebuilt: RebuildNumber(rebuilt),
        complete_at_ms: 50,
        leader_epoch: Some(3),
        resumptions: 0,
        rebuild,
    }
}

fn under_way(number: u64, position: u64, target: u64) -> Option<Rebuild> {
    Some(Rebuild {
        number: RebuildNumber(number),
        log_id: "log".into(),
        applied: at(position),
        target: Offset(target),
        segments: Vec::new(),
        committed_at_ms: 0,
        complete_at_ms: 60,
        leader_epoch: None,
        began_at_ms: 60,
        reason: String::new(),
    })
}

fn segment() -> SegmentEntry {
    SegmentEntry::new(SegmentId("s".into()), at(100))
}

fn serving(manifest: Manifest) -> Manifest {
    Manifest { segments: vec![segment()], ..manifest }
}

fn forgotten() -> LogError {
    LogError::Forgotten { partition: ShardId(0), position: Offset(100), upto: Offset(110) }
}

fn recreated() -> LogError {
    let (expected, found) = ("log".into(), "new".into());
    LogError::Recreated { expected, found, position: Offset(100) }
}

#[track_caller]
fn check(manifest: &Manifest, wanted: u64, resumed: Result<(), LogError>, expected: &str) {
    check_after(Some(0), manifest, wanted, resumed, expected);
}

/// Checks the decision after the shard has reported a loss while the request `before_loss` was
/// pending.
#[track_caller]
fn check_after(
    before_loss: Option<u64>,
    manifest: &Manifest,
    wanted: u64,
    resumed: Result<(), LogError>,
    expected: &str,
) {
    let resumed = resumed.as_ref().copied();
    let before_loss = before_loss.map(RebuildNumber);
    let decision = match decide(manifest, RebuildNumber(wanted), before_loss, resumed) {
        Decision::Begin { number, .. } => format!("begin {number}"),
        Decision::BeginRefilled { number, log_id, needed: Needed::Everything } => {
            format!("begin {number} once {log_id} is filled")
        }
        Decision::BeginRefilled { number, .. } => format!("begin {number} once it lacks nothing"),
        Decision::BeginRequested { number } => format!("begin {number}, or read on"),
        Decision::Activate => "activate".into(),
        Decision::Resume { at } => format!("resume {at}"),
        Decision::Read => "read".into(),
    };
    assert_eq!(decision, expected);
}

#[test]
fn healthy_shard_continues_reading() {
    check(&manifest(0, None), 0, Ok(()), "read");
    check(&manifest(3, None), 3, Ok(()), "read"); // the request is fulfilled
    check(&manifest(3, None), 2, Ok(()), "read");
    check(&manifest(0, under_way(1, 5, 20)), 1, Ok(()), "read"); // the request is under way
}

#[test]
fn request_starts_one_rebuild_in_any_stream_state() {
    check(&manifest(0, None), 1, Ok(()), "begin 1");
    check(&manifest(0, None), 1, Err(recreated()), "begin 1");
    check(&manifest(4, None), 9, Err(forgotten()), "begin 9");
    check(&manifest(4, under_way(5, 1, 2)), 6, Ok(()), "begin 6");
    check(&manifest(4, under_way(5, 2, 2)), 6, Ok(()), "begin 6");
}

/// A rebuild does not silently drop the documents of a repository whose source can no longer be
/// read.
#[test]
fn rebuild_drops_no_unrecoverable_documents_without_consent() {
    let (idle, under_way) = (serving(manifest(0, None)), serving(manifest(4, under_way(5, 2, 2))));
    let end = Offset(7);
    let cut = LogError::Truncated { partition: ShardId(0), position: Offset(100), end };
    check(&idle, 1, Ok(()), "begin 1, or read on");
    check(&idle, 1, Err(cut), "begin 1, or read on");
    check(&under_way, 6, Ok(()), "begin 6, or read on");
    check(&idle, 0, Err(forgotten()), "begin 1 once it lacks nothing");
    check(&idle, 1, Err(forgotten()), "begin 1"); // the loss has been reported
    for (before_loss, wanted) in [(None, 1), (Some(1), 1)] {
        let expected = "begin 1 once new is filled";
        check_after(before_loss, &idle, wanted, Err(recreated()), expected);
    }
    check_after(Some(1), &idle, 2, Err(recreated()), "begin 2");
}

#[test]
fn rebuild_is_activated_at_its_target() {
    check(&manifest(0, under_way(1, 20, 20)), 0, Ok(()), "activate");
    check(&manifest(0, under_way(1, 0, 0)), 1, Ok(()), "activate");
    let away = LogError::Unavailable("away".into());
    check(&manifest(0, under_way(1, 21, 20)), 1, Err(away), "activate");
}

/// A rebuild restarts if the changes after its target cannot be read, because it could never be
/// activated.
#[test]
fn rebuild_restarts_if_changes_after_its_target_are_unreadable() {
    let past = serving(manifest(0, under_way(1, 21, 20)));
    let cut = LogError::Truncated { partition: ShardId(0), position: Offset(21), end: Offset(20) };
    check(&past, 1, Err(cut), "begin 2 once log is filled");
    check(&manifest(0, under_way(1, 21, 20)), 1, Err(forgotten()), "begin 2");
}

#[test]
fn compacted_deletions_start_or_restart_a_rebuild() {
    check(&manifest(0, None), 0, Err(forgotten()), "begin 1");
    check(&manifest(4, None), 2, Err(forgotten()), "begin 5");
    check(&manifest(4, under_way(7, 5, 20)), 7, Err(forgotten()), "begin 8");
}

#[test]
fn unreadable_or_unavailable_stream_starts_no_rebuild() {
    let reason = "no permission".to_owned();
    let unreadable = LogError::Unreadable { partition: ShardId(0), position: Offset(100), reason };
    for error in [unreadable, LogError::Unavailable("away".into())] {
        check(&manifest(0, None), 0, Err(error.clone()), "read"); // and opening it fails
        check(&manifest(0, under_way(1, 5, 20)), 1, Err(error), "read");
    }
}

#[test]
fn lost_records_cause_a_resume_or_a_rebuild() {
    let (partition, position) = (ShardId(0), Offset(100));
    let cut = LogError::Truncated { partition, position, end: Offset(7) };
    let range = |start, end| LogError::OutOfRange {
        partition,
        position,
        start: Offset(start),
        end: Offset(end),
    };
    for (error, alone, rebuilding) in [
        (cut, "resume 7", "begin 2 once log is filled"),
        (range(200, 300), "resume 200", "begin 2 once log is filled"),
        // The truncation point is unknown.
        (range(0, 50), "begin 1 once log is filled", "begin 2 once log is filled"),
    ] {
        check(&serving(manifest(0, None)), 0, Err(error.clone()), alone);
        check(&serving(manifest(0, under_way(1, 5, 20))), 1, Err(error.clone()), rebuilding);
        check(&manifest(0, under_way(1, 5, 20)), 1, Err(error), "begin 2"); // nothing to lose
    }
}

#[test]
fn a_stream_created_again_must_hold_everything_that_is_served() {
    let under_way = serving(manifest(0, under_way(1, 5, 20)));
    check(&serving(manifest(0, None)), 0, Err(recreated()), "begin 1 once new is filled");
    check(&under_way, 1, Err(recreated()), "begin 2 once new is filled");
    check(&serving(manifest(0, None)), 1, Err(recreated()), "begin 1");
    check(&manifest(0, None), 0, Err(recreated()), "begin 1"); // nothing to lose
}

fn folded(from: u64, to: u64, appended_at_ms: i64) -> Folded {
    Folded {
        ops: Vec::new(),
        poison: Vec::new(),
        range: OffsetRange { from: Offset(from), to: Offset(to) },
        committed_at_ms: 9,
        emitted_at_ms: 0,
        appended_at_ms,
        num_records: 0,
        causes: Default::default(),
    }
}

#[test]
fn while_rebuilding_only_the_rebuild_grows() {
    let opened = Opened { log_id: "log".into(), at_ms: 70, leader_epoch: Some(5) };
    let before = manifest(0, under_way(1, 5, 20));
    let mut next = before.clone();
    add(&mut next, &opened, &folded(5, 8, 80), std::iter::empty());
    let rebuild = next.rebuild.take().unwrap();
    assert_eq!((rebuild.position(), rebuild.committed_at_ms), (Offset(8), 9));
    assert_eq!((rebuild.complete_at_ms, rebuild.leader_epoch), (80, Some(5)));
    assert_eq!(Manifest { rebuild: before.rebuild.clone(), ..next }, before);
}

#[test]
fn completeness_time_is_monotonic_and_never_in_the_future() {
    let opened = Opened { log_id: "log".into(), at_ms: 70, leader_epoch: Some(5) };
    let check = |log_id: &str, appended_at_ms, expected| {
        let mut next = Manifest { log_id: log_id.into(), ..manifest(0, None) };
        add(&mut next, &opened, &folded(100, 101, appended_at_ms), std::iter::empty());
        assert_eq!((next.complete_at_ms, next.log_id.as_str()), (expected, "log"));
        assert_eq!(next.leader_epoch, Some(5));
    };
    check("log", 40, 50); // a record older than what is known
    check("log", 90, 90);
    check("log", 2_000, 1_000); // a clock ahead of ours
    check("", 40, 70); // the first reading was complete when it began
}
