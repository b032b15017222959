//! Answers a question in plain language, without a model. `docs/concepts/ranking.md` has the signals.
//!
//! 1. Every file that passes the filters is scored by the question's words, which are all optional.
//! 2. The best files also get the usual signals, such as definitions and the penalty for tests.
//! 3. A shortlist of those is read, divided into blocks, and scored again.

mod blocks;
mod files;
mod reading;
pub(super) mod words;

use super::{
    Search,
    document::Document,
    hit::Hit,
    queue::{Candidate, Queue, Scored},
    snippets::show_text,
};
use crate::{RankingParameters, Result, SearchOptions, Signal, util::bit_set::BitSet};
use reading::Reading;
use words::Question;

const NUM_RANKED: usize = 1000;
/// This does not depend on the requested limit, so that all pages and counts agree.
const NUM_READ: usize = 50;
/// The weight of the score from step 1.
const STEMS: f32 = 4.0;

/// Scales the usual signals, because exact spellings matter less in a question.
pub(super) fn ranking(usual: &RankingParameters) -> RankingParameters {
    RankingParameters { words: 0.35 * usual.words, ..usual.clone() }
}

impl Search<'_> {
    /// Reduces the files that pass the filters to those that will be read.
    pub(super) fn shortlist(&mut self, question: &Question, parts: &mut Vec<Scored>) -> Result<()> {
        let segments: Vec<_> = self.snapshot.parts.iter().map(|part| &*part.segment).collect();
        self.word_shares = files::score(question, &segments, parts, self.stop)?;
        keep_best(parts, NUM_RANKED, 0.0);
        for (number, Scored { docs, scores }) in
            parts.iter_mut().enumerate().filter(|(_, it)| !it.docs.is_empty())
        {
            let (part, ranking) = (&self.snapshot.parts[number], self.ranking()?);
            let chosen = BitSet::from_ascending(part.segment.docs.num(), docs.clone());
            let inputs = ranking.look_up(number, part, &chosen)?;
            let usual = ranking.score(&part.segment, docs, &inputs, self.stop)?;
            scores.iter_mut().zip(usual).for_each(|(score, usual)| *score = STEMS * *score + usual);
            self.parts[number].ranking_inputs = inputs;
        }
        keep_best(parts, NUM_READ, f32::MIN);
        self.is_stopped(); // records whether the deadline cut the scoring short
        Ok(())
    }

    /// Builds the result for a shortlisted file.
    pub(super) fn answer(
        &self,
        question: &Question,
        candidate: &Candidate,
        document: &Document<'_, '_>,
    ) -> Result<Hit> {
        let Document { segment, doc, text, .. } = *document;
        let marks = segment.marks.of(doc)?;
        let extents = marks.as_ref().map_or(&[][..], |marks| marks.extents());
        let reading = Reading::new(question, &self.word_shares, text, extents);
        let added = reading.signals(&String::from_utf8_lossy(document.path_bytes()));
        let sum = |signals: &[Signal]| signals.iter().map(|signal| signal.value).sum::<f32>();
        let scored = Candidate { score: candidate.score + sum(&added), ..*candidate };
        let (block, num_lines, definition_line) =
            reading.best_block(self.options.max_lines_per_file);
        let mut hit = Hit {
            candidate: scored,
            first_score: scored.score,
            num_lines,
            key: segment.docs.key(doc),
            file: None,
        };
        if self.options.count_only {
            return Ok(hit);
        }
        let whole = SearchOptions {
            max_lines_per_file: usize::MAX,
            context_lines: 0,
            ..self.options.clone()
        };
        let mut in_path: Vec<_> = question
            .occurrences(document.path_bytes())
            .iter()
            .map(|span| (span.start, span.end))
            .collect();
        in_path.dedup();
        let mut file =
            self.file(&scored, document, show_text(text, &block, &whole), num_lines, &in_path)?;
        file.definition_line = definition_line;
        if self.options.explain || self.options.signals {
            file.signals = self.ranking()?.signals(segment, doc, &document.plan.ranking_inputs)?;
            file.signals
                .push(Signal { name: "stems", value: candidate.score - sum(&file.signals) });
            file.signals.extend(added);
        }
        hit.file = Some(Box::new(file));
        Ok(hit)
    }
}

/// Retains the `num` best files that score more than `minimum`.
fn keep_best(parts: &mut Vec<Scored>, num: usize, minimum: f32) {
    let emptied = parts.iter().map(|_| Scored { docs: Vec::new(), scores: Vec::new() }).collect();
    let mut all = std::mem::replace(parts, emptied);
    for Scored { docs, scores } in &mut all {
        (*docs, *scores) = docs.iter().zip(&*scores).filter(|(_, score)| **score > minimum).unzip();
    }
    let mut best = Queue::ranked(all, |_| {}).take(num).to_vec();
    best.sort_unstable_by_key(|hit| hit.doc);
    for Candidate { part, doc, score, .. } in best {
        parts[part as usize].docs.push(doc);
        parts[part as usize].scores.push(score);
    }
}
