//! Updates the repository's registration so that ingest omits the purged content, and waits for
//! that to take effect.

use super::{Run, waiter::Waiter};
use crate::jobs::Jobs;
use ax_cluster::{
    IngestCheckpoint, IngestProgress, PurgeStart, PurgedContent, Registration, Role, jobs::Purge,
};
use ax_model::{Code, CodedError, now_ms};

/// Limits the size of a registration.
const MAX_HEADS: usize = 64;

/// Rejects a purge that would be undone, or that ingest could not perform. Returns the previously
/// purged content.
pub(super) async fn check(
    jobs: &Jobs,
    wanted: &Purge,
) -> Result<Option<PurgedContent>, CodedError> {
    let name = &wanted.repository;
    let found = jobs.records.find_registration(name).await?.value;
    match found.filter(|registration| !registration.removed) {
        None if !wanted.everything => Err(not_registered(name)),
        Some(Registration { connection, .. }) if wanted.everything && !connection.is_empty() => {
            let message = format!("the connection {connection} would import `{name}` again");
            Err(CodedError::new(Code::BadRequest, message).hint(
                "Exclude the repository in the connection's settings, wait until it is removed, \
                 and then purge it.",
            ))
        }
        found => Ok(found.and_then(|registration| registration.purged)),
    }
}

impl Run<'_> {
    /// Returns the current time and the repository's indexed commits.
    pub(super) async fn start(&self) -> Result<PurgeStart, CodedError> {
        let stored = self.jobs.cluster().get::<IngestCheckpoint>(&self.wanted.repository).await?;
        let commits = stored.into_iter().flat_map(|it| it.value.branches).map(|it| it.commit);
        let heads = commits.filter(|commit| !commit.is_empty()).take(MAX_HEADS).collect();
        Ok(PurgeStart { at_ms: now_ms(), heads })
    }

    /// Withholds the content, and waits until it is gone from the latest record of every file that
    /// ingest tracks.
    pub(super) async fn withhold(&mut self) -> Result<(), CodedError> {
        let written = self.update_registration().await?;
        let mut waiter = Waiter::new(self.progress);
        let (cluster, name) = (self.jobs.cluster(), &self.wanted.repository);
        loop {
            let now = self.jobs.records.find_registration(name).await?.value;
            let checkpoint = cluster.get::<IngestCheckpoint>(name).await?.map(|it| it.value);
            match (now, checkpoint) {
                (None, _) if written.removed => return Ok(()),
                (Some(now), Some(checkpoint)) if has_emitted(&now, &checkpoint, &written) => {
                    self.target.before = self.target.before.min(checkpoint.num_additions);
                    return Ok(());
                }
                (Some(now), _)
                    if (now.removed, &now.purged) == (written.removed, &written.purged) => {}
                _ => {
                    let message = format!("`{name}` was removed or added during the purge");
                    return Err(CodedError::new(Code::PurgeIncomplete, message));
                }
            }
            let what = match written.removed {
                true => "ingest to remove the repository",
                false => "ingest to emit the repository without the content",
            };
            waiter.wait(what, &self.ingest_failure().await?).await?;
        }
    }

    async fn update_registration(&self) -> Result<Registration, CodedError> {
        let (records, name) = (&self.jobs.records, &self.wanted.repository);
        loop {
            let found = records.find_registration(name).await?;
            let changed = match found.value.clone() {
                // An unregistered repository may still be in the index, for example after a
                // restore.
                there if self.wanted.everything => {
                    Registration { name: name.clone(), removed: true, ..there.unwrap_or_default() }
                }
                Some(there) if !there.removed => {
                    let mut purged =
                        self.target.add_to(there.purged.clone().unwrap_or_default())?;
                    purged.at_ms = now_ms().max(purged.at_ms + 1);
                    Registration { purged: Some(purged), ..there }
                }
                _ => return Err(not_registered(name)),
            };
            if let Some(written) = records.put_registration(&found, changed).await? {
                records.back_up_registration(name).await?;
                return Ok(written);
            }
        }
    }

    /// Returns the reason why ingest is stalled on the repository, or an empty string if none is
    /// known.
    async fn ingest_failure(&self) -> Result<String, CodedError> {
        if !self.is_running(Role::Ingest).await? {
            return Ok("no ingest process is running".to_owned());
        }
        let progress = self.jobs.cluster().get::<IngestProgress>(&self.wanted.repository).await?;
        Ok(progress.map(|progress| progress.value.failure).unwrap_or_default())
    }
}

fn has_emitted(now: &Registration, checkpoint: &IngestCheckpoint, written: &Registration) -> bool {
    let emitted_ms = checkpoint.limits.map(|limits| limits.purged_at_ms);
    !written.removed
        && !now.removed
        && written.purged.as_ref().is_some_and(|purged| Some(purged.at_ms) == emitted_ms)
        && checkpoint.pending.is_empty()
        && !checkpoint.lost
}

fn not_registered(name: &str) -> CodedError {
    CodedError::new(Code::UnknownRepository, format!("repository `{name}` is not registered")).hint(
        "Run `ax repos` to list repositories. To erase a repository that was removed, use --all.",
    )
}
