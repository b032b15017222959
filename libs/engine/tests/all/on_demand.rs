//! Reading a segment on demand. The pager here overwrites every byte that is not pinned, so any
//! read without a pin changes the results.

use crate::common::{build, doc, key};
use ax_access::Readable;
use ax_engine::{
    Origin, Pager, PlaceQuery, ReferenceQuery, Result, SearchOptions, Segment, Snapshot, Stop,
    SymbolQuery,
};
use ax_model::{Code, CodedError};
use std::{
    fs::{self, File},
    ops::Range,
    os::unix::fs::FileExt as _,
    path::Path,
    sync::{Arc, Mutex},
};

const PAGE_BYTES: usize = 64;
const GARBAGE: [u8; PAGE_BYTES] = [0xa5; PAGE_BYTES];

#[derive(Debug)]
struct StrictPager {
    file: File,
    segment: Vec<u8>,
    state: Mutex<State>,
}

#[derive(Debug, Default)]
struct State {
    /// The number of pins of each page.
    pins: Vec<u32>,
    /// The number of calls to `pin` that succeed before all fail.
    successes_left: Option<usize>,
}

impl StrictPager {
    fn pages(&self, range: Range<usize>) -> impl Iterator<Item = (usize, &[u8])> {
        let pages = range.start / PAGE_BYTES..range.end.div_ceil(PAGE_BYTES);
        pages.map(|page| {
            (page, self.segment[page * PAGE_BYTES..].chunks(PAGE_BYTES).next().unwrap())
        })
    }

    fn num_pins(&self) -> u32 {
        self.state.lock().unwrap().pins.iter().sum()
    }
}

impl Pager for StrictPager {
    fn pin(&self, range: Range<usize>) -> Result<(), CodedError> {
        let mut state = self.state.lock().unwrap();
        if let Some(left) = &mut state.successes_left {
            let failure = CodedError::new(Code::StoreUnavailable, "the store is down");
            *left = left.checked_sub(1).ok_or(failure)?;
        }
        for (page, bytes) in self.pages(range) {
            state.pins[page] += 1;
            if state.pins[page] == 1 {
                self.file.write_all_at(bytes, (page * PAGE_BYTES) as u64).unwrap();
            }
        }
        Ok(())
    }

    fn unpin(&self, range: Range<usize>) {
        let mut state = self.state.lock().unwrap();
        for (page, bytes) in self.pages(range) {
            state.pins[page] -= 1;
            if state.pins[page] == 0 {
                self.file
                    .write_all_at(&GARBAGE[..bytes.len()], (page * PAGE_BYTES) as u64)
                    .unwrap();
            }
        }
    }

    fn keep(&self, range: Range<usize>) -> Result<(), CodedError> {
        self.pin(range)
    }

    fn request(&self, ranges: &mut dyn Iterator<Item = Range<usize>>) -> bool {
        ranges.inspect(|range| assert!(range.end <= self.segment.len())).count() > 0
    }
}

/// Returns the same segment as a complete file and as a partial one.
fn snapshots(folder: &Path) -> (Snapshot, Snapshot, Arc<StrictPager>) {
    let built = build(folder, "s", |builder| {
        for file in 0..300_u32 {
            let function = |n: u32| {
                let unique = (file * 30 + n).wrapping_mul(2_654_435_761);
                format!("// lock é\nfn lock_{unique:x}_{n}() {{\n    shared_helper({file});\n}}\n")
            };
            let helper = if file % 100 == 7 { "fn shared_helper(n: u32) {}\n" } else { "" };
            let text = (0..30).map(function).collect::<String>() + helper;
            let repo = if file % 10 == 7 { "seen" } else { "other" };
            builder
                .put(&key(repo, &format!("src/f{file}.rs")), vec![doc(text, &["main"])])
                .unwrap();
        }
    });
    let (segment, path) = (fs::read(&built.path).unwrap(), folder.join("partial"));
    fs::write(&path, vec![GARBAGE[0]; segment.len()]).unwrap();
    let state = State { pins: vec![0; segment.len().div_ceil(PAGE_BYTES)], successes_left: None };
    let file = File::options().write(true).open(&path).unwrap();
    let pager = Arc::new(StrictPager { file, segment, state: Mutex::new(state) });
    let partial = Segment::open_on_demand(&path, pager.clone()).unwrap();
    let whole = Segment::open(&built.path).unwrap();
    (Snapshot::new(vec![whole]).unwrap(), Snapshot::new(vec![partial]).unwrap(), pager)
}

