//! Runs the most expensive queries over the most expensive documents. Each ends soon after its deadline, in bounded
//! memory, with a complete result, a result that is marked as incomplete, or an error with a code.
//!
//! This is a separate test program because it measures the peak memory and the CPU time of its process.
#![allow(clippy::unwrap_used, clippy::print_stdout)] // test support: the lint knows test functions only

#[path = "all/common/mod.rs"]
mod common;
#[path = "../../../tests/pathological_queries/cpu_time.rs"]
mod cpu_time;
#[path = "../../../tests/pathological_queries/queries.rs"]
mod queries;

use ax_engine::{
    LongSearchCallback, Origin, ReferenceQuery, SearchOptions, Snapshot, Stop, SymbolQuery,
};
use ax_model::Code;
use ax_query::{Limits, Query, Sort};
use common::{build, doc, key, snapshot_of};
use cpu_time::{cpu_time, runaway_cpu_time};
use queries::{PathologicalQuery, pathological_queries};
use std::{
    path::Path,
    sync::{
        Arc, Mutex, MutexGuard, OnceLock, PoisonError,
        atomic::{AtomicBool, Ordering},
        mpsc,
    },
    time::{Duration, Instant},
};

/// The time limit of a query.
const DEADLINE: Duration = Duration::from_millis(50);
/// Guards against a hang while a test waits for other threads, or for a long query that ends by itself.
const PATIENCE: Duration = Duration::from_secs(300);
/// The most memory that all queries may add to the process. Automata take up to 64 MB per thread.
const MAX_GROWTH: u64 = 1 << 30;

/// Runs the tests one at a time, because CPU time and peak memory are measured for the whole process.
fn run_alone() -> MutexGuard<'static, ()> {
    static RUNNING: Mutex<()> = Mutex::new(());
    RUNNING.lock().unwrap_or_else(PoisonError::into_inner)
}

/// Pseudo-random bytes, the same in every run.
fn noise(num: usize, pick: impl Fn(u8) -> u8) -> Vec<u8> {
    let mut state = 0x2545_f491_u32;
    let mut next = || {
        state = state.wrapping_mul(1_664_525).wrapping_add(1_013_904_223);
        (state >> 24) as u8
    };
    (0..num).map(|_| pick(next())).collect()
}

/// Documents with one line of 20 MB, lines of one letter, random bytes, letters with partners outside of ASCII, long
/// names, and small files.
fn nasty() -> &'static Snapshot {
    static NASTY: OnceLock<(tempfile::TempDir, Snapshot)> = OnceLock::new();
    let build = || {
        let folder = tempfile::tempdir().unwrap();
        let all = build_nasty(folder.path());
        (folder, all)
    };
    &NASTY.get_or_init(build).1
}

fn build_nasty(folder: &Path) -> Snapshot {
    let letters = |byte: u8| b"ab cdefgh01_=.\xc3\xa9Kks"[byte as usize % 19];
    let words = |byte: u8| b"ab cd\nef (gh) = 01;"[byte as usize % 19];
    let built = build(folder, "s", |builder| {
        let mut put = |path: &str, text: Vec<u8>| {
            builder.put(&key("r", path), vec![doc(text, &["main"])]).unwrap();
        };
        put("line.min.js", noise(20 << 20, letters));
        put("a.txt", vec![b'a'; 1 << 20]);
        put("feeds.txt", b"a\n".repeat(1 << 20));
        put("bytes.bin", noise(1 << 20, |byte| byte));
        put("kelvin.txt", "\u{212a}\u{17f}ks\u{e9} ".repeat(200_000).into_bytes());
        put("kelvin_lines.txt", "\u{212a}\n\u{17f}\n".repeat(500_000).into_bytes());
        put("words.txt", noise(4 << 20, words));
        put("names.c", long_names());
        for i in 0..2_000 {
            let text =
                format!("fn s{i}() {{ word{i} = f{i}; }}\n// w{i:04}x ab abb\n").repeat(1 + i % 9);
            put(&format!("{}/f{i}.rs", "dir/".repeat(1 + i % 20)), text.into_bytes());
        }
    });
    Snapshot::new(vec![ax_engine::Segment::open(&built.path).unwrap()]).unwrap()
}

/// Ten thousand functions.
fn long_names() -> Vec<u8> {
    let letters = noise(640_000, |byte| b"abkKs_"[byte as usize % 6]);
    let mut text = Vec::new();
    for (i, name) in letters.chunks(64).enumerate() {
        text.extend_from_slice(b"int ");
        text.extend_from_slice(name);
        text.extend_from_slice(format!("{i}(void) {{ return {i}; }}\n").as_bytes());
    }
    text
}

