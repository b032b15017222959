//! The gRPC listener.

use ax_query_node::plaintext_incoming;
use futures::StreamExt as _;
use tokio::net::{TcpListener, TcpStream};

#[tokio::test]
async fn plaintext_grpc_connections_set_nodelay() {
    let listener = TcpListener::bind("127.0.0.1:0").await.unwrap();
    let _client = TcpStream::connect(listener.local_addr().unwrap()).await.unwrap();
    let accepted = plaintext_incoming(listener).next().await.unwrap().unwrap();
    assert!(accepted.nodelay().unwrap());
}
