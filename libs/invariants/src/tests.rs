use crate::{Invariant::*, *};
use ax_model::{
    ContentHash, Epoch, Generation, Manifest, ManifestVersion, Offset, OffsetRange, RebuildNumber,
    SegmentEntry, SegmentId, ShardId, Sharding,
};

fn broken<T>(checked: Result<T, Violation>) -> Option<Invariant> {
    checked.err().map(|violation| violation.invariant)
}

#[test]
fn the_architecture_has_the_same_table() {
    let page = concat!(env!("CARGO_MANIFEST_DIR"), "/../../ARCHITECTURE.md");
    let row = |it: &Invariant| format!("| {} | {} |\n", it.name(), it.text());
    let rows: String = Invariant::ALL.iter().map(row).collect();
    let page = std::fs::read_to_string(page).unwrap() + "\n";
    assert!(page.contains(&format!("-|\n{rows}\n")), "{rows}");
}

#[test]
fn an_answer_covers_each_shard_once_or_says_why_not() {
    let check = |token: &str, change: fn(&mut Coverage)| {
        let part =
            |shard| Part { shard, generation: Some(1), manifest_version: 1, epoch: 1, position: 5 };
        let (version, shards) = ("g1.0:5,1:5".to_owned(), vec![part(0), part(1)]);
        let missing = vec![Gap { shard: 1, code: "AX-S001".to_owned() }];
        let mut coverage = Coverage { partial: false, version, shards, missing };
        change(&mut coverage);
        broken(coverage.check(Sharding::first(2), token.parse().ok().as_ref()))
    };
    assert_eq!(check("g1.1:5", |_| {}), None);
    assert_eq!(check("g1.1:6", |_| {}), Some(I6));
    assert_eq!(check("g2.3:6", |_| {}), Some(I6));
    assert_eq!(check("", |it| it.version.clear()), Some(I6));
    assert_eq!(check("", |it| it.shards[1].shard = 0), Some(I7));
    assert_eq!(check("", |it| it.shards.truncate(1)), Some(I8));
    assert_eq!(check("", |it| it.partial = it.shards.pop().is_some()), None);
    assert_eq!(check("", |it| it.shards[1].generation = Some(2)), Some(I13));
    assert_eq!(check("", |it| it.shards[1].shard = 2), Some(I13));
}

#[test]
fn manifests_keep_their_writer_and_leave_no_gap() {
    let check = |version, change: fn(&mut Manifest)| {
        let mut later = manifest(version);
        change(&mut later);
        broken(check_order(&manifest(1), &later))
    };
    assert_eq!(check(2, |_| {}), None);
    assert_eq!(check(9, |_| {}), None);
    assert_eq!(check(9, |it| it.epoch.0 -= 1), Some(I4));
    assert_eq!(check(2, |it| it.writer.push('b')), Some(I4));
    assert_eq!(check(2, |it| it.applied.from.0 += 1), Some(I3));
    assert_eq!(check(2, |it| (it.applied.from.0, it.resumptions) = (0, 1)), None);
    assert_eq!(check(2, |it| it.rebuilt.0 += 1), Some(I2));
}

#[test]
fn files_are_those_that_were_pushed_and_each_is_there_once() {
    let file = ("repo", "path", "blob");
    let (one, none) = (distinct_files([file]).unwrap(), Files::new());
    assert_eq!(broken(distinct_files([file, file])), Some(I7));
    assert_eq!(broken(check_pushed("node", &one, &one)), None);
    assert_eq!(broken(check_pushed("node", &none, &one)), Some(I1));
    assert_eq!(broken(Model::default().check("node", &one, |_| true)), Some(I2));
}

#[test]
fn the_store_holds_what_is_published_read_or_retained() {
    let segments = vec![SegmentEntry::new(SegmentId("a".into()), OffsetRange::default())];
    let (old, new) =
        (Manifest { segments, ..manifest(1) }, Manifest { created_at_ms: 50, ..manifest(2) });
    for (is_stored, expected) in [(true, [None; 3]), (false, [I5, I10, I11].map(Some))] {
        let has = |_: &SegmentEntry| is_stored;
        let found = [
            check_published(&old, has),
            check_kept(&old, has),
            check_retained((&old, &new), 49, has),
        ];
        assert_eq!(found.map(broken), expected);
    }
    assert_eq!(broken(check_retained((&old, &new), 50, |_| false)), None);
    let [first, second] =
        [(&old, 5), (&new, 55)].map(|(manifest, at_ms)| Arrival { manifest, at_ms });
    assert_eq!([64, 65].map(|now| broken(check_boundary(second, now, 10))), [Some(I10), None]);
    let at = |ms| broken(check_restored(&old, [(first, Some(second))].into_iter(), &(ms..=ms)));
    assert_eq!([-1, 0, 55, 56].map(at), [Some(I11), None, None, Some(I11)]);
}

#[test]
fn only_the_leader_assigns_and_shards_end_up_owned_and_caught_up() {
    assert_eq!(
        [Some(3), Some(4), None].map(|it| broken(check_term("k", 3, it))),
        [None, Some(I12), Some(I12)]
    );
    assert_eq!(
        [Some("a"), Some("b"), None].map(|it| broken(check_owned(0, "a", it))),
        [None, Some(I14), Some(I14)]
    );
    let at = |position: Option<u64>| broken(check_caught_up(0, position.map(Offset), Offset(9)));
    assert_eq!([Some(9), Some(8), None].map(at), [None, Some(I14), Some(I14)]);
}

fn manifest(version: u64) -> Manifest {
    Manifest {
        shard: ShardId(0),
        generation: Generation::FIRST,
        version: ManifestVersion(version),
        epoch: Epoch(2),
        writer: "a".to_owned(),
        previous: ContentHash::default(),
        log_id: String::new(),
        applied: OffsetRange { from: Offset(version), to: Offset(version + 1) },
        segments: Vec::new(),
        committed_at_ms: 0,
        created_at_ms: 0,
        rebuilt: RebuildNumber(0),
        complete_at_ms: 0,
        leader_epoch: None,
        resumptions: 0,
        rebuild: None,
    }
}
