//! Lists, reads and erases a shard's segments, whether or not a manifest references them. Used for
//! purges.

use super::{PART_BYTES, download::ranges};
use crate::{ShardStore, StoreError, layout, packing::Unpacker};
use ax_model::SegmentId;
use ax_telemetry::try_blocking;
use std::{fs::File, io::Write as _, path::Path};

/// The first bytes of a zstd frame. They are not valid UTF-8, and a raw segment starts with text.
const ZSTD_MAGIC: [u8; 4] = [0x28, 0xb5, 0x2f, 0xfd];

/// A segment object, as found by a listing.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct ListedSegment {
    /// The segment ID.
    pub id: SegmentId,
    /// The size of the object.
    pub num_bytes: u64,
    /// The time when the segment was stored, in Unix milliseconds.
    pub stored_at_ms: i64,
}

impl ShardStore {
    /// Lists every segment in the shard's directory.
    pub async fn list_segments(&self) -> Result<Vec<ListedSegment>, StoreError> {
        let found = self.objects.list(&self.layout.segments(), None).await?;
        let segments = found.iter().filter_map(|meta| {
            let id = layout::parse_segment_path(&meta.location)?;
            let stored_at_ms = meta.last_modified.timestamp_millis();
            Some(ListedSegment { id, num_bytes: meta.size, stored_at_ms })
        });
        Ok(segments.collect())
    }

    /// Downloads and decompresses a segment. Without a manifest there is no checksum, so the file
    /// must never be served.
    pub async fn fetch_unchecked(
        &self,
        segment: &ListedSegment,
        dest: &Path,
    ) -> Result<(), StoreError> {
        let path = self.layout.segment(&segment.id);
        let file = tokio::fs::File::create(dest).await.map_err(|e| StoreError::local(dest, e))?;
        let (mut file, mut unpacker): (File, Option<Unpacker>) = (file.into_std().await, None);
        for range in ranges(segment.num_bytes, PART_BYTES) {
            let part = self.read_range(&path, range.clone()).await?;
            if range.start == 0 && part.starts_with(&ZSTD_MAGIC) {
                unpacker = Some(Unpacker::new(&path)?);
            }
            let dest = dest.to_owned();
            (file, unpacker) = try_blocking(move || {
                let mut write =
                    |bytes: &[u8]| file.write_all(bytes).map_err(|e| StoreError::local(&dest, e));
                match &mut unpacker {
                    Some(unpacker) => unpacker.unpack(&part, write)?,
                    None => write(&part)?,
                }
                Ok::<_, StoreError>((file, unpacker))
            })
            .await?;
        }
        Ok(())
    }

    /// Deletes a segment that the newest manifest does not reference, without waiting for the
    /// collector. Readers of older manifests then switch to the newest one, and a restore to a time
    /// that needs the segment is refused.
    pub async fn erase_segment(&self, id: &SegmentId) -> Result<(), StoreError> {
        self.remove_unpublished(id).await
    }
}
