//! Finds identifiers in a text, by the rules of its language.

use std::ops::Range;
use std::sync::LazyLock;

use memchr::{memchr, memrchr};
use regex::Regex;

/// The rules that delimit names in one language.
///
/// In every language, a name consists of Unicode letters, combining marks, digits and `_`, and does
/// not start with a digit. Quotes and escapes, as in `` `in` `` and `r#type`, are not part of the
/// name, so that it equals the name of its [`Definition`](crate::Definition).
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct IdentifierRules {
    /// Characters that count as letters. Omit `$` if the language allows it in names but far more
    /// often uses it for interpolation, as in Kotlin's `"v$version"`.
    pub(crate) letters: &'static str,
    /// Characters that join the letters on both sides, except in the name of a `$variable`.
    pub(crate) joiners: &'static str,
    /// Characters that may begin a name.
    pub(crate) prefixes: &'static str,
    /// Characters that may end a name, unless they begin an operator such as `!=`.
    pub(crate) suffixes: &'static str,
    /// Characters that enclose a name with any content.
    pub(crate) quotes: &'static str,
    /// A prefix that allows a keyword as a name.
    pub(crate) escape: Option<&'static str>,
    /// Whether a name may begin with `_$`, although `$` is neither a letter nor a joiner.
    pub(crate) has_generated_names: bool,
}

/// The rules that are common to all languages.
pub(crate) const PLAIN: IdentifierRules = IdentifierRules {
    letters: "",
    joiners: "",
    prefixes: "",
    suffixes: "",
    quotes: "",
    escape: None,
    has_generated_names: false,
};

impl IdentifierRules {
    /// Returns the name that contains byte `at` or ends there, as when the cursor is just after it.
    pub fn name_at(&self, text: &[u8], at: usize) -> Option<Range<usize>> {
        let at = at.min(text.len());
        if let Some(quoted) = self.quoted_at(text, at) {
            return Some(quoted);
        }
        let mut start = at;
        if !char_before(&text[..at]).is_some_and(|c| self.is_letter(c)) {
            if self.has_prefix(text, at + 1) && self.is_letter_at(text, at + 1) {
                start += 1;
            } else if !self.is_letter_at(text, at) && at > 0 && self.is_suffix(text, at - 1) {
                start -= 1;
            }
        }
        let (start, first) = self.start_before(text, start);
        let name = match self.escaped_from(text, start) {
            Some(escaped) => escaped..self.end_after(text, escaped),
            None => start..self.end_after(text, first),
        };
        // A joiner ends a variable, so `$name-suffix` has a second name.
        let is_after_variable = name.end < at && self.is_joiner(text, name.end);
        let name =
            if is_after_variable { name.end + 1..self.end_after(text, name.end + 1) } else { name };
        char_at(&text[name.clone()]).is_some_and(|first| !first.is_numeric()).then_some(name)
    }

    /// Checks whether `range` is a whole name rather than part of a longer one.
    pub fn is_whole(&self, text: &[u8], range: &Range<usize>) -> bool {
        let Range { start, end } = *range;
        let is_continuation = char_before(&text[..start]).is_some_and(|c| self.is_letter(c))
            || self.has_prefix(text, start)
            || (start > 0 && self.is_joiner(text, start - 1));
        let is_continued = self.is_letter_at(text, end)
            || self.is_suffix(text, end)
            || (self.is_joiner(text, end) && !is_variable(text, start));
        !is_continuation && !is_continued && self.escaped_from(text, start).is_none()
    }

    /// Returns a JavaScript regex for the `u` flag that matches the names in a line.
    pub fn javascript_pattern(&self) -> String {
        let Self { letters, joiners, prefixes, suffixes, quotes, escape, has_generated_names } =
            *self;
        let [letters, joiners, prefixes, suffixes] =
            [letters, joiners, prefixes, suffixes].map(|set| set.replace('-', "\\-"));
        let letter = format!(r"[\p{{XIDC}}{letters}]");
        let mut pattern: String = quotes
            .chars()
            .map(|q| format!("(?<=^[^{q}]*(?:{q}[^{q}]*{q}[^{q}]*)*{q})[^{q}]+(?={q})|"))
            .collect();
        if !joiners.is_empty() {
            pattern += &format!(r"(?<=(?<!{letter})\$\{{?)(?!\p{{N}}){letter}+|");
        }
        if let Some(escape) = escape {
            pattern += &format!("(?!{escape}{letter})");
        }
        if has_generated_names {
            pattern += &format!(r"(?<!{letter})_\${letter}+|");
        }
        // An empty class matches nothing in JavaScript.
        pattern
            + &format!(r"(?<!{letter})[{prefixes}]?(?!\p{{N}}){letter}+(?:[{joiners}]{letter}+)*")
            + &format!("(?:[{suffixes}](?!=[^=>~]))?")
    }

