//! Shows the progress of a job that runs in this process instead of in the coordinator.

use ax_cli::jobs::{POLL, advance, bytes_bar};
use ax_client::ApiError;
use ax_cluster::jobs::Outcome;
use ax_model::CodedError;
use ax_snapshots::Progress;
use std::pin::pin;
use tokio::time::sleep;

/// Runs `work` in this process, and shows a progress bar for the byte counts in `progress`.
pub async fn watch(
    progress: &Progress,
    work: impl Future<Output = Result<Outcome, CodedError>>,
) -> Result<Outcome, ApiError> {
    let (bar, mut work) = (bytes_bar(), pin!(work));
    loop {
        tokio::select! {
            outcome = &mut work => return Ok(outcome?),
            () = sleep(POLL) => advance(&bar, progress.bytes()),
        }
    }
}
