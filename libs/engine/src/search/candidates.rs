//! Selects the documents in a segment that may match, using only filters and trigrams.

use super::{
    compile::{Condition, Plan, PlanNode, TextAtom},
    finder::FinderCache,
    properties,
};
use crate::{
    EngineError, Result, Step, Stop,
    builder::languages,
    grams::{GramIndex, Units},
    rank::RankingInputs,
    scan::stop_poller::StopPoller,
    snapshot::LiveSegment,
    symbols::QualifierChecker,
    util::bit_set::BitSet,
};
use ax_query::grams::GramQuery;
use std::ops::Range;

/// Number of symbol runs scanned between deadline checks.
const UNITS_PER_CHECK: usize = 128;
/// Interval of deadline checks while matching paths, in document numbers. A check is skipped if its
/// document is not a candidate.
const DOCS_PER_CHECK: u32 = 256;

/// Number of entries in a pattern's shortest posting list that cost as much as verifying a block.
const UNITS_PER_BLOCK: u64 = 256;

/// Memory limit per segment for the candidate sets of all patterns. Once it is reached, the
/// remaining patterns treat every block as a candidate.
const MAX_BLOCK_BYTES: usize = 64 << 20;
/// Memory limit per segment for symbol matches. A query that needs more is rejected.
const MAX_SYMBOL_BYTES: usize = 256 << 20;

/// A match of a symbol pattern, as byte offsets in the document's text.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub(super) struct SymbolHit {
    pub(super) doc: u32,
    pub(super) start: u32,
    pub(super) end: u32,
}

/// The parts of a segment in which a text pattern may match. `None` means anywhere.
#[derive(Debug, Default)]
pub(super) struct TextCandidates {
    /// Candidate blocks, or candidate documents if the pattern can span lines.
    units: Option<BitSet>,
    /// The documents whose paths may match.
    paths: Option<BitSet>,
}

/// A plan applied to one segment.
#[derive(Debug)]
pub(super) struct SegmentPlan {
    /// The candidates for each text pattern.
    pub(super) texts: Vec<TextCandidates>,
    /// The matches of each symbol pattern, sorted by document and offset.
    pub(super) symbols: Vec<Vec<SymbolHit>>,
    /// For each repository filter, the numbers of the candidates' repositories that pass.
    pub(super) repos: Vec<BitSet>,
    /// For each branch filter, the candidates on a matching branch.
    pub(super) branches: Vec<BitSet>,
    /// Whether each language passes, indexed by filter and then by language number.
    pub(super) languages: Vec<Vec<bool>>,
    /// Ranking data for this segment.
    pub(super) ranking_inputs: RankingInputs,
    /// The steps for the explain output, if requested.
    pub(super) steps: Vec<Step>,
}

/// Documents that may match. If `exact` is set, all of them are known to match.
struct Found {
    docs: BitSet,
    exact: bool,
}

impl SegmentPlan {
    /// Selects candidates from the live documents of `part`. Records the steps if `explain` is set.
    pub(super) fn new(
        plan: &Plan<'_>,
        part: &LiveSegment,
        stop: &Stop,
        explain: bool,
    ) -> Result<(Self, BitSet)> {
        let none = || TextCandidates { units: Some(BitSet::none(0)), paths: None };
        let strings = &part.segment.docs.strings;
        let language = |wanted: &String| {
            strings.languages.iter().map(|known| languages::counts_as(known, wanted)).collect()
        };
        let this = Self {
            texts: plan.texts.iter().map(|_| none()).collect(),
            symbols: plan.symbols.iter().map(|_| Vec::new()).collect(),
            repos: plan.repos.iter().map(|_| BitSet::none(0)).collect(),
            branches: plan.branches.iter().map(|_| BitSet::none(0)).collect(),
            languages: plan.languages.iter().map(language).collect(),
            ranking_inputs: RankingInputs::default(),
            steps: Vec::new(),
        };
        let mut selector =
            CandidateSelector { plan, part, stop, this, block_bytes: 0, symbol_bytes: 0 };
        let docs = match explain {
            true => selector.choose_in_steps()?,
            false => selector.choose(&plan.root, &part.live)?.docs,
        };
        Ok((selector.this, docs))
    }
}

