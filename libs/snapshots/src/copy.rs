//! Copies snapshots between stores. Segments keep their names, so that copies share them as snapshots do.

use crate::{Progress, take::exists};
use ax_model::{ContentHash, Fault, Generation, SegmentEntry};
use ax_store::{Snapshot, Store};

/// Segments copied at the same time. Each holds up to 56 MiB in memory.
const COPIES: usize = 4;
/// Segments looked for at the same time.
const LOOKS: usize = 32;

/// Copies a snapshot; returns how many segments were not there yet. It appears in `to` when all of it is there.
///
/// Of the segments that are there, one in `read_one_in` is read back, others for each snapshot. Otherwise one that is
/// damaged would spoil every later snapshot that shares it.
pub(crate) async fn copy(
    from: &Store,
    snapshot: &Snapshot,
    to: &Store,
    read_one_in: u8,
    progress: &Progress,
) -> Result<usize, Fault> {
    if to.snapshots().get(&snapshot.name).await?.is_some_and(|there| there != *snapshot) {
        return Err(exists(&snapshot.name));
    }
    let place = (to, snapshot.sharding.generation);
    let copy = |shard, entry: SegmentEntry| async move {
        let [from, to] = [from, to].map(|store| store.shard(place.1, shard));
        let lot = ContentHash::of(format!("{} {}", snapshot.name, entry.id).as_bytes()).0[0];
        Ok(to.copy_segment(&from, &entry).await?
            || lot.is_multiple_of(read_one_in) && to.mend_segment(&from, &entry).await?)
    };
    let copied = progress
        .each_segment(snapshot, COPIES, copy)
        .await?
        .into_iter()
        .filter(|is_new| *is_new)
        .count();
    if let Some(settings) = &snapshot.settings {
        crate::settings::copy_components(from, settings, to).await?;
    }
    if !to.snapshots().create(snapshot).await? {
        return Err(exists(&snapshot.name));
    }
    // Until now nothing pinned them: some may have gone with another snapshot.
    Ok(copied + copy_segments(from, snapshot, place, &Progress::default()).await?)
}

/// Copies the segments that a generation of `to` lacks; returns their number.
pub(crate) async fn copy_segments(
    from: &Store,
    snapshot: &Snapshot,
    (to, generation): (&Store, Generation),
    progress: &Progress,
) -> Result<usize, Fault> {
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

/// Whether a store has every segment of a snapshot. Reads none.
pub(crate) async fn is_whole(store: &Store, snapshot: &Snapshot) -> Result<bool, Fault> {
    let look = |shard, entry| async move {
        Ok(store.shard(snapshot.sharding.generation, shard).has_segment(&entry).await?)
    };
    Ok(!Progress::default().each_segment(snapshot, LOOKS, look).await?.contains(&false))
}
