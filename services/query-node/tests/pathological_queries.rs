//! Pathological queries through a query node. Each gets a complete, partial or error response soon
//! after its deadline. Light queries do not wait for them.
//!
//! This is a separate test program because it measures the CPU time of its process, and because it fills the
//! engine's queue for long searches, which all nodes in a process share.
#![allow(clippy::unwrap_used, reason = "helpers of tests fail as tests do")]

#[path = "../../../tests/pathological_queries/cpu_time.rs"]
mod cpu_time;
#[path = "../../../tests/pathological_queries/queries.rs"]
mod queries;
#[path = "all/support/mod.rs"]
mod support;

use ax_proto::search::{SearchOptions, SearchRequest};
use ax_query_node::QueryNode;
use ax_search::search::Searcher;
use cpu_time::{cpu_time, runaway_cpu_time};
use http::StatusCode;
use percent_encoding::{NON_ALPHANUMERIC, utf8_percent_encode};
use queries::{PathologicalQuery, pathological_queries};
use std::time::Instant;
use support::*;
use tokio::sync::Mutex;

/// Deadline of each query.
const DEADLINE_MS: u32 = 100;
/// Maximum length of a URL that the test sends over HTTP, in bytes.
const MOST_ADDRESS: usize = 60_000;

/// Runs the tests one at a time, because CPU time is measured for the whole process.
static RUNNING: Mutex<()> = Mutex::const_new(());

async fn nasty() -> (Corpus, QueryNode) {
    let corpus = Corpus::new();
    let line = "ab cd=01;éK a.b(_)".repeat(40_000);
    let lines = "a b\nab aab\n\nf0 w0001x = word1;\n".repeat(20_000);
    corpus.write(0, &[("acme/web", "app.min.js", &line), ("acme/web", "f1.txt", &lines)]).await;
    corpus.write(1, &[("acme/api", "src/f2.rs", "fn s1() { needle(); }\n")]).await;
    let aaa = "a".repeat(300_000);
    let small: Vec<(String, String)> =
        (0..300).map(|i| (format!("d{i}/f{i}.c"), format!("word{i} ab a{i}\n"))).collect();
    let mut files: Vec<File<'_>> =
        small.iter().map(|(path, text)| ("acme/small", path.as_str(), text.as_str())).collect();
    files.push(("acme/small", "aaa.txt", &aaa));
    corpus.write(2, &files).await;
    let node = corpus.node().await;
    (corpus, node)
}

/// How a query ended.
#[derive(Debug, Clone, Copy)]
enum End {
    Whole,
    Partial,
    Refused,
}

/// Sends the query over HTTP, or in process if it is too long for a URL.
async fn end_of(node: &QueryNode, death: &PathologicalQuery) -> End {
    let query = utf8_percent_encode(&death.query, NON_ALPHANUMERIC).to_string();
    if query.len() < MOST_ADDRESS {
        let uri = format!("/api/v1/search?timeout={DEADLINE_MS}ms&q={query}");
        let got = get(node, &uri).await;
        let answer = got.json();
        return match got.status {
            StatusCode::OK if answer["summary"]["partial"] == true => End::Partial,
            StatusCode::OK => End::Whole,
            _ => {
                assert!(text(&answer["code"]).starts_with("AX-Q"), "{:.60} {answer}", death.query);
                End::Refused
            }
        };
    }
    let options = SearchOptions { timeout_ms: DEADLINE_MS, ..Default::default() };
    let query = death.query.clone();
    let request = SearchRequest { query, options: Some(options), ..Default::default() };
    match Searcher::new(&node.root()).search(request).await {
        Ok(answer) if answer.summary.as_ref().is_some_and(|summary| summary.partial) => {
            End::Partial
        }
        Ok(_) => End::Whole,
        Err(fault) => {
            assert!(fault.code.as_str().starts_with("AX-Q"), "{:.60} {fault}", death.query);
            End::Refused
        }
    }
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn every_pathological_query_gets_a_response() {
    let _alone = RUNNING.lock().await;
    let (_corpus, node) = nasty().await;
    let (mut ends, mut slowest) = ([0; 3], Vec::new());
    // The engine's test runs every query.
    let (stride, at_least) = ax_harness::quick_or_full((4, 20), (1, 100));
    for death in pathological_queries().into_iter().step_by(stride) {
        let cpu_before = cpu_time();
        let end = end_of(&node, &death).await;
        ends[end as usize] += 1;
        let start: String = death.query.chars().take(60).collect();
        slowest.push((cpu_time() - cpu_before, death.family, start));
    }
    slowest.sort_by(|a, b| b.cmp(a));
    println!("whole, partial, refused: {ends:?}; most CPU time: {:#?}", &slowest[..9]);
    assert!(slowest[0].0 < runaway_cpu_time(), "{:?}", slowest[0]);
    // The machine's load decides whether an accepted query is complete or partial at its deadline.
    let [whole, partial, refused] = ends;
    assert!(
        whole > 0 && partial > 0 && whole + partial > at_least && refused > at_least,
        "{ends:?}"
    );
}

/// Runs twice as many pathological searches as the node admits at once. If they kept their permits,
/// light searches would wait for their five-minute deadline.
#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn light_queries_do_not_wait_for_pathological_ones() {
    let _alone = RUNNING.lock().await;
    let corpus = Corpus::new();
    let line = "ab cd=01;éK a.b(_)".repeat(400_000);
    corpus.write(0, &[("acme/web", "app.min.js", &line)]).await;
    corpus.write(1, &[("acme/api", "src/f2.rs", "fn s1() { needle(); }\n")]).await;
    let mut config = corpus.config("solo");
    config.max_searches = 4;
    let node = corpus.start(config).await;
    let deadly = async |i: u32| {
        let uri = format!("/api/v1/search?timeout=300s&cache=false&q=%2F[ab].%7B40{i}%7DZ%2F");
        get(&node, &uri).await.status
    };
    let begun = Instant::now();
    let light = async {
        let mut times = Vec::new();
        for _ in 0..20 {
            let asked = Instant::now();
            let got = get(&node, "/api/v1/search?timeout=120s&cache=false&q=needle").await.json();
            assert_eq!(got["summary"]["partial"], false, "{got}");
            times.push(asked.elapsed());
        }
        times.sort();
        times[10]
    };
    let eight = futures::future::join_all((0..8).map(deadly));
    // Dropping the pathological searches cancels them.
    let (first, passed) = match futures::future::select(Box::pin(eight), Box::pin(light)).await {
        futures::future::Either::Left((statuses, _)) => (Some(statuses), None),
        futures::future::Either::Right((median, _)) => (None, Some(median)),
    };
    println!("light ones: {passed:?}, all within {:?}", begun.elapsed());
    assert!(passed.is_some(), "the deadly ones ended first: {first:?}");
}
