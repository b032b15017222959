//! Turns the hits of a finished search into its outcome.

use super::{
    Search,
    candidates::SegmentPlan,
    hit::{self, Hit},
    scratch::Tally,
};
use crate::{
    ExplainedSegment, Explanation, GroupBy, GroupCount, SearchOutcome, snapshot::LiveSegment,
};
use std::{
    collections::BTreeMap,
    sync::{PoisonError, atomic::Ordering},
};

/// Maximum number of tags and fields to return, keeping the most frequent. A limit is needed
/// because every file may have unique labels.
const MAX_LABELS: usize = 10_000;

impl Search<'_> {
    pub(super) fn outcome(&self, mut hits: Vec<Hit>, tally: Tally) -> SearchOutcome {
        let mut more = hits.len() > self.options.limit || self.is_full();
        hits.truncate(self.options.limit);
        more |= hit::cut(&mut hits, self.options.max_lines);
        // The amount read depends on hidden documents, so a masked search must not report it.
        let tally = if self.snapshot.is_masked() { Tally::default() } else { tally };
        let mut groups = self.options.group_by.map_or_else(Vec::new, |by| self.groups(by, &hits));
        if matches!(self.options.group_by, Some(GroupBy::Label)) && groups.len() > MAX_LABELS {
            groups.sort_by_key(|group| std::cmp::Reverse(group.num_files));
            groups.truncate(MAX_LABELS);
            more = true;
        }
        SearchOutcome {
            groups,
            num_files: hits.len() as u64,
            num_lines: hits.iter().map(|hit| hit.num_lines).sum(),
            files: hit::into_file_hits(hits),
            more,
            timed_out: self.stopped.load(Ordering::Relaxed),
            unparsed: std::mem::take(
                &mut self.unparsed.lock().unwrap_or_else(PoisonError::into_inner),
            ),
            num_candidates: tally.num_candidates,
            num_bytes_verified: tally.num_bytes,
            explanation: self.options.explain.then(|| Box::new(self.explanation())),
        }
    }

    fn explanation(&self) -> Explanation {
        let segments = self.snapshot.parts.iter().zip(&self.parts);
        let segments = segments.filter(|(part, _)| part.mask.is_none());
        let segment = |(part, plan): (&LiveSegment, &SegmentPlan)| ExplainedSegment {
            id: part.segment.id().0,
            live_docs: part.live.count(),
            steps: plan.steps.clone(),
        };
        Explanation { patterns: self.plan.patterns(), segments: segments.map(segment).collect() }
    }

    /// Counts the matching files and lines in each group.
    fn groups(&self, by: GroupBy, hits: &[Hit]) -> Vec<GroupCount> {
        let mut groups: BTreeMap<&str, (u64, u64)> = BTreeMap::new();
        for hit in hits {
            let segment = &self.snapshot.parts[hit.candidate.part as usize].segment;
            let (docs, doc) = (&segment.docs, hit.candidate.doc);
            let mut count = |name| {
                let (num_files, num_lines) = groups.entry(name).or_default();
                *num_files += 1;
                *num_lines += hit.num_lines;
            };
            match by {
                GroupBy::Repo => count(docs.strings.repos[docs.repo(doc) as usize].as_str()),
                GroupBy::Language => count(docs.strings.language(docs.language(doc))),
                GroupBy::Label => segment.findings.labels(doc).into_iter().for_each(count),
            }
        }
        let count = |(name, (num_files, num_lines)): (&str, _)| GroupCount {
            name: name.to_owned(),
            num_files,
            num_lines,
        };
        groups.into_iter().map(count).collect()
    }
}
