//! Converts a query between the tabs for code and for history.

use ax_query::{Atom, Expr, HistoryScope, Query};

/// Prepares a query for the tabs. Returns its history setting, if any; the query without that
/// setting; and the query without its filters on commits as well.
pub(crate) fn split_query(typed: &str) -> (Option<&'static str>, String, String) {
    let parsed =
        ax_query::mentions_history(typed).then(|| ax_query::interpret(typed, &Default::default()));
    let parsed = parsed
        .and_then(Result::ok)
        .map(|parsed| parsed.query)
        .filter(|query| query.shape.history.is_some());
    let Some(mut query) = parsed else { return (None, typed.to_owned(), typed.to_owned()) };
    let kind = if query.shape.history.take() == Some(HistoryScope::Message) {
        "type:commit"
    } else {
        "type:diff"
    };
    let text = |members: &[Expr]| {
        Expr::all(members.to_vec()).map(|expr| Query { expr, ..query.clone() }.to_string())
    };
    let mut members = query.expr.clone().into_conjuncts();
    members.retain(|member| !matches!(member, Expr::Atom(Atom::Fact(any)) if any.wanted.is_none()));
    let rest = text(&members).unwrap_or_default();
    members.retain(|member| {
        !Query::of(member.clone()).atoms().iter().any(|(atom, _)| matches!(atom, Atom::Commit(_)))
    });
    (Some(kind), rest, text(&members).unwrap_or_default())
}
