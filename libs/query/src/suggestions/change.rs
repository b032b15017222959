//! Helpers that rewrite the conditions of a query.

use crate::pattern::ParsedRegex;
use crate::{Atom, Expr, Limits, Pattern, PatternSyntax, Query};

/// Maximum length of text to reinterpret as a regex, since longer ones could be slow to compile.
const MOST_BYTES: usize = 128;

/// Applies `change` to each condition of the query. Returns `None` if nothing changed.
pub(crate) fn replaced(query: &Query, change: &dyn Fn(&Atom) -> Option<Atom>) -> Option<Query> {
    fn walk(expr: &mut Expr, change: &dyn Fn(&Atom) -> Option<Atom>) -> bool {
        match expr {
            Expr::And(members) | Expr::Or(members) => {
                members.iter_mut().fold(false, |any, member| walk(member, change) | any)
            }
            Expr::Not(inner) => walk(inner, change),
            Expr::Atom(atom) => match change(atom) {
                Some(other) => {
                    *atom = other;
                    true
                }
                None => false,
            },
        }
    }
    let mut changed = query.clone();
    walk(&mut changed.expr, change).then_some(changed)
}

/// Applies `change` to each literal text pattern of the query. Returns `None` if nothing changed.
pub(super) fn replaced_texts(
    query: &Query,
    change: &dyn Fn(&Pattern) -> Option<Pattern>,
) -> Option<Query> {
    replaced(query, &|atom| match atom {
        Atom::Text { pattern, field } if pattern.syntax() == PatternSyntax::Literal => {
            Some(Atom::Text { pattern: change(pattern)?, field: *field })
        }
        _ => None,
    })
}

/// Compiles `source` as a regex to replace `pattern`. Returns `None` if the regex is invalid or
/// would make no useful difference.
pub(super) fn compiled(pattern: &Pattern, source: &str) -> Option<Pattern> {
    let has_meaning = source != pattern.source()
        || source.contains(['.', '*', '+', '?', '[', '(', '|', '^', '$', '\\']);
    let is_bare = !source.starts_with(char::is_whitespace); // or its opening slash would be text
    if !has_meaning || !is_bare || source.len() > MOST_BYTES {
        return None;
    }
    let regex = ParsedRegex::parse(source.to_owned(), &Limits::default()).ok()?;
    let regex = Pattern::from_regex(&regex, pattern.case_sensitive()).ok();
    regex.filter(|regex| !finds_everything(regex))
}

/// Checks whether the pattern can match the empty string, and therefore matches everything.
fn finds_everything(pattern: &Pattern) -> bool {
    pattern.hir().properties().minimum_len().is_none_or(|len| len == 0)
}
