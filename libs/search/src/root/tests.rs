//! Tests of the root with fake leaves, without an engine or a network.

use super::*;
use crate::{
    lookups::{Lookups, NavigateOptions},
    peers::ShardNavigateRequest,
    placement::PlacementRules,
    query_parsing,
    response_budget::Reader,
    search::{EventStream, Searcher},
};
use async_trait::async_trait;
use ax_proto::search::{
    FileMatch, FileRequest, FileResponse, LeafSummary, ListRequest, ListResponse, NavigateResponse,
    SearchOptions, ShardAnswer, search_event::Event,
};
use std::time::Duration;
use tokio_util::sync::CancellationToken;

/// How a fake node behaves.
#[derive(Clone, Copy, PartialEq)]
enum Behaviour {
    Well,
    /// Responds with more files than any buffer can hold.
    Rich,
    /// Every shard has 100 files, and shard 0 has the best. The `slow` shard responds only after
    /// shard 0 has been asked for a full page.
    Skewed {
        slow: Option<u32>,
    },
    /// Answers a request for a page, but never one for all files.
    OnlyPages,
    Dead,
    Silent,
    Busy,
    Behind,
}

/// Leaves with one file per shard, each at position 10 of its shard.
struct FakeLeaves {
    behaviours: Vec<(&'static str, Behaviour)>,
    second_round: tokio::sync::Notify,
}

impl FakeLeaves {
    fn behaviour_of(&self, peer: &Peer) -> Behaviour {
        self.behaviours
            .iter()
            .find(|(id, _)| *id == peer.id)
            .map_or(Behaviour::Dead, |(_, behaviour)| *behaviour)
    }
}

#[async_trait]
impl Leaves for FakeLeaves {
    async fn search(
        &self,
        peer: &Peer,
        search: ShardSearch,
        _deadline: Instant,
        _max_bytes: usize,
    ) -> Result<ShardReply, LeafError> {
        let fault = |code: Code| CodedError::new(code, format!("node {}", peer.id));
        match self.behaviour_of(peer) {
            Behaviour::Well => {
                for _ in search.request.shard..SHARDS {
                    tokio::task::yield_now().await; // so that the last shard answers first
                }
                Ok(some_files(1, search.request.shard, &peer.id))
            }
            Behaviour::Rich => Ok(some_files(RICH, search.request.shard, &peer.id)),
            Behaviour::Skewed { slow } => {
                if slow == Some(search.request.shard) {
                    self.second_round.notified().await;
                } else if search.request.options.unwrap().limit == 50 {
                    self.second_round.notify_one();
                }
                Ok(skewed_files(&search, &peer.id))
            }
            Behaviour::Dead => {
                Err(LeafError { fault: fault(Code::ShardUnavailable), unreachable: true })
            }
            Behaviour::OnlyPages if !search.request.options.unwrap().all => {
                Ok(skewed_files(&search, &peer.id))
            }
            Behaviour::OnlyPages | Behaviour::Silent => std::future::pending().await,
            Behaviour::Busy => Err(fault(Code::Overloaded).into()),
            Behaviour::Behind => Err(fault(Code::WaitTimedOut).into()),
        }
    }

    async fn list(&self, _: &Peer, _: ListRequest, _: Instant) -> Result<ListResponse, LeafError> {
        Ok(ListResponse::default())
    }

    async fn file(&self, _: &Peer, _: FileRequest, _: Instant) -> Result<FileResponse, LeafError> {
        Ok(FileResponse::default())
    }

