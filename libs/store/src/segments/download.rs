//! Downloads a segment to a local file with range requests. A separate thread decompresses and
//! verifies each range while the next ones are downloading.

use super::{PART_BYTES, PARTS_IN_FLIGHT, check::Check};
use crate::{ShardStore, StoreError, packing::Unpacker};
use ax_model::{SegmentEntry, Stored};
use ax_telemetry::try_blocking;
use bytes::Bytes;
use futures::{Stream, StreamExt, stream};
use object_store::{ObjectStoreExt, path::Path};
use std::{
    fs::File,
    io::Write as _,
    ops::Range,
    path::{Path as FilePath, PathBuf},
};
use tokio::sync::mpsc;

impl ShardStore {
    /// Downloads and verifies the object, and writes it to `dest` if given. Each range is a
    /// separate request, because fetching a large segment in one request would need a timeout that
    /// is too long for small ones.
    pub(super) async fn download(
        &self,
        path: &Path,
        entry: &SegmentEntry,
        dest: Option<&FilePath>,
    ) -> Result<(), StoreError> {
        self.check_size(path, entry).await?;
        let sink = Sink::open(path, entry, dest).await?;
        let parts = stream::iter(ranges(entry.stored_bytes(), PART_BYTES));
        let parts = parts.map(|range| self.read_range(path, range)).buffered(PARTS_IN_FLIGHT);
        let (sender, receiver) = mpsc::channel(1);
        let (passed, drained) =
            futures::join!(pass(parts, sender), try_blocking(move || sink.drain(receiver)));
        // Report a transfer error first, because it also makes the sink fail with missing data.
        passed.and(drained)?;
        metrics::counter!("ax_store_downloaded_bytes_total").increment(entry.num_bytes);
        metrics::counter!("ax_store_received_bytes_total").increment(entry.stored_bytes());
        Ok(())
    }

    /// Checks that the object exists, and has the size that `entry` records.
    pub(super) async fn check_size(
        &self,
        path: &Path,
        entry: &SegmentEntry,
    ) -> Result<(), StoreError> {
        let Some(found) = self.objects.stat(path).await? else {
            return Err(StoreError::NotFound { path: path.to_string() });
        };
        if found.size != entry.stored_bytes() {
            return Err(StoreError::wrong_size(path.as_ref(), entry.stored_bytes(), found.size));
        }
        Ok(())
    }

    pub(super) async fn read_range(
        &self,
        path: &Path,
        range: Range<u64>,
    ) -> Result<Bytes, StoreError> {
        let once = || async {
            let part = self.objects.inner.get_range(path, range.clone()).await;
            part.map_err(|e| StoreError::of(path, e))
        };
        self.objects.with_retries(once).await
    }
}

/// Splits an object of `num_bytes` into ranges of at most `part_bytes`.
pub(super) fn ranges(num_bytes: u64, part_bytes: u64) -> impl Iterator<Item = Range<u64>> {
    let starts = (0..num_bytes.div_ceil(part_bytes)).map(move |part| part * part_bytes);
    starts.map(move |start| start..num_bytes.min(start + part_bytes))
}

/// Forwards parts until the stream ends or the receiver is dropped.
async fn pass(
    parts: impl Stream<Item = Result<Bytes, StoreError>>,
    sender: mpsc::Sender<Bytes>,
) -> Result<(), StoreError> {
    let mut parts = std::pin::pin!(parts);
    while let Some(part) = parts.next().await {
        if sender.send(part?).await.is_err() {
            break; // the receiver has failed, and reports its own error
        }
    }
    Ok(())
}

/// A sink that decompresses and verifies downloaded data, and optionally writes it to a file.
pub(super) struct Sink {
    unpacker: Option<Unpacker>,
    pub(super) check: Check,
    file: Option<(File, PathBuf)>,
}

impl Sink {
    /// Opens the sink. The file is created before the worker thread starts, so that a cancelled
    /// caller can remove it.
    pub(super) async fn open(
        path: &Path,
        entry: &SegmentEntry,
        dest: Option<&FilePath>,
    ) -> Result<Self, StoreError> {
        let unpacker = match entry.stored {
            Stored::Raw => None,
            Stored::Zstd { .. } => Some(Unpacker::new(path)?),
        };
        let file = match dest {
            None => None,
            Some(dest) => {
                let file = tokio::fs::File::create_new(dest).await;
                let file = file.map_err(|e| StoreError::local(dest, e))?;
                Some((file.into_std().await, dest.to_owned()))
            }
        };
        Ok(Self { unpacker, check: Check::new(path, entry), file })
    }

    /// Consumes parts until the channel is closed. Blocks the thread.
    fn drain(mut self, mut parts: mpsc::Receiver<Bytes>) -> Result<(), StoreError> {
        while let Some(part) = parts.blocking_recv() {
            self.take(&part)?;
        }
        self.check.finish()
    }

    pub(super) fn take(&mut self, part: &[u8]) -> Result<(), StoreError> {
        let (check, file) = (&mut self.check, &mut self.file);
        let mut keep = |bytes: &[u8]| {
            check.take(bytes)?;
            match file {
                Some((file, path)) => file.write_all(bytes).map_err(|e| StoreError::local(path, e)),
                None => Ok(()),
            }
        };
        match &mut self.unpacker {
            Some(unpacker) => unpacker.unpack(part, keep),
            None => keep(part),
        }
    }
}
