//! Erases the SCIP uploads that describe purged content. Names, doc comments and inferred types
//! spread from one file to others, so an upload is erased as a whole.

use super::{Run, report::list_some};
use ax_model::{Code, CodedError};
use ax_proto::scip::Upload;
use ax_scip::table::file_part;
use ax_store::UploadKey;
use std::collections::{BTreeMap, BTreeSet};

impl Run<'_> {
    /// Deletes the affected uploads, and the snapshots that contain them. A dry run only reports
    /// them.
    pub(super) async fn clean_scip(&mut self) -> Result<(), CodedError> {
        self.progress.begin("checking SCIP uploads", 0);
        let (scip, repo) = (self.store().scip(), &self.wanted.repository);
        let (visible, snapshots) =
            (scip.uploads().await?, self.store().snapshots().list().await?.0);
        let known: BTreeMap<UploadKey, Upload> = snapshots
            .iter()
            .flat_map(|snapshot| snapshot.scip_uploads())
            .chain(visible.values().flatten().map(|upload| (**upload).clone()))
            .filter(|upload| upload.repo == *repo)
            .map(|upload| (UploadKey::from(&upload), upload))
            .collect();
        let mut affected = BTreeSet::new();
        for (key, upload) in &known {
            if self.is_affected(upload).await? {
                affected.insert(key.clone());
            }
        }
        let (mut names, mut kept) = (Vec::new(), BTreeSet::new());
        for snapshot in &snapshots {
            let keys = snapshot.scip_uploads().into_iter().map(|upload| UploadKey::from(&upload));
            let keys: Vec<_> = keys.filter(|key| affected.contains(key)).collect();
            names.extend((!keys.is_empty()).then(|| snapshot.name.clone()));
            kept.extend(keys.into_iter().filter(|_| self.wanted.keep_snapshots));
        }
        self.report_scip(affected.len(), &names);
        if self.wanted.dry_run {
            return Ok(());
        }
        for name in names.iter().filter(|_| !self.wanted.keep_snapshots) {
            self.store().snapshots().delete(name).await?;
        }
        for key in &affected {
            scip.unpublish(key).await?;
        }
        // Parts without a readable description are deleted unread.
        for (key, parts) in scip.parts(Some(repo)).await? {
            if !known.contains_key(&key) || affected.contains(&key) && !kept.contains(&key) {
                scip.unpublish(&key).await?;
                scip.delete_parts(&key, parts.numbers).await?;
            }
        }
        Ok(())
    }

    async fn is_affected(&self, upload: &Upload) -> Result<bool, CodedError> {
        if self.wanted.everything {
            return Ok(true);
        }
        match self.store().scip().part(&upload.into(), file_part(upload)).await {
            Ok(table) => Ok(table.files.iter().any(|it| self.target.includes(&it.path, &it.blob))),
            Err(error) if matches!(error.code(), Code::SegmentCorrupt | Code::ManifestCorrupt) => {
                Ok(true)
            }
            Err(error) => Err(error.into()),
        }
    }

    fn report_scip(&mut self, num_uploads: usize, snapshots: &[String]) {
        let mut detail = "SCIP uploads".to_owned();
        if self.wanted.keep_snapshots && !snapshots.is_empty() {
            self.report.remains(format!(
                "These snapshots still contain SCIP uploads with the content: {}. To delete them, \
                 purge again without --keep-snapshots.",
                list_some(snapshots)
            ));
        } else if !snapshots.is_empty() {
            detail += &format!(", and the snapshots that contain them: {}", list_some(snapshots));
        }
        if num_uploads > 0 {
            self.report.place("scip", num_uploads as u64, detail);
        }
    }
}
