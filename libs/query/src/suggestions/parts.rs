//! Splits off the filters at either end of a text, as in `std::max(a, b) lang:c++`. Both users and
//! links in the web UI add filters to pasted text.

use super::MOST_CONDITIONS;
use crate::filter::{Filter, Recognised};
use crate::{Limits, OwnerFilter, Query, QueryError, parse};
use regex::Regex;
use std::sync::LazyLock;

/// A regex for a filter or setting with its value.
const FILTER: &str =
    r#"-?(?<name>[A-Za-z_]+):(?<value>"(?:[^"\\]|\\.)*"|/(?:[^/\\]|\\.)*/|[^\s"]+)"#;

/// A text split into leading filters, a core and trailing filters.
#[derive(Debug, Clone, Copy)]
pub(super) struct Parts<'a> {
    before: &'a str,
    /// The text between the filters.
    pub(super) core: &'a str,
    after: &'a str,
}

impl<'a> Parts<'a> {
    /// Treats the whole text as the core.
    pub(super) fn whole(text: &'a str) -> Self {
        Self { before: "", core: text, after: "" }
    }

    /// Splits off the filters at both ends. A text that consists only of filters is not split.
    pub(super) fn of(text: &'a str) -> Self {
        static FIRST: LazyLock<Option<Regex>> =
            LazyLock::new(|| Regex::new(&format!(r"^\s*{FILTER}\s+")).ok());
        static LAST: LazyLock<Option<Regex>> =
            LazyLock::new(|| Regex::new(&format!(r"\s+{FILTER}\s*$")).ok());
        let (mut start, mut end) = (0, text.len());
        for _ in 0..MOST_CONDITIONS {
            match filter_len(FIRST.as_ref(), &text[start..end]) {
                // An escaped space is part of the value.
                Some(len) if !text[..start + len].trim_end().ends_with('\\') => start += len,
                _ => break,
            }
        }
        for _ in 0..MOST_CONDITIONS {
            match filter_len(LAST.as_ref(), &text[start..end]) {
                Some(len) if !text[..end - len].ends_with('\\') => end -= len,
                _ => break,
            }
        }
        let parts = Self { before: &text[..start], core: &text[start..end], after: &text[end..] };
        let is_filter = filter_len(FIRST.as_ref(), &format!("{} ", parts.core)).is_some();
        if is_filter || parts.core.trim().is_empty() { Self::whole(text) } else { parts }
    }

    /// Checks whether there are filters around the core.
    pub(super) fn has_filters(&self) -> bool {
        !self.before.is_empty() || !self.after.is_empty()
    }

    /// Returns the full text with the core replaced.
    pub(super) fn around(&self, core: &str) -> String {
        format!("{}{core}{}", self.before, self.after)
    }

    /// Parses the full text with the core replaced by a valid query.
    pub(super) fn parse_around(
        &self,
        core: &str,
        limits: &Limits,
    ) -> Result<(String, Query), QueryError> {
        let text = self.around(core);
        match parse(&text, limits) {
            Ok(query) => Ok((text, query)),
            Err(error) => {
                // The error is in a filter. Reparse with a placeholder of the core's length, so
                // that the span refers to the text as typed.
                let typed = self.around(&"x".repeat(self.core.len()));
                Err(parse(&typed, limits).err().unwrap_or(error))
            }
        }
    }
}

/// Returns the length of the match if it is a filter rather than code. For example, `file:y}` in
/// `{a: x, file:y}` has an unbalanced bracket.
fn filter_len(regex: Option<&Regex>, text: &str) -> Option<usize> {
    let found = regex?.captures(text)?;
    let value = &found["value"];
    let count = |c: char| value.matches(c).count();
    let is_enclosed = ['"', '/'].iter().any(|end| value.starts_with(*end) && value.ends_with(*end));
    let is_whole = is_enclosed
        || [('(', ')'), ('[', ']'), ('{', '}')].iter().all(|(a, b)| count(*a) == count(*b));
    let name = &found["name"];
    let is_filter = match Filter::find(name)?.row().recognised {
        Recognised::Always | Recognised::WithValue => Filter::is_reserved(name),
        Recognised::BeforeSetName => crate::is_set_name(value),
        Recognised::BeforeOwner => OwnerFilter::is_valid(value),
    };
    (is_filter && is_whole && !value.ends_with([',', ';'])).then(|| found[0].len())
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn filters_are_taken_off_both_ends() {
        for (text, core) in [
            ("std::max(a, b) lang:c++", "std::max(a, b)"),
            ("repo:^shop$ -file:\"a b\" max(a, b); case:no f:x ", "max(a, b);"),
            ("lang:\"Emacs Lisp\" (a b", "(a b"),
            ("needle", "needle"),
            ("file:a repo:b", "file:a repo:b"),
            ("f(a, type:b)", "f(a, type:b)"),
            ("{ x; type:int; }", "{ x; type:int; }"),
            ("a nosuch:x", "a nosuch:x"),
            (r"a\ case:no", r"a\ case:no"),
            ("say \"a file:b\"", "say \"a file:b\""),
            ("", ""),
        ] {
            let parts = Parts::of(text);
            assert_eq!(parts.core, core, "{text}");
            assert_eq!(parts.around(parts.core), text);
            assert_eq!(parts.has_filters(), text != core, "{text}");
        }
    }
}
