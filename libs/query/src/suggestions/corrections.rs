//! Suggests corrections for an invalid query.

use super::{Parts, Suggestion, interpret, is_code, other_forms, quoted};
use crate::scanner::Scanner;
use crate::{Limits, QueryErrorKind};
use regex::Regex;
use std::ops::Range;
use std::sync::LazyLock;

/// Maximum length of a query to correct. Nobody would read a longer suggestion.
const MOST_BYTES: usize = 512;
/// Maximum number of mistakes to correct in one query.
const MOST_MISTAKES: usize = 8;

/// Returns corrections for an invalid query, most likely first: the query with the error's hint
/// applied, and then a literal search for the text. `place` is the span of the error.
///
/// ```
/// let text = "main lnag:rust";
/// let error = ax_query::parse(text, &ax_query::Limits::default()).expect_err("no such filter");
/// let instead = ax_query::corrections(text, error.span, &error.hint);
/// assert_eq!(instead[0].query, "main lang:rust");
/// assert_eq!(instead[1].query, "\"main lnag:rust\"");
/// ```
pub fn corrections(text: &str, place: Range<usize>, hint: &str) -> Vec<Suggestion> {
    if text.len() > MOST_BYTES || text.get(place.clone()).is_none() {
        return Vec::new();
    }
    let limits = Limits::default();
    let kind = interpret(text, &limits).map_err(|error| error.kind);
    let has_no_filter =
        matches!(kind, Err(QueryErrorKind::UnknownFilter | QueryErrorKind::Unavailable));
    let is_valid = |reading: &Suggestion| interpret(&reading.query, &limits).is_ok();
    let corrected = corrected(text, place.clone(), hint).and_then(settled).or_else(|| {
        has_no_filter.then(|| {
            Suggestion::new("Without this filter", without(text, condition_at(text, &place)))
        })
    });
    let mut found: Vec<Suggestion> = corrected.into_iter().collect();
    let may_be_text = match kind {
        Ok(_) => false, // it parses, so the engine rejected a name in it
        Err(QueryErrorKind::Empty | QueryErrorKind::TooLarge) => false,
        Err(QueryErrorKind::BadValue | QueryErrorKind::Unavailable) => {
            is_code(text) || text[place].ends_with(':') || found.is_empty()
        }
        Err(_) => true,
    };
    if may_be_text {
        let parts = Parts::of(text);
        let within =
            Suggestion::new("Search for the exact text", parts.around(&quoted(parts.core.trim())));
        // The error may be in something that only looks like a filter: `a:hover { color: red }`.
        let whole = Suggestion::new("Search for the exact text", quoted(text.trim()));
        let is_needed = found.is_empty() && !is_valid(&within);
        found.push(if is_needed { whole } else { within });
    }
    found.retain(is_valid);
    found
}

/// Corrects any remaining mistakes in a suggestion. Returns `None` if it does not become valid.
fn settled(mut reading: Suggestion) -> Option<Suggestion> {
    for _ in 0..MOST_MISTAKES {
        let Err(error) = interpret(&reading.query, &Limits::default()) else {
            return Some(reading);
        };
        reading.query = corrected(&reading.query, error.span, &error.hint)?.query;
    }
    None
}

/// Replaces the offending part of the text with the fix that the hint proposes.
fn corrected(text: &str, place: Range<usize>, hint: &str) -> Option<Suggestion> {
    if let Some(query) = other_forms::rewritten(text, &place) {
        return Some(Suggestion::new("Did you mean", query));
    }
    if text[place.clone()].ends_with(':') {
        let value = text[place.end..].trim_start(); // `file: x`
        let joined = format!("{}{value}", &text[..place.end]);
        return (!value.is_empty()).then(|| Suggestion::new("Did you mean", joined));
    }
    let condition = condition_at(text, &place);
    let replaced = |start: usize, by: &str, end: usize| {
        let text = format!("{}{by}{}", &text[..start], text.get(end..)?);
        Some(text.trim().to_owned())
    };
    let is_name = text[place.end..].starts_with(':');
    let (why, query) = match proposal(hint)? {
        "" => ("Without this term", Some(without(text, condition))),
        name if is_name && name.ends_with(':') => {
            ("Did you mean", replaced(place.start, name, place.end + 1))
        }
        value if !is_name && !value.contains(':') => {
            ("Did you mean", replaced(place.start, value, place.end))
        }
        filter => {
            let end = end_of_name(text, &condition, filter);
            ("Did you mean", replaced(condition.start, filter, end))
        }
    };
    query.map(|query| Suggestion::new(why, query))
}

