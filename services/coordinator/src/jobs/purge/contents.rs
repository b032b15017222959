//! Downloads a segment and searches it for the purged content.

use super::{Run, target::Target};
use ax_engine::{EngineError, Segment};
use ax_model::{BlobId, Code, CodedError};
use ax_store::{ListedSegment, ShardStore, StoreError};
use ax_telemetry::blocking;
use std::{collections::BTreeSet, path::Path};

/// The purged content in one segment.
#[derive(Default)]
struct Contents {
    /// The path and the blob of each matching version.
    versions: Vec<(String, String)>,
    /// Other repositories that contain one of the purged blobs.
    others: BTreeSet<String>,
}

impl Run<'_> {
    /// Checks whether a segment contains the content. Returns `None` if it has been
    /// garbage-collected.
    pub(super) async fn has_content(
        &mut self,
        store: &ShardStore,
        listed: &ListedSegment,
    ) -> Result<Option<bool>, CodedError> {
        let scratch = &self.jobs.backups.scratch;
        let file = std::fs::create_dir_all(scratch)
            .and_then(|()| tempfile::NamedTempFile::new_in(scratch))
            .map_err(|error| {
                CodedError::new(Code::DataFolderUnusable, format!("{}: {error}", scratch.display()))
            })?;
        match store.fetch_unchecked(listed, file.path()).await {
            Err(StoreError::NotFound { .. }) => return Ok(None),
            fetched => fetched?,
        }
        let target = self.target.clone();
        let contents = blocking(move || read(file.path(), &target)).await?;
        let Contents { versions, others } =
            contents.map_err(|error| CodedError::new(error.code(), error.to_string()))?;
        others.into_iter().for_each(|name| self.report.other_repository(name));
        versions.iter().try_for_each(|(path, blob)| self.note_version(path, blob))?;
        Ok(Some(!versions.is_empty()))
    }
}

fn read(file: &Path, target: &Target) -> Result<Contents, EngineError> {
    let (segment, mut contents) = (Segment::open(file)?, Contents::default());
    for text in segment.stored_texts() {
        let (path, blob) = (String::from_utf8_lossy(text.path), BlobId(text.blob.to_vec()));
        if text.repo != target.repo.as_str() {
            contents.others.extend(target.has_blob(&blob).then(|| text.repo.to_owned()));
        } else if target.matches(&path, &blob, text.as_of) {
            contents.versions.push((path.into_owned(), blob.to_string()));
        }
    }
    segment.for_each_changed_file(|repo, file| {
        let old_path = if file.old_path.is_empty() { file.path.clone() } else { file.old_path };
        for (path, blob) in [(old_path, file.old_blob), (file.path, file.new_blob)] {
            if repo != target.repo.as_str() {
                contents.others.extend(target.blobs.contains(&blob).then(|| repo.to_owned()));
            } else if !blob.is_empty() && target.includes(&path, &blob) {
                contents.versions.push((path, blob));
            }
        }
    })?;
    Ok(contents)
}
