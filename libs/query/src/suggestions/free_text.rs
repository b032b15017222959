//! Reads questions and structural patterns that are typed without quotes.

use super::{Interpretation, parts::Parts, quoted};
use crate::{Atom, Field, Limits, Mode, QueryError, parse};

const MAX_GROUPS: usize = 4;
const QUESTION_WORDS: [&str; 7] = ["how", "where", "what", "which", "why", "when", "who"];

/// Interprets a query that has a mode. Everything between the filters at its ends is the subject.
pub(super) fn with_mode(
    typed: &str,
    limits: &Limits,
) -> Option<Result<Interpretation, QueryError>> {
    let (mode, rest) = Mode::split_off(typed).filter(|_| typed.len() <= limits.max_bytes)?;
    let read = |text: String| {
        let query = parse(&text, limits)?;
        Ok(Interpretation { text, query, place: None, others: Vec::new() })
    };
    let ((core, filters), as_typed) = (split_filters(&rest, limits), read(typed.to_owned()));
    if let Ok(found) = &as_typed {
        // There is no subject if the setting is part of a quoted string.
        let subject = quoted(found.query.subject(mode)?);
        if format!(" {typed} ").contains(&format!(" {subject} ")) {
            return Some(as_typed);
        }
    }
    let is_quoted = core.starts_with('"') && core.ends_with('"') && core.matches('"').count() == 2;
    if core.is_empty() || is_quoted || has_only_filters(core, limits) {
        return Some(as_typed);
    }
    let found = read(format!("{mode} {} {filters}", quoted(core)).trim_end().to_owned());
    Some(found.map_err(|error: QueryError| QueryError { span: 0..typed.len(), ..error }))
}

/// Separates the subject from the filters, and the groups of filters, at both of its ends.
fn split_filters<'a>(mut core: &'a str, limits: &Limits) -> (&'a str, String) {
    let mut filters = Vec::new();
    for _ in 0..MAX_GROUPS {
        let parts = Parts::of(core);
        filters.push(parts.around("").trim().to_owned());
        core = parts.core.trim();
        let first = core.match_indices(") ").map(|(at, _)| core.split_at(at + 1));
        let last = core.rmatch_indices(' ').map(|(at, _)| (&core[at + 1..], &core[..at]));
        let is_group = |(it, _): &(&str, &str)| {
            it.trim_start_matches('-').starts_with('(') && it.ends_with(')')
        };
        let mut groups =
            first.filter(is_group).take(MAX_GROUPS).chain(last.filter(is_group).take(MAX_GROUPS));
        let Some((group, rest)) = groups.find(|(it, _)| has_only_filters(it, limits)) else {
            break;
        };
        filters.push(group.to_owned());
        core = rest.trim();
    }
    (core, filters.join(" ").trim().to_owned())
}

fn has_only_filters(text: &str, limits: &Limits) -> bool {
    let is_bare =
        |(atom, _): &(&Atom, bool)| matches!(atom, Atom::Text { field: Field::Either, .. });
    parse(text, limits).is_ok_and(|it| !it.atoms().iter().any(is_bare))
}

/// Returns the query as a question, if it reads like one, or if it is only words and found nothing.
pub fn as_question(typed: &str, found_nothing: bool) -> Option<String> {
    let may_qualify = found_nothing || typed.split_whitespace().nth(2).is_some();
    if !may_qualify {
        return None;
    }
    let core = Parts::of(typed).core.trim();
    let words: Vec<&str> = core.split_whitespace().collect();
    let first = words.first()?.split(['\'', '’']).next()?.to_lowercase();
    let is_question = words.len() > 2 && (core.ends_with('?') || QUESTION_WORDS.contains(&&*first));
    let is_word = |word: &&str| {
        word.starts_with(char::is_alphanumeric)
            && word.chars().all(|c| c.is_alphanumeric() || "_-',.’?".contains(c))
    };
    (is_question || found_nothing && words.iter().all(is_word))
        .then(|| format!("{} {}", Mode::Question, typed.trim()))
}