    /// Returns the content of the quotes around `at`, which must be on one line.
    fn quoted_at(&self, text: &[u8], at: usize) -> Option<Range<usize>> {
        self.quotes.bytes().find_map(|quote| {
            let line = memrchr(b'\n', &text[..at]).map_or(0, |feed| feed + 1);
            let end = memchr(b'\n', &text[at..]).map_or(text.len(), |len| at + len);
            let mut quotes = memchr::memchr_iter(quote, &text[line..end]).map(|at| line + at);
            let mut pairs = std::iter::from_fn(|| quotes.next().zip(quotes.next()));
            let (open, close) = pairs.find(|(_, close)| at <= close + 1)?;
            (open <= at && open + 1 < close).then_some(open + 1..close)
        })
    }

    /// Returns the start of the name that extends to `at`, and the offset of its first letter.
    fn start_before(&self, text: &[u8], mut at: usize) -> (usize, usize) {
        while let Some(c) = char_before(&text[..at]) {
            if !self.is_letter(c) && !self.is_joiner(text, at - 1) {
                break;
            }
            at -= c.len_utf8();
        }
        (at - usize::from(self.has_prefix(text, at)), at)
    }

    /// Returns the end of the name whose first letter is at `start`.
    fn end_after(&self, text: &[u8], start: usize) -> usize {
        let mut end = start;
        while let Some(c) = char_at(&text[end..]) {
            if !self.is_letter(c) && (!self.is_joiner(text, end) || is_variable(text, start)) {
                break;
            }
            end += c.len_utf8();
        }
        end + usize::from(self.is_suffix(text, end))
    }

    /// Returns the start of the name, if an escape begins at `at`.
    fn escaped_from(&self, text: &[u8], at: usize) -> Option<usize> {
        let escape = self.escape.filter(|escape| text[at..].starts_with(escape.as_bytes()))?;
        Some(at + escape.len()).filter(|start| self.is_letter_at(text, *start))
    }

    fn has_prefix(&self, text: &[u8], start: usize) -> bool {
        start > 0 && is_in(self.prefixes, text, start - 1) && !self.follows_letter(text, start - 1)
    }

    fn is_suffix(&self, text: &[u8], at: usize) -> bool {
        is_in(self.suffixes, text, at)
            && self.follows_letter(text, at)
            && (text.get(at + 1) != Some(&b'=') || is_in("=>~", text, at + 2))
    }

    fn is_joiner(&self, text: &[u8], at: usize) -> bool {
        let is_generated = || {
            self.has_generated_names
                && at > 0
                && text[at - 1..].starts_with(b"_$")
                && !self.follows_letter(text, at - 1)
        };
        (is_in(self.joiners, text, at) || is_generated())
            && self.follows_letter(text, at)
            && self.is_letter_at(text, at + 1)
    }

    fn follows_letter(&self, text: &[u8], at: usize) -> bool {
        char_before(&text[..at]).is_some_and(|c| self.is_letter(c))
    }

    fn is_letter_at(&self, text: &[u8], at: usize) -> bool {
        text.get(at..).and_then(char_at).is_some_and(|c| self.is_letter(c))
    }

    fn is_letter(&self, c: char) -> bool {
        static OTHER: LazyLock<Regex> =
            LazyLock::new(|| Regex::new(r"\p{XID_Continue}").expect("the pattern is valid"));
        if c.is_ascii() {
            c.is_ascii_alphanumeric() || c == '_' || self.letters.contains(c)
        } else {
            c.is_alphabetic() || OTHER.is_match(c.encode_utf8(&mut [0; 4]))
        }
    }
}

fn is_in(set: &str, text: &[u8], at: usize) -> bool {
    text.get(at).is_some_and(|byte| set.as_bytes().contains(byte))
}

fn is_variable(text: &[u8], start: usize) -> bool {
    text[..start].ends_with(b"$") || text[..start].ends_with(b"${")
}

/// Returns the first character, or `None` if `text` does not start with valid UTF-8.
fn char_at(text: &[u8]) -> Option<char> {
    let first = *text.first()?;
    if first.is_ascii() {
        return Some(char::from(first));
    }
    text[..text.len().min(4)].utf8_chunks().next()?.valid().chars().next()
}

/// Returns the last character, or `None` if `text` does not end with valid UTF-8.
fn char_before(text: &[u8]) -> Option<char> {
    let last = *text.last()?;
    if last.is_ascii() {
        return Some(char::from(last));
    }
    (2..=text.len().min(4)).find_map(|len| {
        let mut chars = std::str::from_utf8(&text[text.len() - len..]).ok()?.chars();
        chars.next().filter(|_| chars.next().is_none())
    })
}
