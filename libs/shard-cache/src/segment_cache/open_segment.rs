//! A segment that the cache has opened.

use super::{Key, checksums::CheckedFile, partial::PartialFile};
use ax_engine::Segment;
use ax_model::SegmentEntry;
use ax_store::may_have_frame_table;
use std::{
    path::{Path, PathBuf},
    sync::{
        Arc,
        atomic::{AtomicBool, Ordering::Relaxed},
    },
};

/// An open segment. Its file cannot be deleted until this value is dropped.
#[derive(Debug)]
pub struct OpenSegment {
    pub(super) segment: Arc<Segment>,
    pub(super) key: Key,
    pub(super) entry: SegmentEntry,
    pub(super) path: PathBuf,
    /// `None` if the whole segment is on the disk.
    pub(super) partial: Option<Arc<PartialFile>>,
    /// Set if the file is verified in parts, on first use.
    pub(super) checked: Option<Arc<CheckedFile>>,
    /// Whether the segment is known to be unsuitable for reading on demand.
    pub(super) must_be_whole: bool,
    /// Whether its shard's newest manifest no longer lists the segment.
    pub(super) is_replaced: AtomicBool,
    pub(super) is_filling: AtomicBool,
    pub(super) needs_reopening: AtomicBool,
}

impl OpenSegment {
    /// Wraps a segment that is wholly on the disk.
    pub(super) fn new(segment: Arc<Segment>, key: Key, entry: SegmentEntry, path: PathBuf) -> Self {
        Self {
            segment,
            key,
            must_be_whole: !may_have_frame_table(&entry),
            entry,
            path,
            partial: None,
            checked: None,
            is_replaced: AtomicBool::new(false),
            is_filling: AtomicBool::new(false),
            needs_reopening: AtomicBool::new(false),
        }
    }

    /// Returns the segment.
    pub fn segment(&self) -> &Arc<Segment> {
        &self.segment
    }

    /// Returns the segment's manifest entry.
    pub fn entry(&self) -> &SegmentEntry {
        &self.entry
    }

    /// Returns the path of the segment's file.
    pub fn path(&self) -> &Path {
        &self.path
    }

    /// Returns the partial file, if the segment is read on demand.
    pub(crate) fn partial(&self) -> Option<&Arc<PartialFile>> {
        self.partial.as_ref()
    }

    /// Checks whether the next view should open the segment again: because its partial file is
    /// complete or damaged, or because it should now be read on demand.
    pub(crate) fn needs_reopening(&self) -> bool {
        self.needs_reopening.load(Relaxed)
    }

    /// Checks whether a part of the file failed its verification on first use.
    pub(crate) fn is_damaged(&self) -> bool {
        self.checked.as_ref().is_some_and(|file| file.is_damaged())
    }

    pub(super) fn is_current(&self) -> bool {
        !self.is_replaced.load(Relaxed)
    }
}

impl Drop for OpenSegment {
    fn drop(&mut self) {
        // Downloads may hold the partial file for longer, but a purge only looks for open segments.
        if self.partial.is_some() {
            let _ = std::fs::remove_file(&self.path); // a completed file has another name
        }
    }
}
