//! Publishes what `ax status` says of a repository.
//!
//! Only the coordination store keeps it, which may lose it, come back from a backup, or not answer. So this process
//! remembers what it said of each repository that it works on. Where the store says something else, the repository is
//! looked at again, and each look ends by writing what the store does not say. The look comes first, since another
//! process may have claimed the repository meanwhile.

use super::Shared;
use crate::{
    Deps,
    progress::{Phase, Progress},
};
use ax_proto::cluster::IngestProgress;
use std::time::Duration;

/// Longest wait until progress is published.
const TIMEOUT: Duration = Duration::from_secs(1);

/// Publishes progress in this process and in the coordination store.
pub(super) async fn show(deps: &Deps, shared: &Shared, progress: &Progress) {
    let now = with_failing_since(deps, shared, progress.publish());
    remember(shared, now.clone());
    write(deps, now).await;
}

/// The same for the end of a step. Most steps find nothing, and then there is nothing to write.
pub(super) async fn show_end(deps: &Deps, shared: &Shared, progress: &Progress) {
    let now = with_failing_since(deps, shared, progress.publish());
    let before = remember(shared, now.clone());
    // The store's answer may be older than what this process wrote during the step.
    if before.is_some_and(|before| !is_same(&before, &now)) || !is_shown(deps, &now) {
        write(deps, now).await;
    }
}

/// The repositories of which the store does not say what this process said last.
pub(super) fn not_shown(deps: &Deps, shared: &Shared) -> Vec<String> {
    let said = shared.progress.borrow();
    let missing = said.iter().filter(|(_, said)| !is_shown(deps, said));
    missing.map(|(name, _)| name.clone()).collect()
}

/// Carries the start of a series of failures from one attempt to the next, and from one process to the next.
fn with_failing_since(deps: &Deps, shared: &Shared, now: IngestProgress) -> IngestProgress {
    if now.phase == Phase::Done.as_str() {
        return now;
    }
    let own = shared.progress.borrow().get(&now.name).map(|before| before.failing_since_ms);
    let before = own.or_else(|| Some(deps.records.shown(&now.name)?.failing_since_ms));
    let first = (now.phase == Phase::Failed.as_str()).then_some(now.started_at_ms);
    let since = before.filter(|since| *since > 0).or(first);
    IngestProgress { failing_since_ms: since.unwrap_or_default(), ..now }
}

fn remember(shared: &Shared, now: IngestProgress) -> Option<IngestProgress> {
    let mut before = None;
    shared.progress.send_modify(|all| before = all.insert(now.name.clone(), now));
    before
}

async fn write(deps: &Deps, now: IngestProgress) {
    match tokio::time::timeout(TIMEOUT, deps.records.show(now)).await {
        Ok(Ok(())) => {}
        Ok(Err(error)) => tracing::debug!(%error, "progress not shown"),
        Err(_) => tracing::debug!("progress not shown in time"),
    }
}

fn is_shown(deps: &Deps, said: &IngestProgress) -> bool {
    deps.records.shown(&said.name).is_some_and(|shown| is_same(&shown, said))
}

/// Whether two rows differ in nothing but times and counts.
fn is_same(one: &IngestProgress, other: &IngestProgress) -> bool {
    let said = |row: &IngestProgress| (row.phase.clone(), row.failure.clone(), row.version.clone());
    said(one) == said(other)
}
