//! The client of a query node.

use crate::{
    invariants::{self, Question},
    kernel, random,
    repository::WORD,
    roles::Host,
    trace,
    world::{pause, world},
};
use ax_model::{Generation, ShardId, VersionToken};
use ax_proto::search::{SearchOptions, SearchRequest};
use ax_query_node::QueryNode;
use ax_search::search::Searcher;

/// Searches for all files again and again, and has each answer checked.
pub async fn run(host: &Host, node: &QueryNode) {
    loop {
        pause(random::millis(200..=4_000)).await;
        for head in node.shards().open_views().iter().filter_map(|view| view.head()) {
            invariants::check_open_files(&host.disk, &head.manifest);
        }
        let (root, token) = (node.root(), token());
        let request = SearchRequest {
            // A bare word could be a pasted place, and to compile the patterns for that takes a twentieth of a run.
            query: format!("content:{WORD}"),
            options: Some(SearchOptions { all: true, timeout_ms: 3_000, ..Default::default() }),
            wait_for: token.as_ref().map(VersionToken::to_string).unwrap_or_default(),
            request_id: "search".to_owned(),
        };
        let (sharding, asked_at) = (root.sharding(), kernel::now());
        let question = Question { root: &host.process.id, sharding, token, asked_at };
        match Searcher::new(&root).search(request).await {
            Ok(answer) => world().checker.check_answer(&question, &answer),
            Err(_) => trace::count("searches that failed"),
        }
    }
}

/// No token, that of the last answer of any node, or one for all that was written.
fn token() -> Option<VersionToken> {
    let world = world();
    match random::number(0..=3) {
        0 => world.checker.last_token.clone(),
        1 => {
            let shards = (0..world.stream.partitions()).map(ShardId);
            let positions = shards.map(|shard| (shard, world.stream.end(shard))).collect();
            Some(VersionToken { generation: Generation::FIRST, positions })
        }
        _ => None,
    }
}
