//! Limits how long a stopping worker can run, so that a slow step does not hold up shutdown.

use std::time::Duration;
use tokio::time::sleep;
use tokio_util::sync::CancellationToken;

/// How long a stopping worker has to finish its step. The next owner repeats unfinished work.
const GRACE: Duration = Duration::from_secs(5);

/// Waits until `stop` is cancelled and the grace period has passed.
pub(crate) async fn grace_ends(stop: &CancellationToken) {
    stop.cancelled().await;
    sleep(GRACE).await;
}
