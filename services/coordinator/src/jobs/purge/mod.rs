//! Erases content from every location that the cluster controls.
//!
//! 1. [`registration`] makes ingest omit the content or remove the repository. After that, the
//!    content no longer appears in searches or the file view.
//! 2. [`stream`] replaces the remaining records that contain the content, and compacts the stream.
//! 3. [`segments`] makes the indexers rewrite the live segments, and deletes all other segments
//!    that contain the content.
//! 4. Quarantined changes, [`scip`] uploads and large texts are deleted from the store.
//! 5. [`processes`] makes every process clean its disk.
//!
//! A purge has no state of its own. Each step inspects the current data, so the next leader or the
//! operator can safely repeat it.

mod contents;
mod processes;
mod registration;
mod report;
mod scip;
mod segments;
mod stream;
mod target;
mod waiter;

use crate::{OpenLog, blobs, jobs::Jobs};
use ax_changes::ChangeLog;
use ax_cluster::{
    Generations,
    jobs::{Outcome, Purge},
};
use ax_model::{Code, CodedError, Offset};
use ax_snapshots::Progress;
use ax_store::Store;
use report::Report;
use segments::Inventory;
use std::sync::Arc;
use target::Target;

/// One run of a purge.
struct Run<'a> {
    jobs: &'a Jobs,
    wanted: &'a Purge,
    progress: &'a Progress,
    log: Arc<dyn ChangeLog>,
    target: Target,
    report: Report,
    inventory: Inventory,
}

/// Runs a purge or a dry run.
pub(crate) async fn run(
    jobs: &Jobs,
    wanted: &Purge,
    progress: &Progress,
) -> Result<Outcome, CodedError> {
    let wanted = &ax_api::purge::normalize_purge(wanted)?;
    let unavailable = |why| CodedError::new(Code::LogUnavailable, why);
    let open = jobs.open_log.as_ref();
    let open = open.ok_or_else(|| unavailable("this coordinator has no change stream".into()))?;
    progress.begin("opening the change stream", 0);
    let log = open().await.map_err(unavailable)?;
    let target = Target::new(wanted, registration::check(jobs, wanted).await?.as_ref())?;
    let (report, inventory) = Default::default();
    let mut run = Run { jobs, wanted, progress, log, target, report, inventory };
    if !wanted.paths.is_empty() {
        run.learn_from_stream().await?;
    }
    if wanted.dry_run {
        run.survey().await?;
        return Ok(run.report.finish(wanted));
    }
    let erased = run.erase(open).await;
    run.close_order().await;
    erased.map_err(|fault| match fault.hint.is_empty() {
        true => fault.hint("Copies may remain. Fix the cause, and then run the same purge again."),
        false => fault,
    })?;
    let outcome = run.report.finish(wanted);
    let Purge { repository, everything, paths, blobs, .. } = wanted;
    tracing::info!(target: "audit", repository, everything, ?paths, ?blobs, "{}", outcome.summary);
    Ok(outcome)
}

impl Run<'_> {
    fn store(&self) -> &Store {
        &self.jobs.backups.store
    }

    async fn generations(&self) -> Result<Generations, CodedError> {
        Ok(Generations::read(self.store(), self.jobs.partitions).await?)
    }

    /// Records a version that has to be erased.
    fn note_version(&mut self, path: &str, blob: &str) -> Result<(), CodedError> {
        if self.wanted.everything || path.starts_with(ax_model::HISTORY_PREFIX) {
            return Ok(());
        }
        self.report.version(path, blob.to_string());
        self.target.learn(path, blob)
    }

    /// Reports what a purge would erase, without changing anything.
    async fn survey(&mut self) -> Result<(), CodedError> {
        self.learn_from_segments().await?;
        self.survey_stream().await?;
        self.survey_segments().await?;
        self.clean_scip().await?;
        self.clean_quarantine().await
    }

    async fn erase(&mut self, open: &OpenLog) -> Result<(), CodedError> {
        self.target.start = self.start().await?;
        self.withhold().await?;
        // Scanning segments is slow, so the currently searchable content was withheld first.
        if self.learn_from_segments().await? {
            self.withhold().await?;
        }
        self.target.is_final = true;
        let ends = self.erase_records().await?;
        let segments = self.erase_segments(&ends).await?;
        self.clean_scip().await?;
        self.clean_quarantine().await?;
        self.progress.begin("deleting the stored contents of large files", 0);
        let swept = blobs::sweep_now(self.store(), self.jobs.partitions, open).await?;
        let detail = "unreferenced texts over 512 KiB, from any repository";
        self.report.place("large-texts", swept.num_copies, detail);
        self.clean_disks(segments).await?;
        // Do this last, because until now a query node could upload another copy. The copies are
        // deleted without being read.
        for shard in self.shards_in_reach(&self.generations().await?) {
            shard.store.remove_offered_copies(i64::MAX).await?;
        }
        Ok(())
    }

    /// Deletes the repository's quarantined changes. They may be unreadable, and ingest has already
    /// emitted all files again.
    async fn clean_quarantine(&mut self) -> Result<(), CodedError> {
        self.progress.begin("checking quarantined changes", 0);
        let (all, mut count) = (self.generations().await?, 0);
        for shard in self.shards_in_reach(&all).into_iter().map(|shard| shard.store) {
            let offsets: Vec<Offset> = shard.quarantined_offsets(usize::MAX).await?.0;
            for offset in offsets {
                let change = shard.quarantined(offset).await?;
                if change.is_some_and(|change| self.target.is_of_repository(&change.key)) {
                    count += 1;
                    if !self.wanted.dry_run {
                        shard.remove_quarantined(offset).await?;
                    }
                }
            }
        }
        self.report.place("quarantine", count, "quarantined changes from the repository");
        Ok(())
    }
}
