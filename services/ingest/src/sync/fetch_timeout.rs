//! Limits the duration of a fetch or a scan.

use crate::{IngestConfig, IngestError};
use ax_git::SourceError;
use ax_proto::cluster::Registration;
use std::sync::atomic::{AtomicBool, Ordering};

/// Waits for a scan, and stops it if it exceeds the fetch timeout.
pub(super) async fn within_timeout<T>(
    registration: &Registration,
    config: &IngestConfig,
    stop: &AtomicBool,
    scanning: impl Future<Output = Result<T, IngestError>>,
) -> Result<T, IngestError> {
    let limit = config.fetch_timeout;
    match tokio::time::timeout(limit, scanning).await {
        Ok(scanned) => scanned,
        Err(_) => {
            stop.store(true, Ordering::Relaxed); // the thread exits when it can
            let reason = format!("timed out after {} s", limit.as_secs());
            Err(unreachable(registration, &reason))
        }
    }
}

pub(super) fn unreachable(registration: &Registration, reason: &str) -> IngestError {
    let url = ax_model::without_secrets(&registration.source);
    IngestError::Source(SourceError::Unreachable { url, reason: reason.to_owned() })
}
