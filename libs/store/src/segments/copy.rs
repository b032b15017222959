//! Copies a segment to another generation or store without using the local disk. The data is
//! verified in transit, before the copy becomes visible.

use super::{
    MAX_PARTS, PART_BYTES, PARTS_IN_FLIGHT,
    download::{Sink, ranges},
};
use crate::{ShardStore, StoreError};
use ax_model::SegmentEntry;
use ax_telemetry::try_blocking;
use bytes::Bytes;
use futures::{
    StreamExt, TryFutureExt, TryStreamExt,
    stream::{self, BoxStream},
};
use object_store::ObjectStoreExt;

impl ShardStore {
    /// Checks whether the segment exists in this shard and has the expected size.
    pub async fn has_segment(&self, entry: &SegmentEntry) -> Result<bool, StoreError> {
        let found = self.objects.stat(&self.layout.segment(&entry.id)).await?;
        Ok(found.is_some_and(|found| found.size == entry.stored_bytes()))
    }

    /// Copies a segment into this shard unless it already exists. Returns true if it was copied.
    pub async fn copy_segment(
        &self,
        from: &Self,
        entry: &SegmentEntry,
    ) -> Result<bool, StoreError> {
        self.check_id(&entry.id)?;
        self.objects
            .with_retries(|| async {
                match self.has_segment(entry).await? {
                    true => Ok(false),
                    false => self.copy_once(from, entry).await.map(|()| true),
                }
            })
            .await
    }

    /// Verifies this shard's copy of a segment, and copies it again if it is damaged or missing.
    /// Returns true if it was copied.
    pub async fn verify_or_recopy_segment(
        &self,
        from: &Self,
        entry: &SegmentEntry,
    ) -> Result<bool, StoreError> {
        self.check_id(&entry.id)?;
        match self.verify(entry).await {
            Err(StoreError::SegmentCorrupt { .. } | StoreError::NotFound { .. }) => {
                self.objects.with_retries(|| self.copy_once(from, entry)).await.map(|()| true)
            }
            read => read.map(|()| false),
        }
    }

    async fn copy_once(&self, from: &Self, entry: &SegmentEntry) -> Result<(), StoreError> {
        let path = self.layout.segment(&entry.id);
        let failed = |error| StoreError::from_write(&path, error);
        let parts = from.checked_parts(entry).await?;
        if entry.stored_bytes() <= PART_BYTES {
            let whole = parts.try_collect::<Vec<_>>().await?.pop().unwrap_or_default();
            return self.objects.inner.put(&path, whole.into()).await.map(drop).map_err(failed);
        }
        let mut upload = self.objects.inner.put_multipart(&path).await.map_err(failed)?;
        let send = |part: Bytes| upload.put_part(part.into()).map_err(failed);
        if let Err(error) = parts.try_for_each_concurrent(PARTS_IN_FLIGHT, send).await {
            let _ = upload.abort().await; // otherwise left to the bucket's lifecycle rules
            return Err(error);
        }
        upload.complete().await.map(drop).map_err(failed)
    }

    /// Streams the object in parts. The stream ends with an error if the data does not match
    /// `entry`.
    async fn checked_parts(
        &self,
        entry: &SegmentEntry,
    ) -> Result<BoxStream<'static, Result<Bytes, StoreError>>, StoreError> {
        let (shard, path) = (self.clone(), self.layout.segment(&entry.id));
        let sink = Sink::open(&path, entry, None).await?;
        let part_bytes = PART_BYTES.max(entry.stored_bytes().div_ceil(MAX_PARTS));
        let read = move |range| {
            let (shard, path) = (shard.clone(), path.clone());
            async move { shard.read_range(&path, range).await }
        };
        let parts = stream::iter(ranges(entry.stored_bytes(), part_bytes))
            .map(read)
            .buffered(PARTS_IN_FLIGHT);
        let checked = stream::try_unfold((parts, sink), |(mut parts, mut sink)| async move {
            let Some(part) = parts.try_next().await? else {
                return sink.check.finish().map(|()| None);
            };
            let (part, sink) =
                try_blocking(move || sink.take(&part).map(|()| (part, sink))).await?;
            Ok(Some((part, (parts, sink))))
        });
        Ok(checked.boxed())
    }
}
