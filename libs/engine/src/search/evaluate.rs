//! Verifies whether a document matches by reading its text.

use super::{
    Candidate, Search,
    collect::{CollectLimits, LineRange, RANKED_LINES, collect_lines, collect_text},
    compile::PlanNode,
    document::Document,
    hit::Hit,
    scratch::Scratch,
};
use crate::{
    Result, Segment,
    layout::on_demand::Pinned,
    scan::stop_poller::StopPoller,
    util::prefetch::{prefetch, prefetch_pages},
};

impl Search<'_> {
    /// Returns the first block to read for each candidate; empty if unknown. As with paths, the
    /// lookups are batched table by table, so that their cache misses overlap.
    pub(super) fn first_blocks(&self, candidates: &[Candidate]) -> Vec<&[u8]> {
        let Some(i) = self.plan.first_text() else { return Vec::new() };
        self.in_segments(candidates).for_each(|(segment, doc)| segment.docs.prefetch_data(doc));
        let firsts =
            self.in_segments(candidates).zip(candidates).map(|((segment, doc), candidate)| {
                let (text, blocks) =
                    (&self.parts[candidate.part as usize].texts[i], segment.blocks_of(doc));
                let first = text.runs(blocks.clone(), 1).next()?.start;
                segment.blocks.prefetch_data(first..blocks.end);
                Some((segment, first))
            });
        let firsts: Vec<_> = firsts.collect();
        firsts
            .iter()
            .map(|it| it.map_or(&[][..], |(of, first)| of.block_for_prefetch(first)))
            .collect()
    }

    /// Prefetches the paths of the candidates.
    pub(super) fn prefetch_paths(&self, candidates: &[Candidate]) {
        let docs = || self.in_segments(candidates);
        docs().for_each(|(segment, doc)| segment.docs.prefetch_data(doc));
        docs().for_each(|(segment, doc)| segment.keys.prefetch_data(segment.docs.key(doc)));
        docs().for_each(|(segment, doc)| prefetch(segment.keys.bytes(segment.docs.key(doc))));
    }

    /// Returns the segment and document number of each candidate.
    fn in_segments(&self, candidates: &[Candidate]) -> impl Iterator<Item = (&Segment, u32)> {
        candidates.iter().map(|it| (&*self.snapshot.parts[it.part as usize].segment, it.doc))
    }

    /// Verifies one candidate. Returns `None` if it does not match or the search is interrupted.
    pub(super) fn evaluate(
        &self,
        candidate: &Candidate,
        following: &[u8],
        scratch: &mut Scratch,
    ) -> Result<Option<Hit>> {
        scratch.clear();
        if self.is_cut() {
            return Ok(None);
        }
        let (part, doc) = (candidate.part as usize, candidate.doc);
        let segment = &*self.snapshot.parts[part].segment;
        let text = if self.plan.reads_text() { segment.text(doc)? } else { Pinned::default() };
        let document = Document {
            search: self,
            segment,
            plan: &self.parts[part],
            doc,
            text: &text,
            following,
            bytes_before: scratch.tally.num_bytes,
            max_lines: match self.options.count_only {
                true => 0,
                false => self.options.max_lines_per_file.max(RANKED_LINES),
            },
        };
        let mut shown = Vec::new();
        let has_mode = self.plan.has_mode();
        let mut holds = document.holds(&self.plan.root, scratch, (!has_mode).then_some(&mut shown));
        scratch.tally.num_bytes += if holds && has_mode { text.len() as u64 } else { 0 };
        if let Some(pattern) = self.plan.structure.as_ref().filter(|_| holds) {
            let place = scratch.found.len() - 1;
            scratch.found[place] = self.structural_matches(pattern, &document);
            holds = !scratch.found[place].lines.is_empty();
            shown.push(place);
        }
        scratch.tally.num_candidates += u64::from(scratch.tally.num_bytes > document.bytes_before);
        if !holds || self.was_cut() {
            return Ok(None);
        }
        if let Some(question) = &self.plan.question {
            return self.answer(question, candidate, &document).map(Some);
        }
        if self.snapshot.is_masked() {
            shown.sort_unstable(); // hidden files can influence the order of the patterns
        }
        self.hit(candidate, &document, &shown, scratch)
    }
}

impl Document<'_, '_> {
    /// Checks whether the document matches `node`, and appends the patterns to highlight to
    /// `shown`. That includes every matching alternative of a disjunction, but nothing under a
    /// negation or a failed conjunction.
    fn holds(
        &self,
        node: &PlanNode,
        scratch: &mut Scratch,
        shown: Option<&mut Vec<usize>>,
    ) -> bool {
        match node {
            PlanNode::And(members) => self.all_hold(members, scratch, shown),
            PlanNode::Or(members) => self.any_holds(members, scratch, shown),
            PlanNode::Not(inner) => !self.holds(inner, scratch, None),
            PlanNode::Text(i) => self.text_matches(*i, scratch, shown),
            PlanNode::Symbol(i) => self.symbol_matches(*i, scratch, shown),
            PlanNode::File(i) => self.file_matches(*i, scratch, shown.is_some()),
            PlanNode::Repo(i) => self.plan.repos[*i][self.segment.docs.repo(self.doc) as usize],
            PlanNode::Branch(i) => self.plan.branches[*i].has(self.doc),
            PlanNode::Language(i) => {
                self.plan.languages[*i][self.segment.docs.language(self.doc) as usize]
            }
            PlanNode::Commit(_) => false,
            PlanNode::Notebook => self.segment.docs.is_notebook(self.doc),
            PlanNode::Size(range) => range.holds(self.segment.docs.num_bytes(self.doc)),
            PlanNode::Owner(filter) => self.segment.has_owner(self.doc, filter),
            PlanNode::Label(filter) => self.segment.findings.has(self.doc, filter),
        }
    }

