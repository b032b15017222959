//! Lowers the arguments of Rust macros. The grammar leaves them as tokens, but most are ordinary
//! expressions or items, so they are parsed again as such.

use super::{Builder, Node, bind, path};
use crate::model::{Expr, ExprId, Kind, Space, Span, UNKNOWN};

/// The number of definitions at the start of a file that are searched for a macro.
const MAX_SEARCHED_DEFS: usize = 512;
/// A longer macro, in bytes, probably does more than unwrap its argument.
const MAX_UNWRAPPER_LEN: usize = 500;

pub(super) fn invocation(b: &mut Builder<'_>, node: Node<'_>) -> ExprId {
    let Some(name) = node.field("macro") else { return UNKNOWN };
    path(b, name, Space::Macro);
    let Some(tokens) = node.child("token_tree") else { return UNKNOWN };
    let inner = Span { start: tokens.span().start + 1, end: tokens.span().end.saturating_sub(1) };
    if inner.start >= inner.end {
        let is_vector = b.text(name) == "vec";
        return if is_vector { b.builtin("Vec", &[UNKNOWN]) } else { UNKNOWN };
    }
    tokens.children().filter(|part| part.kind() == "string_literal").for_each(|s| captures(b, s));
    let name = b.text(name.field("name").unwrap_or(name));
    if let Some(comma) = tokens.child(",").filter(|_| name.ends_with("matches")) {
        return pattern_test(b, inner, comma.span());
    }
    let (prefix, suffix) = if tokens.has("{") { ("fn f(){", "}") } else { ("fn f(){[", "]}") };
    let first = arguments(b, (prefix, inner, suffix));
    match name {
        "vec" => b.builtin("Vec", &[first]),
        "format" | "concat" | "stringify" | "env" | "include_str" => b.builtin("String", &[]),
        "write" | "writeln" => b.builtin("Result", &[]),
        "ready" | "dbg" | "pin" => first,
        _ if unwraps(b, name) => b.derive(first, Expr::Unwrap),
        _ => UNKNOWN,
    }
}

/// Checks whether a macro is a variant of the `?` operator, by its name or by its definition.
fn unwraps(b: &Builder<'_>, name: &str) -> bool {
    let mut defs = b.model.defs.iter().take(MAX_SEARCHED_DEFS);
    let def = defs.find(|def| def.kind == Kind::Macro && &*def.name == name);
    let body = def.map(|def| def.whole.of(b.source)).filter(|body| body.len() <= MAX_UNWRAPPER_LEN);
    let matches_value =
        |body: &str| body.contains("match $") && (body.contains("Ok(") || body.contains("Some("));
    name == "tri" || name.split('_').any(|word| word == "try") || body.is_some_and(matches_value)
}

/// Lowers a list of expressions or statements, and returns the first.
fn arguments(b: &mut Builder<'_>, part: (&str, Span, &str)) -> ExprId {
    b.reparse(part, |b, root| {
        let mut values = Vec::new();
        visit_within(b, root, part.1, &mut values);
        values.first().copied().unwrap_or(UNKNOWN)
    })
}

fn visit_within(b: &mut Builder<'_>, node: Node<'_>, span: Span, values: &mut Vec<ExprId>) {
    for child in node.children() {
        if span.start <= child.span().start && child.span().end <= span.end {
            // In `format!("{x}", x = 1)`, the name on the left is not a variable.
            let is_named = child.kind() == "assignment_expression";
            values.push(b.visit(if is_named { child.field("right") } else { Some(child) }));
        } else {
            visit_within(b, child, span, values);
        }
    }
}

fn pattern_test(b: &mut Builder<'_>, inner: Span, comma: Span) -> ExprId {
    let subject = arguments(b, ("fn f(){[", Span { end: comma.start, ..inner }, "]}"));
    b.reparse(("fn f(){match 0{", Span { start: comma.end, ..inner }, " =>0}}"), |b, root| {
        let pattern = root.descendants().find(|node| node.kind() == "match_pattern");
        b.scoped(None, |b| bind(b, pattern, subject, 0));
    });
    b.builtin("primitive", &[])
}

/// Records the variables that a format string captures, as in `{name:?}`.
fn captures(b: &mut Builder<'_>, string: Node<'_>) {
    let text = b.text(string);
    for (at, _) in text.match_indices('{').filter(|(at, _)| !text[..*at].ends_with(['{', 'u'])) {
        let rest = &text[at + 1..];
        let len = rest.find(|c: char| !c.is_alphanumeric() && c != '_').unwrap_or(0);
        if rest.starts_with(char::is_alphabetic) && rest[len..].starts_with(['}', ':']) {
            let start = string.span().start as usize + at + 1;
            b.refer(None, Span::new(start..start + len), Space::Value);
        }
    }
}
