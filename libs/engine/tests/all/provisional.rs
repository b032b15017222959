//! Merges of provisional segments.

use crate::common::{build, doc, key, lines, options, search};
use ax_engine::{BuiltSegment, Segment, Snapshot, merge, merge_provisional};

fn open(segments: &[&BuiltSegment]) -> Snapshot {
    Snapshot::new(segments.iter().map(|it| Segment::open(&it.path).unwrap()).collect()).unwrap()
}

#[test]
fn imported_documents_stay_provisional_until_an_ordinary_merge() {
    let folder = tempfile::tempdir().unwrap();
    let folder = folder.path();
    let file = |name: &str| vec![doc(format!("fn {name}() {{}}"), &["main"])];
    let imported = build(folder, "i", |builder| {
        builder.put_provisional(&key("r", "a.rs"), file("imported")).unwrap();
    });
    let pushed = build(folder, "p", |it| it.put(&key("r", "b.rs"), file("pushed")).unwrap());
    let both = open(&[&imported, &pushed]);
    let rewrite = |range, id: &str| {
        merge_provisional(&both, range, options(folder, id), &folder.join(id)).unwrap()
    };
    assert!(!rewrite(1..2, "alone").entry.is_provisional, "a push keeps its word statistics");
    let merged = rewrite(0..2, "merged");
    assert!(merged.entry.is_provisional);
    assert_eq!(merged.entry.num_unparsed, 1);
    let merged = open(&[&merged]);
    assert_eq!(lines(&search(&merged, "imported")), ["a.rs:1:fn imported() {}"]);
    let complete = merge(&merged, 0..1, options(folder, "c"), &folder.join("c")).unwrap();
    assert!(!complete.entry.is_provisional);
    assert_eq!(complete.entry.num_unparsed, 0);
}
