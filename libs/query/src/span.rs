//! A position in the query text.

use std::ops::Range;

/// The byte range `[start, end)` in the query text. All spans compare equal, so that positions do
/// not affect the equality of queries.
#[derive(Debug, Clone, Copy, Default)]
pub struct QuerySpan {
    /// First byte.
    pub start: usize,
    /// One past the last byte.
    pub end: usize,
}

impl PartialEq for QuerySpan {
    fn eq(&self, _: &Self) -> bool {
        true
    }
}

impl Eq for QuerySpan {}

impl std::hash::Hash for QuerySpan {
    fn hash<H: std::hash::Hasher>(&self, _: &mut H) {}
}

impl From<Range<usize>> for QuerySpan {
    fn from(range: Range<usize>) -> Self {
        Self { start: range.start, end: range.end }
    }
}
