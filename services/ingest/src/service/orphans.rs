//! Finds checkpoints that have no registration.
//!
//! A registration can be deleted directly, and a process that resumes after a pause can write a
//! checkpoint for a repository that was removed. The changes of such repositories are also deleted
//! from the stream. The checkpoint of a removed repository is retained for a while, because the
//! stream could lose the deletions.

use crate::{
    IngestError,
    ports::{Orphan, Records},
};
use ax_model::{RepoName, now_ms};
use std::time::Duration;

/// How long to retain the checkpoint of a removed repository. Kafka can lose unflushed records.
/// Ingest detects that within seconds, unless it is down.
const KEEP_REMOVAL_FOR: Duration = Duration::from_secs(7 * 24 * 3600);

/// Returns the names of the repositories to remove, and deletes the checkpoints of old removals.
pub(super) async fn find(records: &dyn Records) -> Result<Vec<String>, IngestError> {
    let mut orphans = Vec::new();
    for Orphan { name, removed_at_ms } in records.orphans().await? {
        match removed_at_ms {
            None => orphans.push(name),
            Some(at_ms) if is_old(at_ms) => forget(records, &name).await?,
            Some(_) => {}
        }
    }
    Ok(orphans)
}

fn is_old(at_ms: i64) -> bool {
    u128::from(now_ms().abs_diff(at_ms)) > KEEP_REMOVAL_FOR.as_millis()
}

/// Deletes the checkpoint of a removed repository, unless it has since been registered again.
async fn forget(records: &dyn Records, name: &str) -> Result<(), IngestError> {
    let Ok(name) = RepoName::new(name) else { return Ok(()) };
    let Some(stored) = records.load(&name).await? else { return Ok(()) };
    if Orphan::from(&stored.value).removed_at_ms.is_none() {
        return Ok(());
    }
    match records.drop_checkpoint(&name, stored.revision).await {
        Err(IngestError::Superseded) => Ok(()),
        dropped => dropped,
    }
}
