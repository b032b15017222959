//! Reads a segment whose file is only partly on the local disk.
//!
//! Such a file has holes, which a [`Pager`] fills from the object store. The pager may punch them
//! again to free disk space. Code that reads a large section must therefore **pin** the range
//! first, and [`LazyBytes`] enforces that. For a complete file, pinning does nothing, or verifies
//! the range on its first use.

use crate::{EngineError, Result};
use ax_model::CodedError;
use std::{
    fmt::Debug,
    io,
    ops::{Deref, Range},
    sync::Arc,
};
use tantivy::{
    HasLen,
    directory::{FileHandle, OwnedBytes},
};

/// Loads byte ranges of a segment into its file. The pager must verify the bytes that it writes.
pub trait Pager: Debug + Send + Sync {
    /// Blocks until `range` is in the file, and protects it from eviction until it is unpinned.
    /// After an error, the range is not pinned.
    fn pin(&self, range: Range<usize>) -> Result<(), CodedError>;

    /// Releases one pin of `range`.
    fn unpin(&self, range: Range<usize>);

    /// Like `pin`, but the range is never evicted.
    fn keep(&self, range: Range<usize>) -> Result<(), CodedError>;

    /// Starts loading ranges that will be pinned soon, without waiting for them. Returns true if
    /// any of them is not in the file yet.
    fn request(&self, ranges: &mut dyn Iterator<Item = Range<usize>>) -> bool;

    /// Returns false if the file is complete, so that the pager only verifies it and never evicts anything.
    fn has_holes(&self) -> bool {
        true
    }
}

/// A section whose bytes may have to be loaded before they are read.
#[derive(Debug, Clone)]
pub(crate) struct LazyBytes {
    bytes: OwnedBytes,
    /// `None` if the file is complete.
    paged: Option<PagedSection>,
}

#[derive(Debug, Clone)]
struct PagedSection {
    pager: Arc<dyn Pager>,
    /// The section's offset in the file.
    start: usize,
}

impl PagedSection {
    fn in_file(&self, range: Range<usize>) -> Range<usize> {
        self.start + range.start..self.start + range.end
    }
}

impl LazyBytes {
    /// Wraps the section that starts at file offset `start`.
    pub(crate) fn new(bytes: OwnedBytes, start: usize, pager: Option<Arc<dyn Pager>>) -> Self {
        Self { bytes, paged: pager.map(|pager| PagedSection { pager, start }) }
    }

    /// Returns the section's length.
    pub(crate) fn len(&self) -> usize {
        self.bytes.len()
    }

    /// Checks whether reads may have to wait for the object store.
    pub(crate) fn is_on_demand(&self) -> bool {
        self.paged.as_ref().is_some_and(|paged| paged.pager.has_holes())
    }

    /// Returns the bytes in `range`, loading them first if necessary.
    #[inline]
    pub(crate) fn pin(&self, range: Range<usize>) -> Result<Pinned<'_>> {
        let Some(bytes) = self.bytes.get(range.clone()) else {
            return Err(EngineError::corrupt("section", "offsets are out of range"));
        };
        let Some(paged) = &self.paged else { return Ok(bytes.into()) };
        paged.pager.pin(paged.in_file(range.clone()))?;
        Ok(Pinned { bytes, pin: Some((paged, range.start)) })
    }

    /// Like `pin`, but the result does not borrow the section. Copies only from a partial file.
    pub(crate) fn owned(&self, range: Range<usize>) -> Result<OwnedBytes> {
        let pinned = self.pin(range.clone())?;
        if self.is_on_demand() {
            return Ok(OwnedBytes::new(pinned.to_vec()));
        }
        Ok(self.bytes.slice(range))
    }

    /// Returns the memory of `range` for CPU prefetching. Do not read it: it may not be loaded.
    #[inline]
    pub(crate) fn for_prefetch(&self, range: Range<usize>) -> &[u8] {
        &self.bytes[range]
    }

    /// Starts loading `ranges` in parallel. Returns true if any of them is not loaded yet.
    pub(crate) fn request(&self, ranges: impl Iterator<Item = Range<usize>>) -> bool {
        let Some(paged) = &self.paged else { return false };
        paged.pager.request(&mut ranges.map(|range| paged.in_file(range)))
    }
}

impl HasLen for LazyBytes {
    fn len(&self) -> usize {
        self.bytes.len()
    }
}

impl FileHandle for LazyBytes {
    fn read_bytes(&self, range: Range<usize>) -> io::Result<OwnedBytes> {
        self.owned(range).map_err(io::Error::other)
    }
}

/// Bytes that stay in the file until this value is dropped.
#[derive(Debug, Default)]
pub(crate) struct Pinned<'a> {
    bytes: &'a [u8],
    /// The section, and the offset of `bytes` in it.
    pin: Option<(&'a PagedSection, usize)>,
}

impl<'a> From<&'a [u8]> for Pinned<'a> {
    #[inline]
    fn from(bytes: &'a [u8]) -> Self {
        Self { bytes, pin: None }
    }
}

impl Deref for Pinned<'_> {
    type Target = [u8];

    #[inline]
    fn deref(&self) -> &[u8] {
        self.bytes
    }
}

impl Drop for Pinned<'_> {
    #[inline]
    fn drop(&mut self) {
        if let Some((paged, start)) = self.pin {
            paged.pager.unpin(paged.in_file(start..start + self.bytes.len()));
        }
    }
}

/// Returns the items that a scan should request before it reads `items[at]`. The scan requests two
/// windows at the start of each window, so that the next one loads while it reads this one.
pub(crate) fn read_ahead<T>(items: &[T], at: usize, window: usize) -> &[T] {
    if at.is_multiple_of(window) { &items[at..items.len().min(at + 2 * window)] } else { &[] }
}
