//! What analysers say is found, survives merges, and is made anew only where another analyser concerns it.

use crate::common::{build, doc, key, options, search, search_with};
use ax_engine::{
    AnalysedFile, Analyser, Analysers, BuiltSegment, GroupBy, KnownSegment, SearchOptions, Segment,
    Snapshot, merge_with_reuse,
};
use ax_model::SegmentEntry;
use ax_proto::manifest::{Finding, FoundDefinition};
use std::{
    collections::BTreeSet,
    path::Path,
    sync::{Arc, Mutex},
    time::{Duration, Instant},
};

const FILES: [(&str, &str); 3] =
    [("a.rs", "fn one() {} // rule\n"), ("b.txt", "rule\n"), ("c.txt", "other\n")];

/// Tags the files of an ending with its id, and defines `rule` and what the parser has.
struct Tagger {
    id: &'static str,
    ending: &'static str,
    seen: Mutex<Vec<String>>,
}

impl Analyser for Tagger {
    fn id(&self) -> &str {
        self.id
    }

    fn concerns(&self, path: &str) -> bool {
        path.ends_with(self.ending)
    }

    fn is_ready(&self) -> bool {
        self.id != "off"
    }

    fn analyse(&self, files: &[AnalysedFile<'_>], _: Option<Instant>) -> Vec<Option<Finding>> {
        let finding = |file: &AnalysedFile<'_>| {
            self.seen.lock().unwrap().push(format!("{}:{}", file.path, file.definitions.len()));
            let rule = String::from_utf8_lossy(file.text).find("rule").map(|at| at as u32);
            let rule =
                rule.map(|start| FoundDefinition { start, end: start + 4, kind: "macro".into() });
            let definitions = file.definitions.iter().cloned().chain(rule).collect();
            Finding { labels: vec![format!("tag:{}", self.id)], definitions, ..Finding::default() }
        };
        files.iter().map(|file| self.is_ready().then(|| finding(file))).collect()
    }
}

fn tagger(id: &'static str, ending: &'static str) -> Arc<Tagger> {
    Arc::new(Tagger { id, ending, seen: Mutex::default() })
}

fn seen(tagger: &Tagger) -> String {
    std::mem::take(&mut *tagger.seen.lock().unwrap()).join(" ")
}

fn all(taggers: &[&Arc<Tagger>]) -> Analysers {
    Analysers { all: taggers.iter().map(|it| Arc::clone(it) as _).collect(), stamp: 7 }
}

fn built(folder: &Path, id: &str, analysers: Analysers, parse_within: Duration) -> BuiltSegment {
    build(folder, id, |builder| {
        builder.analyse_by(analysers, None);
        builder.parse_within(parse_within);
        FILES.iter().for_each(|(path, text)| {
            builder.put(&key("r", path), vec![doc(*text, &["main"])]).unwrap()
        });
    })
}

fn open(built: &BuiltSegment) -> Snapshot {
    Snapshot::new(vec![Segment::open(&built.path).unwrap()]).unwrap()
}

fn rewritten(old: &BuiltSegment, id: &str, analysers: Option<Analysers>) -> BuiltSegment {
    let folder = old.path.parent().unwrap();
    merge_with_reuse(
        &open(old),
        0..1,
        options(folder, id),
        (Vec::new(), analysers),
        &folder.join(id),
    )
    .unwrap()
}

/// The numbers of files that each query finds.
fn counts<const N: usize>(built: &BuiltSegment, queries: [&str; N]) -> [u64; N] {
    queries.map(|query| search(&open(built), query).num_files)
}