/// Returns the span of the condition that contains `place`, excluding any leading minus.
fn condition_at(text: &str, place: &Range<usize>) -> Range<usize> {
    let before = &text[..place.start];
    let word = &before[before.trim_end_matches(|c: char| !c.is_whitespace()).len()..];
    let start = place.start - word.trim_start_matches(['(', '-']).len();
    let mut scanner = Scanner::new(text);
    scanner.pos = start;
    scanner.pos += scanner.filter_name().map_or(0, |name| name.len() + 1);
    let end = match scanner.at_quote() {
        true => scanner.quoted().map_or(text.len(), |(_, span)| span.end),
        false => scanner.word().span.end,
    };
    // `repo:has.file(path:a content:b)`
    let value = &text[start..end];
    let is_open = value.matches('(').count() > value.matches(')').count();
    let closing = text[end..].find(')').filter(|_| is_open).map_or(0, |len| len + 1);
    start..(end + closing).max(place.end)
}

/// Removes a condition from the text, along with any operator that would be left dangling.
fn without(text: &str, condition: Range<usize>) -> String {
    static BEFORE: LazyLock<Option<Regex>> =
        LazyLock::new(|| Regex::new(r"(?i)(?:\b(?:and|or|not)\s+)*-?$").ok());
    static AFTER: LazyLock<Option<Regex>> =
        LazyLock::new(|| Regex::new(r"(?i)^\s*(?:and|or)\b").ok());
    let strip = |regex: &Option<Regex>, text: &str| match regex {
        Some(regex) => regex.replace(text, "").trim().to_owned(),
        None => text.trim().to_owned(),
    };
    let before = strip(&BEFORE, &text[..condition.start]);
    let after = &text[condition.end..];
    match before.is_empty() || before.ends_with('(') {
        true => before + &strip(&AFTER, after),
        false => format!("{before}{after}"),
    }
}

/// Returns the end offset of a language name that was typed with spaces, such as
/// `lang:visual basic`, if `proposed` is the hyphenated name.
fn end_of_name(text: &str, condition: &Range<usize>, proposed: &str) -> usize {
    let value = |filter: &str| filter.split_once(':').map(|(_, value)| value.to_lowercase());
    let (typed, proposed) = (value(&text[condition.clone()]), value(proposed));
    let (Some(mut typed), Some(proposed)) = (typed, proposed) else { return condition.end };
    let mut end = condition.end;
    while let Some(word) = text[end..].split_whitespace().next() {
        typed = format!("{typed}-{}", word.to_lowercase());
        let is_part = format!("{proposed}-").starts_with(&format!("{typed}-"));
        match text[end..].find(word).filter(|_| is_part) {
            Some(at) => end += at + word.len(),
            None => break,
        }
    }
    end
}

