//! The byte ranges of a document's definitions, comments and strings, called its marks. They are
//! relative to the document's text, so a merge can copy them unchanged.
//!
//! ```text
//! marks/starts := start:u32* sentinel          one per document
//! marks/data   := marks*                       one per document; empty if it was not parsed (no
//!                                              grammar, parsing abandoned, or extraction disabled)
//! marks        := num:leb extent{num} prose*
//! extent       := gap:leb len:leb              sorted by start; gap: from the previous name's start;
//!                                              len: from the name's start to the definition's end
//! prose        := gap:leb len:leb              a comment or string; gap: from the previous one's end
//! ```
//!
//! Segments from older releases have neither section, and are read as if no document had been
//! parsed.
//!
//! Storing every occurrence of every identifier would let reference searches skip the text, but the
//! list would be larger than the text itself. Comment and string ranges take about 1% as much.

use crate::{
    EngineError, Result,
    layout::{
        format::{section, u32_at},
        on_demand::{LazyBytes, Pinned},
        sections::{SectionWriter, Sections},
    },
    util::leb128,
};
use ax_syntax::Outline;
use std::ops::Range;
use tantivy::directory::OwnedBytes;

/// Encodes the marks of one document.
pub(crate) fn encode(outline: &Outline) -> Vec<u8> {
    let mut out = Vec::new();
    let to_u32 = |number: usize| u32::try_from(number).unwrap_or(u32::MAX); // parsed texts are far smaller
    leb128::write(to_u32(outline.definitions.len()), &mut out);
    let mut at = 0;
    for one in &outline.definitions {
        leb128::write(to_u32(one.start - at), &mut out);
        leb128::write(to_u32(one.whole_end.saturating_sub(one.start)), &mut out);
        at = one.start;
    }
    let mut at = 0;
    for range in &outline.prose {
        leb128::write(to_u32(range.start - at), &mut out);
        leb128::write(to_u32(range.len()), &mut out);
        at = range.end;
    }
    out
}

/// Collects marks in document order.
#[derive(Debug, Default)]
pub(crate) struct SyntaxRangesBuilder {
    starts: Vec<u8>,
    data: Vec<u8>,
}

impl SyntaxRangesBuilder {
    /// Appends the marks of the next document.
    pub(crate) fn push(&mut self, marks: &[u8]) -> Result<()> {
        self.push_start()?;
        self.data.extend_from_slice(marks);
        Ok(())
    }

    /// Writes both sections.
    pub(crate) fn write(mut self, out: &mut SectionWriter) -> Result<()> {
        self.push_start()?;
        out.section(section::MARK_STARTS, &self.starts)?;
        out.section(section::MARK_DATA, &self.data)
    }

    fn push_start(&mut self) -> Result<()> {
        let full = |_| EngineError::SegmentFull("reached the limit of 4 GiB of syntax ranges");
        let start = u32::try_from(self.data.len()).map_err(full)?;
        self.starts.extend_from_slice(&start.to_le_bytes());
        Ok(())
    }
}

/// The marks of a memory-mapped segment. `stored` is `None` for segments from older releases.
#[derive(Debug)]
pub(crate) struct SyntaxRanges {
    stored: Option<(OwnedBytes, LazyBytes)>,
}

impl SyntaxRanges {
    /// Opens the sections and checks every document's offsets. The marks are validated when read.
    pub(crate) fn open(sections: &Sections, num_docs: u32) -> Result<Self> {
        if !sections.has(section::MARK_STARTS) {
            return Ok(Self { stored: None });
        }
        let starts = sections.get(section::MARK_STARTS)?;
        let data = sections.lazy(section::MARK_DATA)?;
        let mut all = starts.chunks_exact(4).map(|start| u32_at(start, 0).unwrap_or(u32::MAX));
        if starts.len() != (num_docs as usize + 1) * 4
            || !all.clone().is_sorted()
            || all.next_back().is_none_or(|last| last as usize != data.len())
        {
            return Err(corrupt("document offsets do not cover the data"));
        }
        Ok(Self { stored: Some((starts, data)) })
    }

    /// Returns a document's encoded marks, which are empty if it was not parsed.
    pub(crate) fn bytes(&self, doc: u32) -> Result<Pinned<'_>> {
        let Some((starts, data)) = &self.stored else { return Ok(Pinned::default()) };
        data.pin(data_range(starts, doc)?)
    }

    /// Starts loading the marks of documents that will be read soon.
    pub(crate) fn request(&self, docs: impl Iterator<Item = u32>) {
        if let Some((starts, data)) = &self.stored {
            data.request(docs.filter_map(|doc| data_range(starts, doc).ok()));
        }
    }

    /// Decodes a document's marks. Returns `None` if it was not parsed.
    pub(crate) fn of(&self, doc: u32) -> Result<Option<DocSyntaxRanges>> {
        match &*self.bytes(doc)? {
            [] => Ok(None),
            bytes => DocSyntaxRanges::read(bytes)
                .map(Some)
                .ok_or_else(|| corrupt("a document's ranges are truncated")),
        }
    }
}

