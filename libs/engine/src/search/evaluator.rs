//! The Boolean evaluator for indexed files, unindexed files, commits and symbol definitions.

use super::{
    collect::{CollectLimits, Collected, LineRange, collect_lines, collect_text},
    compile::{Condition, Plan, PlanNode},
    scratch::Scratch,
};
use crate::scan::stop_poller::StopPoller;

/// A document that a plan can be evaluated on.
pub(super) trait Matchable {
    type Error;

    /// Whether ranking needs the matches of each required pattern separately.
    const IS_RANKED: bool = false;

    /// Returns the path, or `None` for a commit without files.
    fn path(&self) -> Option<&[u8]>;

    /// Returns false if text pattern `i` is known not to match the path.
    fn may_be_in_path(&self, _i: usize) -> bool {
        true
    }

    /// Stores the matches of text pattern `i` in `scratch.found[i]`, which is empty.
    fn find_text(&self, i: usize, limits: CollectLimits, evaluator: &mut Evaluator<'_>);

    /// Evaluates a filter. If `highlight` is set, it may add its matches to `scratch.shown`.
    fn passes(
        &self,
        condition: &Condition,
        highlight: bool,
        evaluator: &mut Evaluator<'_>,
    ) -> Result<bool, Self::Error>;
}

/// Evaluates a plan on one document at a time.
pub(super) struct Evaluator<'a> {
    pub(super) plan: &'a Plan<'a>,
    pub(super) scratch: &'a mut Scratch,
    pub(super) poller: &'a StopPoller<'a>,
    /// Maximum number of lines for which match ranges are recorded.
    pub(super) max_lines: usize,
}

impl Evaluator<'_> {
    /// Checks whether a document matches. With `highlight`, the scratch then has the matches of every
    /// matching alternative of a disjunction, but none from a negation or a failed conjunction.
    pub(super) fn matches<D: Matchable>(
        &mut self,
        document: &D,
        highlight: bool,
    ) -> Result<bool, D::Error> {
        self.scratch.clear();
        self.holds(&self.plan.root, document, highlight)
    }

    fn holds<D: Matchable>(
        &mut self,
        node: &PlanNode,
        document: &D,
        highlight: bool,
    ) -> Result<bool, D::Error> {
        let (num_shown, num_ranges) = (self.scratch.shown.len(), self.scratch.path_ranges.len());
        Ok(match node {
            PlanNode::And(members) => {
                for member in members {
                    if !self.holds(member, document, highlight)? {
                        self.scratch.roll_back(num_shown, num_ranges);
                        return Ok(false);
                    }
                    if !D::IS_RANKED {
                        self.scratch.gather(num_shown);
                    }
                }
                true
            }
            PlanNode::Or(members) => {
                let mut any = false;
                for member in members {
                    any |= self.holds(member, document, highlight)?;
                    if any && !highlight {
                        break;
                    }
                    self.scratch.gather(num_shown);
                }
                any
            }
            PlanNode::Not(inner) => !self.holds(inner, document, false)?,
            PlanNode::Text(i) => self.text_matches(*i, document, highlight),
            PlanNode::File(i) => {
                document.path().is_some_and(|path| self.path_matches(*i, path, highlight))
            }
            PlanNode::Filter(condition) => document.passes(condition, highlight, self)?,
        })
    }

    fn text_matches(&mut self, i: usize, document: &impl Matchable, highlight: bool) -> bool {
        let (atom, mut in_path) = (&self.plan.texts[i], false);
        if atom.in_path
            && document.may_be_in_path(i)
            && let Some(path) = document.path()
            && let Some((start, end)) =
                atom.finder.find_some(&mut self.scratch.text_caches[i], path, self.poller)
        {
            if !highlight {
                return true;
            }
            in_path = true;
            self.scratch.path_ranges.push((start as u32, end as u32));
        }
        let max_lines = if highlight { self.max_lines } else { 0 };
        document.find_text(i, CollectLimits { max_lines, first_only: !highlight }, self);
        let in_text = !self.scratch.found[i].lines.is_empty();
        if in_text && highlight {
            self.scratch.shown.push(i);
        }
        in_text || in_path
    }

    fn path_matches(&mut self, i: usize, path: &[u8], highlight: bool) -> bool {
        let (filter, cache) = (&self.plan.files[i], &mut self.scratch.file_caches[i]);
        if !filter.is_match(cache, path, self.poller) {
            return false;
        }
        if highlight && let Some((start, end)) = filter.finder.find_some(cache, path, self.poller) {
            self.scratch.path_ranges.push((start as u32, end as u32));
        }
        true
    }

    /// Searches all of `text` for text pattern `i`.
    pub(super) fn scan(&mut self, i: usize, text: &[u8], limits: CollectLimits) -> Collected {
        let (atom, cache) = (&self.plan.texts[i], &mut self.scratch.text_caches[i]);
        let mut found = Collected::default();
        if atom.multi_line {
            collect_text(&atom.finder, cache, text, limits, self.poller, &mut found);
        } else if !text.is_empty() {
            let lines = LineRange { text, range: 0..text.len(), following: &[] };
            collect_lines(&atom.finder, cache, lines, limits, self.poller, &mut found);
        }
        found
    }
}

/// Evaluates a plan in three-valued logic, to rule out a document before it is read. `leaf` returns
/// `None` for a condition that it cannot decide yet.
pub(super) fn partial_verdict(
    node: &PlanNode,
    leaf: &mut dyn FnMut(&PlanNode) -> Option<bool>,
) -> Option<bool> {
    let (members, decisive) = match node {
        PlanNode::And(members) => (members, false),
        PlanNode::Or(members) => (members, true),
        PlanNode::Not(inner) => return partial_verdict(inner, leaf).map(|holds| !holds),
        _ => return leaf(node),
    };
    let mut result = Some(!decisive);
    for member in members {
        match partial_verdict(member, leaf) {
            Some(holds) if holds == decisive => return Some(decisive),
            Some(_) => {}
            None => result = None,
        }
    }
    result
}
