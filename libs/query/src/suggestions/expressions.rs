//! Suggestions for text that looks like a regex but is not enclosed in slashes.

use super::{
    Parts, Suggestion,
    change::{compiled, replaced},
};
use crate::scanner::Scanner;
use crate::{Atom, Pattern, PatternSyntax, Query};

/// Maximum number of characters to scan when looking for a word's original spelling.
const MOST_BYTES: usize = 512;

/// Suggests treating the whole text as a regex, as grep would, and then each word separately.
pub(super) fn readings(text: &str, query: &Query) -> Vec<Suggestion> {
    let is_quoted = |source: &str| text.contains(&format!("\"{source}\""));
    let of = |pattern: &Pattern| match is_quoted(pattern.source()) {
        true => None,
        false => literal_to_regex(text, pattern),
    };
    let whole = whole(text);
    let begins_with_group = Parts::of(text).core.trim().starts_with('(');
    let each = replaced(query, &|atom| match atom {
        Atom::Text { pattern, field } => Some(Atom::Text { pattern: of(pattern)?, field: *field }),
        Atom::Sym { pattern, kinds } => {
            Some(Atom::Sym { pattern: of(pattern)?, kinds: kinds.clone() })
        }
        _ => None,
    });
    let each =
        each.filter(|_| whole.is_none() || !begins_with_group).map(|query| query.to_string());
    let found = whole.into_iter().chain(each);
    found.map(|query| Suggestion::new("As a regular expression", query)).collect()
}

/// Converts everything between the filters to one regex if it contains spaces or starts with a
/// group, as in `struct \w+Error` or `(get|set)Name`.
fn whole(text: &str) -> Option<String> {
    let parts = Parts::of(text);
    let typed = parts.core.trim();
    let is_group =
        typed.starts_with('(') && Scanner::new(&typed[1..]).word().raw.len() + 2 != typed.len();
    let mut words = typed.split_whitespace();
    let is_operator = |word: &str| ["and", "or", "not"].contains(&word.to_lowercase().as_str());
    let is_joined = typed.contains(char::is_whitespace) && !words.any(is_operator);
    if !is_group && !is_joined || typed.contains(['"', ':']) || !looks_like_regex(typed) {
        return None;
    }
    let has_upper = typed.contains(char::is_uppercase);
    let regex = compiled(&Pattern::from_literal(String::new(), has_upper), typed)?;
    Some(parts.around(&regex.to_string()))
}

/// Converts a literal to a regex if it looks like one.
fn literal_to_regex(text: &str, pattern: &Pattern) -> Option<Pattern> {
    if pattern.syntax() != PatternSyntax::Literal {
        return None;
    }
    let source = pattern.source();
    // Keep the backslashes, unless this is grep or sed syntax, where `\|` means alternation.
    let typed = as_typed(text, source).filter(|typed| !typed.contains(r"\|")).unwrap_or(source);
    looks_like_regex(typed).then(|| compiled(pattern, typed))?
}

fn looks_like_regex(text: &str) -> bool {
    const PARTS: [&str; 14] = [
        ".*", ".+", "]*", "]+", r"\w", r"\d", r"\s", r"\b", "(?", "[0-9", "[a-z", "[A-Z", "[[:",
        "[^",
    ];
    let has = |parts: &[&str]| parts.iter().any(|part| text.contains(part));
    let is_word = |c: char| c.is_alphanumeric() || c == '_';
    // `https?://`, `colou?r`, but not `a ? b : c`
    let has_option = text.match_indices('?').any(|(at, _)| {
        text[..at].ends_with(is_word)
            && text[at + 1..].starts_with(|c: char| c == ':' || is_word(c))
    });
    has(&PARTS)
        || has_option
        || text.contains('|') && !has(&["||", "|="]) && !text.starts_with('|')
        || text.strip_prefix('^').is_some_and(|rest| rest.starts_with(is_word))
        || text.strip_suffix('$').is_some_and(|rest| rest.ends_with(is_word))
}

/// Returns the word in `text` that unescapes to `source`, with its original backslashes.
fn as_typed<'a>(text: &'a str, source: &str) -> Option<&'a str> {
    let begins = |at: usize| text[..at].ends_with([' ', '(', ':', '-']) || at == 0;
    let places = text.char_indices().map(|(at, _)| at).take(MOST_BYTES).filter(|at| begins(*at));
    let mut words = places.map(|at| {
        let mut scanner = Scanner::new(text);
        scanner.pos = at;
        scanner.word()
    });
    words.find(|word| word.text == source).map(|word| word.raw)
}