struct CandidateSelector<'a> {
    plan: &'a Plan<'a>,
    part: &'a LiveSegment,
    stop: &'a Stop,
    this: SegmentPlan,
    /// Memory used so far for candidate blocks and for symbol matches.
    block_bytes: usize,
    symbol_bytes: usize,
}

impl CandidateSelector<'_> {
    /// Selects the documents in `within` that may match `node`, or none if the search has to stop.
    fn choose(&mut self, node: &PlanNode, within: &BitSet) -> Result<Found> {
        if self.stop.is_due() {
            let docs = BitSet::none(self.part.segment.docs.num());
            return Ok(Found { docs, exact: false });
        }
        if within.is_empty() {
            return Ok(Found { docs: within.clone(), exact: true });
        }
        let docs = &self.part.segment.docs;
        match node {
            PlanNode::And(members) => self.choose_all(members, within),
            PlanNode::Or(members) => self.choose_any(members, within),
            PlanNode::Not(inner) => {
                let found = self.choose(inner, within)?;
                // An inexact set may hold false positives, so subtracting it would lose matches.
                let mut rest = within.clone();
                if found.exact {
                    rest.subtract(&found.docs);
                }
                Ok(Found { docs: rest, exact: found.exact })
            }
            PlanNode::Filter(Condition::Commit(_)) => Ok(filtered(within, |_| false)),
            PlanNode::Text(i) => self.choose_text(*i, within),
            PlanNode::Filter(Condition::Symbol(i)) => self.choose_symbol(*i, within),
            PlanNode::File(i) => self.choose_file(*i, within),
            PlanNode::Filter(Condition::Repo(i)) => {
                let docs;
                (self.this.repos[*i], docs) =
                    self.part.in_repositories(&self.plan.repos[*i], within, self.stop);
                Ok(Found { docs, exact: true })
            }
            PlanNode::Filter(Condition::Branch(i)) => {
                self.this.branches[*i] = self.part.on_branch(self.plan.branches[*i], within);
                Ok(Found { docs: self.this.branches[*i].clone(), exact: true })
            }
            PlanNode::Filter(Condition::Language(i)) => {
                let matching = &self.this.languages[*i];
                Ok(filtered(within, |doc| matching[docs.language(doc) as usize]))
            }
            PlanNode::Filter(Condition::Notebook) => {
                Ok(filtered(within, |doc| docs.is_notebook(doc)))
            }
            PlanNode::Filter(Condition::Property(filter)) => {
                let docs = properties::select(filter, &self.part.segment, within, self.stop)?;
                Ok(Found { docs, exact: true })
            }
        }
    }

    /// Selects candidates for the whole plan, recording how many remain after each condition.
    fn choose_in_steps(&mut self) -> Result<BitSet> {
        let plan = self.plan;
        let members = match &plan.root {
            PlanNode::And(members) => members.as_slice(),
            root => std::slice::from_ref(root),
        };
        let mut docs = (*self.part.live).clone();
        for (node, expr) in members.iter().zip(&plan.members) {
            docs = self.choose(node, &docs)?.docs;
            let (estimated_units, units) = self.units(node)?.unzip();
            let condition = expr.to_string();
            let step = Step { condition, estimated_units, units, docs: docs.count() };
            self.this.steps.push(step);
        }
        Ok(docs)
    }

    /// Returns the number of units selected by the rarest trigram, and by all trigrams together. A
    /// disjunction sums its operands; a conjunction uses its rarest operand.
    fn units(&self, node: &PlanNode) -> Result<Option<(u64, u64)>> {
        let segment = &self.part.segment;
        let sum = |a: (u64, u64), b: (u64, u64)| (a.0 + b.0, a.1 + b.1);
        Ok(match node {
            PlanNode::Not(inner) => self.units(inner)?,
            PlanNode::Or(members) => {
                let each = members.iter().map(|member| self.units(member));
                let each: Option<Vec<_>> = each.collect::<Result<_>>()?;
                each.map(|each| each.into_iter().fold((0, 0), sum))
            }
            PlanNode::And(members) => {
                let each = members.iter().map(|member| self.units(member));
                let each: Vec<_> = each.collect::<Result<_>>()?;
                each.into_iter().flatten().min()
            }
            PlanNode::Text(i) => {
                let estimated = segment.content_grams.estimate(&self.plan.texts[*i].grams)?;
                Some((
                    estimated,
                    self.this.texts[*i].units.as_ref().map_or(estimated, BitSet::count),
                ))
            }
            PlanNode::Filter(Condition::Symbol(i)) => {
                let grams = &self.plan.symbols[*i].grams;
                let estimated = segment.symbols.grams.estimate(grams)?;
                Some((estimated, self.left(&segment.symbols.grams, grams)?))
            }
            PlanNode::File(i) => {
                let grams = &self.plan.files[*i].grams;
                let estimated = segment.path_grams.estimate(grams)?;
                Some((estimated, self.left(&segment.path_grams, grams)?))
            }
            _ => None,
        })
    }

    fn left(&self, index: &GramIndex, grams: &GramQuery) -> Result<u64> {
        Ok(match index.evaluate(grams)? {
            Units::All => u64::from(index.num_units()),
            Units::Some(units) => units.len() as u64,
        })
    }

    fn choose_all(&mut self, members: &[PlanNode], within: &BitSet) -> Result<Found> {
        let mut found = Found { docs: within.clone(), exact: true };
        for member in members {
            if found.docs.is_empty() {
                break;
            }
            let next = self.choose(member, &found.docs)?;
            found = Found { docs: next.docs, exact: found.exact && next.exact };
        }
        Ok(found)
    }

    fn choose_any(&mut self, members: &[PlanNode], within: &BitSet) -> Result<Found> {
        let mut found = Found { docs: BitSet::none(self.part.segment.docs.num()), exact: true };
        for member in members {
            let next = self.choose(member, within)?;
            found.docs.union(&next.docs);
            found.exact &= next.exact;
        }
        Ok(found)
    }

    fn choose_text(&mut self, i: usize, within: &BitSet) -> Result<Found> {
        let atom = &self.plan.texts[i];
        if self.is_scan_cheaper(within, &atom.grams)? {
            self.this.texts[i] = TextCandidates::default();
            return Ok(Found { docs: within.clone(), exact: false });
        }
        let (units, docs) = self.units_with(atom)?.unzip();
        let mut found = TextCandidates { units, paths: None };
        let mut docs = docs.unwrap_or_else(|| within.clone());
        if atom.in_path {
            found.paths = self.paths_with(&atom.grams)?;
            docs.union(found.paths.as_ref().unwrap_or(within));
        }
        docs.intersect(within);
        let sets = found.units.iter().chain(&found.paths);
        self.block_bytes += sets.map(|set| set.len() as usize / 8).sum::<usize>();
        let is_kept = self.block_bytes <= MAX_BLOCK_BYTES;
        self.this.texts[i] = if is_kept { found } else { TextCandidates::default() };
        Ok(Found { docs, exact: false })
    }

    /// Returns the units in which a pattern may match, and their documents; `None` means anywhere.
    fn units_with(&self, atom: &TextAtom) -> Result<Option<(BitSet, BitSet)>> {
        let (segment, num_docs) = (&self.part.segment, self.part.segment.docs.num());
        let filters = segment.block_filters.as_ref();
        let units = if atom.multi_line {
            self.part.docs_with(&atom.grams)?
        } else if atom.grams == GramQuery::All && atom.finder.needs_non_ascii() {
            segment.blocks_outside_ascii()?
        } else if self.part.mask.is_none()
            && let Some(mut blocks) = segment.content_grams.evaluate_bitmaps(&atom.grams)?
        {
            filters.inspect(|filters| filters.narrow_set(&atom.windows, &mut blocks));
            let docs = segment.blocks.docs_for_blocks(&segment.blocks.last_blocks(&blocks));
            return Ok(Some((blocks, BitSet::from_ascending(num_docs, docs))));
        } else {
            self.part.blocks_with(&atom.grams)?
        };
        let Units::Some(mut units) = units else { return Ok(None) };
        if atom.multi_line {
            let docs = BitSet::from_ascending(num_docs, units);
            return Ok(Some((docs.clone(), docs)));
        }
        filters.inspect(|filters| filters.narrow_list(&atom.windows, &mut units));
        let docs = BitSet::from_ascending(num_docs, segment.blocks.docs_for_blocks(&units));
        Ok(Some((BitSet::from_ascending(units.last().map_or(0, |last| last + 1), units), docs)))
    }

    /// Checks whether scanning all of `within` is cheaper than reading the posting lists.
    fn is_scan_cheaper(&self, within: &BitSet, grams: &GramQuery) -> Result<bool> {
        let segment = &self.part.segment;
        if within.count() > u64::from(segment.blocks.num()) / UNITS_PER_BLOCK {
            return Ok(false); // regardless of the length of the lists
        }
        let most = segment.content_grams.estimate(grams)? / UNITS_PER_BLOCK;
        let mut num_blocks = 0;
        let blocks_of = |doc: u32| segment.blocks_of(doc).len() as u64;
        Ok(within.iter().all(|doc| {
            num_blocks += blocks_of(doc);
            num_blocks <= most
        }))
    }

    /// Returns the documents whose paths may match; `None` means all of them.
    fn paths_with(&self, grams: &GramQuery) -> Result<Option<BitSet>> {
        let Units::Some(keys) = self.part.keys_with(grams)? else { return Ok(None) };
        let segment = &self.part.segment;
        let mut docs = BitSet::none(segment.docs.num());
        keys.iter().flat_map(|key| segment.keys.docs(*key)).for_each(|doc| docs.insert(doc));
        Ok(Some(docs))
    }

    fn choose_symbol(&mut self, i: usize, within: &BitSet) -> Result<Found> {
        let atom = &self.plan.symbols[i];
        let symbols = &self.part.segment.symbols;
        let units = match symbols.grams.evaluate(&atom.grams)? {
            Units::All => (0..symbols.num_units()).collect(),
            Units::Some(units) => units,
        };
        let names = &self.part.segment.docs.strings.symbol_kinds;
        let is_wanted = atom.kinds.as_ref().map(|kinds| {
            let is_wanted = |name: &String| kinds.iter().any(|kind| kind.as_str() == name);
            names.iter().map(is_wanted).collect::<Vec<bool>>()
        });
        let is_wanted = |kind: u32| {
            let of_kind = |wanted: &Vec<bool>| wanted.get(kind as usize).copied().unwrap_or(false);
            is_wanted.as_ref().is_none_or(of_kind)
        };
        let stop = || self.stop.is_due();
        let (mut cache, poller) = (FinderCache::default(), StopPoller::new(&stop));
        let (mut hits, mut places) = (Vec::new(), Vec::new());
        let mut qualifiers = atom.qualified.clone().map(QualifierChecker::new);
        let units = self.part.visible_runs(units)?;
        for (looked_at, unit) in units.iter().enumerate() {
            if looked_at.is_multiple_of(UNITS_PER_CHECK) && self.stop.is_due() {
                break;
            }
            symbols.request_ahead(&units, looked_at);
            let run = symbols.run(*unit)?;
            let mut unit = run.names();
            while let Some(named) = unit.next_name()? {
                let len = named.name.len();
                if let Some((start, end)) =
                    atom.finder.find(&mut cache, named.name, 0, len, &poller)
                {
                    named.each_place(|place| {
                        if is_wanted(place.kind) && within.has(place.doc) {
                            places.push(place);
                        }
                    })?;
                    for place in places.drain(..) {
                        if let Some(qualifiers) = &mut qualifiers
                            && (stop()
                                || !qualifiers.matches(&self.part.segment, named.name, &place)?)
                        {
                            continue;
                        }
                        hits.push(SymbolHit {
                            doc: place.doc,
                            start: place.start.saturating_add(start as u32),
                            end: place.start.saturating_add(end as u32),
                        });
                    }
                }
            }
            let bytes = self.symbol_bytes + size_of_val(hits.as_slice());
            if bytes > MAX_SYMBOL_BYTES {
                return Err(EngineError::TooManyDefinitions(bytes, MAX_SYMBOL_BYTES));
            }
        }
        self.symbol_bytes += size_of_val(hits.as_slice());
        hits.sort_unstable();
        hits.shrink_to_fit();
        let mut docs = BitSet::none(self.part.segment.docs.num());
        hits.iter().for_each(|hit| docs.insert(hit.doc));
        self.this.symbols[i] = hits;
        Ok(Found { docs, exact: true })
    }

    fn choose_file(&mut self, i: usize, within: &BitSet) -> Result<Found> {
        let (segment, filter) = (&self.part.segment, &self.plan.files[i]);
        if let Some(docs) = filter.look_up(self.part, within, self.stop)? {
            return Ok(Found { docs, exact: true });
        }
        let stop = || self.stop.is_due();
        let (mut cache, poller) = (FinderCache::default(), StopPoller::new(&stop));
        // This reads every path, so unlike the other filters it needs deadline checks.
        let is_late = |doc: u32| doc.is_multiple_of(DOCS_PER_CHECK) && self.stop.is_due();
        let mut late = false;
        Ok(filtered(within, |doc| {
            late |= is_late(doc);
            let path = segment.keys.path(segment.docs.key(doc));
            !late && filter.is_match(&mut cache, path, &poller)
        }))
    }
}