/// Extracts the replacement from a hint such as `did you mean lang: ?`, `write file:*.txt; …` or
/// `write main alone`. Returns an empty string for `remove it`.
///
/// This depends on the exact wording of hints, so keep these forms when you edit them.
fn proposal(hint: &str) -> Option<&str> {
    if hint.starts_with("remove it") {
        return Some("");
    }
    if let Some(rest) = hint.strip_prefix("did you mean ") {
        return rest.split_once(" ?").map(|(proposal, _)| proposal);
    }
    let written = hint.strip_prefix("write ")?;
    if let Some(word) = written.strip_suffix(" alone") {
        return Some(word);
    }
    let filter = written.split([';', ',']).next()?;
    let name = filter.trim_start_matches('(').split_once(':')?.0;
    crate::filter::Filter::is_reserved(name).then_some(filter)
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::parse;

    #[test]
    fn invalid_queries_get_corrections() {
        for (text, instead) in [
            ("lnag:rust main", vec!["lang:rust main", "\"lnag:rust main\""]),
            ("(a org:acme) b", vec!["(a repo:acme/) b"]),
            ("x extension:.txt", vec!["x file:*.txt"]),
            ("-defs:main x", vec!["-sym:main x"]),
            ("repo:acme/api@v1 x", vec!["repo:acme/api branch:v1 x"]),
            ("x rev:v1:v2", vec!["x (branch:v1 or branch:v2)"]),
            ("x sort:pth", vec!["x sort:path"]),
            ("file: foo", vec!["file:foo", "\"file: foo\""]),
            ("x /a(b/", vec![r#""x /a(b/""#]),
            ("foo (bar lang:c", vec!["\"foo (bar\" lang:c"]),
            ("author:me x", vec!["x"]),
            ("patterntype:regexp foo.*bar", vec!["/foo.*bar/"]),
            ("patterntype:literal foo.*bar", vec!["foo.*bar"]),
            ("extension:\"sh\" x", vec!["file:*.sh x"]),
            ("full:\"foo bar\" x", vec!["\"foo bar\" x"]),
            ("a lang:(c or go)", vec!["a (lang:c or lang:go)", "\"a lang:(c or go)\""]),
            ("x refs:main", vec!["x main"]),
            ("is:fork x", vec!["fork:only x"]),
            ("x NOT is:archived", vec!["x NOT archived:only"]),
            ("user:acme x", vec!["repo:acme/ x"]),
            ("is:open x", vec!["x"]),
            ("file:has.owners(x) foobar", vec!["foobar"]),
            ("x repo:has.file(path:a y:b) z", vec!["x z", "\"x repo:has.file(path:a y:b) z\""]),
            ("author:\"Joe Doe\" x", vec!["x"]),
            ("x -author:me", vec!["x"]),
            ("org:acme extension:ts x", vec!["repo:acme/ file:*.ts x"]),
            ("author:me before:2020 x", vec!["x"]),
            ("NOT topic:y foobar", vec!["foobar"]),
            ("foobar AND topic:y", vec!["foobar"]),
            ("topic:y or foobar", vec!["foobar"]),
            ("(topic:y and a) b", vec!["(a) b"]),
            ("project:y foobar", vec!["foobar", "\"project:y foobar\""]),
            ("repogroup:y foobar", vec!["foobar", "\"repogroup:y foobar\""]),
            ("created:>2020 foobar", vec!["foobar", "\"created:>2020 foobar\""]),
            ("forks:>5 foobar", vec!["foobar", "\"forks:>5 foobar\""]),
            ("repo:acme/my-api@v1 x", vec!["repo:acme/my-api branch:v1 x"]),
            ("type:checkbox", vec!["\"type:checkbox\""]),
            ("a:hover { color: #fff; }", vec!["\"a:hover { color: #fff; }\""]),
            ("case:yes", vec![]),
        ] {
            let error = parse(text, &Limits::default()).expect_err(text);
            let found = corrections(text, error.span, &error.hint);
            let found: Vec<_> = found.into_iter().map(|reading| reading.query).collect();
            assert_eq!(found, instead, "{text}: {}", error.hint);
        }
        let unknown = corrections("x lang:pyhton", 7..13, "did you mean lang:python ?");
        assert_eq!(unknown[0].query, "x lang:python", "an error of the engine");
        assert_eq!(unknown.len(), 1);
        let spaced =
            corrections("lang:visual basic x", 5..11, "did you mean lang:visual-basic-6.0 ?");
        assert_eq!(spaced[0].query, "lang:visual-basic-6.0 x");
        assert!(corrections("x", 5..9, "").is_empty());
    }
}
