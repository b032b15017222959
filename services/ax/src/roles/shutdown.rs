//! What ends a process in order: `ax drain`, SIGTERM or SIGINT. A second signal ends it at once.

use ax_cluster::Cluster;
use tokio::signal::unix::{SignalKind, signal};
use tokio_util::sync::CancellationToken;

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

/// Cancels `shutdown` when the member of this id is asked to drain.
pub fn on_drain(cluster: &Cluster, member: &str, shutdown: &CancellationToken) {
    let (cluster, member, shutdown) = (cluster.clone(), member.to_owned(), shutdown.clone());
    tokio::spawn(async move {
        if shutdown.run_until_cancelled(cluster.drain_requested(&member)).await.is_some() {
            tracing::info!("asked to drain; shutting down");
            shutdown.cancel();
        }
    });
}
