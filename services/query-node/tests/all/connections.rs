//! Connections that clients and load balancers keep open: they are long-lived, and no request fails
//! when they end.

use crate::support::*;
use ax_http_api::KeepAlive;
use ax_proto::search::{SearchOptions, SearchRequest, search_client::SearchClient};
use ax_query_node::QueryNode;
use std::time::Duration;
use tokio::{
    io::{AsyncReadExt, AsyncWriteExt},
    net::TcpStream,
};

const NEVER: Duration = Duration::from_secs(3600);
/// Guards against a hang.
const LONG: Duration = Duration::from_secs(60);

async fn node(corpus: &Corpus, change: impl FnOnce(&mut ax_query_node::QueryConfig)) -> QueryNode {
    let mut config = corpus.config("solo");
    config.http = Some("127.0.0.1:0".parse().unwrap());
    config.grpc = Some("127.0.0.1:0".parse().unwrap());
    change(&mut config);
    corpus.start(config).await
}

/// Sends a request on a connection that stays open, and reads the whole answer.
async fn ask(stream: &mut TcpStream, path: &str) -> String {
    let request = format!("GET {path} HTTP/1.1\r\nhost: x\r\n\r\n");
    stream.write_all(request.as_bytes()).await.unwrap();
    let (mut answer, mut byte) = (Vec::new(), [0]);
    while !answer.ends_with(b"ok\n") && stream.read(&mut byte).await.unwrap() > 0 {
        answer.push(byte[0]);
    }
    String::from_utf8(answer).unwrap()
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn idle_connection_stays_open_and_a_stalled_request_times_out() {
    let corpus = Corpus::new();
    let headers = Duration::from_secs(1);
    let rules = KeepAlive { idle: NEVER, headers };
    let node = node(&corpus, |config| config.keep_alive = rules).await;
    let mut kept = TcpStream::connect(node.http_addr().unwrap()).await.unwrap();
    for _ in 0..2 {
        let answer = ask(&mut kept, "/healthz").await;
        assert!(answer.starts_with("HTTP/1.1 200"), "{answer:?}");
        // tidy: sleep: a client that is silent for a while is what this is about
        tokio::time::sleep(headers * 3).await;
    }
    kept.write_all(b"GET /healthz HTTP/1.1\r\nx: ").await.unwrap();
    let closed = tokio::time::timeout(LONG, kept.read(&mut [0])).await;
    assert!(matches!(closed.expect("it is closed"), Ok(0) | Err(_)));
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn draining_node_keeps_serving_and_closes_connections() {
    let corpus = Corpus::new();
    let node = node(&corpus, |_| {}).await;
    let mut kept = TcpStream::connect(node.http_addr().unwrap()).await.unwrap();
    assert!(!ask(&mut kept, "/healthz").await.contains("connection: close"));
    node.start_leaving();
    assert_eq!(get(&node, "/readyz").await.status, 503);
    let answer = ask(&mut kept, "/healthz").await;
    assert!(answer.starts_with("HTTP/1.1 200"), "{answer}");
    assert!(answer.contains("connection: close"), "{answer}");
    assert_eq!(kept.read(&mut [0]).await.unwrap(), 0, "and it is closed");
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn clients_cannot_delay_shutdown_beyond_the_grace_period() {
    let corpus = Corpus::new();
    let text = format!("hay {}\n", "x".repeat(2_000)).repeat(4_000);
    corpus.write(0, &[("r", "a.txt", &text), ("r", "b.txt", &text)]).await;
    let node = node(&corpus, |config| {
        config.limits.reader_timeout = NEVER;
        config.limits.default_timeout = config.limits.max_timeout;
        config.grace = Duration::from_millis(200);
    })
    .await;
    let address = format!("http://{}", node.grpc_addr().unwrap());
    let mut client =
        SearchClient::connect(address).await.unwrap().max_decoding_message_size(64 << 20);
    let options = SearchOptions { all: true, max_lines_per_file: 10_000, ..Default::default() };
    let request =
        SearchRequest { query: "hay".into(), options: Some(options), ..Default::default() };
    let mut unread = client.search_stream(request).await.unwrap().into_inner();
    assert!(unread.message().await.unwrap().is_some(), "it has begun");
    let ended = tokio::time::timeout(LONG, node.shutdown()).await;
    ended.expect("it ends although a client does not read");
}
