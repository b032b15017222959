//! Clients that do not read their answers delay no others.

use crate::support::*;
use ax_proto::search::{LeafRequest, SearchOptions};
use ax_query_node::QueryNode;
use ax_search::leaf::{Admission, Leaf};
use std::{net::SocketAddr, time::Duration};
use tokio::{
    io::{AsyncReadExt, AsyncWriteExt},
    net::{TcpSocket, TcpStream},
};

/// Far more than the buffers between two processes hold.
const LINES: usize = 4_000;
const NEVER: Duration = Duration::from_secs(3600);

/// A node whose answer to `hay` has eight megabytes in each of two shards.
async fn large(change: impl FnOnce(&mut ax_search::root::RequestLimits)) -> (Corpus, QueryNode) {
    let corpus = Corpus::new();
    let text = format!("hay {}\n", "x".repeat(2_000)).repeat(LINES);
    corpus.write(0, &[("r", "a.txt", &text), ("r", "b.txt", "needle\n")]).await;
    corpus.write(1, &[("r", "c.txt", &text)]).await;
    let mut config = corpus.config("solo");
    config.http = Some("127.0.0.1:0".parse().unwrap());
    // Long searches run at a low priority, so they can take longer than the default timeout on a busy machine.
    config.limits.default_timeout = config.limits.max_timeout;
    change(&mut config.limits);
    let node = corpus.start(config).await;
    (corpus, node)
}

/// A client that has sent a request, with a receive buffer as small as possible.
async fn asked(address: SocketAddr, path: &str) -> TcpStream {
    let socket = TcpSocket::new_v4().unwrap();
    socket.set_recv_buffer_size(4096).unwrap();
    let mut stream = socket.connect(address).await.unwrap();
    let request = format!("GET {path} HTTP/1.1\r\nhost: x\r\nconnection: close\r\n\r\n");
    stream.write_all(request.as_bytes()).await.unwrap();
    stream
}

/// The answer that a reading client gets.
async fn read(address: SocketAddr, path: &str) -> String {
    let mut text = Vec::new();
    let _ = asked(address, path).await.read_to_end(&mut text).await;
    String::from_utf8_lossy(&text).into_owned()
}

const ALL: &str = "/api/v1/search?q=hay&all&lines=10000";

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn client_that_does_not_read_is_disconnected() {
    let (_corpus, node) = large(|limits| limits.reader_timeout = Duration::from_millis(200)).await;
    let mut idle = asked(node.http_addr().unwrap(), ALL).await;
    idle.peek(&mut [0; 12]).await.unwrap(); // it has begun
    eventually("its answer is given up", || async { node.root().response_budget().used() == 0 })
        .await;
    let mut got = Vec::new();
    let _ = idle.read_to_end(&mut got).await;
    assert!(got.len() < LINES * 2_000 * 2, "{} bytes", got.len());
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn unread_responses_are_evicted_for_reading_clients() {
    let (_corpus, node) = large(|limits| {
        limits.reader_timeout = NEVER;
        limits.held_answer_bytes = 80 << 20; // two and a half: found, and written as JSON
        limits.max_answer_bytes = 40 << 20;
    })
    .await;
    let address = node.http_addr().unwrap();
    let mut idle = Vec::new();
    for _ in 0..8 {
        idle.push(asked(address, ALL).await);
    }
    for stream in &idle {
        let _ = stream.peek(&mut [0; 12]).await; // it is answered, refused or cut off
    }
    // Concurrent responses can exhaust the budget for each other, so that all are rejected.
    while node.root().response_budget().used() <= 32 << 20 {
        assert!(idle.len() < 16, "their answers are not held");
        let stream = asked(address, ALL).await;
        stream.peek(&mut [0; 12]).await.unwrap();
        idle.push(stream);
    }
    eventually("another gets its answer", || async {
        assert!(node.root().response_budget().used() <= 80 << 20);
        let got = read(address, ALL).await;
        got.starts_with("HTTP/1.1 200") && got.len() > LINES * 2_000 * 2
    })
    .await;
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn unread_streams_hold_no_search_permit() {
    let (_corpus, node) = large(|limits| {
        limits.reader_timeout = NEVER;
        (limits.max_requests, limits.max_queued) = (2, 0);
    })
    .await;
    let address = node.http_addr().unwrap();
    let mut idle = Vec::new();
    for _ in 0..6 {
        let mut stream = asked(address, "/api/v1/search/stream?q=hay&all&lines=10000").await;
        let mut begun = [0; 12];
        stream.read_exact(&mut begun).await.unwrap();
        assert_eq!(&begun, b"HTTP/1.1 200");
        idle.push(stream);
        eventually("another request is worked on", || async {
            read(address, "/api/v1/search?q=needle").await.contains("\"num_files\":1,")
        })
        .await;
    }
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn unpolled_search_releases_its_permit() {
    let (_corpus, node) = large(|_| {}).await;
    let admission = Admission::new(1, 8, metrics::Gauge::noop());
    let leaf = Leaf::new(node.shards().clone(), admission, "solo");
    let options = Some(SearchOptions { timeout_ms: 60_000, ..Default::default() }); // also on a busy machine
    let readable = Some(ax_access::Readable::everything().to_message(false));
    let request = LeafRequest { query: "hay".into(), options, readable, ..Default::default() };
    // Cache the parsed query first. Otherwise, the search would pause in the parser before it takes
    // a permit.
    leaf.search_shard(request.clone()).await.unwrap();
    let mut paused = Box::pin(leaf.search_shard(request.clone()));
    assert!(futures::poll!(&mut paused).is_pending(), "the engine works on it");
    leaf.search_shard(request).await.expect("the other has its turn before its deadline");
    assert!(paused.await.is_ok());
}