fn filtered(within: &BitSet, holds: impl FnMut(u32) -> bool) -> Found {
    let mut docs = within.clone();
    docs.retain(holds);
    Found { docs, exact: true }
}

impl TextCandidates {
    /// Returns the candidates in `blocks` as ranges of up to `at_once` adjacent blocks.
    pub(super) fn runs(
        &self,
        mut blocks: Range<u32>,
        at_once: u32,
    ) -> impl Iterator<Item = Range<u32>> {
        std::iter::from_fn(move || {
            let (start, end) = match &self.units {
                None => (blocks.next()?, blocks.end),
                Some(units) => {
                    let start = units.first_in(blocks.clone())?;
                    let most = blocks.end.min(start.saturating_add(at_once));
                    (start, (start + 1..most).find(|block| !units.has(*block)).unwrap_or(most))
                }
            };
            blocks.start = end.min(start.saturating_add(at_once));
            Some(start..blocks.start)
        })
    }

    /// Checks whether the document is a candidate for a multi-line pattern.
    pub(super) fn may_hold(&self, doc: u32) -> bool {
        self.units.as_ref().is_none_or(|docs| docs.has(doc))
    }

    pub(super) fn may_be_in_path(&self, doc: u32) -> bool {
        self.paths.as_ref().is_none_or(|docs| docs.has(doc))
    }
}

impl SegmentPlan {
    /// Returns the matches of a symbol pattern in one document.
    pub(super) fn symbol_hits(&self, i: usize, doc: u32) -> &[SymbolHit] {
        let hits = &self.symbols[i];
        let start = hits.partition_point(|hit| hit.doc < doc);
        let len = hits[start..].partition_point(|hit| hit.doc == doc);
        &hits[start..start + len]
    }

    /// Returns the byte offset at which a document defines a symbol named in the query.
    pub(super) fn definition(&self, doc: u32) -> Option<u32> {
        self.ranking_inputs.definition(doc).map(|definition| definition.start)
    }
}
