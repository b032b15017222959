//! Copies, verifies and restores the SCIP uploads of a snapshot. A snapshot holds their
//! descriptions, and protects their parts from garbage collection.

use ax_model::{Code, CodedError};
use ax_proto::scip::Upload;
use ax_scip::table::num_parts;
use ax_store::{ListedParts, Snapshot, Store, StoreError, UploadKey};
use futures::{TryStreamExt, stream};
use std::collections::{BTreeMap, BTreeSet};

/// Number of parts that are copied concurrently.
const AT_ONCE: usize = 4;

/// Returns the visible uploads.
pub(crate) async fn read(store: &Store) -> Result<Vec<Upload>, CodedError> {
    Ok(store
        .scip()
        .uploads()
        .await?
        .into_values()
        .flatten()
        .map(|upload| (*upload).clone())
        .collect())
}

/// Copies the parts that are missing from `to`. A damaged upload must not prevent the backup of the
/// index, so it is left incomplete, and verifying the copy reports it.
pub(crate) async fn copy(from: &Store, snapshot: &Snapshot, to: &Store) -> Result<(), CodedError> {
    copy_intact(from, &snapshot.scip_uploads(), to).await.map(drop)
}

/// Fails if a part is missing or damaged.
pub(crate) async fn verify(store: &Store, snapshot: &Snapshot) -> Result<(), CodedError> {
    for upload in &snapshot.scip_uploads() {
        for number in 0..num_parts(upload) {
            match store.scip().part(&upload.into(), number).await {
                Err(error) if is_damage(&error) => {
                    let Upload { id, repo, .. } = upload;
                    let message = format!("the SCIP upload {id} of {repo} is damaged: {error}");
                    return Err(CodedError::new(Code::SegmentCorrupt, message).hint(
                        "a restore leaves this upload out; remove it with `ax scip remove`, \
                         upload it again, and take a new snapshot",
                    ));
                }
                read => _ = read?,
            }
        }
    }
    Ok(())
}

/// Makes the snapshot's uploads visible in `to`. Returns a note if some are damaged.
pub(crate) async fn restore(
    from: &Store,
    snapshot: &Snapshot,
    to: &Store,
) -> Result<Option<String>, CodedError> {
    let uploads = snapshot.scip_uploads();
    let intact = copy_intact(from, &uploads, to).await?;
    for upload in &intact {
        to.scip().publish(upload).await?;
    }
    let num_damaged = uploads.len() - intact.len();
    Ok((num_damaged > 0).then(|| {
        format!("Damaged SCIP uploads were not restored: {num_damaged}. Upload them again.")
    }))
}

/// Deletes the parts of `uploads` that no snapshot needs, in a store that holds only snapshots.
pub(crate) async fn delete_unpinned(store: &Store, uploads: &[Upload]) -> Result<(), CodedError> {
    if uploads.is_empty() {
        return Ok(());
    }
    let mut needed: BTreeSet<_> = store.snapshots().pinned_uploads().await?;
    needed.extend(store.scip().uploads().await?.into_keys()); // a restore may be in progress
    for upload in uploads.iter().filter(|upload| !needed.contains(&UploadKey::from(*upload))) {
        store.scip().delete_parts(&upload.into(), 0..num_parts(upload)).await?;
    }
    Ok(())
}

/// Copies the missing parts, and returns the uploads that are complete in `to`.
pub(crate) async fn copy_intact<'a>(
    from: &Store,
    uploads: &'a [Upload],
    to: &Store,
) -> Result<Vec<&'a Upload>, CodedError> {
    let (from, to, mut intact) = (&from.scip(), &to.scip(), Vec::new());
    let mut present = if uploads.is_empty() { BTreeMap::new() } else { to.parts(None).await? };
    for upload in uploads {
        let key = &UploadKey::from(upload);
        let ListedParts { numbers, .. } = present.remove(key).unwrap_or_default();
        let missing: Vec<_> =
            (0..num_parts(upload)).filter(|number| !numbers.contains(number)).map(Ok).collect();
        let copy =
            |number| async move { to.put_part(key, number, from.part(key, number).await?).await };
        match stream::iter(missing).try_for_each_concurrent(AT_ONCE, copy).await {
            Ok(()) => intact.push(upload),
            Err(error) if is_damage(&error) => {}
            Err(error) => return Err(error.into()),
        }
    }
    Ok(intact)
}

fn is_damage(error: &StoreError) -> bool {
    matches!(error.code(), Code::SegmentCorrupt | Code::ManifestCorrupt)
}
