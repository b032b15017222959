//! What a mask hides spends nothing of a search's time and memory. Whole answers are compared in
//! `services/query-node/tests/all/permissions`.

use crate::common::{build, doc, key, lines, search_with};
use ax_access::Readable;
use ax_engine::{SearchOptions, Segment, Snapshot, Stop};
use std::{
    path::Path,
    sync::Arc,
    time::{Duration, Instant},
};

/// One segment with the file `seen:a.txt` and these texts in another repository: whole, and without that.
fn snapshots(folder: &Path, seen: &str, hidden: &[String]) -> [Snapshot; 2] {
    let built = build(folder, "s", |builder| {
        for (at, text) in hidden.iter().enumerate() {
            builder
                .put(&key("hidden", &format!("{at}.txt")), vec![doc(&**text, &["main"])])
                .unwrap();
        }
        builder.put(&key("seen", "a.txt"), vec![doc(seen, &["main"])]).unwrap();
    });
    let whole = Snapshot::new(vec![Segment::open(&built.path).unwrap()]).unwrap();
    let masked = whole
        .masked(|part| Arc::new(part.mask(&Readable::everything().narrowed(["seen"].into_iter()))));
    [whole, masked]
}

#[test]
fn hidden_texts_that_take_long_make_no_search_time_out() {
    let mut state = 1u64;
    let mut letter = || {
        state = state.wrapping_mul(6364136223846793005).wrapping_add(1442695040888963407);
        if state >> 63 == 0 { 'a' } else { 'b' }
    };
    let mut line = || (0..4000).map(|_| letter()).chain(['\n']).collect::<String>();
    let hidden = vec![(0..64).map(|_| line()).collect::<String>(); 64];
    let folder = tempfile::tempdir().unwrap();
    let [whole, masked] = snapshots(folder.path(), &format!("{}c\n", "a".repeat(201)), &hidden);
    // No literal rules a text out, and an automaton needs 2^200 states: seconds for the hidden texts.
    let query = ax_query::parse(r"/a[ab]{200}[^ab\n]/", &Default::default()).unwrap();
    let search =
        |snapshot: &Snapshot, stop: Stop| snapshot.search(&query, &SearchOptions::default(), &stop);
    let deadline = Instant::now() + Duration::from_millis(200);
    assert!(search(&whole, Stop::at(deadline)).unwrap().timed_out);
    // The masked search is fast because it reads no hidden text, which is independent of the machine's load.
    let found = search(&masked, Stop::never()).unwrap();
    assert_eq!((found.num_files, found.timed_out), (1, false));
    assert!(found.num_candidates <= 1, "{} documents were read", found.num_candidates);
    assert!(found.num_bytes_verified < hidden[0].len() as u64, "{}", found.num_bytes_verified);
}

#[test]
fn hidden_matches_take_no_room_in_an_answer() {
    let folder = tempfile::tempdir().unwrap();
    let [whole, masked] =
        snapshots(folder.path(), "a needle\n", &vec!["needle\n".repeat(50); 2000]);
    let options = SearchOptions { limit: usize::MAX, max_bytes: 4096, ..SearchOptions::default() };
    assert!(search_with(&whole, "needle", &options).more);
    let found = search_with(&masked, "needle", &options);
    assert_eq!((lines(&found).len(), found.more), (1, false));
}

#[test]
fn a_narrow_mask_answers_as_an_index_of_its_own_however_often_it_is_asked() {
    let source = |repo: usize, file: usize| -> String {
        let line = |at: usize| {
            format!(
                "fn alpha{}_{}_beta{}() {{ lock() }}\n",
                at * 7 % 50,
                (repo + file) % 9,
                repo + at
            )
        };
        (0..20)
            .map(line)
            .chain((0..3).map(|at| format!("fn lock{at}_of_spin{repo}_{file}() {{}}\n")))
            .chain([format!("fn spin_lock_{}() {{}}\n", (repo * 31 + file) % 700)])
            .collect()
    };
    let folder = tempfile::tempdir().unwrap();
    let masked = |id: &str, repos: Vec<usize>| {
        let built = build(folder.path(), id, |builder| {
            for (repo, file) in
                repos.into_iter().flat_map(|repo| (0..6).map(move |file| (repo, file)))
            {
                let key = key(&format!("r{repo:03}"), &format!("src/lock{file}.rs"));
                builder.put(&key, vec![doc(source(repo, file), &["main"])]).unwrap();
            }
        });
        let whole = Snapshot::new(vec![Segment::open(&built.path).unwrap()]).unwrap();
        whole.masked(|part| {
            Arc::new(part.mask(&Readable::everything().narrowed(["r007", "r090"].into_iter())))
        })
    };
    let (among_others, alone) = (masked("all", (0..120).collect()), masked("own", vec![7, 90]));
    let queries = [
        "lock",
        "spin lock",
        "alpha7 beta8",
        "spin_lock",
        "alpha beta91",
        "sym:beta",
        "sym:lock_217",
        "file:lock3 spin",
        "repo:r0 /alpha(7|14)_/",
        r"/beta.*\n.*spin/",
    ];
    for query in queries.iter().cycle().take(4 * queries.len()) {
        let [ours, theirs] = [&among_others, &alone].map(|snapshot| {
            let found = search_with(snapshot, query, &SearchOptions::default());
            (lines(&found), found.files.iter().map(|file| file.score).collect::<Vec<_>>())
        });
        assert!(!ours.0.is_empty() && ours == theirs, "{query}");
    }
}
