//! What ends a process in order: `ax drain`, SIGTERM or SIGINT. A second signal ends it at once.

use ax_cluster::{Cluster, DrainRequest};
use std::time::Duration;
use tokio::{
    signal::unix::{SignalKind, signal},
    task::JoinHandle,
    time::timeout,
};
use tokio_util::sync::CancellationToken;

/// Longest time that every end of a process waits for coordination.
const LOOK_WITHIN: Duration = Duration::from_millis(300);
/// Longest time that the end of a drain does.
const CONFIRM_WITHIN: Duration = Duration::from_secs(3);

/// A token that is cancelled by the first signal.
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

/// Listens for a request to drain until the shutdown, also when it is dropped.
pub struct Drain {
    cluster: Cluster,
    member: String,
    was_asked: JoinHandle<bool>,
}

/// Cancels `shutdown` when the member of this id is asked to drain.
pub fn on_drain(cluster: &Cluster, member: &str, shutdown: &CancellationToken) -> Drain {
    let (records, id, shutdown) = (cluster.clone(), member.to_owned(), shutdown.clone());
    let was_asked = tokio::spawn(async move {
        let is_asked = shutdown.run_until_cancelled(records.drain_requested(&id)).await.is_some();
        if is_asked {
            tracing::info!("asked to drain; shutting down");
            shutdown.cancel();
        }
        is_asked
    });
    Drain { cluster: cluster.clone(), member: member.to_owned(), was_asked }
}

impl Drain {
    /// After the shutdown, tells whoever has asked for a drain that the work is handed over.
    pub async fn confirm(self) {
        let Self { cluster, member, was_asked } = self;
        // A request may also come when a signal has begun the shutdown.
        let came_later = timeout(LOOK_WITHIN, cluster.get::<DrainRequest>(&member));
        if !(matches!(was_asked.await, Ok(true)) || matches!(came_later.await, Ok(Ok(Some(_))))) {
            return;
        }
        if !matches!(timeout(CONFIRM_WITHIN, cluster.confirm_drain(&member)).await, Ok(Ok(()))) {
            tracing::warn!("the work is handed over, but coordination cannot be told");
        }
    }
}
