//! Selects the documents of a history segment that may match, without reading them.

use super::CommitMatcher;
use crate::{
    Result, Stop,
    grams::Units,
    search::compile::{CommitAtom, Condition, Plan, PlanNode, TextAtom},
    snapshot::LiveSegment,
    util::bit_set::BitSet,
};
use ax_query::{HistoryScope, grams::GramQuery};

/// Returns the candidate headers for a search of messages, and otherwise the candidate diff parts.
pub(super) fn choose(
    matcher: &CommitMatcher<'_>,
    part: &LiveSegment,
    stop: &Stop,
) -> Result<BitSet> {
    let (segment, mut docs) = (&part.segment, (*part.live).clone());
    Selector { plan: &matcher.plan, part, stop }.narrow(&matcher.plan.root, &mut docs)?;
    let is_header = |doc| segment.keys.docs(segment.docs.key(doc)).start == doc;
    docs.retain(|doc| is_header(doc) == (matcher.scope == HistoryScope::Message));
    Ok(docs)
}

struct Selector<'a> {
    plan: &'a Plan<'a>,
    part: &'a LiveSegment,
    stop: &'a Stop,
}

impl Selector<'_> {
    /// Removes documents that cannot match `node`.
    fn narrow(&self, node: &PlanNode, docs: &mut BitSet) -> Result<()> {
        if docs.is_empty() || self.stop.is_due() {
            *docs = BitSet::none(docs.len());
            return Ok(());
        }
        let table = &self.part.segment.docs;
        match node {
            PlanNode::And(members) => {
                members.iter().try_for_each(|member| self.narrow(member, docs))?
            }
            PlanNode::Or(members) => {
                let all = std::mem::replace(docs, BitSet::none(table.num()));
                for member in members {
                    let mut some = all.clone();
                    self.narrow(member, &mut some)?;
                    docs.union(&some);
                }
            }
            PlanNode::Text(i) => self.keep_text(&self.plan.texts[*i], docs)?,
            PlanNode::File(i) => self.keep_commits_with(&self.plan.files[*i].grams, docs)?,
            PlanNode::Filter(Condition::Commit(i)) => match &self.plan.commits[*i] {
                CommitAtom::Field(_, filter) => self.keep_commits_with(&filter.grams, docs)?,
                CommitAtom::Time(range) => {
                    docs.retain(|doc| range.contains(&table.committed_at_ms(doc)))
                }
            },
            PlanNode::Filter(Condition::Repo(i)) => {
                let (atom, known) = (&self.plan.repos[*i], &self.part.repositories);
                let names = table.strings.repos.iter();
                let passes: Vec<_> = names
                    .map(|name| !self.stop.is_due() && atom.holds(name, &known.repo_metadata(name)))
                    .collect();
                docs.retain(|doc| passes[table.repo(doc) as usize]);
            }
            _ => {} // only the matcher can decide
        }
        Ok(())
    }

    fn keep_text(&self, atom: &TextAtom, docs: &mut BitSet) -> Result<()> {
        if atom.multi_line {
            if let Units::Some(found) = self.part.docs_with(&atom.grams)? {
                docs.intersect(&BitSet::from_ascending(docs.len(), found));
            }
        } else if let Units::Some(blocks) = self.part.blocks_with(&atom.grams)? {
            let found = self.part.segment.blocks.docs_for_blocks(&blocks);
            docs.intersect(&BitSet::from_ascending(docs.len(), found));
        }
        Ok(())
    }

    /// Keeps all documents of the commits in which any document has the trigrams.
    fn keep_commits_with(&self, grams: &GramQuery, docs: &mut BitSet) -> Result<()> {
        let Units::Some(found) = self.part.docs_with(grams)? else { return Ok(()) };
        let segment = &self.part.segment;
        let mut keys = BitSet::none(segment.keys.num());
        found.into_iter().for_each(|doc| keys.insert(segment.docs.key(doc)));
        docs.retain(|doc| keys.has(segment.docs.key(doc)));
        Ok(())
    }
}
