//! Servers that stall, either immediately or in the middle of a response.

use tokio::{
    io::{AsyncReadExt, copy, split},
    net::{TcpListener, TcpStream},
    task::JoinSet,
};

/// Starts a loopback proxy to `target` that forwards `num_bytes` of each response, and then stalls
/// without closing the connection. It stops with the runtime.
pub async fn stalling(target: u16, num_bytes: u64) -> u16 {
    let listener = TcpListener::bind("127.0.0.1:0").await.unwrap();
    let port = listener.local_addr().unwrap().port();
    tokio::spawn(async move {
        while let Ok((client, _)) = listener.accept().await {
            let server = TcpStream::connect(("127.0.0.1", target)).await.unwrap();
            tokio::spawn(relay(client, server, num_bytes));
        }
    });
    port
}

/// A loopback port that takes connections and never answers, until the returned task is dropped.
pub async fn silent() -> (u16, JoinSet<()>) {
    let listener = TcpListener::bind("127.0.0.1:0").await.unwrap();
    let port = listener.local_addr().unwrap().port();
    let mut task = JoinSet::new();
    task.spawn(async move {
        let mut taken = Vec::new();
        while let Ok((client, _)) = listener.accept().await {
            taken.push(client);
        }
    });
    (port, task)
}

async fn relay(client: TcpStream, server: TcpStream, num_bytes: u64) {
    let (mut client_in, mut client_out) = split(client);
    let (server_in, mut server_out) = split(server);
    let mut answer = server_in.take(num_bytes);
    let requests = copy(&mut client_in, &mut server_out);
    let answers = async {
        let _ = copy(&mut answer, &mut client_out).await;
        std::future::pending::<()>().await
    };
    // When the client disconnects, cleanly or not, close both connections.
    tokio::select! {
        _ = requests => {}
        () = answers => {}
    }
}
