//! Checks the conditions of a symbol search that cannot use an index, such as negations,
//! alternatives and additional names, on each definition that passes the other filters.

use super::{
    collect::CollectLimits,
    compile::{Condition, Plan, RepoAtom},
    evaluator::{Evaluator, Matchable},
    properties,
    scratch::Scratch,
};
use crate::{
    EngineError, Result, Stop,
    builder::languages,
    scan::stop_poller::StopPoller,
    snapshot::LiveSegment,
    symbols::{DefinitionLocation, QualifierChecker},
};
use ax_query::{Expr, Query};
use std::cell::RefCell;

/// Compiled conditions on symbol definitions.
pub(crate) struct DefinitionMatcher<'q> {
    plan: Plan<'q>,
    scratch: Scratch,
    /// A checker for each symbol pattern that has qualifiers.
    qualifiers: RefCell<Vec<Option<QualifierChecker>>>,
    stop: &'q Stop,
}

struct Definition<'a> {
    part: &'a LiveSegment,
    name: &'a [u8],
    place: &'a DefinitionLocation,
    qualifiers: &'a RefCell<Vec<Option<QualifierChecker>>>,
}

impl<'q> DefinitionMatcher<'q> {
    pub(crate) fn new(query: &'q Query, conditions: &[&'q Expr], stop: &'q Stop) -> Result<Self> {
        let plan = Plan::compile_part(query, conditions, stop)?;
        let checkers =
            plan.symbols.iter().map(|atom| atom.qualified.clone().map(QualifierChecker::new));
        let qualifiers = RefCell::new(checkers.collect());
        Ok(Self { scratch: Scratch::new(&plan), qualifiers, plan, stop })
    }

    /// Checks one definition. Discard the result if the search has stopped.
    pub(crate) fn matches(
        &mut self,
        part: &LiveSegment,
        name: &[u8],
        place: &DefinitionLocation,
    ) -> Result<bool> {
        let Self { plan, scratch, qualifiers, stop } = self;
        Evaluator { plan, scratch, poller: &StopPoller::new(&|| stop.is_due()), max_lines: 0 }
            .matches(&Definition { part, name, place, qualifiers }, false)
    }
}

impl Matchable for Definition<'_> {
    type Error = EngineError;

    fn path(&self) -> Option<&[u8]> {
        Some(self.part.segment.keys.path(self.part.segment.docs.key(self.place.doc)))
    }

    /// `SymbolQuery::of` rejects text patterns, as well as filters on commits.
    fn find_text(&self, _: usize, _: CollectLimits, _: &mut Evaluator<'_>) {}

    fn passes(
        &self,
        condition: &Condition,
        _: bool,
        evaluator: &mut Evaluator<'_>,
    ) -> Result<bool> {
        let Self { part, name, place, qualifiers } = *self;
        let (plan, docs, doc) = (evaluator.plan, &part.segment.docs, place.doc);
        let repo = || &docs.strings.repos[docs.repo(doc) as usize];
        Ok(match condition {
            Condition::Symbol(i) => {
                let (atom, cache) = (&plan.symbols[*i], &mut evaluator.scratch.symbol_caches[*i]);
                let stored = docs.strings.symbol_kinds.get(place.kind as usize);
                let is_kind =
                    |kind: &ax_syntax::Kind| stored.is_some_and(|name| name == kind.as_str());
                atom.finder.find(cache, name, 0, name.len(), evaluator.poller).is_some()
                    && atom.kinds.as_ref().is_none_or(|kinds| kinds.iter().any(is_kind))
                    && match &mut qualifiers.borrow_mut()[*i] {
                        Some(checker) => checker.matches(&part.segment, name, place)?,
                        None => true,
                    }
            }
            Condition::Repo(i) => match plan.repos[*i] {
                RepoAtom::Name(matcher, _) => matcher.is_match(repo().as_bytes()),
                RepoAtom::Fact(filter) => filter.holds(&part.repositories.repo_metadata(repo())),
            },
            Condition::Branch(i) if plan.branches[*i].is_head() => {
                part.repositories.on_head(&part.segment)(doc)
            }
            Condition::Branch(i) => {
                part.branches(doc).iter().any(|name| plan.branches[*i].is_match(name.as_bytes()))
            }
            Condition::Language(i) => {
                languages::counts_as(docs.strings.language(docs.language(doc)), &plan.languages[*i])
            }
            Condition::Notebook => docs.is_notebook(doc),
            Condition::Property(filter) => properties::in_index(filter, &part.segment, doc)?,
            Condition::Commit(_) => false,
        })
    }
}