fn search(snapshot: &Snapshot, query: &str, count_only: bool) -> Result<String> {
    let query = ax_query::parse(query, &Default::default()).unwrap();
    let options =
        SearchOptions { count_only, context_lines: 1, no_cache: true, ..SearchOptions::default() };
    let found = snapshot.search(&query, &options, &Stop::never())?;
    assert!(found.num_files > 0, "{query:?} finds nothing");
    Ok(format!("{:?}", (found.num_files, found.num_lines, found.files)))
}

/// Returns the results of every kind of read.
fn read_everything(snapshot: &Snapshot) -> Vec<String> {
    let queries = [
        "shared_helper",
        "lock helper -f17.rs",
        r"/lock_\w+_29\(/",
        r"/\{\n +shared/",
        r"/[^\x00-\x7F]/",
        "sym:_12 file:f27",
    ];
    let searches = queries.iter().flat_map(|query| [(query, false), (query, true)]);
    let mut results: Vec<String> =
        searches.map(|(query, count_only)| search(snapshot, query, count_only).unwrap()).collect();
    let (origin, stop, key) = (Origin::default(), Stop::never(), key("seen", "src/f7.rs"));
    for query in ["sym:shared", "sym:_2", "sym:^lock_a"] {
        let query = ax_query::parse(query, &Default::default()).unwrap();
        let found =
            snapshot.symbols(&SymbolQuery::of(&query).unwrap(), &origin, 20, &stop).unwrap();
        assert!(!found.symbols.is_empty());
        results.push(format!("{found:?}"));
    }
    let name = "shared_helper";
    let uses = ReferenceQuery {
        name,
        repo: None,
        branch: None,
        language: None,
        limit: 9,
        max_per_file: 3,
    };
    let place = PlaceQuery { key: &key, branch: None, blob: None, line: 3, column: 6 };
    results.push(format!("{:?}", snapshot.references(&uses, &origin, &stop).unwrap()));
    results.push(format!("{:?}", snapshot.place(&place).unwrap().unwrap()));
    results.push(format!("{:?}", snapshot.file(&key, None).unwrap().unwrap()));
    results
}

#[test]
fn partial_file_gives_the_same_results_and_leaks_no_pins() {
    let folder = tempfile::tempdir().unwrap();
    let (whole, partial, pager) = snapshots(folder.path());
    let num_kept = pager.num_pins();
    assert!((num_kept as usize) < pager.segment.len() / PAGE_BYTES / 2, "most is read on demand");
    assert_eq!(read_everything(&partial), read_everything(&whole));
    let masked = |snapshot: &Snapshot| {
        snapshot.masked(|segment| {
            Arc::new(segment.mask(&Readable::everything().narrowed(["seen"].into_iter())))
        })
    };
    assert_eq!(read_everything(&masked(&partial)), read_everything(&masked(&whole)));
    assert_eq!(pager.num_pins(), num_kept);
}

#[test]
fn failed_load_at_any_step_is_reported_with_its_code() {
    let folder = tempfile::tempdir().unwrap();
    let (whole, partial, pager) = snapshots(folder.path());
    let (num_kept, query) = (pager.num_pins(), "shared_helper file:f107");
    pager.state.lock().unwrap().successes_left = Some(0);
    assert!(search(&partial, "lang:rust", true).is_ok(), "filters alone load nothing");
    for successes in 0.. {
        pager.state.lock().unwrap().successes_left = Some(successes);
        let result = search(&partial, query, false);
        assert_eq!(pager.num_pins(), num_kept, "after {successes} pins");
        match result {
            Err(error) => assert_eq!(error.code(), Code::StoreUnavailable, "{error}"),
            Ok(found) => {
                assert!(successes > 3, "postings, names and text are all loaded on demand");
                assert_eq!(found, search(&whole, query, false).unwrap());
                break;
            }
        }
    }
}