    fn all_hold(
        &self,
        members: &[PlanNode],
        scratch: &mut Scratch,
        mut shown: Option<&mut Vec<usize>>,
    ) -> bool {
        let (num_shown, num_ranges) =
            (shown.as_ref().map_or(0, |s| s.len()), scratch.path_ranges.len());
        let all = members.iter().all(|member| self.holds(member, scratch, shown.as_deref_mut()));
        if !all {
            scratch.path_ranges.truncate(num_ranges);
            shown.into_iter().for_each(|shown| shown.truncate(num_shown));
        }
        all
    }

    fn any_holds(
        &self,
        members: &[PlanNode],
        scratch: &mut Scratch,
        mut shown: Option<&mut Vec<usize>>,
    ) -> bool {
        let mut any = false;
        let before = shown.as_ref().map_or(0, |shown| shown.len());
        for member in members {
            any |= self.holds(member, scratch, shown.as_deref_mut());
            match &mut shown {
                Some(shown) => scratch.gather(shown, before),
                None if any => break,
                None => {}
            }
        }
        any
    }

    fn text_matches(
        &self,
        i: usize,
        scratch: &mut Scratch,
        shown: Option<&mut Vec<usize>>,
    ) -> bool {
        let in_path = self.path_matches(i, scratch, shown.is_some());
        let Some(shown) = shown else {
            return in_path || self.text_holds(i, scratch);
        };
        self.collect(i, scratch, CollectLimits { max_lines: self.max_lines, first_only: false });
        if scratch.found[i].lines.is_empty() {
            return in_path;
        }
        shown.push(i);
        true
    }

    fn path_matches(&self, i: usize, scratch: &mut Scratch, keep: bool) -> bool {
        let atom = &self.search.plan.texts[i];
        if !atom.in_path || !self.plan.texts[i].may_be_in_path(self.doc) {
            return false;
        }
        let stop = || self.search.is_cut();
        let (cache, poller) = (&mut scratch.text_caches[i], StopPoller::new(&stop));
        let found = atom.finder.find_some(cache, self.path(), &poller);
        if let (Some((start, end)), true) = (found, keep) {
            scratch.path_ranges.push((start as u32, end as u32));
        }
        found.is_some()
    }

    /// Checks whether a negated pattern occurs in the text, without recording match ranges.
    fn text_holds(&self, i: usize, scratch: &mut Scratch) -> bool {
        self.collect(i, scratch, CollectLimits { max_lines: 0, first_only: true });
        !scratch.found[i].lines.is_empty()
    }

    fn collect(&self, i: usize, scratch: &mut Scratch, limits: CollectLimits) {
        let atom = &self.search.plan.texts[i];
        let (cache, found) = (&mut scratch.text_caches[i], &mut scratch.found[i]);
        let stop = || self.search.is_cut();
        let poller = StopPoller::new(&stop);
        found.clear();
        if atom.multi_line {
            if self.plan.texts[i].may_hold(self.doc) && !self.search.is_cut() {
                scratch.tally.num_bytes += self.text.len() as u64;
                collect_text(&atom.finder, cache, self.text, limits, &poller, found);
            }
            return;
        }
        let blocks = self.segment.blocks_of(self.doc);
        let mut runs = self.plan.texts[i].runs(blocks, atom.finder.blocks_at_once()).peekable();
        let text_start = self.segment.docs.text(self.doc).start;
        while let Some(run) = runs.next() {
            let has_read = scratch.tally.num_bytes > self.bytes_before; // if not, the deadline was just checked
            if has_read && self.search.is_cut() || (limits.first_only && !found.lines.is_empty()) {
                return;
            }
            let following = runs
                .peek()
                .map_or(self.following, |next| self.segment.block_for_prefetch(next.start));
            prefetch_pages(following);
            let start_of = |block: u32| self.segment.blocks.start(block) - text_start;
            let range = start_of(run.start)..start_of(run.end);
            scratch.tally.num_bytes += range.len() as u64;
            let lines = LineRange { text: self.text, range, following };
            collect_lines(&atom.finder, cache, lines, limits, &poller, found);
        }
    }

    pub(super) fn path(&self) -> &[u8] {
        self.segment.keys.path(self.segment.docs.key(self.doc))
    }

    fn symbol_matches(
        &self,
        i: usize,
        scratch: &mut Scratch,
        shown: Option<&mut Vec<usize>>,
    ) -> bool {
        let hits = self.plan.symbol_hits(i, self.doc);
        let place = self.search.plan.texts.len() + i;
        if let (Some(shown), false) = (shown, hits.is_empty()) {
            let found = &mut scratch.found[place];
            found.clear();
            for hit in hits {
                let end = (hit.end as usize).min(self.text.len());
                found.push(self.text, (hit.start as usize).min(end), end);
            }
            shown.push(place);
        }
        !hits.is_empty()
    }

    fn file_matches(&self, i: usize, scratch: &mut Scratch, keep: bool) -> bool {
        let atom = &self.search.plan.files[i];
        let stop = || self.search.is_cut();
        let (cache, poller) = (&mut scratch.file_caches[i], StopPoller::new(&stop));
        let path = self.path();
        if atom.finder.find(cache, path, 0, path.len(), &poller).is_none() {
            return false;
        }
        if keep && let Some((start, end)) = atom.finder.find_some(cache, path, &poller) {
            scratch.path_ranges.push((start as u32, end as u32));
        }
        true
    }
}
