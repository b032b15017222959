//! Multipart segment uploads. The file is read and verified sequentially, and compressed on several
//! threads.

use super::{MAX_PARTS, PART_BYTES, PARTS_IN_FLIGHT, check::Check};
use crate::{Compression, StoreError, packing::FRAME_BYTES};
use ax_model::{SegmentEntry, Stored};
use ax_telemetry::try_blocking;
use bytes::{Bytes, BytesMut};
use futures::{
    StreamExt, TryStreamExt,
    stream::{self, BoxStream, FuturesUnordered},
};
use object_store::{MultipartUpload, UploadPart, path::Path};
use std::{
    fs::File,
    io::Read as _,
    num::NonZero,
    path::{Path as FilePath, PathBuf},
    thread,
};

/// Maximum number of frames compressed in parallel, also limited by the number of cores. Each frame
/// needs twice its size in memory.
const MAX_FRAMES_AT_ONCE: usize = 4;

/// The parts of an upload. All parts except the last have the same size.
pub(super) struct Parts {
    frames: BoxStream<'static, Result<Bytes, StoreError>>,
    waiting: BytesMut,
    part_bytes: usize,
    compression: Compression,
    num_bytes: u64,
}

impl Parts {
    pub(super) async fn open(
        source: &FilePath,
        entry: &SegmentEntry,
        compression: Compression,
    ) -> Result<Self, StoreError> {
        let (path, check) = (source.to_owned(), Check::new(source.display(), entry));
        let reader = try_blocking(move || Reader::open(path, check)).await?;
        // Incompressible data grows by less than 0.1%, and `MAX_PARTS` leaves room for that.
        let part = PART_BYTES.max(entry.num_bytes.div_ceil(MAX_PARTS));
        Ok(Self {
            frames: frames(reader, compression),
            waiting: BytesMut::new(),
            part_bytes: usize::try_from(part).unwrap_or(usize::MAX),
            compression,
            num_bytes: 0,
        })
    }

    /// Returns the next part, or `None` once the whole file has been read and verified.
    pub(super) async fn next(&mut self) -> Result<Option<Bytes>, StoreError> {
        while self.waiting.len() < self.part_bytes {
            let Some(frame) = self.frames.try_next().await? else { break };
            self.waiting.extend_from_slice(&frame);
        }
        let num_bytes = self.waiting.len().min(self.part_bytes);
        self.num_bytes += num_bytes as u64;
        Ok((num_bytes > 0).then(|| self.waiting.split_to(num_bytes).freeze()))
    }

    /// Records the bytes sent in the metrics, and returns how the object is stored.
    pub(super) fn finished(&self) -> Stored {
        metrics::counter!("ax_store_sent_bytes_total").increment(self.num_bytes);
        match self.compression {
            Compression::None => Stored::Raw,
            Compression::Zstd { .. } => Stored::Zstd { num_bytes: self.num_bytes },
        }
    }
}

/// Uploads the `first` parts and then the `rest`, a few at a time.
pub(super) async fn send(
    upload: &mut dyn MultipartUpload,
    path: &Path,
    first: [Bytes; 2],
    rest: &mut Parts,
) -> Result<(), StoreError> {
    let mut in_flight: FuturesUnordered<UploadPart> = FuturesUnordered::new();
    for part in first {
        in_flight.push(upload.put_part(part.into()));
    }
    while let Some(part) = rest.next().await? {
        in_flight.push(upload.put_part(part.into()));
        if in_flight.len() >= PARTS_IN_FLIGHT {
            finish_part(&mut in_flight, path).await?;
        }
    }
    while !in_flight.is_empty() {
        finish_part(&mut in_flight, path).await?;
    }
    Ok(())
}

async fn finish_part(
    in_flight: &mut FuturesUnordered<UploadPart>,
    path: &Path,
) -> Result<(), StoreError> {
    match in_flight.next().await {
        Some(sent) => sent.map_err(|e| StoreError::from_write(path, e)),
        None => Ok(()),
    }
}

/// Streams the file's frames in order, compressing several in parallel.
fn frames(
    reader: Reader,
    compression: Compression,
) -> BoxStream<'static, Result<Bytes, StoreError>> {
    let chunks = stream::try_unfold(reader, |reader| try_blocking(move || reader.next()));
    let packing = chunks.map_ok(move |chunk| try_blocking(move || compression.pack(chunk)));
    packing.try_buffered(frames_at_once()).boxed()
}

fn frames_at_once() -> usize {
    thread::available_parallelism().map_or(1, NonZero::get).min(MAX_FRAMES_AT_ONCE)
}

/// A reader that splits a local file into frames and verifies it against its entry.
struct Reader {
    file: File,
    path: PathBuf,
    check: Check,
}

impl Reader {
    fn open(path: PathBuf, check: Check) -> Result<Self, StoreError> {
        let file = File::open(&path).map_err(|e| StoreError::local(&path, e))?;
        Ok(Self { file, path, check })
    }

    /// Returns the next chunk, or `None` once the whole file has been read and verified.
    fn next(mut self) -> Result<Option<(Bytes, Self)>, StoreError> {
        // Read at least one byte, to detect a file that is too long.
        let room = self.check.left().clamp(1, FRAME_BYTES as u64);
        let mut bytes = Vec::with_capacity(room as usize);
        let read = (&mut self.file).take(room).read_to_end(&mut bytes);
        read.map_err(|e| StoreError::local(&self.path, e))?;
        if bytes.is_empty() {
            return self.check.finish().map(|()| None);
        }
        self.check.take(&bytes)?;
        Ok(Some((bytes.into(), self)))
    }
}
