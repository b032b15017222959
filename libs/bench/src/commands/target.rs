//! The server under test, which is either already running or started for the benchmark.

use super::error::PerfError;
use crate::perf::workload::{Target, Workload};
use ax_api::{
    endpoints::{GET_STATUS, LIST_REPOSITORIES},
    status::StatusBody,
};
use ax_cli::wait::wait_until_searchable;
use ax_client::Client;
use indicatif::ProgressBar;
use std::{
    net::TcpListener,
    path::Path,
    process::Stdio,
    time::{Duration, Instant},
};
use tempfile::TempDir;
use tokio::process::{Child, Command};

/// How long to wait for a server to start, allowing for a busy machine.
const READY_WITHIN: Duration = Duration::from_secs(60);
const POLL_INTERVAL: Duration = Duration::from_millis(100);
/// How long symbol extraction may go without progress. Parsing half a gigabyte reports no progress
/// until it finishes.
const PARSED_WITHIN: Duration = Duration::from_secs(900);
/// Number of log lines to show when the server fails to start.
const TAIL: usize = 15;

/// A server under test. If this process started it, dropping it kills the server and deletes its
/// data.
pub struct Server {
    /// The server's base URL.
    pub url: String,
    started: Option<(Child, TempDir)>,
}

impl Server {
    /// Returns the workload's target server. If it has to be started, waits until indexing is
    /// complete.
    pub async fn of(workload: &Workload) -> Result<Self, PerfError> {
        match &workload.target {
            Target::Running { url } => Ok(Self { url: url.clone(), started: None }),
            Target::Serve => Self::serving(&workload.corpus.repos).await,
        }
    }

    /// Checks whether this process started the server.
    pub fn is_started_here(&self) -> bool {
        self.started.is_some()
    }

    /// Starts a server for `repos` in a temporary directory, and waits until indexing is complete.
    pub async fn serving(repos: &[String]) -> Result<Self, PerfError> {
        let failed =
            |error: std::io::Error| PerfError::Other(format!("cannot start a server: {error}"));
        let folder = tempfile::Builder::new().prefix("ax-perf-").tempdir().map_err(failed)?;
        let log = std::fs::File::create(folder.path().join("log")).map_err(failed)?;
        let address = free_address().map_err(failed)?;
        let mut command = Command::new(std::env::current_exe().map_err(failed)?);
        command.arg("serve").arg("--data").arg(folder.path().join("data"));
        command.args(["--listen", &address]).env("AX_QUERY__GRPC_LISTEN", "127.0.0.1:0");
        for repo in repos {
            command.args(["--repo", repo]);
        }
        command.stdin(Stdio::null()).stdout(Stdio::null()).stderr(log).kill_on_drop(true);
        let child = command.spawn().map_err(failed)?;
        let mut server = Self { url: format!("http://{address}"), started: Some((child, folder)) };
        server.ready().await?;
        server.indexed().await?;
        Ok(server)
    }

    async fn ready(&mut self) -> Result<(), PerfError> {
        let api = Client::new(&self.url)?;
        let tried = async {
            while api
                .call_path::<(), String>(ax_api::Method::Get, "/readyz")
                .stream()
                .await
                .is_err()
            {
                tokio::time::sleep(POLL_INTERVAL).await;
                if let Some((child, folder)) = &mut self.started
                    && let Ok(Some(status)) = child.try_wait()
                {
                    return Err(format!("the server exited ({status}):\n{}", tail(folder.path())));
                }
            }
            Ok(())
        };
        let slow = || Err(format!("the server is not ready after {} s", READY_WITHIN.as_secs()));
        let ready = tokio::time::timeout(READY_WITHIN, tried).await.unwrap_or_else(|_| slow());
        ready.map_err(PerfError::Other)
    }

    /// Waits until every repository is indexed, showing a progress bar for each on a terminal.
    async fn indexed(&self) -> Result<(), PerfError> {
        eprintln!("indexing");
        let api = Client::new(&self.url)?;
        let repositories = api.call(LIST_REPOSITORIES, []).send().await?;
        for repository in &repositories.repositories {
            wait_until_searchable(&api, &repository.name).await?;
        }
        self.parsed(&api).await
    }

    /// Waits for symbol extraction, which can finish after text indexing and would compete with the
    /// benchmark for CPU. Fails if there is no progress for `PARSED_WITHIN`.
    async fn parsed(&self, api: &Client) -> Result<(), PerfError> {
        eprintln!("extracting symbols");
        let bar = ProgressBar::new(0);
        let (mut last, mut moved) = (u64::MAX, Instant::now());
        loop {
            let left = unparsed(&api.call(GET_STATUS, []).send().await?.body);
            if left == 0 {
                bar.finish_and_clear();
                return Ok(());
            }
            bar.set_length(bar.length().unwrap_or(0).max(left));
            bar.set_position(bar.length().unwrap_or(0) - left);
            if left != last {
                (last, moved) = (left, Instant::now());
            } else if moved.elapsed() > PARSED_WITHIN {
                let seconds = PARSED_WITHIN.as_secs();
                let why = format!(
                    "symbol extraction made no progress for {seconds} s; files remaining: {left}"
                );
                return Err(PerfError::Other(why));
            }
            tokio::time::sleep(POLL_INTERVAL).await;
        }
    }
}

/// Returns the number of files, across all shards, that are waiting for symbol extraction.
fn unparsed(status: &StatusBody) -> u64 {
    status.shards.iter().filter_map(|shard| shard.here.as_ref()).map(|here| here.num_unparsed).sum()
}

fn free_address() -> std::io::Result<String> {
    Ok(TcpListener::bind("127.0.0.1:0")?.local_addr()?.to_string())
}

fn tail(folder: &Path) -> String {
    let log = std::fs::read_to_string(folder.join("log")).unwrap_or_default();
    let lines: Vec<&str> = log.lines().collect();
    lines[lines.len().saturating_sub(TAIL)..].join("\n")
}
