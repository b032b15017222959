//! Verifies a cached segment in parts, each on its first use, so that a restart need not read the whole cache (I15).
//!
//! The checksums are in a file next to the segment. They are not taken from the object store's frame table, because
//! a node must be able to restart while the store is down.
//!
//! ```text
//! {id}.sums := crc:u32* seal:[32]    the CRC-32 of each 64 KiB; seal: BLAKE3 of the segment's checksum and the CRCs
//! ```
//!
//! If that file is missing or damaged, the segment is verified as a whole, and the file is written again.

use ax_engine::Pager;
use ax_model::{Code, CodedError, SegmentEntry};
use std::{
    fs::{self, File},
    io,
    ops::Range,
    os::unix::fs::FileExt as _,
    path::{Path, PathBuf},
    sync::atomic::{AtomicBool, Ordering::Relaxed},
};

pub(super) const EXTENSION: &str = "sums";
/// A smaller segment is quicker to verify as a whole.
pub(super) const MIN_SEGMENT_BYTES: u64 = 1 << 20;
const PART_BYTES: usize = 64 << 10;

/// A complete segment file from an earlier run.
#[derive(Debug)]
pub(super) struct CheckedFile {
    path: PathBuf,
    file: File,
    num_bytes: usize,
    /// Each part's checksum, and whether the part has been verified.
    parts: Box<[(u32, AtomicBool)]>,
    is_damaged: AtomicBool,
}

impl CheckedFile {
    /// Returns `None` unless the segment has the right length and intact checksums. This call blocks.
    pub(super) fn open(path: &Path, entry: &SegmentEntry) -> Option<Self> {
        let stored = fs::read(path.with_extension(EXTENSION)).ok()?;
        let (sums, stored_seal) = stored.split_last_chunk()?;
        let (file, num_bytes) = (File::open(path).ok()?, usize::try_from(entry.num_bytes).ok()?);
        let is_intact = seal(sums, entry) == *stored_seal
            && sums.len() == 4 * num_bytes.div_ceil(PART_BYTES)
            && file.metadata().ok()?.len() == entry.num_bytes;
        let parts = sums
            .as_chunks()
            .0
            .iter()
            .map(|sum| (u32::from_le_bytes(*sum), AtomicBool::new(false)))
            .collect();
        is_intact.then(|| Self {
            path: path.to_owned(),
            file,
            num_bytes,
            parts,
            is_damaged: AtomicBool::new(false),
        })
    }

    /// Checks whether a part has failed its verification.
    pub(super) fn is_damaged(&self) -> bool {
        self.is_damaged.load(Relaxed)
    }

    #[cold]
    fn verify(&self, part: usize) -> Result<(), CodedError> {
        let (sum, is_verified) = &self.parts[part];
        if read_part(&self.file, part, self.num_bytes)
            .is_ok_and(|bytes| crc32fast::hash(&bytes) == *sum)
        {
            is_verified.store(true, Relaxed);
            return Ok(());
        }
        if !self.is_damaged.swap(true, Relaxed) {
            tracing::warn!(path = ?self.path, part, "a cached segment does not match its checksums");
        }
        Err(CodedError::new(
            Code::SegmentCorrupt,
            "a cached segment is corrupt, and is being downloaded again",
        ))
    }
}

impl Pager for CheckedFile {
    fn pin(&self, range: Range<usize>) -> Result<(), CodedError> {
        let parts = if range.is_empty() {
            0..0
        } else {
            range.start / PART_BYTES..range.end.div_ceil(PART_BYTES)
        };
        parts
            .filter(|part| !self.parts[*part].1.load(Relaxed))
            .try_for_each(|part| self.verify(part))
    }

    fn unpin(&self, _: Range<usize>) {}

    fn keep(&self, range: Range<usize>) -> Result<(), CodedError> {
        self.pin(range)
    }

    fn request(&self, _: &mut dyn Iterator<Item = Range<usize>>) -> bool {
        false
    }

    fn has_holes(&self) -> bool {
        false
    }
}

/// Writes the checksums of a segment, if it matches `entry`. This call blocks, and reads the whole file.
pub(super) fn write(path: &Path, entry: &SegmentEntry) -> io::Result<()> {
    let (file, num_bytes) = (File::open(path)?, entry.num_bytes as usize);
    let (mut whole, mut sums) = (blake3::Hasher::new(), Vec::new());
    for part in 0..num_bytes.div_ceil(PART_BYTES) {
        let bytes = read_part(&file, part, num_bytes)?;
        whole.update(&bytes);
        sums.extend(crc32fast::hash(&bytes).to_le_bytes());
    }
    if whole.finalize() != entry.checksum.0 {
        return Err(io::Error::other("the segment does not match its checksum"));
    }
    let seal = seal(&sums, entry);
    fs::write(path.with_extension(EXTENSION), [&sums[..], &seal].concat())?;
    if !path.exists() {
        remove(path); // The segment was deleted in the meantime.
    }
    Ok(())
}

/// Deletes the checksums of a segment. A file that is left behind is deleted at the next start.
pub(super) fn remove(path: &Path) {
    let _ = fs::remove_file(path.with_extension(EXTENSION));
}

fn read_part(file: &File, part: usize, num_bytes: usize) -> io::Result<Vec<u8>> {
    let start = part * PART_BYTES;
    let mut bytes = vec![0; PART_BYTES.min(num_bytes - start)];
    file.read_exact_at(&mut bytes, start as u64).map(|()| bytes)
}

fn seal(sums: &[u8], entry: &SegmentEntry) -> [u8; 32] {
    blake3::Hasher::new().update(&entry.checksum.0).update(sums).finalize().into()
}
