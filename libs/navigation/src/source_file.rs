//! The text of an indexed file, addressed by line and column.

use ax_engine::{FileReferences, Occurrence};
use ax_search::root::FoundFile;
use std::sync::{Arc, OnceLock};

/// Maximum number of bytes shown per line, as in the engine.
const MAX_SHOWN_BYTES: usize = 400;
/// Number of bytes between two stored character counts. They keep the cost of a column
/// independent of the length of its line, which may be the whole file.
const STRIDE: usize = 256;

/// One version of a file.
#[derive(Debug)]
pub struct SourceFile {
    /// Repository name.
    pub repo: String,
    /// File path.
    pub path: String,
    /// Branches that contain this version, with the default branch first.
    pub branches: Vec<String>,
    /// Language name; empty when unknown.
    pub language: String,
    /// Git blob ID in hex.
    pub blob: String,
    /// The encoding that the text was converted from; empty for UTF-8.
    pub encoding: String,
    /// The indexed text.
    pub text: Arc<[u8]>,

    line_starts: OnceLock<Vec<usize>>,
    /// The number of characters before every multiple of [`STRIDE`] bytes.
    char_counts: OnceLock<Vec<usize>>,
}

impl SourceFile {
    /// Wraps a file that the root has read.
    pub fn new(repo: &str, path: &str, file: FoundFile) -> Self {
        Self {
            repo: repo.to_owned(),
            path: path.to_owned(),
            text: Arc::from(&file.text[..]),

            branches: file.branches,
            language: file.language,
            blob: file.blob,
            encoding: file.encoding,
            line_starts: OnceLock::new(),
            char_counts: OnceLock::new(),
        }
    }

    /// Returns a line without its line feed. Lines start at 1, and are empty past the end.
    pub fn line(&self, number: u64) -> &[u8] {
        let (starts, number) = (self.line_starts(), number as usize);
        let Some(start) = number.checked_sub(1).and_then(|at| starts.get(at)) else { return &[] };
        &self.text[*start..starts.get(number).map_or(self.text.len(), |next| next - 1)]
    }

    /// Returns a line's trimmed and truncated text, and the number of leading characters removed.
    pub fn shown_line(&self, number: u64) -> (String, u32) {
        let line = self.line(number);
        let rest = line.trim_ascii_start();
        // A character has at most four bytes, so the cut below removes any that is split here.
        let text = String::from_utf8_lossy(&rest[..rest.len().min(MAX_SHOWN_BYTES + 4)]);
        let shown = text[..text.floor_char_boundary(MAX_SHOWN_BYTES)].trim_end();
        (shown.to_owned(), (line.len() - rest.len()) as u32)
    }

    /// Returns the line and the column in characters of a byte offset. Both start at 1.
    pub fn position(&self, offset: usize) -> (u64, u32) {
        let (starts, offset) = (self.line_starts(), offset.min(self.text.len()));
        let line = starts.partition_point(|start| *start <= offset);
        let before = self.chars_before(offset) - self.chars_before(starts[line - 1]);
        (line as u64, before as u32 + 1)
    }

    /// Describes a name that starts at a line and column.
    pub fn occurrence(
        &self,
        line: u64,
        column: u32,
        name: &str,
        is_definition: bool,
    ) -> Occurrence {
        let (text, indent) = self.shown_line(line);
        let end_column = column + name.chars().count() as u32;
        Occurrence { line, column, end_column, text, indent, is_definition }
    }

    /// Returns the file as a reference result that has no occurrences yet.
    pub fn as_references(&self) -> FileReferences {
        FileReferences {
            repo: self.repo.clone(),
            path: self.path.clone(),
            branches: self.branches.clone(),
            language: self.language.clone(),
            blob: self.blob.clone(),
            by_syntax: true,
            ..Default::default()
        }
    }

    fn line_starts(&self) -> &[usize] {
        self.line_starts.get_or_init(|| {
            let feeds = self.text.iter().enumerate().filter(|(_, byte)| **byte == b'\n');
            std::iter::once(0).chain(feeds.map(|(at, _)| at + 1)).collect()
        })
    }

    fn chars_before(&self, offset: usize) -> usize {
        let count = |bytes: &[u8]| bytes.iter().filter(|byte| **byte & 0xc0 != 0x80).count();
        let counts = self.char_counts.get_or_init(|| {
            let sums = self.text.chunks(STRIDE).scan(0, |sum, chunk| {
                *sum += count(chunk);
                Some(*sum)
            });
            std::iter::once(0).chain(sums).collect()
        });
        counts[offset / STRIDE] + count(&self.text[offset - offset % STRIDE..offset])
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn columns_count_characters_and_long_lines_are_truncated() {
        let text = format!("a\n\t {}x\r\nb", "é".repeat(300));
        let found = FoundFile { text: text.clone().into(), ..Default::default() };
        let file = SourceFile::new("r", "p", found);
        assert_eq!(file.position(text.find('x').unwrap()), (2, 303));
        assert_eq!((file.position(0), file.position(text.len())), ((1, 1), (3, 2)));
        assert_eq!(file.shown_line(2), ("é".repeat(200), 2));
        assert_eq!([file.line(0), file.line(3), file.line(4)], [&b""[..], b"b", b""]);
    }
}
