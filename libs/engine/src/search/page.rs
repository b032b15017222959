//! Skips the candidates in a round that cannot score high enough to be returned. This does not
//! change the results of a search that runs to completion.
//!
//! Proximity is the only signal that depends on a file's text, and it is bounded. A candidate's
//! best possible score is therefore known before the file is read.

use super::{Candidate, JobResult, Search, hit::Hit, lanes::Turn};
use crate::Result;

/// Minimum number of candidates to verify at a time.
const LEAST_STEP: usize = 4;

impl Search<'_> {
    /// Verifies candidates until `wanted` hits, including those in `before`, score higher than any
    /// remaining candidate can.
    pub(super) fn best_of_round(
        &self,
        candidates: &[Candidate],
        (before, wanted): (&[Hit], usize),
        turn: &mut Option<Turn<'static>>,
    ) -> Result<Vec<JobResult>> {
        self.prefetch_paths(candidates);
        let bounded = candidates.iter().map(|it| Ok((self.best_score(it)?, *it)));
        let mut bounded = bounded.collect::<Result<Vec<_>>>()?;
        bounded.sort_unstable_by(|a, b| b.0.total_cmp(&a.0).then(Candidate::order(&a.1, &b.1)));
        let (bounds, candidates): (Vec<f32>, Vec<_>) = bounded.into_iter().unzip();
        let (mut done, mut at): (Vec<JobResult>, _) = (Vec::new(), 0);
        let is_masked = self.snapshot.is_masked();
        let score = |hit: &Hit| if is_masked { hit.first_score } else { hit.candidate.score };
        while at < candidates.len() && !self.is_full() && !self.is_stopped() {
            let hits = before.iter().chain(done.iter().flat_map(|it| &it.hits));
            // Bounds are in descending order, so a hit above `bounds[at]` beats every remaining
            // candidate. The comparison is strict, because a tie could still win on its key.
            let missing = wanted.saturating_sub(hits.filter(|it| score(it) > bounds[at]).count());
            if missing == 0 {
                break;
            }
            // Take larger steps as more candidates fail to match. A search in the long lane takes
            // all the rest, so that every thread has several jobs.
            let num_failed = at - done.iter().map(|it| it.hits.len()).sum::<usize>();
            let step = missing.max(LEAST_STEP).max(at / 8).max(num_failed);
            let end =
                if turn.is_some() { candidates.len() } else { candidates.len().min(at + step) };
            done.extend(self.round(&candidates[at..end], turn)?);
            at = end;
        }
        Ok(done)
    }

    /// Returns an upper bound on a candidate's final score. With a mask, returns the first-phase
    /// score, because that score decides which hits are kept.
    fn best_score(&self, candidate: &Candidate) -> Result<f32> {
        if self.snapshot.is_masked() {
            return Ok(candidate.score);
        }
        let (part, doc) = (candidate.part as usize, candidate.doc);
        let (segment, inputs) =
            (&self.snapshot.parts[part].segment, &self.parts[part].ranking_inputs);
        let num_patterns = self.plan.texts.len() + self.plan.symbols.len();
        Ok(candidate.score + self.ranking()?.second_phase_bound(segment, doc, inputs, num_patterns))
    }
}
