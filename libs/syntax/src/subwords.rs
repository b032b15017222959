//! Splits identifiers into words.

use std::ops::Range;

/// One word in an identifier.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Subword {
    /// The word in lower case.
    pub text: String,
    /// The word's byte range in the input.
    pub place: Range<usize>,
}

/// The character classes that affect splitting.
#[derive(Clone, Copy, PartialEq, Eq)]
enum Class {
    Lower,
    Upper,
    /// A letter from a script that has no case.
    Letter,
    Digit,
    Other,
}

/// Splits a text into lower-case words. `parseHTTPServer2_now` gives parse, http, server, 2, now.
///
/// Words are split at non-alphanumeric characters, between a lower-case and an upper-case letter,
/// between an acronym and the capitalised word that follows it, and around numbers.
pub fn subwords(text: &str) -> impl Iterator<Item = Subword> + '_ {
    let mut from = 0;
    std::iter::from_fn(move || {
        let start = from + text[from..].find(|c| classify_char(c) != Class::Other)?;
        from = start + word_len(&text[start..]);
        Some(Subword { text: text[start..from].to_lowercase(), place: start..from })
    })
}

/// Checks whether [`subwords`] starts a word at byte `at`, which must be a character boundary.
pub fn starts_subword(text: &str, at: usize) -> bool {
    let mut rest = text[at..].chars().map(classify_char);
    let Some(first) = rest.next().filter(|class| *class != Class::Other) else { return false };
    match text[..at].chars().next_back().map(classify_char) {
        None | Some(Class::Other) => true,
        Some(before) => splits(before, first, rest.next()),
    }
}

/// Returns the length in bytes of the first word in `text`.
fn word_len(text: &str) -> usize {
    let mut chars = text.char_indices().map(|(at, c)| (at, classify_char(c))).peekable();
    while let Some((_, class)) = chars.next() {
        let Some(&(at, next)) = chars.peek() else { break };
        let after = text[at..].chars().nth(1).map(classify_char);
        if splits(class, next, after) {
            return at;
        }
    }
    text.len()
}

/// Checks for a word boundary between two characters. `after` is the class of the one after them.
fn splits(class: Class, next: Class, after: Option<Class>) -> bool {
    use Class::{Digit, Lower, Other, Upper};
    match (class, next) {
        (_, Other) => true,
        (Digit, Digit) => false,
        (Digit, _) | (_, Digit) | (Lower, Upper) => true,
        (Upper, Upper) => after == Some(Lower),
        _ => false,
    }
}

fn classify_char(c: char) -> Class {
    match c {
        c if c.is_lowercase() => Class::Lower,
        c if c.is_uppercase() => Class::Upper,
        c if c.is_numeric() => Class::Digit,
        c if c.is_alphabetic() => Class::Letter,
        _ => Class::Other,
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn check(text: &str, expected: &[&str]) {
        let words: Vec<_> = subwords(text).collect();
        let texts: Vec<_> = words.iter().map(|word| word.text.as_str()).collect();
        assert_eq!(texts, expected, "{text:?}");
        for word in &words {
            assert_eq!(text[word.place.clone()].to_lowercase(), word.text, "{text:?}");
        }
        for (at, _) in text.char_indices() {
            let begins = words.iter().any(|word| word.place.start == at);
            assert_eq!(starts_subword(text, at), begins, "{text:?} at {at}");
        }
    }

    #[test]
    fn identifiers_are_split() {
        check("", &[]);
        check("__", &[]);
        check("main", &["main"]);
        check("parseHTTPServer2_now", &["parse", "http", "server", "2", "now"]);
        check("HTTPServer2", &["http", "server", "2"]);
        check("snake_case_name", &["snake", "case", "name"]);
        check("SCREAMING_CASE", &["screaming", "case"]);
        check("kebab-case.path/Name", &["kebab", "case", "path", "name"]);
        check("utf8ToUtf16", &["utf", "8", "to", "utf", "16"]);
        check("getX", &["get", "x"]);
        check("XMLHttpRequest", &["xml", "http", "request"]);
        check("a.b->c(d)", &["a", "b", "c", "d"]);
        check("ÉtéÀParis", &["été", "à", "paris"]);
        check("变量name", &["变量name"]);
        check("ΣΑΣ", &["σας"]);
    }
}