#[test]
fn labels_and_definitions_are_found_and_go_with_their_analyser() {
    let (folder, any, texts) =
        (tempfile::tempdir().unwrap(), tagger("any", ""), tagger("v1", ".txt"));
    let first = built(folder.path(), "first", all(&[&any, &texts]), Duration::MAX);
    assert_eq!(
        (first.entry.analysed, seen(&any), seen(&texts)),
        (7, "a.rs:1 b.txt:0 c.txt:0".into(), "b.txt:0 c.txt:0".into())
    );
    let queries = [
        "tag:any",
        "tag:V1",
        "tag:v* rule",
        "rule -tag:v1",
        "tag:v2 or one",
        "sym:rule",
        "sym:rule tag:v1",
        "sym:one",
    ];
    assert_eq!(counts(&first, queries), [3, 2, 1, 1, 1, 2, 1, 1]);
    assert_eq!(search(&open(&first), "other").files[0].labels, ["tag:any", "tag:v1"]);
    let grouped = SearchOptions { group_by: Some(GroupBy::Label), ..SearchOptions::default() };
    let groups = search_with(&open(&first), "rule", &grouped).groups;
    assert_eq!(
        groups.iter().map(|it| (&*it.name, it.num_files)).collect::<Vec<_>>(),
        [("tag:any", 2), ("tag:v1", 1)]
    );

    let copied = rewritten(&first, "copied", None);
    assert_eq!(counts(&copied, queries), counts(&first, queries));
    let newer = tagger("v2", "c.txt");
    let upgraded = rewritten(&copied, "upgraded", Some(all(&[&any, &newer])));
    assert_eq!((seen(&any), seen(&newer)), (String::new(), "c.txt:0".into()));
    assert_eq!(counts(&upgraded, ["tag:any", "tag:v1", "tag:v2", "sym:rule"]), [3, 0, 1, 2]);
    let segment = Segment::open(&upgraded.path).unwrap();
    assert!(segment.is_analysed_by(&all(&[&any, &newer, &tagger("none", ".go")])));
    assert!(
        !segment.is_analysed_by(&all(&[&any])) && !segment.is_analysed_by(&all(&[&any, &texts]))
    );

    let bare = rewritten(&upgraded, "bare", Some(Analysers::default()));
    assert_eq!(
        (bare.entry.analysed, counts(&bare, ["tag:*", "sym:rule", "sym:one"])),
        (0, [0, 0, 1])
    );
}

#[test]
fn what_waits_for_its_definitions_or_its_analyser_is_left_for_later() {
    let (folder, any) = (tempfile::tempdir().unwrap(), tagger("any", ""));
    let hasty = built(folder.path(), "hasty", all(&[&any]), Duration::ZERO);
    assert_eq!(
        (hasty.entry.analysed, seen(&any)),
        (SegmentEntry::PARTLY_ANALYSED, "b.txt:0 c.txt:0".into())
    );
    let whole = rewritten(&hasty, "whole", Some(all(&[&any])));
    assert_eq!((whole.entry.analysed, seen(&any)), (7, "a.rs:1".into()));
    let waiting = rewritten(&whole, "waiting", Some(all(&[&tagger("off", "")])));
    assert_eq!(
        (waiting.entry.analysed, counts(&waiting, ["tag:any"])),
        (SegmentEntry::PARTLY_ANALYSED, [3])
    );
}

#[test]
fn an_equal_text_gets_no_definitions_of_an_analyser() {
    let folder = tempfile::tempdir().unwrap();
    let known = built(folder.path(), "known", all(&[&tagger("any", "")]), Duration::MAX);
    let copy = build(folder.path(), "copy", |builder| {
        builder.reuse(KnownSegment::open(&known.path).unwrap().into_iter().collect());
        builder.put(&key("r", "renamed.rs"), vec![doc(FILES[0].1, &["main"])]).unwrap();
    });
    assert_eq!(counts(&copy, ["sym:one", "sym:rule"]), [1, 0]);
}

/// Gives each file its path as a tag, and the repositories of its call.
struct Gossip;

impl Analyser for Gossip {
    fn id(&self) -> &str {
        "gossip"
    }

    fn concerns(&self, _: &str) -> bool {
        true
    }

    fn is_ready(&self) -> bool {
        true
    }

    fn analyse(&self, files: &[AnalysedFile<'_>], _: Option<Instant>) -> Vec<Option<Finding>> {
        let repos: BTreeSet<&str> = files.iter().map(|file| file.repo).collect();
        let finding = |file: &AnalysedFile<'_>| {
            let labels = repos.iter().chain([&file.path]).map(|it| format!("tag:{it}")).collect();
            Some(Finding { labels, ..Finding::default() })
        };
        files.iter().map(finding).collect()
    }
}

#[test]
fn a_call_sees_one_repository_and_only_the_most_frequent_tags_are_counted() {
    let folder = tempfile::tempdir().unwrap();
    let built = build(folder.path(), "many", |builder| {
        builder.analyse_by(Analysers { all: vec![Arc::new(Gossip)], stamp: 7 }, None);
        for number in 0..10_000 {
            let key = key(["even", "odd"][number % 2], &number.to_string());
            builder.put(&key, vec![doc("word", &["main"])]).unwrap();
        }
    });
    let grouped = SearchOptions {
        group_by: Some(GroupBy::Label),
        limit: usize::MAX,
        ..SearchOptions::default()
    };
    let found = search_with(&open(&built), "word", &grouped);
    assert_eq!((found.num_files, found.groups.len(), found.more), (10_000, 10_000, true));
    let first: Vec<_> = found.groups[..2].iter().map(|it| (&*it.name, it.num_files)).collect();
    assert_eq!(first, [("tag:even", 5000), ("tag:odd", 5000)]);
}
