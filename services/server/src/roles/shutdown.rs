//! Graceful shutdown on `ax drain`, SIGTERM or SIGINT. A second signal exits immediately.

use ax_cluster::{Cluster, DrainRequest};
use std::time::Duration;
use tokio::{
    signal::unix::{SignalKind, signal},
    task::JoinHandle,
    time::timeout,
};
use tokio_util::sync::CancellationToken;

/// Timeout for checking for a drain request, which happens on every shutdown.
const LOOK_WITHIN: Duration = Duration::from_millis(300);
/// Timeout for confirming a drain.
const CONFIRM_WITHIN: Duration = Duration::from_secs(3);

/// Returns a token that is cancelled by the first SIGTERM or SIGINT.
pub fn on_signal() -> std::io::Result<CancellationToken> {
    let mut term = signal(SignalKind::terminate())?;
    let mut int = signal(SignalKind::interrupt())?;
    let shutdown = CancellationToken::new();
    let token = shutdown.clone();
    tokio::spawn(async move {
        for asked in 0.. {
            tokio::select! {
                _ = term.recv() => {}
                _ = int.recv() => {}
            }
            if asked > 0 {
                std::process::exit(130);
            }
            tracing::info!("shutting down");
            token.cancel();
        }
    });
    Ok(shutdown)
}

/// A handle to the task that waits for a drain request. The task runs until shutdown, even if the
/// handle is dropped.
pub struct Drain {
    cluster: Cluster,
    member: String,
    was_asked: JoinHandle<bool>,
}

/// Cancels `shutdown` when a drain is requested for `member`.
pub fn on_drain(cluster: &Cluster, member: &str, shutdown: &CancellationToken) -> Drain {
    let (records, id, shutdown) = (cluster.clone(), member.to_owned(), shutdown.clone());
    let was_asked = tokio::spawn(async move {
        let is_asked = shutdown.run_until_cancelled(records.drain_requested(&id)).await.is_some();
        if is_asked {
            tracing::info!("drain requested; shutting down");
            shutdown.cancel();
        }
        is_asked
    });
    Drain { cluster: cluster.clone(), member: member.to_owned(), was_asked }
}

impl Drain {
    /// Confirms the handover if a drain was requested. Call this after the role has shut down.
    pub async fn confirm(self) {
        let Self { cluster, member, was_asked } = self;
        // A request may also arrive after a signal has started the shutdown.
        let came_later = timeout(LOOK_WITHIN, cluster.get::<DrainRequest>(&member));
        if !(matches!(was_asked.await, Ok(true)) || matches!(came_later.await, Ok(Ok(Some(_))))) {
            return;
        }
        if !matches!(timeout(CONFIRM_WITHIN, cluster.confirm_drain(&member)).await, Ok(Ok(()))) {
            tracing::warn!(
                "the handover is complete, but cannot be confirmed in the coordination store"
            );
        }
    }
}