fn data_range(starts: &[u8], doc: u32) -> Result<Range<usize>> {
    let at = doc as usize * 4;
    Ok(u32_at(starts, at)? as usize..u32_at(starts, at + 4)? as usize)
}

/// The marks of one document, as byte ranges in its text.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub(crate) struct DocSyntaxRanges {
    /// The range from each definition's name to the end of the definition, sorted by start.
    extents: Vec<Range<u32>>,
    /// The ranges of comments and strings, in ascending order.
    prose: Vec<Range<u32>>,
}

impl DocSyntaxRanges {
    /// Returns the ranges of comments and strings, in ascending order.
    pub(crate) fn prose(&self) -> &[Range<u32>] {
        &self.prose
    }

    /// Returns each definition's range from its name to its end, sorted by start.
    pub(crate) fn extents(&self) -> &[Range<u32>] {
        &self.extents
    }

    fn read(mut rest: &[u8]) -> Option<Self> {
        let num = leb128::read(&mut rest)? as usize;
        let (mut extents, mut prose, mut at) = (Vec::new(), Vec::new(), 0u32);
        for _ in 0..num {
            at = at.checked_add(leb128::read(&mut rest)?)?;
            extents.push(at..at.checked_add(leb128::read(&mut rest)?)?);
        }
        at = 0;
        while !rest.is_empty() {
            let start = at.checked_add(leb128::read(&mut rest)?)?;
            at = start.checked_add(leb128::read(&mut rest)?)?;
            prose.push(start..at);
        }
        Some(Self { extents, prose })
    }

    /// Returns the end of the definition whose name starts at `start`.
    pub(crate) fn definition_end(&self, start: u32) -> Option<u32> {
        let place = self.extents.binary_search_by_key(&start, |extent| extent.start).ok()?;
        Some(self.extents[place].end)
    }

    /// Returns the name offsets of the definitions that enclose `at`, outermost first. Excludes a
    /// definition whose name starts exactly at `at`.
    pub(crate) fn scopes_at(&self, at: u32) -> Vec<u32> {
        let before = self.extents.partition_point(|extent| extent.start < at);
        let enclosing = self.extents[..before].iter().filter(|extent| at < extent.end);
        enclosing.map(|extent| extent.start).collect()
    }

    /// Checks whether `at` is inside a comment or string.
    pub(crate) fn is_prose(&self, at: u32) -> bool {
        let after = self.prose.partition_point(|range| range.end <= at);
        self.prose.get(after).is_some_and(|range| range.start <= at)
    }
}

fn corrupt(what: &str) -> EngineError {
    EngineError::corrupt("marks", what)
}

#[cfg(test)]
mod tests {
    use super::*;
    use ax_syntax::{Budget, find_language, outline};

    fn marks(text: &str) -> DocSyntaxRanges {
        let outline = outline(find_language("rust").unwrap(), text.as_bytes(), &Budget::default());
        let bytes = encode(&outline.unwrap().unwrap());
        for cut in 1..bytes.len() {
            let _ = DocSyntaxRanges::read(&bytes[..cut]); // whatever the bytes, no panic
        }
        DocSyntaxRanges::read(&bytes).unwrap()
    }

    #[test]
    fn marks_tell_scopes_and_prose() {
        let text = "mod a {\n  // b\n  fn c() { d(\"e\") }\n}\nfn f() {}\n";
        let at = |part: &str| text.find(part).unwrap() as u32;
        let marks = marks(text);
        assert_eq!(marks.scopes_at(at("d(")), [at("a {"), at("c()")]);
        assert_eq!(marks.scopes_at(at("// b")), [at("a {")]);
        assert_eq!(marks.scopes_at(at("c()")), [at("a {")]);
        assert!(marks.scopes_at(0).is_empty());
        assert_eq!(marks.definition_end(at("c()")), Some(at(" }\n}") + 2));
        assert_eq!(marks.definition_end(1), None);
        let prose = ["// b", "b\n", "e\""];
        assert!(prose.iter().all(|part| marks.is_prose(at(part))));
        assert!(["mod", "d(", "f()", "c()"].iter().all(|part| !marks.is_prose(at(part))));
        assert!(!marks.is_prose(text.len() as u32 + 9));
    }
}
