//! Verifies a snapshot. Every segment is downloaded, checked against its checksum and opened, just
//! as on a query node.

use crate::Progress;
use ax_engine::Segment;
use ax_model::{Code, CodedError, SegmentEntry};
use ax_store::{ShardStore, Snapshot, Store};
use ax_telemetry::blocking;
use std::path::Path;

/// Maximum number of segments on disk at a time.
const AT_ONCE: usize = 2;
/// Maximum number of damaged segments to list. The rest are only counted.
const NAMED: usize = 10;

/// Reads every segment, and then fails if any were damaged or missing.
pub(crate) async fn verify(
    store: &Store,
    snapshot: &Snapshot,
    scratch: &Path,
    progress: &Progress,
) -> Result<(), CodedError> {
    let folder = std::fs::create_dir_all(scratch).and_then(|()| tempfile::tempdir_in(scratch));
    let folder = folder.map_err(|error| {
        CodedError::new(Code::DataFolderUnusable, format!("{}: {error}", scratch.display()))
    })?;
    let folder = folder.path();
    let damage = |shard, entry| async move {
        match open(store.shard(snapshot.sharding.generation, shard), entry, folder).await {
            Err(fault) if fault.code == Code::SegmentCorrupt => Ok(Some(fault.message)),
            opened => opened.map(|()| None),
        }
    };
    let damaged: Vec<_> =
        progress.each_segment(snapshot, AT_ONCE, damage).await?.into_iter().flatten().collect();
    if damaged.is_empty() {
        crate::scip::verify(store, snapshot).await?;
        let Some(settings) = &snapshot.settings else { return Ok(()) };
        return crate::settings::verify(store, settings).await;
    }
    let (num, all) = (damaged.len(), snapshot.segments().count());
    let message = format!(
        "{num} of {all} segments are damaged or missing: {}",
        damaged[..num.min(NAMED)].join("; ")
    );
    Err(CodedError::new(Code::SegmentCorrupt, message)
        .hint("if another store has this snapshot, delete these objects and copy it from there"))
}

async fn open(shard: ShardStore, entry: SegmentEntry, folder: &Path) -> Result<(), CodedError> {
    let file = folder.join(format!("{}-{}", shard.shard(), entry.id));
    shard.fetch_segment(&entry, &file).await?;
    let opened = blocking(move || {
        let opened = Segment::open(&file).map(drop);
        let _ = std::fs::remove_file(&file); // otherwise removed with the directory
        opened.map_err(|error| CodedError::new(error.code(), format!("{}: {error}", entry.id)))
    });
    opened.await.map_err(|panic| CodedError::new(Code::Internal, panic.to_string()))?
}
