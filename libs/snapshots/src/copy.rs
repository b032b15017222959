//! Copies snapshots between stores. Segments keep their names, so copied snapshots share segments
//! just as the originals do.

use crate::{Progress, errors::exists};
use ax_model::{CodedError, ContentHash, Generation, SegmentEntry};
use ax_store::{Snapshot, Store};

/// Number of concurrent segment copies. Each one buffers up to 56 MiB.
const COPIES: usize = 4;
/// Number of concurrent segment existence checks.
const LOOKS: usize = 32;

/// Copies a snapshot and returns the number of segments copied. The snapshot only becomes visible
/// in `to` once it is complete.
///
/// One in `read_one_in` of the segments that `to` already has is verified, with a different sample
/// for each snapshot. Otherwise a damaged segment would corrupt every later snapshot that shares
/// it.
pub(crate) async fn copy(
    from: &Store,
    snapshot: &Snapshot,
    to: &Store,
    read_one_in: u8,
    progress: &Progress,
) -> Result<usize, CodedError> {
    if to.snapshots().get(&snapshot.name).await?.is_some_and(|there| there != *snapshot) {
        return Err(exists(&snapshot.name));
    }
    let place = (to, snapshot.sharding.generation);
    let copy = |shard, entry: SegmentEntry| async move {
        let [from, to] = [from, to].map(|store| store.shard(place.1, shard));
        let lot = ContentHash::of(format!("{} {}", snapshot.name, entry.id).as_bytes()).0[0];
        Ok(to.copy_segment(&from, &entry).await?
            || lot.is_multiple_of(read_one_in)
                && to.verify_or_recopy_segment(&from, &entry).await?)
    };
    let copied = progress
        .each_segment(snapshot, COPIES, copy)
        .await?
        .into_iter()
        .filter(|is_new| *is_new)
        .count();
    if let Some(settings) = &snapshot.settings {
        crate::settings::copy_components(from, &settings.components, to).await?;
    }
    crate::scip::copy(from, snapshot, to).await?;
    if !to.snapshots().create(snapshot).await? {
        return Err(exists(&snapshot.name));
    }
    // The segments were not pinned until now, so deleting another snapshot may have removed some.
    crate::scip::copy(from, snapshot, to).await?;
    Ok(copied + copy_segments(from, snapshot, place, &Progress::default()).await?)
}

/// Copies the segments that are missing from a generation of `to`, and returns their count.
pub(crate) async fn copy_segments(
    from: &Store,
    snapshot: &Snapshot,
    (to, generation): (&Store, Generation),
    progress: &Progress,
) -> Result<usize, CodedError> {
    let copy = |shard, entry| async move {
        let from = from.shard(snapshot.sharding.generation, shard);
        Ok(to.shard(generation, shard).copy_segment(&from, &entry).await?)
    };
    Ok(progress
        .each_segment(snapshot, COPIES, copy)
        .await?
        .into_iter()
        .filter(|is_new| *is_new)
        .count())
}

/// Checks whether a store has every segment of a snapshot, without reading their contents.
pub(crate) async fn is_whole(store: &Store, snapshot: &Snapshot) -> Result<bool, CodedError> {
    let look = |shard, entry| async move {
        Ok(store.shard(snapshot.sharding.generation, shard).has_segment(&entry).await?)
    };
    Ok(!Progress::default().each_segment(snapshot, LOOKS, look).await?.contains(&false))
}
