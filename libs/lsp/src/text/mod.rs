//! Lines, columns and identifiers.
//!
//! Inside this crate, lines and columns start at 0, and columns count characters. The API also
//! counts characters but starts at 1, and editors count in the negotiated [`Encoding`].

mod edits;

pub use edits::Edits;

use crate::protocol::types::{Position, Range};

/// The unit in which the editor counts columns.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Encoding {
    Utf8,
    Utf16,
    Utf32,
}

impl Encoding {
    /// Returns the first of the offered encodings that is known, or else UTF-16, which every
    /// editor supports.
    pub fn negotiate<'a>(offered: impl IntoIterator<Item = &'a str>) -> Self {
        let all = [Self::Utf8, Self::Utf16, Self::Utf32];
        let parse = |name: &str| all.into_iter().find(|encoding| encoding.name() == name);
        offered.into_iter().find_map(parse).unwrap_or(Self::Utf16)
    }

    /// Returns the protocol's name for the encoding.
    pub fn name(self) -> &'static str {
        match self {
            Self::Utf8 => "utf-8",
            Self::Utf16 => "utf-16",
            Self::Utf32 => "utf-32",
        }
    }

    /// Converts the editor's offset in a line to a column.
    pub fn column(self, line: &str, offset: u32) -> usize {
        let mut end = 0;
        let before = line.chars().take_while(|&c| {
            end += self.width(c);
            end <= offset as usize
        });
        before.count()
    }

    /// Converts a span to the editor's range. `line` is the text of the span's line.
    pub fn range(self, line: &str, span: Span) -> Range {
        let position = |column: usize| Position {
            line: span.line as u32,
            character: line.chars().take(column).map(|c| self.width(c)).sum::<usize>() as u32,
        };
        Range { start: position(span.column), end: position(span.column + span.length) }
    }

    fn width(self, c: char) -> usize {
        match self {
            Self::Utf8 => c.len_utf8(),
            Self::Utf16 => c.len_utf16(),
            Self::Utf32 => 1,
        }
    }
}

/// A run of characters in one line.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct Span {
    pub line: usize,
    pub column: usize,
    pub length: usize,
}

impl Span {
    /// Converts a line and a column of the API.
    pub fn from_api(line: u64, col: u32, length: usize) -> Self {
        let (line, column) = (line.saturating_sub(1) as usize, col.saturating_sub(1) as usize);
        Self { line, column, length }
    }
}

/// Splits a text at the line endings that the index recognises.
pub fn lines(text: &str) -> Vec<&str> {
    let ending = if text.contains('\n') { '\n' } else { '\r' };
    text.split(ending).map(|line| line.trim_end_matches('\r')).collect()
}

/// Returns the identifier that contains a column or ends at it, and its first column.
pub fn identifier_at(line: &str, column: usize) -> Option<(usize, &str)> {
    let offset = byte_offset(line, column);
    let start = line[..offset].trim_end_matches(is_identifier_char).len();
    let end = line.len() - line[offset..].trim_start_matches(is_identifier_char).len();
    let name = &line[start..end];
    let is_name = name.starts_with(|c: char| !c.is_ascii_digit());
    is_name.then(|| (line[..start].chars().count(), name))
}

fn is_identifier_char(c: char) -> bool {
    c.is_alphanumeric() || c == '_' || c == '$'
}

fn byte_offset(line: &str, column: usize) -> usize {
    line.char_indices().nth(column).map_or(line.len(), |(offset, _)| offset)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn columns_are_converted_in_each_encoding() {
        let (line, span) = ("é😀 run()", Span { line: 0, column: 3, length: 3 });
        for (encoding, offset) in [(Encoding::Utf8, 7), (Encoding::Utf16, 4), (Encoding::Utf32, 3)]
        {
            let range = encoding.range(line, span);
            assert_eq!((range.start.character, range.end.character), (offset, offset + 3));
            assert_eq!(encoding.column(line, offset), 3);
            assert_eq!(encoding.column(line, u32::MAX), 8);
        }
        assert_eq!(Encoding::Utf16.column(line, 2), 1, "inside a surrogate pair");
    }

    #[test]
    fn first_known_encoding_is_chosen() {
        assert_eq!(Encoding::negotiate(["latin-1", "utf-32", "utf-8"]), Encoding::Utf32);
        assert_eq!(Encoding::negotiate([]), Encoding::Utf16);
    }

    #[test]
    fn identifier_is_found_from_inside_and_from_its_end() {
        for column in 2..=7 {
            assert_eq!(identifier_at("é.größe(12)", column), Some((2, "größe")));
        }
        assert_eq!(identifier_at("é.größe(12)", 9), None);
        assert_eq!(identifier_at("", 5), None);
    }

    #[test]
    fn all_line_endings_give_the_same_lines() {
        for text in ["a\nb", "a\r\nb", "a\rb"] {
            assert_eq!(lines(text), ["a", "b"]);
        }
    }
}
