//! Records a failed emission in the checkpoint.

use super::deps::Deps;
use crate::{IngestError, checkpoint, plan::Written};
use ax_model::RepoName;

/// Adds `target` to the checkpoint's pending states after its emission failed. If `lost` is set,
/// also records that the stream lost changes.
pub(super) async fn mark_pending(
    deps: &Deps,
    name: &RepoName,
    log_id: &str,
    target: &Written,
    lost: bool,
) {
    for _ in 0..3 {
        match try_mark(deps, name, log_id, target, lost).await {
            Ok(()) => return,
            Err(IngestError::Superseded) => {} // concurrent write; read again
            Err(error) => {
                tracing::warn!(repo = %name, %error, "cannot confirm that the failed emission was recorded in the checkpoint");
                return;
            }
        }
    }
}

async fn try_mark(
    deps: &Deps,
    name: &RepoName,
    log_id: &str,
    target: &Written,
    lost: bool,
) -> Result<(), IngestError> {
    let stored = deps.records.load(name).await?;
    let revision = stored.as_ref().map(|stored| stored.revision);
    let before = stored.map(|stored| stored.value);
    let mut after = checkpoint::with_pending(name, log_id, before.clone(), target);
    after.lost |= lost;
    if before.as_ref() != Some(&after) {
        deps.records.save(after, revision).await?;
    }
    Ok(())
}
