//! Takes out of a text in C what the parser need not see: comments, macros, and the bodies of functions and initialisers
//! that define nothing. They are most of the text, and finding them takes a twentieth of the time of parsing them.

use crate::comments_and_strings::Mark;
use std::ops::Range;

/// What is left of a text, and what was found on the way.
#[derive(Debug, Default)]
pub(crate) struct Skeleton {
    /// Has one space for each part that is taken out.
    pub text: Vec<u8>,
    /// For each such part the place behind it: here, and in the whole text.
    resumptions: Vec<(usize, usize)>,
    /// The name and the whole of each `#define`, in bytes of the whole text.
    pub macros: Vec<(Range<usize>, Range<usize>)>,
    /// All comments and strings, likewise.
    pub marks: Vec<Mark>,
}

impl Skeleton {
    pub(crate) fn of(text: &[u8]) -> Self {
        let mut reader = Reader { text, ..Reader::default() };
        reader.read();
        let Reader { mut found, cuts, .. } = reader;
        let mut at = 0;
        for cut in cuts {
            found.text.extend_from_slice(&text[at..cut.start]);
            found.text.push(b' ');
            found.resumptions.push((found.text.len(), cut.end));
            at = cut.end;
        }
        found.text.extend_from_slice(&text[at..]);
        found
    }

    /// Where bytes of the skeleton are in the whole text.
    pub(crate) fn in_whole(&self, bytes: &Range<usize>) -> Range<usize> {
        let place = |at: usize| {
            let before = &self.resumptions[..self.resumptions.partition_point(|it| it.0 <= at)];
            before.last().map_or(at, |(here, there)| there + (at - here))
        };
        let start = place(bytes.start);
        start..if bytes.is_empty() { start } else { place(bytes.end - 1) + 1 }
    }
}

#[derive(Default)]
struct Reader<'a> {
    text: &'a [u8],
    at: usize,
    found: Skeleton,
    /// What is taken out, ascending.
    cuts: Vec<Range<usize>>,
    /// For each open brace the place behind it, if it may begin a body.
    braces: Vec<Option<usize>>,
    /// So many of them are around something that the parser has to see.
    num_kept: usize,
    /// The last byte of code.
    last: u8,
    /// Behind `struct`, `union` or `enum`, while members may still follow: the open parentheses of attributes.
    of_type: Option<usize>,
    is_after_attribute: bool,
}

impl Reader<'_> {
    fn read(&mut self) {
        while let Some(&byte) = self.text.get(self.at) {
            if byte.is_ascii_whitespace() {
                self.at += 1;
            } else if byte == b'#' {
                self.directive();
            } else if !self.comment() {
                if is_of_word(byte) {
                    self.word_of_code();
                } else if !self.literal() {
                    self.at += 1;
                    self.punctuation(byte);
                }
                self.last = byte;
            }
        }
    }

    fn word_of_code(&mut self) {
        let word = &self.text[self.word()];
        self.is_after_attribute = matches!(word, b"__attribute__" | b"__attribute" | b"__declspec");
        match word {
            b"struct" | b"union" | b"enum" => self.of_type = self.of_type.or(Some(0)),
            b"typedef" => self.num_kept = self.braces.len(),
            _ => {}
        }
    }

    fn punctuation(&mut self, byte: u8) {
        if byte == b'{' {
            let may_be_body = self.of_type.is_none() && matches!(self.last, b')' | b'=');
            self.braces.push(may_be_body.then_some(self.at));
            if self.of_type.is_some() {
                self.num_kept = self.braces.len();
            }
        } else if byte == b'}' {
            let start = self.braces.pop().flatten().filter(|_| self.braces.len() >= self.num_kept);
            self.num_kept = self.num_kept.min(self.braces.len());
            start.into_iter().for_each(|start| self.cut(start..self.at - 1));
        }
        self.of_type = match (self.of_type, byte) {
            (Some(open), b'(') if open > 0 || self.is_after_attribute => Some(open + 1),
            (Some(open @ 1..), b')') => Some(open - 1),
            (_, b'{' | b'}' | b';') => None,
            (Some(1..), _) | (_, b':' | b'[' | b']') => self.of_type,
            _ => None,
        };
    }

    /// Reads up to the end of a directive. Braces may be unbalanced across a condition, so that those around it are kept.
    fn directive(&mut self) {
        let start = self.at;
        self.at += 1;
        let command = self.next_word();
        let name = (&self.text[command.clone()] == b"define").then(|| self.next_word());
        let is_include = self.text[command].starts_with(b"include");
        while let Some(&byte) = self.text.get(self.at).filter(|byte| **byte != b'\n') {
            if byte == b'<' && is_include {
                self.enclosed(b'>');
            } else if is_of_word(byte) {
                self.word();
            } else if !self.comment() && !self.literal() {
                self.step();
            }
        }
        match name.filter(|name| !name.is_empty()) {
            Some(name) => {
                self.found.macros.push((name, start..self.text.len().min(self.at + 1)));
                self.cut(start..self.at);
            }
            None => self.num_kept = self.braces.len(),
        }
    }

    /// The word that follows in a directive; empty if something else does.
    fn next_word(&mut self) -> Range<usize> {
        loop {
            match self.text[self.at..] {
                [b' ' | b'\t', ..] | [b'\\', b'\n' | b'\r', ..] => self.step(),
                _ if self.comment() => {}
                _ => return self.word(),
            }
        }
    }

    /// Reads a name, or a number with its separators.
    fn word(&mut self) -> Range<usize> {
        let (start, rest) = (self.at, &self.text[self.at..]);
        let is_number = rest.first().is_some_and(u8::is_ascii_digit);
        self.at +=
            rest.iter().take_while(|it| is_of_word(**it) || is_number && **it == b'\'').count();
        start..self.at
    }

    /// Reads a comment, if one begins here.
    fn comment(&mut self) -> bool {
        let start = self.at;
        match &self.text[start..] {
            [b'/', b'*', rest @ ..] => {
                let is_end = |at: &usize| rest[..*at].ends_with(b"*");
                self.at += 2 + memchr::memchr_iter(b'/', rest)
                    .find(is_end)
                    .map_or(rest.len(), |at| at + 1);
            }
            [b'/', b'/', ..] => {
                while self.text.get(self.at).is_some_and(|byte| *byte != b'\n') {
                    self.step();
                }
            }
            _ => return false,
        }
        self.found.marks.push(Mark { range: start..self.at, is_text: true });
        self.cut(start..self.at);
        true
    }

    /// Reads a string or a character, if one begins here.
    fn literal(&mut self) -> bool {
        let quote = self.text[self.at];
        matches!(quote, b'"' | b'\'').then(|| self.enclosed(quote)).is_some()
    }

    /// Reads up to `end`. If the line ends before, as in the prose of an `#error`, that ends it.
    fn enclosed(&mut self, end: u8) {
        let start = self.at;
        let prefix =
            self.text[..start].iter().rev().take(3).take_while(|it| is_of_word(**it)).count();
        let is_wide = matches!(&self.text[start - prefix..start], b"L" | b"u" | b"U" | b"u8");
        self.at += 1;
        while let Some(&byte) = self.text.get(self.at).filter(|byte| **byte != b'\n') {
            self.step();
            if byte == end {
                break;
            }
        }
        let start = if is_wide { start - prefix } else { start };
        self.found.marks.push(Mark { range: start..self.at, is_text: true });
    }

    /// Reads a byte, or a backslash with what it escapes.
    fn step(&mut self) {
        self.at += match self.text[self.at..] {
            [b'\\', b'\r', b'\n', ..] => 3,
            [b'\\', _, ..] => 2,
            _ => 1,
        };
    }

    /// Takes out bytes, in place of the parts within them.
    fn cut(&mut self, bytes: Range<usize>) {
        while self.cuts.pop_if(|inner| inner.start >= bytes.start).is_some() {}
        if !bytes.is_empty() {
            self.cuts.push(bytes);
        }
    }
}