    async fn navigate(
        &self,
        peer: &Peer,
        question: ShardNavigateRequest,
        _: Instant,
    ) -> Result<NavigateResponse, LeafError> {
        match self.behaviour_of(peer) {
            Behaviour::Well => Ok(a_definition(question.request.shard, &peer.id)),
            behaviour => {
                let fault = CodedError::new(Code::ShardUnavailable, format!("node {}", peer.id));
                Err(LeafError { fault, unreachable: behaviour == Behaviour::Dead })
            }
        }
    }
}

/// Each shard defines one name, in the reverse order of their numbers.
fn a_definition(shard: u32, node: &str) -> NavigateResponse {
    let symbol = ax_proto::search::Symbol {
        name: "n".into(),
        path: format!("{:02}.rs", SHARDS - shard),
        r#match: "exact".into(),
        ..Default::default()
    };
    let answer = ShardAnswer { shard, position: 10, node: node.into(), ..Default::default() };
    NavigateResponse { answer: Some(answer), symbols: vec![symbol], ..Default::default() }
}

/// Files per shard of a node that is `Rich`.
const RICH: usize = 500;

fn some_files(count: usize, shard: u32, node: &str) -> ShardReply {
    let path = format!("file-{shard}");
    let file = FileMatch { path, score: f64::from(shard), ..Default::default() };
    let answer = ShardAnswer { shard, position: 10, node: node.into(), ..Default::default() };
    let summary =
        LeafSummary { answer: Some(answer), num_files: count as u64, ..Default::default() };
    ShardReply::new(vec![file; count], summary)
}

/// Returns as many of a shard's 100 files as the search asks for.
fn skewed_files(search: &ShardSearch, node: &str) -> ShardReply {
    let (shard, limit) = (search.request.shard, search.request.options.unwrap().limit);
    let file = |n: u32| {
        let score = f64::from(if shard == 0 && n < 30 { 1000 - n } else { 100 - n });
        FileMatch { path: format!("{shard:02}/{n:02}"), score, ..Default::default() }
    };
    let summary = LeafSummary { more: true, ..some_files(limit as usize, shard, node).summary };
    ShardReply::new((0..limit).map(file).collect(), summary)
}

const SHARDS: u32 = 6;

/// Creates a root on node `me` with the given members and leaf behaviours.
fn root(members: &[&str], behaviours: &[(&'static str, Behaviour)]) -> Root {
    root_with_shards(SHARDS, members, behaviours)
}

fn root_with_shards(
    num_shards: u32,
    members: &[&str],
    behaviours: &[(&'static str, Behaviour)],
) -> Root {
    let penalty = Duration::from_secs(60);
    let peers = Peers::new("me", 1, num_shards, PlacementRules::default(), penalty);
    peers.set_members(
        members
            .iter()
            .map(|id| Peer { id: (*id).into(), grpc: (*id).into(), weight: 1, ..Peer::default() })
            .collect(),
    );
    let leaves =
        Arc::new(FakeLeaves { behaviours: behaviours.to_vec(), second_round: Default::default() });
    Root::new(RootParts {
        cluster: None,
        plugins: None,
        history: None,
        models: Default::default(),
        query_log: QueryLog::default(),
        sharding: Sharding::first(num_shards),
        generations: GenerationWatch::fixed(Generations::first(num_shards)),
        limits: RequestLimits { max_requests: 2, max_queued: 1, ..Default::default() },
        hedge: HedgeRule::fixed(Duration::from_millis(50)),
        peers: Arc::new(peers),
        local: leaves.clone(),
        remote: leaves,
    })
    .with_visibility(Visibility::everything())
}

/// A stream of every file.
async fn all_of(root: &Root, reader: Reader) -> EventStream {
    let options = SearchOptions { all: true, ..Default::default() };
    Searcher::new(root).search_stream(request(options), reader).await.unwrap()
}

/// Yields to other tasks until `holds` returns true.
async fn until(what: &str, holds: impl Fn() -> bool) {
    let waited = async {
        while !holds() {
            tokio::task::yield_now().await;
        }
    };
    tokio::time::timeout(Duration::from_secs(60), waited).await.expect(what);
}

fn request(options: SearchOptions) -> SearchRequest {
    SearchRequest { query: "needle".into(), options: Some(options), ..Default::default() }
}

#[tokio::test]
async fn owner_filter_fails_instead_of_returning_unfiltered_files() {
    // Both nodes return files for any query. `Well` does not confirm that it applied the rules, like
    // an older release, and `Rich` fails to list its CODEOWNERS files.
    for (behaviour, code) in
        [(Behaviour::Well, Code::OlderRelease), (Behaviour::Rich, Code::ShardUnavailable)]
    {
        let root = root(&["a"], &[("a", behaviour)]);
        let request = SearchRequest { query: "needle -owner:@ann".into(), ..Default::default() };
        assert_eq!(Searcher::new(&root).search(request).await.unwrap_err().code, code);
    }
}

#[tokio::test]
async fn the_best_of_all_shards_come_first() {
    let root = root(&["a", "b"], &[("a", Behaviour::Well), ("b", Behaviour::Well)]);
    let answer = Searcher::new(&root)
        .search(request(SearchOptions { limit: 2, ..Default::default() }))
        .await;
    let answer = answer.unwrap();
    let paths: Vec<_> = answer.files.iter().map(|file| file.path.as_str()).collect();
    assert_eq!(paths, ["file-5", "file-4"]);
    let summary = answer.summary.unwrap();
    assert!(summary.more && !summary.partial);
    assert_eq!(summary.num_files, u64::from(SHARDS));
    assert_eq!(summary.version, "g1.0:10,1:10,2:10,3:10,4:10,5:10");
}

#[tokio::test]
async fn response_is_complete_despite_one_dead_hung_or_busy_node() {
    for behaviour in [Behaviour::Dead, Behaviour::Silent, Behaviour::Busy] {
        let root = root(&["a", "b"], &[("a", behaviour), ("b", Behaviour::Well)]);
        let summary = Searcher::new(&root)
            .search(request(SearchOptions::default()))
            .await
            .unwrap()
            .summary
            .unwrap();
        assert!(!summary.partial, "{:?}", summary.missing);
        assert!(summary.shards.iter().all(|answer| answer.node == "b"));
    }
}

#[tokio::test]
async fn root_searches_locally_if_every_member_is_unavailable() {
    let root = root(&["a", "b"], &[("me", Behaviour::Well)]);
    let summary = Searcher::new(&root)
        .search(request(SearchOptions::default()))
        .await
        .unwrap()
        .summary
        .unwrap();
    assert!(!summary.partial);
    assert!(summary.shards.iter().all(|answer| answer.node == "me"));
}

#[tokio::test]
async fn search_ends_at_the_deadline_if_no_node_responds() {
    let root = root(
        &["a", "b"],
        &[("a", Behaviour::Silent), ("b", Behaviour::Silent), ("me", Behaviour::Silent)],
    );
    let options = SearchOptions { timeout_ms: 500, ..Default::default() };
    let fault = Searcher::new(&root).search(request(options)).await.unwrap_err();
    assert_eq!(fault.code, Code::QueryDeadline);
}

#[tokio::test]
async fn search_fails_if_an_awaited_position_is_not_reached() {
    let root = root(&["a"], &[("a", Behaviour::Behind)]);
    let fault = Searcher::new(&root).search(request(SearchOptions::default())).await.unwrap_err();
    assert_eq!(fault.code, Code::WaitTimedOut);
}

#[tokio::test]
async fn a_stream_has_every_file_and_one_summary() {
    for all in [false, true] {
        let root = root(&["a"], &[("a", Behaviour::Well)]);
        let options = SearchOptions { all, ..Default::default() };
        let stream =
            Searcher::new(&root).search_stream(request(options), Reader::default()).await.unwrap();
        let events: Vec<_> = stream.map(|event| event.unwrap().event.unwrap()).collect().await;
        assert_eq!(events.len(), SHARDS as usize + 1);
        let paths: Vec<_> = events.iter().filter_map(path_of).collect();
        let in_order = if all { paths.is_sorted() } else { paths.iter().rev().is_sorted() };
        assert!(in_order, "all {all}: {paths:?}");
        assert!(matches!(events.last(), Some(Event::Summary(summary)) if summary.num_files == 6));
    }
}

fn path_of(event: &Event) -> Option<&str> {
    match event {
        Event::File(file) => Some(&file.path),
        Event::Summary(_) => None,
    }
}

#[tokio::test]
async fn stalled_client_blocks_no_shard_or_request() {
    let root = root(&["a"], &[("a", Behaviour::Rich)]);
    let mut unread = Vec::new();
    for n in 1..=5 {
        unread.push(all_of(&root, Reader::default()).await); // exceeds the concurrency limit
        let everything = n * RICH * SHARDS as usize;
        let file = prost::Message::encoded_len(&some_files(1, 0, "a").files[0]);
        until("every shard's answer is here", || {
            root.response_budget().used() >= everything * file
        })
        .await;
    }
    let summary = Searcher::new(&root)
        .search(request(SearchOptions::default()))
        .await
        .unwrap()
        .summary
        .unwrap();
    assert!(!summary.partial);
    for stream in unread {
        let events: Vec<_> = stream.map(|event| event.unwrap().event.unwrap()).collect().await;
        assert_eq!(events.len(), RICH * SHARDS as usize + 1);
        assert!(matches!(events.last(), Some(Event::Summary(summary)) if !summary.partial));
    }
    assert_eq!(root.response_budget().used(), 0);
}

#[tokio::test]
async fn stalled_client_is_disconnected_with_an_error() {
    let root = root(&["a"], &[("a", Behaviour::Rich)]);
    let cancel = CancellationToken::new();
    let timeout = Some(Duration::from_millis(50));
    let stream = all_of(&root, Reader { cancel: cancel.clone(), timeout }).await;
    tokio::time::timeout(Duration::from_secs(60), cancel.cancelled()).await.expect("it is cut off");
    let events: Vec<_> = stream.collect().await;
    let last = events.last().unwrap().as_ref().unwrap_err();
    assert_eq!(last.code, Code::Overloaded);
    assert!(events.len() < RICH, "the rest is given up");
    until("nothing is held for it", || root.response_budget().used() == 0).await;
}

#[tokio::test]
async fn requests_are_queued_and_only_the_overflow_is_rejected() {
    let root = root(&["a"], &[("a", Behaviour::Silent), ("me", Behaviour::Silent)]);
    // Cache the parsed query. Otherwise the first poll of a search stops in the parser, before it takes a permit.
    query_parsing::parse("needle", Instant::now() + Duration::from_secs(60)).await.unwrap();
    let search = || Searcher::new(&root).search(request(SearchOptions::default()));
    let mut working = vec![Box::pin(search()), Box::pin(search())];
    for search in &mut working {
        assert!(futures::poll!(search).is_pending());
    }
    let mut waiting = Box::pin(search());
    assert!(futures::poll!(&mut waiting).is_pending(), "it waits");
    assert_eq!(search().await.unwrap_err().code, Code::Overloaded);
    drop(waiting);
    let short = SearchOptions { timeout_ms: 50, ..Default::default() };
    assert_eq!(
        Searcher::new(&root).search(request(short)).await.unwrap_err().code,
        Code::QueryDeadline
    );
    working.pop();
    let mut next = Box::pin(search());
    assert!(futures::poll!(&mut next).is_pending());
    assert!(futures::poll!(&mut Box::pin(search())).is_pending(), "the one before took the place");
}

#[tokio::test]
async fn symbols_of_all_shards_are_merged_in_order() {
    let root = root(&["a"], &[("a", Behaviour::Well)]);
    let options = NavigateOptions { limit: 4, ..Default::default() };
    let asked = ax_proto::search::SymbolQuestion { name: "n".into(), ..Default::default() };
    let found =
        Lookups::new(&root).symbols(asked, &ax_engine::Origin::default(), &options).await.unwrap();
    let paths: Vec<_> = found.found.iter().map(|symbol| symbol.path.as_str()).collect();
    assert_eq!(paths, ["01.rs", "02.rs", "03.rs", "04.rs"]);
    let Summary { more, partial, shards, version, .. } = found.summary;
    assert_eq!((more, partial, shards.len()), (true, false, SHARDS as usize));
    assert!(version.starts_with("g1.0:10,"), "{version}");
}

/// The requests that make up one response share a single deadline.
#[tokio::test]
async fn navigation_deadline_is_measured_from_the_start_of_the_request() {
    let root = root(&["a"], &[("a", Behaviour::Well)]);
    let begun = Instant::now().checked_sub(Duration::from_secs(60));
    let options = NavigateOptions { begun, ..Default::default() };
    let asked = ax_proto::search::SymbolQuestion { name: "n".into(), ..Default::default() };
    match Lookups::new(&root).symbols(asked, &ax_engine::Origin::default(), &options).await {
        Ok(found) => assert!(found.summary.elapsed_us >= 60_000_000, "{:?}", found.summary),
        Err(late) => assert_eq!(late.code, Code::QueryDeadline),
    }
}

#[tokio::test]
async fn symbol_lookup_fails_if_no_shard_responds() {
    let root = root(&["a"], &[("a", Behaviour::Dead)]);
    let asked = ax_proto::search::SymbolQuestion { name: "n".into(), ..Default::default() };
    let found = Lookups::new(&root)
        .symbols(asked, &ax_engine::Origin::default(), &Default::default())
        .await;
    assert_eq!(found.unwrap_err().code, Code::ShardUnavailable);
    let options = NavigateOptions { limit: 10_001, ..Default::default() };
    let asked = ax_proto::search::SymbolQuestion { name: "n".into(), ..Default::default() };
    let refused = Lookups::new(&root)
        .symbols(asked, &ax_engine::Origin::default(), &options)
        .await
        .unwrap_err();
    assert_eq!((refused.code, refused.field.as_str()), (Code::QueryBadValue, "limit"));
}

#[tokio::test]
async fn shortlists_give_the_full_page_and_only_one_shard_is_asked_again() {
    let root = root_with_shards(16, &[], &[("me", Behaviour::Skewed { slow: None })]);
    let options = SearchOptions { limit: 50, ..Default::default() };
    let answer = Searcher::new(&root).search(request(options)).await.unwrap();
    let paths: Vec<_> = answer.files.iter().map(|file| file.path.clone()).collect();
    let best = (0..30).map(|n| format!("00/{n:02}"));
    let others = (0..2).flat_map(|n| (1..16).map(move |shard| format!("{shard:02}/{n:02}")));
    assert_eq!(paths, best.chain(others).take(50).collect::<Vec<_>>());
    let summary = answer.summary.unwrap();
    assert!(summary.more && !summary.partial);
    assert_eq!(summary.num_files, 50 + 15 * 11, "one full page, and 15 shortlists");
}

#[tokio::test]
async fn slow_shard_does_not_hold_back_the_second_round() {
    let root = root_with_shards(16, &[], &[("me", Behaviour::Skewed { slow: Some(5) })]);
    let options = SearchOptions { limit: 50, ..Default::default() };
    let answer = Searcher::new(&root).search(request(options)).await.unwrap();
    assert_eq!(answer.files[29].path, "00/29");
    assert!(!answer.summary.unwrap().partial);
}

#[tokio::test]
async fn structural_stream_sends_its_best_files_before_any_shard_has_finished() {
    let options = SearchOptions { all: true, timeout_ms: 300_000, ..Default::default() };
    let request =
        SearchRequest { query: "type:structural f($A) lang:go".into(), ..request(options) };
    let root = root(&["me"], &[("me", Behaviour::OnlyPages)]);
    let first =
        Searcher::new(&root).search_stream(request, Reader::default()).await.unwrap().next().await;
    let Some(Event::File(file)) = first.unwrap().unwrap().event else { panic!("expected a file") };
    assert_eq!(file.path, "00/00");
}
