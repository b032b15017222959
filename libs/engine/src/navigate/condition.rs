//! Symbol search conditions that cannot use an index: negations, alternatives, additional names,
//! branches and sizes. They are checked for each definition that passes the other filters.

use super::facts;
use crate::{
    EngineError, Result,
    builder::languages,
    snapshot::LiveSegment,
    symbols::{DefinitionLocation, QualifierChecker},
};
use ax_query::{Atom, Expr, KindFilter, Pattern, QualifiedName};
use regex_automata::meta::Regex;
use std::cell::RefCell;

/// A symbol definition and its name.
pub(super) struct Defined<'a> {
    pub(super) part: &'a LiveSegment,
    pub(super) place: &'a DefinitionLocation,
    pub(super) name: &'a [u8],
}

/// A predicate on symbol definitions. It fails if the segment cannot be read.
pub(super) type Condition<'q> = Box<dyn Fn(&Defined<'_>) -> Result<bool> + 'q>;

/// Compiles an expression into a predicate.
pub(super) fn compile(expr: &Expr) -> Result<Condition<'_>> {
    Ok(match expr {
        Expr::And(members) => {
            let members = members.iter().map(compile).collect::<Result<Vec<_>>>()?;
            Box::new(move |it| Ok(!any_returns(false, &members, it)?))
        }
        Expr::Or(members) => {
            let members = members.iter().map(compile).collect::<Result<Vec<_>>>()?;
            Box::new(move |it| any_returns(true, &members, it))
        }
        Expr::Not(inner) => {
            let holds = compile(inner)?;
            Box::new(move |it| Ok(!holds(it)?))
        }
        Expr::Atom(Atom::Sym { pattern, kinds }) => name_condition(pattern, kinds)?,
        Expr::Atom(atom) => {
            let holds = file_condition(atom);
            Box::new(move |it| Ok(holds(it)))
        }
    })
}

/// Checks whether any of the conditions returns `wanted`.
fn any_returns(wanted: bool, conditions: &[Condition<'_>], defined: &Defined<'_>) -> Result<bool> {
    for holds in conditions {
        if holds(defined)? == wanted {
            return Ok(true);
        }
    }
    Ok(false)
}

/// Returns a predicate that checks the qualifiers of a definition whose name is a candidate.
pub(super) fn qualifier_condition(name: QualifiedName) -> Condition<'static> {
    let checker = RefCell::new(QualifierChecker::new(name));
    Box::new(move |it| checker.borrow_mut().matches(&it.part.segment, it.name, it.place))
}

fn name_condition(pattern: &Pattern, kinds: &[KindFilter]) -> Result<Condition<'static>> {
    let qualified = QualifiedName::of(pattern);
    let names = qualified.as_ref().map_or(pattern, QualifiedName::candidates);
    let regex = Regex::builder().build_from_hir(names.hir());
    let regex = regex.map_err(|error| EngineError::refused(&error))?;
    let kinds = (!kinds.is_empty()).then(|| languages::kinds(kinds));
    let qualifiers = qualified.map(qualifier_condition);
    Ok(Box::new(move |it| {
        let kind = it.part.segment.docs.strings.symbol_kinds.get(it.place.kind as usize);
        let is_kind = |one: &ax_syntax::Kind| kind.is_some_and(|kind| kind == one.as_str());
        Ok(regex.is_match(it.name)
            && kinds.as_ref().is_none_or(|all| all.iter().any(is_kind))
            && !any_returns(false, qualifiers.as_slice(), it)?)
    }))
}

fn file_condition(atom: &Atom) -> Box<dyn Fn(&Defined<'_>) -> bool + '_> {
    match atom {
        Atom::Repo(name) => {
            Box::new(|it| name.is_match(facts(it.part, it.place.doc).repo.as_bytes()))
        }
        Atom::File(name) => {
            Box::new(|it| name.is_match(facts(it.part, it.place.doc).path.as_bytes()))
        }
        Atom::Lang(filter) if languages::selects_notebooks(&filter.name) => {
            Box::new(|it| it.part.segment.docs.is_notebook(it.place.doc))
        }
        Atom::Lang(filter) => {
            let wanted = languages::canonical(&filter.name);
            Box::new(move |it| languages::counts_as(facts(it.part, it.place.doc).language, &wanted))
        }
        Atom::Branch(name) if name.is_head() => {
            Box::new(|it| it.part.repositories.on_head(&it.part.segment)(it.place.doc))
        }
        Atom::Branch(name) => Box::new(|it| {
            it.part.branches(it.place.doc).iter().any(|branch| name.is_match(branch.as_bytes()))
        }),
        Atom::Owner(filter) => Box::new(|it| it.part.segment.has_owner(it.place.doc, filter)),
        Atom::Size(range) => {
            Box::new(|it| range.holds(it.part.segment.docs.num_bytes(it.place.doc)))
        }
        Atom::Fact(filter) => Box::new(|it| {
            filter.holds(&it.part.repositories.repo_metadata(facts(it.part, it.place.doc).repo))
        }),
        Atom::Label(filter) => Box::new(|it| it.part.segment.findings.has(it.place.doc, filter)),
        // `SymbolQuery::of` rejects text patterns, and `compile` handles names.
        Atom::Commit(_) | Atom::Text { .. } | Atom::Sym { .. } => Box::new(|_| false),
    }
}
