//! Garbage-collects SCIP uploads. Runs on the leader.
//!
//! An upload is removed in two steps. First its description is deleted, because its repository is
//! gone or newer uploads have replaced it. Its parts are deleted once two sweeps in a row have found
//! that neither a description nor a snapshot needs them. The time between these sweeps protects
//! queries that are running, and a snapshot that is being written.

use crate::CoordinatorConfig;
use ax_cluster::{IngestCheckpoint, Registration, replication::Replicator};
use ax_model::{CodedError, now_ms};
use ax_proto::scip::Upload;
use ax_scip::retention;
use ax_store::{ScipStore, Snapshots, Store, UploadKey};
use std::{
    cmp::Reverse,
    collections::{BTreeMap, BTreeSet},
};
use tokio::time::Instant;

/// Collects uploads periodically, until dropped.
pub(crate) async fn run(records: &Replicator, store: &Store, config: &CoordinatorConfig) {
    let scip = store.scip();
    let (mut sweeper, mut swept_at) = (Sweeper::new(store, &scip), Instant::now());
    loop {
        tokio::time::sleep(config.collect_every).await;
        let mut result = unpublish_unneeded(records, &scip).await;
        if swept_at.elapsed() >= config.keep {
            let grace_ms = i64::try_from(config.orphan_grace.as_millis()).unwrap_or(i64::MAX);
            result = result.and(sweeper.sweep(now_ms().saturating_sub(grace_ms)).await);
            swept_at = Instant::now();
        }
        if let Err(error) = result {
            metrics::counter!("ax_coordinator_collect_errors_total").increment(1);
            tracing::warn!(%error, "cannot garbage-collect SCIP uploads; retrying in the next round");
        }
    }
}

async fn unpublish_unneeded(records: &Replicator, scip: &ScipStore) -> Result<(), CodedError> {
    let listed = scip.uploads().await?;
    let mut by_repo = BTreeMap::<&str, Vec<&Upload>>::new();
    for upload in listed.values().flatten() {
        by_repo.entry(&upload.repo).or_default().push(upload);
    }
    if by_repo.is_empty() {
        return Ok(());
    }
    let registered = BTreeSet::from_iter(records.cluster().ids::<Registration>().await?);
    for (repo, mut uploads) in by_repo {
        uploads.sort_by_key(|upload| Reverse(upload.at_ms));
        // The backup distinguishes a removal from a coordination store that has lost its records.
        let is_removed =
            !registered.contains(repo) && !records.has_registration_backup(repo).await?;
        let unneeded = if is_removed { uploads } else { expired(records, repo, uploads).await? };
        for upload in unneeded {
            scip.unpublish(&upload.into()).await?;
        }
    }
    Ok(())
}

async fn expired<'a>(
    records: &Replicator,
    repo: &str,
    uploads: Vec<&'a Upload>,
) -> Result<Vec<&'a Upload>, CodedError> {
    if retention::expired(uploads.iter().copied(), &[]).is_empty() {
        return Ok(Vec::new());
    }
    let Some(checkpoint) = records.cluster().get::<IngestCheckpoint>(repo).await? else {
        return Ok(Vec::new()); // the heads of the branches are unknown
    };
    let heads: Vec<_> = checkpoint.value.branches.into_iter().map(|it| it.commit).collect();
    Ok(retention::expired(uploads, &heads))
}

/// Deletes the parts of uploads that were removed or never completed.
struct Sweeper {
    scip: ScipStore,
    snapshots: Snapshots,
    /// The uploads that nothing needed in the previous sweep.
    unneeded: BTreeSet<UploadKey>,
}

impl Sweeper {
    fn new(store: &Store, scip: &ScipStore) -> Self {
        Self { scip: scip.clone(), snapshots: store.snapshots(), unneeded: BTreeSet::new() }
    }

    /// Spares uploads with a part that was stored after `before_ms`, which may be in progress.
    async fn sweep(&mut self, before_ms: i64) -> Result<(), CodedError> {
        let previous = std::mem::take(&mut self.unneeded);
        let mut stored = self.scip.parts(None).await?;
        if stored.is_empty() {
            return Ok(());
        }
        let (visible, pinned) =
            (self.scip.uploads().await?, self.snapshots.pinned_uploads().await?);
        stored.retain(|key, _| !visible.contains_key(key) && !pinned.contains(key));
        for (key, parts) in stored {
            if previous.contains(&key) && parts.newest_ms < before_ms {
                self.scip.delete_parts(&key, parts.numbers).await?;
            } else {
                self.unneeded.insert(key);
            }
        }
        Ok(())
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use ax_model::Sharding;
    use ax_proto::{cluster::SnapshotSettings, scip::Part};
    use ax_store::{Snapshot, StoreConfig};
    use prost::Message as _;

    #[tokio::test]
    async fn sweep_deletes_only_old_parts_that_nothing_needs() {
        let folder = tempfile::tempdir().unwrap();
        let store = Store::open(&StoreConfig::directory(folder.path())).unwrap();
        let scip = store.scip();
        let upload = |id: &str| Upload { id: id.into(), repo: "shop".into(), ..Upload::default() };
        let [visible, pinned, abandoned] = ["a", "b", "c"].map(upload);
        for upload in [&visible, &pinned, &abandoned] {
            scip.put_part(&upload.into(), 0, Part::default()).await.unwrap();
        }
        scip.publish(&visible).await.unwrap();
        let snapshot = Snapshot {
            name: "first".into(),
            at_ms: 1,
            cluster: String::new(),
            job: String::new(),
            is_automatic: false,
            sharding: Sharding::first(1),
            schema: None,
            manifests: Vec::new(),
            registrations: Vec::new(),
            checkpoints: Vec::new(),
            settings: Some(SnapshotSettings {
                scip_uploads: vec![pinned.encode_to_vec().into()],
                ..<_>::default()
            }),
        };
        store.snapshots().create(&snapshot).await.unwrap();

        let mut sweeper = Sweeper::new(&store, &scip);
        // The first sweep only takes note, and the second finds the parts too recent.
        for (before_ms, num_left) in [(i64::MAX, 3), (0, 3), (i64::MAX, 2)] {
            sweeper.sweep(before_ms).await.unwrap();
            assert_eq!(scip.parts(None).await.unwrap().len(), num_left);
        }
        let left: Vec<_> = scip.parts(None).await.unwrap().into_keys().collect();
        assert_eq!(left, [&visible, &pinned].map(UploadKey::from));
    }
}
