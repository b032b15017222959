//! Builds the result for a matching document: its score and the lines to show.

use super::{
    Candidate, Search, best_lines::lines_with_all, document::Document, scratch::Scratch,
    snippets::line_at,
};
use crate::{
    FileHit, Lines, Result,
    rank::{Matched, Spans},
    util::prefetch::{prefetch, prefetching},
};
use ax_model::{BlobId, DocKey};
use std::{cmp, slice, sync::atomic::Ordering};

/// A matching document.
#[derive(Debug)]
pub(super) struct Hit {
    pub(super) candidate: Candidate,
    /// The candidate's score before its text was read.
    pub(super) first_score: f32,
    pub(super) num_lines: u64,
    /// Index of the document's key in its segment, where keys are sorted.
    pub(super) key: u32,
    /// The file result; `None` if matches are only being counted.
    pub(super) file: Option<Box<FileHit>>,
}

impl Hit {
    /// Compares by the requested sort order, then by score, then by key.
    pub(super) fn order(a: &Self, b: &Self) -> cmp::Ordering {
        let place = |hit: &Self| (hit.candidate.part, hit.candidate.doc);
        let by_score = b.candidate.score.total_cmp(&a.candidate.score);
        let by_rank = a.candidate.rank.cmp(&b.candidate.rank).then(by_score);
        let is_in_one = a.candidate.part == b.candidate.part;
        let by_key = by_rank.then(if is_in_one { a.key.cmp(&b.key) } else { cmp::Ordering::Equal });
        by_key.then_with(|| a.name().cmp(&b.name())).then_with(|| place(a).cmp(&place(b)))
    }

    /// Returns the number of matching lines that are shown.
    pub(super) fn num_shown(&self) -> usize {
        self.file.as_ref().map_or(0, |file| file.lines.num_matched())
    }

    fn name(&self) -> Option<(&DocKey, &BlobId)> {
        self.file.as_ref().map(|file| (&file.key, &file.blob))
    }
}

/// Returns the file results of `hits`; empty if matches are only being counted.
pub(super) fn into_file_hits(hits: Vec<Hit>) -> Vec<FileHit> {
    let files: Vec<_> = hits.into_iter().filter_map(|hit| hit.file).collect();
    prefetching(files.into_iter(), |file| prefetch(slice::from_ref(&**file)))
        .map(|file| *file)
        .collect()
}

/// Truncates the hits to a total of `max_lines` matching lines. Returns whether any were removed.
pub(super) fn cut(hits: &mut Vec<Hit>, max_lines: usize) -> bool {
    if max_lines == usize::MAX {
        return false;
    }
    let mut left = max_lines;
    for i in 0..hits.len() {
        let num_shown = hits[i].num_shown();
        if num_shown <= left {
            left -= num_shown;
            continue;
        }
        if let Some(file) = &mut hits[i].file {
            file.lines.keep(left);
        }
        hits.truncate(i + usize::from(left > 0));
        return true;
    }
    false
}

impl Search<'_> {
    /// Builds the hit for a document, highlighting `scratch.shown`. Returns `None` if the
    /// search is interrupted.
    pub(super) fn hit(
        &self,
        candidate: &Candidate,
        document: &Document<'_, '_>,
        scratch: &mut Scratch,
    ) -> Result<Option<Hit>> {
        let Scratch { found, shown, merged, path_ranges, text_caches, snippets, .. } = scratch;
        let shown = shown.as_slice();
        if shown.len() != 1 {
            merged.clear();
            for one in shown {
                if self.is_cut() {
                    return Ok(None);
                }
                merged.merge(&found[*one]);
            }
        }
        let all = if let [one] = shown { &found[*one] } else { &*merged };
        let num_lines = all.lines.len() as u64;
        let first_score = candidate.score;
        if self.options.count_only {
            let candidate = *candidate;
            return Ok(Some(Hit { candidate, first_score, num_lines, key: 0, file: None }));
        }
        path_ranges.sort_unstable();
        path_ranges.dedup();
        let ranking = self.ranking()?;
        let (segment, doc, inputs) =
            (document.segment, document.doc, &document.plan.ranking_inputs);
        let together = lines_with_all(shown, found);
        let late = document.late_matches(shown, found, &together, text_caches);
        let late: Vec<Spans<'_>> =
            late.iter().flatten().map(|matches| &matches.spans[..]).collect();
        let spans: Vec<Spans<'_>> = shown.iter().map(|one| found[*one].ranked()).collect();
        let (path, text, num_required) =
            (document.path_bytes(), document.text, self.plan.num_required());
        let matched = Matched { path, text, patterns: &spans, late: &late, num_required };
        let added = ranking.signals_of_matches(segment, doc, inputs, &matched);
        let score = candidate.score + added.iter().map(|signal| signal.value).sum::<f32>();
        let candidate = Candidate { score, ..*candidate };
        let best = document.best_lines(shown, all, &together, text_caches);
        if self.was_cut() {
            return Ok(None);
        }
        let lines = snippets.show(document, best.as_ref().unwrap_or(all), self.options);
        let mut file = self.file(&candidate, document, lines, num_lines, path_ranges)?;
        if let Some(shown) = &snippets.shown {
            file.prose = super::prose::in_lines(document, shown)?;
        }
        if self.options.explain || self.options.signals {
            file.signals = ranking.signals(segment, doc, inputs)?;
            file.signals.extend(added);
        }
        self.held.fetch_add(file.memory_bytes(), Ordering::Relaxed);
        let (key, file) = (segment.docs.key(doc), Some(Box::new(file)));
        Ok(Some(Hit { candidate, first_score, num_lines, key, file }))
    }

    pub(super) fn file(
        &self,
        candidate: &Candidate,
        document: &Document<'_, '_>,
        lines: Lines,
        num_matched_lines: u64,
        path_ranges: &[(u32, u32)],
    ) -> Result<FileHit> {
        let part = &self.snapshot.parts[candidate.part as usize];
        let record = document.segment.docs.record(document.doc)?;
        let definition = document.plan.definition(document.doc).filter(|_| !lines.is_empty());
        Ok(FileHit {
            key: document.segment.keys.decode(record.key)?,
            branches: part.branches_to_show(document.doc),
            language: document.segment.docs.strings.language(record.language).to_owned(),
            blob: record.blob,
            score: f64::from(candidate.score),
            lines,
            num_matched_lines,
            definition_line: definition.map_or(0, |at| line_at(document, at)),
            num_bytes: document.segment.docs.num_bytes(document.doc),
            committed_at_ms: record.committed_at_ms,
            path_ranges: path_ranges.to_vec(),
            signals: Vec::new(),
            prose: None,
            labels: document
                .segment
                .findings
                .labels(document.doc)
                .into_iter()
                .map(str::to_owned)
                .collect(),
        })
    }
}
