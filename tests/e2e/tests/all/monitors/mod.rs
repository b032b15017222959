//! Monitors, from a push to a webhook, a mail server and a feed.

mod cluster;
mod permissions;
mod standalone;
mod standby;

use anyhow::Context;
use ax_e2e::{Api, GitRepo};
use ax_harness::eventually;
use axum::{
    Router,
    extract::State,
    http::{HeaderMap, StatusCode, Uri},
};
use serde_json::Value;
use std::{
    path::Path,
    sync::{
        Arc, Mutex,
        atomic::{AtomicBool, Ordering},
    },
    time::Duration,
};

const WITHIN: Duration = Duration::from_secs(180);

#[derive(Debug, Clone)]
struct Received {
    path: String,
    headers: HeaderMap,
    body: String,
    is_accepted: bool,
}

impl Received {
    fn json(&self) -> Value {
        serde_json::from_str(&self.body).unwrap()
    }
}

/// An HTTP server that records all requests.
#[derive(Default)]
struct Receiver {
    host: String,
    is_down: AtomicBool,
    requests: Mutex<Vec<Received>>,
}

impl Receiver {
    async fn start() -> Arc<Self> {
        let listener = tokio::net::TcpListener::bind("127.0.0.1:0").await.unwrap();
        let receiver =
            Arc::new(Self { host: listener.local_addr().unwrap().to_string(), ..Self::default() });
        let record = async |State(receiver): State<Arc<Self>>,
                            uri: Uri,
                            headers: HeaderMap,
                            body: String| {
            let is_accepted = !receiver.is_down.load(Ordering::SeqCst);
            receiver.requests.lock().unwrap().push(Received {
                path: uri.path().to_owned(),
                headers,
                body,
                is_accepted,
            });
            if is_accepted { StatusCode::OK } else { StatusCode::SERVICE_UNAVAILABLE }
        };
        tokio::spawn(
            axum::serve(listener, Router::new().fallback(record).with_state(receiver.clone()))
                .into_future(),
        );
        receiver
    }

    fn all(&self, path: &str) -> Vec<Received> {
        self.requests
            .lock()
            .unwrap()
            .iter()
            .filter(|request| request.path == path)
            .cloned()
            .collect()
    }

    /// Waits for a request that contains `text`, and that got the receiver's current response.
    async fn wait_for(&self, path: &str, text: &str) -> Received {
        let is_wanted = |it: &Received| {
            it.body.contains(text) && it.is_accepted != self.is_down.load(Ordering::SeqCst)
        };
        eventually(WITHIN, text, async || {
            self.all(path).into_iter().find(is_wanted).context("no request")
        })
        .await
        .unwrap()
    }
}

/// Runs `ax` with `--json`.
async fn ax(api: &Api, command: &str) -> Value {
    let output =
        api.command(&command.split(' ').chain(["--json"]).collect::<Vec<_>>()).await.unwrap();
    assert!(output.status.success(), "{command}: {}", String::from_utf8_lossy(&output.stderr));
    serde_json::from_slice(&output.stdout).unwrap_or_default()
}

/// Creates and imports a repository that already has a match.
async fn import(api: &Api, folder: &Path, name: &str) -> GitRepo {
    let repo = GitRepo::init(folder.join(name), name).await.unwrap();
    push(&repo, "first.py", "legacy_call(0)\n").await;
    ax(api, &format!("repos add {} --wait", repo.path().display())).await;
    repo
}

async fn push(repo: &GitRepo, path: &str, text: &str) -> String {
    repo.write(path, text).unwrap();
    repo.commit(&format!("Change {path}")).await.unwrap();
    repo.git(&["rev-parse", "HEAD"]).await.unwrap().trim().to_owned()
}
