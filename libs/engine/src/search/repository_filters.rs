//! Applies the filters on repositories and branches without visiting the documents that are not candidates.

use super::compile::RepoAtom;
use crate::{NameTrigrams, Snapshot, Stop, snapshot::LiveSegment, util::bit_set::BitSet};
use ax_access::Readable;
use ax_query::{
    Atom, Expr, Matcher, Query,
    grams::{GramLimits, GramQuery, plan},
};

/// Number of repository names matched between deadline checks.
const NAMES_PER_CHECK: usize = 64;
/// Maximum length of a filter whose trigrams are quick to plan.
const MAX_QUICK_FILTER_BYTES: usize = 256;

/// The trigrams that the name of a repository needs to pass a query's first required `repo:` filter.
#[derive(Debug)]
pub struct WantedRepositories(GramQuery);

impl WantedRepositories {
    /// Returns `None` if the query can match in any repository.
    pub fn of(query: &Query) -> Option<Self> {
        let conditions = match &query.expr {
            Expr::And(members) => members.as_slice(),
            expr => std::slice::from_ref(expr),
        };
        let formula = conditions.iter().find_map(|condition| match condition {
            Expr::Atom(Atom::Repo(matcher)) if matcher.source().len() <= MAX_QUICK_FILTER_BYTES => {
                Some(plan(matcher.hir(), &GramLimits::default()))
            }
            _ => None,
        });
        formula.filter(|formula| *formula != GramQuery::All).map(Self)
    }

    /// Returns the ascending positions of the names that may pass the filter.
    pub fn among(&self, names: &NameTrigrams) -> Vec<u32> {
        names.candidates(&self.0).to_vec()
    }

    /// Returns false if the snapshot certainly has no readable file in such a repository. This is quick.
    pub fn may_be_in(&self, snapshot: &Snapshot, readable: &Readable) -> bool {
        snapshot.segments().any(|segment| {
            let names = &segment.docs.strings.repos;
            segment
                .repositories_with(&self.0)
                .iter()
                .any(|repo| readable.has(&names[repo as usize]))
        })
    }
}

impl LiveSegment {
    /// Returns the repositories that pass a filter, and their documents among `within`.
    pub(super) fn in_repositories(
        &self,
        atom: &RepoAtom<'_>,
        within: &BitSet,
        stop: &Stop,
    ) -> (BitSet, BitSet) {
        let (segment, names) = (&self.segment, &self.segment.docs.strings.repos);
        let mut repos = match atom {
            RepoAtom::Name(_, formula) => segment.repositories_with(formula),
            RepoAtom::Fact(_) => BitSet::all(names.len() as u32),
        };
        self.mask.iter().for_each(|mask| repos.intersect(&mask.repos));
        if within.count() < repos.count() || matches!(atom, RepoAtom::Fact(_)) {
            let mut with_candidates = BitSet::none(repos.len());
            within.iter().for_each(|doc| with_candidates.insert(segment.docs.repo(doc)));
            repos.intersect(&with_candidates);
        }
        let (mut num_matched, mut is_late) = (0, false);
        repos.retain(|repo| {
            num_matched += 1;
            is_late = is_late || num_matched % NAMES_PER_CHECK == 0 && stop.is_due();
            match atom {
                _ if is_late => false,
                RepoAtom::Name(matcher, _) => matcher.is_match(names[repo as usize].as_bytes()),
                RepoAtom::Fact(filter) => filter.holds(&self.ranking_facts(repo as usize).metadata),
            }
        });
        let mut docs = BitSet::none(within.len());
        repos
            .iter()
            .flat_map(|repo| segment.runs_of(repo))
            .for_each(|run| docs.insert_from(within, run.docs.clone()));
        (repos, docs)
    }

    /// Returns the documents among `within` that are on a matching branch.
    pub(super) fn on_branch(&self, matcher: &Matcher, within: &BitSet) -> BitSet {
        let mut docs = within.clone();
        if matcher.is_head() {
            docs.retain(self.repositories.on_head(&self.segment));
        } else {
            let holds = |name: &str| matcher.is_match(name.as_bytes());
            docs.retain(self.repositories.on_matching_branch(&self.segment.docs, holds));
        }
        docs
    }
}
