//! Lowers macros that hold the common fields of several structures, such as
//! `#define OBJECT_HEAD int count; struct type *type;`. Such a macro becomes a supertype of each
//! structure that uses it.

use super::{
    Builder,
    decorations::{is_macro, is_statement_keyword},
    tokens::Token,
};
use crate::{
    model::{DefId, Expr, ExprId, Kind, Space, Span},
    words::is_in,
};

/// Maximum number of earlier structures that are searched for the one around a macro.
const MAX_SEARCHED: usize = 32;

/// The structures of a file, in order.
pub(super) struct Records(Vec<DefId>);

impl Records {
    pub(super) fn new(b: &Builder<'_>) -> Self {
        let defs = b.model.defs.iter().enumerate();
        let records = defs.filter(|(_, def)| matches!(def.kind, Kind::Struct | Kind::Union));
        Self(records.map(|(id, _)| id).collect())
    }

    /// Returns the innermost structure that contains a name.
    pub(super) fn around(&self, b: &Builder<'_>, name: Span) -> Option<DefId> {
        let whole = |id: &DefId| b.model.defs[*id].whole;
        let before = &self.0[..self.0.partition_point(|id| whole(id).start <= name.start)];
        before.iter().rev().take(MAX_SEARCHED).find(|id| whole(id).contains(name.start)).copied()
    }
}

/// Checks whether the body of a macro could be the fields of a structure.
pub(super) fn is_field_list(body: &[Token<'_>]) -> bool {
    let is_foreign = |token: &Token<'_>| {
        is_in("= < > # static extern typedef virtual public using", token.text)
            || is_statement_keyword(token.text) && token.text != "sizeof"
    };
    let is_call = |pair: &[Token<'_>]| matches!(pair, [Token { text: ";" | "{", .. }, _, Token { text: "(", .. }, next] if next.text != "*");
    let starts_with_type = matches!(body, [first, second, third, ..] if first.is_word() && (second.text != "(" || third.text == "*"));
    starts_with_type
        && body.iter().any(|token| token.text == ";")
        && !body.iter().any(is_foreign)
        && !body.windows(4).any(is_call)
        && !matches!(
            body,
            [Token { text: "struct" | "union" | "enum", .. }, .., Token { text: "}", .. }]
        )
}

/// Lowers the body of a macro to a structure.
pub(super) fn lower(b: &mut Builder<'_>, body: &[Token<'_>]) -> ExprId {
    let start = body.first().map_or(0, |first| first.span.start);
    let id = b.define_at(Span { start, end: start }, Kind::Struct, extent(body));
    let mut first = 0;
    b.scoped(Some(id), |b| {
        for index in 0..body.len() {
            if is_nested_macro(b.source, body, index) {
                fields(b, &body[first..index]);
                let nested = b.refer(None, body[index].span, Space::Any);
                b.def(id).supers.push(nested);
                first = index + 1;
            }
        }
        fields(b, &body[first..]);
    });
    b.add(Expr::Def(id))
}

/// Checks whether a token is another such macro, which has a line of its own between the fields.
fn is_nested_macro(source: &str, body: &[Token<'_>], index: usize) -> bool {
    let token = body[index];
    let is_between =
        body[..index].last().is_none_or(|previous| previous.text == ";" || is_macro(previous.text));
    let ends_line = body.get(index + 1).is_none_or(|next| {
        Span { start: token.span.end, end: next.span.start }.of(source).contains('\n')
    });
    is_macro(token.text) && is_between && ends_line
}

fn fields(b: &mut Builder<'_>, tokens: &[Token<'_>]) {
    let Some(last) = tokens.last() else { return };
    let suffix = if last.text == ";" { "};" } else { ";};" };
    b.reparse(("struct{", extent(tokens), suffix), |b, root| {
        let list = root.descendants().find(|node| node.kind() == "field_declaration_list");
        list.map(|list| b.walk(list))
    });
}

fn extent(tokens: &[Token<'_>]) -> Span {
    let ends = tokens.first().zip(tokens.last());
    ends.map(|(first, last)| Span { start: first.span.start, end: last.span.end })
        .unwrap_or_default()
}
