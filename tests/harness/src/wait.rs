//! Waiting for a condition, never for a time.

use std::time::Duration;

use anyhow::Context as _;
use tokio::time::{Instant, sleep, timeout_at};

/// The pause between two checks is a tenth of the time waited so far, within these bounds. Some checks start a process or
/// read a whole index. On a busy machine, frequent checks would take the CPU from the work that the test waits for.
const MIN_PAUSE: Duration = Duration::from_millis(20);
const MAX_PAUSE: Duration = Duration::from_millis(400);

/// Calls `check` until it succeeds and returns what it gave.
///
/// An error of `check` means "not yet", and says why; the last one is part of the error returned once
/// `within` has passed. A look that hangs is cut off at the same deadline.
pub async fn eventually<T>(
    within: Duration,
    what: &str,
    mut check: impl AsyncFnMut() -> anyhow::Result<T>,
) -> anyhow::Result<T> {
    let started = Instant::now();
    let deadline = started + within;
    let mut reason = anyhow::anyhow!("it was never looked at");
    loop {
        match timeout_at(deadline, check()).await {
            Ok(Ok(value)) => return Ok(value),
            Ok(Err(not_yet)) => reason = not_yet,
            Err(_) => reason = reason.context("the last look did not end"),
        }
        if Instant::now() >= deadline {
            return Err(reason).with_context(|| format!("not within {within:?}: {what}"));
        }
        sleep((started.elapsed() / 10).clamp(MIN_PAUSE, MAX_PAUSE)).await;
    }
}
