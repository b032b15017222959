//! The document that a search is evaluating.

use super::{Search, candidates::SegmentPlan};
use crate::Segment;

/// One document under evaluation.
pub(super) struct Document<'a, 's> {
    pub(super) search: &'a Search<'s>,
    pub(super) segment: &'a Segment,
    pub(super) plan: &'a SegmentPlan,
    pub(super) doc: u32,
    /// Empty if the query has only filters, because loading the text may be expensive.
    pub(super) text: &'a [u8],
    /// Maximum number of lines for which match ranges are recorded.
    pub(super) max_lines: usize,
    /// The first block of the next document, for prefetching.
    pub(super) following: &'a [u8],
    /// Number of bytes that the thread had read before this document.
    pub(super) bytes_before: u64,
}

impl Document<'_, '_> {
    pub(super) fn path_bytes(&self) -> &[u8] {
        self.segment.keys.path(self.segment.docs.key(self.doc))
    }
}
