//! Reads parts of a stored segment with range requests, and verifies them against its frame table.

use crate::{
    ShardStore, StoreError,
    packing::frame_table::{self, FrameTable},
};
use ax_model::SegmentEntry;
use ax_telemetry::try_blocking;
use object_store::path::Path;
use std::{fmt, ops::Range, sync::Arc};

/// Reads the frames of one stored segment.
pub struct FrameReader {
    shard: ShardStore,
    path: Path,
    table: Arc<FrameTable>,
}

impl ShardStore {
    /// Reads a segment's frame table. Returns `None` if the segment has none, and can therefore
    /// only be downloaded whole.
    pub async fn frame_reader(
        &self,
        entry: &SegmentEntry,
    ) -> Result<Option<FrameReader>, StoreError> {
        self.check_id(&entry.id)?;
        let Some(position) = frame_table::position(entry) else { return Ok(None) };
        let path = self.layout.segment(&entry.id);
        let read_table = || async {
            let (size, bytes) = futures::join!(
                self.check_size(&path, entry),
                self.read_range(&path, position.clone())
            );
            FrameTable::decode(path.as_ref(), &size.and(bytes)?, entry)
        };
        let table = self.reread_if_corrupt(read_table).await?;
        Ok(table.map(|table| FrameReader { shard: self.clone(), path, table: Arc::new(table) }))
    }

    /// Repeats a read that returned corrupt data, because the damage may have happened in transit.
    async fn reread_if_corrupt<T, F: Future<Output = Result<T, StoreError>>>(
        &self,
        read: impl Fn() -> F,
    ) -> Result<T, StoreError> {
        for _ in self.objects.retry_policy.tries().skip(1) {
            match read().await {
                Err(StoreError::SegmentCorrupt { .. }) => {
                    metrics::counter!("ax_store_refetch_total", "kind" => "segment").increment(1);
                }
                result => return result,
            }
        }
        read().await
    }
}

impl FrameReader {
    /// Returns the number of frames.
    pub fn num_frames(&self) -> usize {
        self.table.num_frames()
    }

    /// Returns the range of the segment that `frames` hold.
    pub fn byte_range(&self, frames: &Range<usize>) -> Range<usize> {
        self.table.byte_range(frames)
    }

    /// Checks the uncompressed bytes of a frame against its checksum.
    pub fn matches(&self, frame: usize, bytes: &[u8]) -> bool {
        self.table.matches(frame, bytes)
    }

    /// Downloads adjacent frames with one request, and returns their verified, uncompressed bytes.
    pub async fn read(&self, frames: Range<usize>) -> Result<Vec<u8>, StoreError> {
        let read = || async {
            let stored =
                self.shard.read_range(&self.path, self.table.stored_range(&frames)).await?;
            metrics::counter!("ax_store_received_bytes_total").increment(stored.len() as u64);
            let (table, path, frames) = (self.table.clone(), self.path.clone(), frames.clone());
            try_blocking(move || table.unpack(path.as_ref(), frames, &stored)).await
        };
        let bytes = self.shard.reread_if_corrupt(read).await?;
        metrics::counter!("ax_store_downloaded_bytes_total").increment(bytes.len() as u64);
        Ok(bytes)
    }
}

impl fmt::Debug for FrameReader {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "FrameReader({})", self.path)
    }
}