/// How a query ended.
#[derive(Debug, PartialEq, Eq)]
enum End {
    Whole,
    Cut,
    Refused,
}

impl End {
    /// The end of a query that returned whether time was up.
    fn of(timed_out: ax_engine::Result<bool>) -> Self {
        match timed_out {
            Ok(true) => Self::Cut,
            Ok(false) => Self::Whole,
            Err(error) => {
                let codes = [Code::QueryTooLarge, Code::QueryRegex];
                assert!(codes.contains(&error.code()), "{error:?}");
                Self::Refused
            }
        }
    }
}

/// How the queries of one kind ended, and how much CPU time each used.
#[derive(Default)]
struct Ends {
    nums: [usize; 3],
    slowest: Vec<(Duration, &'static str, String)>,
}

impl Ends {
    fn add(&mut self, death: &PathologicalQuery, (end, took): (End, Duration)) {
        self.nums[end as usize] += 1;
        self.slowest.push((took, death.family, death.query.chars().take(60).collect()));
    }

    /// Asserts that there were more than `at_least` queries, and that none ignored its deadline.
    fn check(&mut self, kind: &str, at_least: usize) {
        let Self { nums, slowest } = self;
        assert!(slowest.len() > at_least, "{kind}: {nums:?}");
        slowest.sort_by(|a, b| b.cmp(a));
        println!("{kind}: whole, cut, refused: {nums:?}; slowest: {:#?}", &slowest[..12]);
        assert!(slowest[0].0 < runaway_cpu_time(), "{kind}: {:?}", slowest[0]);
    }
}

fn searched(all: &Snapshot, death: &PathologicalQuery, options: &SearchOptions) -> (End, Duration) {
    let cpu_before = cpu_time();
    let stop = Stop::at(Instant::now() + DEADLINE);
    let query = match ax_query::parse(&death.query, &Limits::default()) {
        Ok(query) => query,
        Err(error) => {
            assert!(error.code().as_str().starts_with("AX-Q"), "{error:?}");
            return (End::Refused, cpu_time() - cpu_before);
        }
    };
    let outcome = all.search(&query, options, &stop);
    (End::of(outcome.map(|outcome| outcome.timed_out)), cpu_time() - cpu_before)
}

/// Runs the query for definitions: unchanged, as filters beside a name, or as the name. `None` if it cannot be read as
/// any of these.
fn named(all: &Snapshot, death: &PathologicalQuery) -> Option<(End, Duration)> {
    let text = &death.query;
    let mut texts = [text.clone(), format!("sym:s {text}"), format!("sym:{text}")].into_iter();
    let is_of_names = |query: &Query| SymbolQuery::of(query).is_some();
    let read = |text: String| ax_query::parse(&text, &Limits::default()).ok().filter(is_of_names);
    let query = texts.find_map(read)?;
    let query = SymbolQuery::of(&query)?;
    let cpu_before = cpu_time();
    let found = all.symbols(&query, &Origin::default(), 50, &Stop::at(Instant::now() + DEADLINE));
    Some((End::of(found.map(|found| found.timed_out)), cpu_time() - cpu_before))
}

/// The largest memory of this process so far.
fn peak_bytes() -> u64 {
    let status = std::fs::read_to_string("/proc/self/status").unwrap();
    let line = status.lines().find(|line| line.starts_with("VmHWM:")).unwrap();
    let kilobytes: u64 = line.split_whitespace().nth(1).unwrap().parse().unwrap();
    kilobytes << 10
}

#[test]
fn every_query_of_death_ends() {
    let _alone = run_alone();
    let all = nasty();
    let shown = SearchOptions { max_lines_per_file: 100, ..Default::default() };
    let everything = SearchOptions { limit: usize::MAX, count_only: true, ..shown.clone() };
    let explained = SearchOptions { explain: true, ..shown.clone() };
    let by_path = SearchOptions { sort: Sort::Path, ..explained.clone() };
    // the peak, with the memory of the build: in the current size, freed pages would hide growth
    let before = peak_bytes();
    let (mut plain, mut in_detail, mut names) = (Ends::default(), Ends::default(), Ends::default());
    let mut longest = Duration::ZERO;
    for (i, death) in pathological_queries().into_iter().enumerate() {
        let is_even = i % 2 == 0;
        let started = Instant::now();
        plain.add(&death, searched(all, &death, if is_even { &shown } else { &everything }));
        longest = longest.max(started.elapsed());
        if i % 3 == 0 {
            let options = if is_even { &explained } else { &by_path };
            in_detail.add(&death, searched(all, &death, options));
        }
        if let Some(ended) = named(all, &death) {
            names.add(&death, ended);
        }
    }
    let grown = peak_bytes() - before;
    println!("grew by {} MB from {} MB", grown >> 20, before >> 20);
    println!("the slowest search took {longest:?} of elapsed time");
    plain.check("searched", 300);
    in_detail.check("explained, half of them by path", 100);
    names.check("among names", 80);
    assert!(plain.nums.iter().all(|num| *num > 20), "{:?}", plain.nums);
    assert!(grown < MAX_GROWTH, "grew by {grown} bytes");
}

/// A reference search stays bounded in a file that consists only of the name.
#[test]
fn references_of_a_name_that_a_text_is_made_of_end() {
    const PLACES: usize = 10 << 20;
    const SHOWN: usize = 1_000;
    let _alone = run_alone();
    let folder = tempfile::tempdir().unwrap();
    let all = snapshot_of(folder.path(), &[("e.c", "e ".repeat(PLACES).as_bytes())]);
    let query = ReferenceQuery {
        name: "e",
        repo: None,
        branch: None,
        language: None,
        limit: 50,
        max_per_file: SHOWN,
    };
    let ask = |time: Duration| {
        let cpu_before = cpu_time();
        let stop = Stop::at(Instant::now() + time);
        (all.references(&query, &Origin::default(), &stop).unwrap(), cpu_time() - cpu_before)
    };
    let (found, took) = ask(DEADLINE);
    println!("time was up: {}, after {took:?} of CPU time", found.timed_out);
    assert!((found.timed_out || found.files.len() == 1) && took < runaway_cpu_time(), "{took:?}");
    let (found, took) = ask(PATIENCE);
    println!("all within {took:?} of CPU time");
    let [file] = found.files.as_slice() else { panic!("{took:?}") };
    assert_eq!((file.num_occurrences, file.occurrences.len()), (PLACES as u64, SHOWN));
    assert_eq!(file.occurrences[SHOWN - 1].column, 2 * SHOWN as u32 - 1);
    assert!(file.occurrences.iter().all(|one| one.text.len() <= 400), "{took:?}");
}

/// Expensive queries without a deadline use both lanes. A quick query still ends, since it need not wait for them.
#[test]
fn a_light_query_gets_through_while_deadly_ones_run() {
    let _alone = run_alone();
    let all = nasty();
    let deadly = ax_query::parse("/[ab].{300}Z/ or /(?s)a.{400}Z/", &Limits::default()).unwrap();
    let light = ax_query::parse("file:rs \"w0007x\"", &Limits::default()).unwrap();
    let wide = ax_query::parse("file:rs abb", &Limits::default()).unwrap();
    let options = SearchOptions { limit: usize::MAX, count_only: true, ..Default::default() };
    let time = |query: &ax_query::Query| {
        let begun = Instant::now();
        let found = all.search(query, &options, &Stop::never()).unwrap();
        (found.num_files, begun.elapsed())
    };
    let median = |query: &ax_query::Query| {
        let mut times: Vec<_> = (0..15).map(|_| time(query)).collect();
        times.sort_by_key(|(_, time)| *time);
        times[7]
    };
    let alone = [median(&light), median(&wide)];
    let cancel = Arc::new(AtomicBool::new(false));
    let (told, long) = mpsc::channel();
    let on_long = LongSearchCallback::new(move || told.send(()).unwrap());
    let deadline = Some(Instant::now() + 2 * PATIENCE); // also if an assertion fails before
    let stop = Stop { deadline, cancel: Some(cancel.clone()), on_long: Some(on_long) };
    let (beside, overtook) = std::thread::scope(|scope| {
        let searches: Vec<_> =
            (0..4).map(|_| scope.spawn(|| all.search(&deadly, &options, &stop).unwrap())).collect();
        // until then they count as quick queries
        (0..4).for_each(|_| long.recv_timeout(PATIENCE).unwrap());
        let beside = [median(&light), median(&wide)];
        let overtook = searches.iter().all(|search| !search.is_finished());
        cancel.store(true, Ordering::Relaxed);
        (beside, overtook)
    });
    println!("alone {alone:?}, beside four deadly ones {beside:?}");
    assert_eq!(alone.map(|(files, _)| files), beside.map(|(files, _)| files));
    assert!(overtook, "an expensive search finished before the light ones: {beside:?}");
}
