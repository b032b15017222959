//! Makes the first files of a large plain directory searchable before the directory is scanned.
//!
//! An emission needs the complete tree, and a scan of half a million files takes over ten seconds.
//! The **preview** emits a tree of the first few files, but writes neither the repository record nor
//! a complete checkpoint. It therefore looks like an interrupted emission: the repository is still
//! reported as not indexed, and the full emission replaces the preview's files.

use super::{
    control::Control,
    deps::Deps,
    emission::Emission,
    source_options::{snapshot_options, source_config},
    takeover::Takeover,
    worker::Worker,
};
use crate::{
    IngestConfig, IngestError,
    plan::{self, Known, Step},
};
use ax_content::purged_blobs;
use ax_git::source::directory::DirectorySource;
use ax_model::now_ms;
use ax_telemetry::try_blocking;
use std::path::Path;

/// The ratio of `IngestConfig::preview_above_files` to the number of files in a preview.
const FILES_PER_PREVIEWED: u64 = 25;

impl Worker {
    /// Emits a preview if the directory is large and has no checkpoint.
    pub(super) async fn emit_preview(
        &self,
        deps: &Deps,
        config: &IngestConfig,
        control: &Control,
    ) -> Result<(), IngestError> {
        if deps.records.load(self.name()).await?.is_some() {
            return Ok(());
        }
        let (name, registration) = (self.name().clone(), self.registration().clone());
        let spread = deps.effective_spread(config, &registration);
        let (settings, stop) = (config.clone(), control.stop.clone());
        let scanning = try_blocking(move || {
            let root = Path::new(&registration.source);
            if !root.is_dir() {
                return Ok(None); // the full scan reports this
            }
            let min_files = settings.preview_above_files;
            let source =
                DirectorySource::open(&source_config(&settings, &registration), &name, root)?;
            if !source.has_more_files_than(min_files) {
                return Ok::<_, IngestError>(None);
            }
            let options = snapshot_options(&settings, &registration, spread, true);
            let num_files = min_files.div_ceil(FILES_PER_PREVIEWED);
            Ok(Some(source.partial_snapshot(&name, &options, num_files, &stop)?))
        });
        let Some(snapshot) = super::fetch_timeout::within_timeout(
            self.registration(),
            config,
            &control.stop,
            scanning,
        )
        .await?
        else {
            return Ok(());
        };
        self.check_safe_to_emit(deps, config, &snapshot, None).await?;
        let known = Known::default();
        let Step::Emit(step) = plan::plan(&known, &snapshot.target, now_ms()) else {
            return Ok(());
        };
        let emission = Emission {
            push: None,
            branch_selection: 0,
            takeover: Takeover::of(deps.records.holder(), None, now_ms()),
            deps,
            config,
            control,
            name: self.name(),
            source: &self.registration().source,
            purged: purged_blobs::purged_blob_ids(self.registration()),
            snapshot,
            log_id: deps.log.log_id().await?,
            known,
            stored: None,
        };
        emission.run_preview(step).await?;
        control.progress.reset_counts();
        Ok(())
    }
}
