//! Highlights a few lines of a file without parsing it.
//!
//! A line cannot show whether it is inside a comment or a string, but the index stores those ranges
//! ([`Outline::prose`](crate::Outline::prose)). The rest of the line has only words and numbers to classify.

use super::{
    Token, TokenKind,
    vocabulary::{Vocabulary, Word},
};
use crate::Language;
use memchr::{memchr, memmem};
use std::ops::Range;

/// Keywords that are followed by the name of a type.
const BEFORE_TYPES: [&str; 7] =
    ["class", "enum", "extends", "interface", "struct", "trait", "union"];

/// How far after a stored range its string can end: escapes, and up to three quotes.
const MAX_CLOSING_BYTES: usize = 8;

/// Classifies the text of one language.
#[derive(Debug, Clone, Copy)]
pub struct SnippetLexer(&'static Vocabulary);

impl SnippetLexer {
    /// Returns `None` if the language has no grammar, or has markup or heredocs that the index does not record.
    pub fn new(language: &Language) -> Option<Self> {
        language.grammar.filter(|_| !language.is_component())?.rules().vocabulary.map(Self)
    }

    /// Splits a stored range into comments and strings, as far as byte `until`. The index merges neighbours that
    /// only punctuation separates, as in `"a", "b"); // c`. In some languages, it leaves out the outer quotes.
    pub fn split_prose(
        self,
        text: &[u8],
        range: Range<usize>,
        until: usize,
        tokens: &mut Vec<Token>,
    ) {
        let end = range.end.min(text.len());
        let text = &text[..text.len().min(end + MAX_CLOSING_BYTES)];
        let covered = tokens.last().map_or(0, |(range, _)| range.end).min(end);
        let start = range.start.clamp(covered, end);
        let first = start - opening_quotes(&text[covered..start]);
        let (mut at, mut latest) = (first, TokenKind::String);
        while at < end.min(until) {
            let rest = &text[at..];
            let follows_interpolation =
                at == start && text[..at].ends_with(b"}") && rest[0] == b'#';
            let len = match self.opening(rest).filter(|_| !follows_interpolation) {
                Some((len, kind)) => {
                    latest = kind;
                    len
                }
                None if at == first && rest[0] == b'/' && !text[..at].ends_with(b"}") => {
                    quoted_len(rest)
                } // a regex
                // A heredoc, or the rest of a string after an interpolation.
                None if at == first => {
                    rest.iter().position(is_quote).map_or(rest.len(), |len| len + 1)
                }
                // Words in the range are never code, so the last token has not really ended.
                None if is_word_byte(rest[0]) => {
                    let quote =
                        rest.iter().position(is_quote).filter(|_| latest == TokenKind::String);
                    let stop = end.min(quote.map_or(end, |len| at + len + 1));
                    let start = tokens.pop().map_or(at, |(range, _)| range.start);
                    tokens.push((start..stop, latest));
                    at = stop;
                    continue;
                }
                None => {
                    at += 1;
                    continue;
                }
            };
            let beyond = &text[end.min(at + len)..at + len];
            let is_closing = beyond.last().is_some_and(|byte| is_quote(byte) || *byte == b'/')
                && !beyond.iter().any(|byte| b"{$".contains(byte));
            tokens.push((at..if is_closing { at + len } else { end.min(at + len) }, latest));
            at += len;
        }
    }

    /// Returns the length and kind of the comment or string that `text` begins with.
    fn opening(self, text: &[u8]) -> Option<(usize, TokenKind)> {
        let through = |from: usize, end: &[u8]| {
            memmem::find(&text[from..], end).map_or(text.len(), |at| from + at + end.len())
        };
        let has_blocks = self.0.line_comments.contains(&"//");
        for (start, end) in [("/*", "*/"), ("--[[", "]]"), ("=begin", "\n=end")] {
            if text.starts_with(start.as_bytes()) && (has_blocks || start != "/*") {
                return Some((through(start.len(), end.as_bytes()), TokenKind::Comment));
            }
        }
        if self.0.line_comments.iter().any(|mark| text.starts_with(mark.as_bytes())) {
            return Some((memchr(b'\n', text).unwrap_or(text.len()), TokenKind::Comment));
        }
        // A prefix, as in `u8"a"`, `@"a"` or `r#"a"#`.
        let is_prefix = |byte: &&u8| b"bcflrsu8@$#".contains(&byte.to_ascii_lowercase());
        let (prefix, quoted) = text.split_at(text.iter().take(5).take_while(is_prefix).count());
        let quote = *quoted.first().filter(|byte| is_quote(byte))?;
        let len = if quoted.starts_with(&[quote; 3]) {
            through(prefix.len() + 3, &[quote; 3])
        } else if let Some(hashes) = memchr(b'#', prefix) {
            through(prefix.len() + 1, &[&[quote], &prefix[hashes..]].concat())
        } else {
            prefix.len() + quoted_len(quoted)
        };
        Some((len, TokenKind::String))
    }

    /// Adds the tokens of the part `code` of a line, which has no comments or strings. The line begins at byte
    /// `offset` of the text that `tokens` describe.
    pub fn add_words(self, line: &str, code: Range<usize>, offset: usize, tokens: &mut Vec<Token>) {
        let bytes = &line.as_bytes()[..code.end.min(line.len())];
        let (mut at, mut previous) = (code.start, "");
        while at < bytes.len() {
            let is_directive =
                bytes[at] == b'#' && self.0.has_preprocessor && line[..at].trim_start().is_empty();
            let is_number = bytes[at].is_ascii_digit();
            let is_part = |at: usize| {
                let is_point =
                    bytes[at] == b'.' && bytes.get(at + 1).is_some_and(u8::is_ascii_digit);
                is_word_byte(bytes[at]) || is_number && is_point
            };
            if bytes[at] == b'<' && previous == "#include" {
                let end = memchr(b'>', &bytes[at..]).map_or(bytes.len(), |len| at + len + 1);
                tokens.push((offset + at..offset + end, TokenKind::String));
                (at, previous) = (end, "");
                continue;
            }
            if !is_directive && !is_part(at) {
                previous = if bytes[at].is_ascii_whitespace() { previous } else { "" };
                at += 1;
                continue;
            }
            let end = (at + 1..bytes.len()).find(|at| !is_part(*at)).unwrap_or(bytes.len());
            // The range comes from another node, so it may split a character.
            let Some(word) = line.get(at..end) else { return };
            let kind = if is_directive {
                Some(TokenKind::Keyword)
            } else if is_number {
                Some(TokenKind::Constant)
            } else {
                self.word_kind(previous, &line[..at], word, &line[end..])
            };
            tokens.extend(kind.map(|kind| (offset + at..offset + end, kind)));
            (at, previous) = (end, word);
        }
    }

    fn word_kind(self, previous: &str, before: &str, word: &str, after: &str) -> Option<TokenKind> {
        let is_member = before.ends_with('.') && !before.ends_with("..") && word != "await"
            || before.ends_with("->");
        let begins_term = |c: char| c.is_alphabetic() || "_\"'".contains(c);
        match self.0.look_up(word).filter(|_| !is_member) {
            Some(Word::Always(kind)) => return Some(kind),
            Some(Word::Modifier)
                if after.strip_prefix(' ').is_some_and(|rest| rest.starts_with(begins_term)) =>
            {
                return Some(TokenKind::Keyword);
            }
            _ => {}
        }
        if after.starts_with('(') {
            return Some(TokenKind::Function);
        }
        let is_camel_case =
            word.starts_with(char::is_uppercase) && word.contains(char::is_lowercase);
        let is_type = self.0.has_capitalised_types && is_camel_case
            || self.0.has_preprocessor && word.ends_with("_t")
            || BEFORE_TYPES.contains(&previous) && self.0.look_up(previous).is_some();
        is_type.then_some(TokenKind::Type)
    }
}

/// Returns the length of the opening quotes that `before` ends with, including a prefix such as `rb`.
fn opening_quotes(before: &[u8]) -> usize {
    let Some(quote) = before.last().filter(|byte| is_quote(byte) || **byte == b'/') else {
        return 0;
    };
    let len = match before.iter().rev().take(3).take_while(|byte| *byte == quote).count() {
        2 => return 0, // an empty string
        len => len,
    };
    let word =
        before[..before.len() - len].iter().rev().take(3).take_while(|byte| is_word_byte(**byte));
    let is_prefix = is_quote(quote)
        && word.clone().count() < 3
        && word.clone().all(|byte| b"bfru".contains(&byte.to_ascii_lowercase()));
    len + if is_prefix { word.count() } else { 0 }
}

fn is_quote(byte: &u8) -> bool {
    b"\"'`".contains(byte)
}

/// Returns the length of the string that `text` begins with, including both quotes.
fn quoted_len(text: &[u8]) -> usize {
    let mut at = 1;
    while at < text.len() && text[at] != text[0] {
        at += 1 + usize::from(text[at] == b'\\');
    }
    text.len().min(at + 1)
}

fn is_word_byte(byte: u8) -> bool {
    byte.is_ascii_alphanumeric() || matches!(byte, b'_' | b'$') || !byte.is_ascii()
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::{Budget, find_language, highlight, outline};

    fn tokens(language: &Language, text: &str) -> Vec<Token> {
        let (lexer, mut prose) = (SnippetLexer::new(language).unwrap(), Vec::new());
        let outline = outline(language, text.as_bytes(), &Budget::default()).unwrap().unwrap();
        for range in outline.prose {
            lexer.split_prose(text.as_bytes(), range, usize::MAX, &mut prose);
        }
        let (mut tokens, mut at) = (Vec::new(), 0);
        for token in prose.into_iter().chain([(text.len()..text.len(), TokenKind::String)]) {
            while at < token.0.start {
                let start = text[..at].rfind('\n').map_or(0, |at| at + 1);
                let line = text[start..].split_inclusive('\n').next().unwrap();
                lexer.add_words(line, at - start..token.0.start - start, start, &mut tokens);
                at = start + line.len();
            }
            at = token.0.end;
            tokens.push(token);
        }
        tokens.pop();
        tokens
    }

    #[track_caller]
    fn check(language: &str, text: &str, expected: &str) {
        let found = tokens(find_language(language).unwrap(), text);
        let found: Vec<_> =
            found.into_iter().map(|(range, kind)| format!("{kind:?}:{}", &text[range])).collect();
        assert_eq!(found.join(" | "), expected);
    }

    #[test]
    fn merged_ranges_are_split_into_comments_and_strings() {
        check(
            "python",
            r##"f("a#", 'b\'') # c"##,
            r##"Function:f | String:"a#" | String:'b\'' | Comment:# c"##,
        );
        check("python", r#"x = """a " if""" % 'b'"#, r#"String:"""a " if""" | String:'b'"#);
        check(
            "rust",
            r##"x![r#"a"b"#, /* c /* d */ if */];"##,
            r##"String:r#"a"b"# | Comment:/* c /* d */ if */"##,
        );
        check(
            "python",
            "x = {'A': rb'B'}, '#'  # c",
            "String:'A' | String:rb'B' | String:'#' | Comment:# c",
        );
        check("python", "f'a{b}#c' # d", "String:f'a | String:#c' | Comment:# d");
        check("javascript", "x = [/a$/, `b.`]; // c", "String:/a$/ | String:`b.` | Comment:// c");
        check("lua", "x = 'a' --[[ b\nif ]]", "String:'a' | Comment:--[[ b\nif ]]");
    }

    #[test]
    fn words_depend_on_their_neighbours() {
        check("c", "#include <linux/if.h>\n", "Keyword:#include | String:<linux/if.h>");
        check(
            "c",
            "struct é *p = q->new(1.5f);",
            "Keyword:struct | Type:é | Function:new | Constant:1.5f",
        );
        check("typescript", "type A = 1; f(type, x.for)", "Keyword:type | Constant:1 | Function:f");
    }

    /// The parser is the reference. It colours interpolations as strings, and some built-in types as keywords.
    #[test]
    fn words_in_the_samples_get_the_colours_of_the_parser() {
        let samples =
            std::fs::read_dir(concat!(env!("CARGO_MANIFEST_DIR"), "/tests/golden")).unwrap();
        let (mut num_words, mut wrong) = (0, Vec::new());
        for path in samples.map(|entry| entry.unwrap().path()) {
            let sample = std::fs::read_to_string(&path).unwrap();
            let (path, text) = sample.split("\n====\n").next().unwrap().split_once('\n').unwrap();
            let language = crate::detect(path, text.as_bytes());
            let Some(language) = language.filter(|language| SnippetLexer::new(language).is_some())
            else {
                continue;
            };
            let (parsed, lexed) =
                (highlight(language, text.as_bytes(), &Budget::default()), tokens(language, text));
            let kind = |tokens: &[Token], at| {
                let kind =
                    tokens.iter().find(|(range, _)| range.contains(&at)).map(|token| token.1);
                kind.filter(|kind| !matches!(kind, TokenKind::Type | TokenKind::Function))
            };
            let bytes = text.as_bytes();
            for at in (1..bytes.len())
                .filter(|at| bytes[*at].is_ascii_alphanumeric() && !is_word_byte(bytes[at - 1]))
            {
                num_words += 1;
                if kind(&parsed, at) != kind(&lexed, at) {
                    let word: String = text[at..].chars().take(12).collect();
                    wrong.push(format!(
                        "{} {word:?} {:?} {:?}",
                        language.name,
                        kind(&parsed, at),
                        kind(&lexed, at)
                    ));
                }
            }
        }
        assert!(!wrong.iter().any(|word| word.contains("Comment")), "{wrong:#?}");
        assert!(
            num_words > 1000 && wrong.len() * 20 < num_words,
            "{} of {num_words}: {wrong:#?}",
            wrong.len()
        );
    }
}