fn is_of_word(byte: u8) -> bool {
    byte.is_ascii_alphanumeric() || matches!(byte, b'_' | b'$' | 0x80..)
}

#[cfg(test)]
mod tests {
    use super::*;
    use proptest::{collection::vec, prelude::*, sample::select};

    #[test]
    fn what_defines_nothing_is_taken_out() {
        for (text, left) in [
            ("int f(void) { if (a) { g(\"}\", '}'); } /* } */ }", "int f(void) { }"),
            ("struct s *f(struct t *a) { struct u b = { 1 }; }", "struct s *f(struct t *a) { }"),
            ("int a[] = { {1}, {2} }; // b \\\r\n c\r\nint d;", "int a[] = { };  \nint d;"),
            ("f() {\n#define A {\\\n  1\n}", "f() { }"),
            ("f() { enum { A } a; if (a) { b; } }", "f() { enum { A } a; if (a) { } }"),
            ("f() { typedef int t; } g() { 1'000; }", "f() { typedef int t; } g() { }"),
            (
                "f() {\n#if A\nif (a) {\n#endif\n} g() { b; }",
                "f() {\n#if A\nif (a) {\n#endif\n} g() { }",
            ),
            ("#error don't\nf() { a; }", "#error don't\nf() { }"),
        ] {
            assert_eq!(String::from_utf8(Skeleton::of(text.as_bytes()).text).unwrap(), left);
        }
        for whole in
            ["struct __attribute__((a(1), b)) { int c; };", "enum e : int { A };", "f() { a;"]
        {
            assert_eq!(Skeleton::of(whole.as_bytes()).text, whole.as_bytes());
        }
    }

    #[test]
    fn macros_comments_and_strings_are_found() {
        let text =
            "#include <a//b>\n# define /* c */ D(x) L\"e\\\"\" // f\n/*/\n#define G\n*/ #define H";
        let found = Skeleton::of(text.as_bytes());
        let names: Vec<_> = found.macros.iter().map(|it| &text[it.0.clone()]).collect();
        let marks: Vec<_> = found.marks.iter().map(|it| &text[it.range.clone()]).collect();
        assert_eq!(names, ["D", "H"]);
        assert_eq!(marks, ["<a//b>", "/* c */", "L\"e\\\"\"", "// f", "/*/\n#define G\n*/"]);
    }

    const PIECES: &[&str] = &[
        "{",
        "}",
        ")",
        "(",
        "=",
        ";",
        "/*",
        "*/",
        "//",
        "\n",
        "\r",
        "\\",
        "\"",
        "'",
        "#",
        "define ",
        "include <",
        "a",
        "1",
        "L",
        "struct ",
        "__attribute__",
        "é",
    ];

    proptest! {
        #[test]
        fn what_is_left_has_its_place_in_any_text(pieces in vec(select(PIECES), 0..40)) {
            let text = pieces.concat().into_bytes();
            let found = Skeleton::of(&text);
            for (at, byte) in found.text.iter().enumerate().filter(|it| *it.1 != b' ') {
                prop_assert_eq!(&text[found.in_whole(&(at..at + 1))], &[*byte]);
            }
            let mut ranges = found.marks.iter().map(|it| &it.range).chain(found.macros.iter().map(|it| &it.1));
            prop_assert!(ranges.all(|range| text.get(range.clone()).is_some()));
        }
    }
}
