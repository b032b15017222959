//! Structural search. The index selects the files that contain the pattern's words, and only those
//! are parsed.

use super::collect::Collected;
use crate::{RankingParameters, builder::languages};
use ax_query::{Atom, Expr, Mode, Query, QueryError, QueryErrorKind};
use ax_syntax::{Language, OutlineError, StructuralPattern};

/// Parses the pattern of a structural query, for the languages that its filters allow.
pub fn structural_pattern(query: &Query) -> Option<StructuralPattern> {
    let source = query.subject(Mode::Structural)?;
    Some(StructuralPattern::new(source, |language| allows(&query.expr, language)))
}

fn allows(expr: &Expr, language: &Language) -> bool {
    match expr {
        Expr::And(members) => members.iter().all(|member| allows(member, language)),
        Expr::Or(members) => members.iter().any(|member| allows(member, language)),
        Expr::Atom(Atom::Lang(filter)) => {
            languages::counts_as(language.name, &filter.name)
                || languages::selects_notebooks(&filter.name)
        }
        _ => true,
    }
}

/// Rejects a structural pattern that is invalid in all selected languages.
pub(crate) fn check(query: &Query) -> Result<(), QueryError> {
    let Some(pattern) = structural_pattern(query) else { return Ok(()) };
    if pattern.readings().any(|reading| reading.tree.is_some()) {
        return Ok(());
    }
    let (message, hint) = match pattern.readings().next() {
        None => ("structural search does not support this language", "use a /regex/ instead"),
        Some(_) => (
            "the pattern is only a metavariable, or is not valid code in any selected language",
            "give one complete expression, statement or declaration, with $A for any node and $$$A for any number of nodes",
        ),
    };
    Err(QueryError {
        kind: QueryErrorKind::BadValue,
        span: 0..0,
        message: message.into(),
        hint: hint.into(),
    })
}

/// Ranks files by the density of the pattern's words. Dense files are the likeliest to match, and
/// the cheapest to parse.
pub(super) fn ranking(usual: &RankingParameters) -> RankingParameters {
    RankingParameters {
        b: 1.0,
        size: -8.0,
        part: 0.0,
        symbol: 0.0,
        path: 0.0,
        definition: 0.0,
        file_name: 0.0,
        nearness: 0.0,
        ..usual.clone()
    }
}

/// Returns the matches in a text, with all lines that they cover.
pub(super) fn collect(
    pattern: &StructuralPattern,
    language: &str,
    text: &[u8],
    is_due: &dyn Fn() -> bool,
) -> Result<Collected, OutlineError> {
    let mut found = Collected::default();
    let Some(language) = languages::named(language) else { return Ok(found) };
    for range in pattern.find(language, text, is_due)? {
        let mut start = range.start;
        for line in text[range].split_inclusive(|byte| *byte == b'\n') {
            found.push(text, start, start + line.strip_suffix(b"\n").unwrap_or(line).len());
            start += line.len();
        }
    }
    Ok(found)
}
