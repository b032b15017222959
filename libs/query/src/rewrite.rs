//! Applies settings to the raw syntax tree: which fields bare patterns search, and which `sym:`
//! patterns a `symkind:` restricts.

use crate::{
    Field, Limits, QueryError,
    raw::{RawAtom, RawExpr, RawPattern},
    scanner::RegexLiteral,
    settings::{PatternScope, ResolvedSettings},
    values::KindFilter,
};

/// Applies the query-wide settings, and moves each `symkind:` into the `sym:` patterns of its
/// conjunction, including nested ones. A `symkind:` without any such pattern is left in place.
pub(crate) fn apply_settings(
    mut expr: RawExpr,
    settings: &ResolvedSettings,
    limits: &Limits,
) -> Result<RawExpr, QueryError> {
    match settings.pattern_scope {
        PatternScope::Anything => {}
        PatternScope::Content => expr.each_atom(&mut |atom| {
            if let RawAtom::Text(_, field) = atom {
                *field = Field::Content;
            }
        }),
        PatternScope::Symbols => expr = in_symbols(expr, limits)?,
    }
    let mut expr = bind_kinds(expr);
    if let Some(kinds) = &settings.kinds {
        expr.restrict(kinds);
    }
    Ok(expr)
}

/// Turns each bare pattern into a symbol pattern. If the result has no positive symbol pattern,
/// adds one that matches every symbol.
fn in_symbols(mut expr: RawExpr, limits: &Limits) -> Result<RawExpr, QueryError> {
    expr.each_atom(&mut |atom| {
        if let RawAtom::Text(pattern, Field::Either) = atom {
            *atom = RawAtom::Sym(std::mem::take(pattern), Vec::new());
        }
    });
    if expr.wants_symbol() {
        return Ok(expr);
    }
    let any = RawPattern::regex(RegexLiteral::plain(".".to_owned(), 0..0), limits)?;
    Ok(RawExpr::And(vec![expr, RawExpr::Atom(RawAtom::Sym(any, Vec::new()))]))
}

fn bind_kinds(expr: RawExpr) -> RawExpr {
    match expr {
        RawExpr::And(members) => {
            let is_kind = |member: &RawExpr| matches!(member, RawExpr::Atom(RawAtom::SymKind(..)));
            let (mut kinds, rest): (Vec<_>, Vec<_>) = members.into_iter().partition(is_kind);
            let mut rest: Vec<RawExpr> = rest.into_iter().map(bind_kinds).collect();
            kinds.retain(|kind| match kind {
                RawExpr::Atom(RawAtom::SymKind(kinds, _)) => {
                    !rest.iter_mut().fold(false, |any, member| member.restrict(kinds) | any)
                }
                _ => true,
            });
            rest.append(&mut kinds);
            RawExpr::And(rest)
        }
        RawExpr::Or(members) => RawExpr::Or(members.into_iter().map(bind_kinds).collect()),
        RawExpr::Not(inner) => RawExpr::Not(Box::new(bind_kinds(*inner))),
        atom => atom,
    }
}

impl RawExpr {
    fn each_atom(&mut self, change: &mut impl FnMut(&mut RawAtom)) {
        match self {
            RawExpr::And(members) | RawExpr::Or(members) => {
                members.iter_mut().for_each(|member| member.each_atom(change));
            }
            RawExpr::Not(inner) => inner.each_atom(change),
            RawExpr::Atom(atom) => change(atom),
        }
    }

    /// Restricts every symbol pattern to `kinds`. Returns `false` if there is no such pattern.
    fn restrict(&mut self, kinds: &KindFilter) -> bool {
        let mut any = false;
        self.each_atom(&mut |atom| {
            if let RawAtom::Sym(_, restricted) = atom {
                restricted.push(kinds.clone());
                any = true;
            }
        });
        any
    }

    /// Checks whether the expression has a symbol pattern that is not negated.
    fn wants_symbol(&self) -> bool {
        match self {
            RawExpr::And(members) | RawExpr::Or(members) => {
                members.iter().any(RawExpr::wants_symbol)
            }
            RawExpr::Not(_) => false,
            RawExpr::Atom(atom) => matches!(atom, RawAtom::Sym(..)),
        }
    }
}
