//! Yields the candidates of a search, best first.
//!
//! A common word has tens of thousands of candidates, of which only about a hundred are verified.
//! The queue therefore samples the scores to find a threshold that selects the best few hundred.
//! The other candidates are left untouched until they are needed.

use std::cmp::Ordering;

/// Interval at which scores are sampled.
const STRIDE: usize = 16;
/// Index of the threshold score in the sample, sorted best first.
const SAMPLED_BEST: usize = 32;

/// A document that may match.
#[derive(Debug, Clone, Copy, PartialEq)]
pub(super) struct Candidate {
    /// Position in the requested sort order, lowest first. All ranks are equal when sorting by
    /// score.
    pub(super) rank: u64,
    pub(super) score: f32,
    pub(super) part: u32,
    pub(super) doc: u32,
}

impl Candidate {
    /// Compares two candidates, so that the better one sorts first.
    pub(super) fn order(a: &Self, b: &Self) -> Ordering {
        let by_score = b.score.total_cmp(&a.score);
        a.rank.cmp(&b.rank).then(by_score).then((a.part, a.doc).cmp(&(b.part, b.doc)))
    }
}

/// The candidates in one segment, in document order, and their scores.
pub(super) struct Scored {
    pub(super) docs: Vec<u32>,
    pub(super) scores: Vec<f32>,
}

/// The candidates that have not been verified yet.
pub(super) struct Queue {
    /// Candidates that are ready to be taken. Each is better than every deferred candidate.
    ready: Vec<Candidate>,
    num_taken: usize,
    /// The candidates in each segment. Those that score below `least` are deferred.
    parts: Vec<Scored>,
    least: f32,
    num_waiting: usize,
}

impl Queue {
    /// Creates a queue ordered by `rank`, which is called once with all the candidates.
    pub(super) fn ranked(parts: Vec<Scored>, rank: impl FnOnce(&mut [Candidate])) -> Self {
        let mut ready = Vec::with_capacity(parts.iter().map(|it| it.docs.len()).sum());
        add(&parts, |_| true, &mut ready);
        rank(&mut ready);
        Self { ready, num_taken: 0, parts: Vec::new(), least: 0.0, num_waiting: 0 }
    }

    /// Creates a queue ordered by score.
    pub(super) fn by_score(parts: Vec<Scored>) -> Self {
        let sample = parts.iter().flat_map(|it| it.scores.iter().step_by(STRIDE).copied());
        let mut sample: Vec<f32> = sample.collect();
        if sample.len() <= 2 * SAMPLED_BEST {
            return Self::ranked(parts, |_| {});
        }
        let least = *sample.select_nth_unstable_by(SAMPLED_BEST, |a, b| b.total_cmp(a)).1;
        let mut ready = Vec::with_capacity(2 * STRIDE * SAMPLED_BEST);
        add(&parts, |score| score.total_cmp(&least).is_ge(), &mut ready);
        let num_waiting = parts.iter().map(|it| it.docs.len()).sum::<usize>() - ready.len();
        Self { ready, num_taken: 0, parts, least, num_waiting }
    }

    pub(super) fn len(&self) -> usize {
        self.ready.len() - self.num_taken + self.num_waiting
    }

    /// Removes the best `num` candidates and returns them in no particular order.
    pub(super) fn take(&mut self, num: usize) -> &[Candidate] {
        if num > self.ready.len() - self.num_taken && self.num_waiting > 0 {
            self.ready.reserve(std::mem::take(&mut self.num_waiting));
            let is_waiting = |score: f32| score.total_cmp(&self.least).is_lt();
            add(&std::mem::take(&mut self.parts), is_waiting, &mut self.ready);
        }
        let rest = &mut self.ready[self.num_taken..];
        if num < rest.len() {
            rest.select_nth_unstable_by(num, Candidate::order);
        }
        let num = num.min(rest.len());
        self.num_taken += num;
        &rest[..num]
    }
}

fn add(parts: &[Scored], is_wanted: impl Fn(f32) -> bool, candidates: &mut Vec<Candidate>) {
    for (part, Scored { docs, scores }) in (0..).zip(parts) {
        let wanted = docs.iter().zip(scores).filter(|(_, score)| is_wanted(**score));
        candidates.extend(wanted.map(|(&doc, &score)| Candidate { rank: 0, score, part, doc }));
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use proptest::{collection::vec, prelude::*};

    proptest! {
        #![proptest_config(ProptestConfig::with_cases(40))]

        #[test]
        fn rounds_are_those_of_sorting_all(
            scores in vec(vec(-9i16..300, 0..2_000), 0..4), rounds in vec(1usize..700, 1..12),
        ) {
            let scored = |scores: &Vec<i16>| Scored {
                docs: (0..scores.len() as u32).collect(),
                scores: scores.iter().map(|it| f32::from(*it)).collect(),
            };
            let (parts, mut all): (Vec<_>, _) = (scores.iter().map(scored).collect(), Vec::new());
            add(&parts, |_| true, &mut all);
            all.sort_by(Candidate::order);
            let mut queue = Queue::by_score(parts);
            for num in rounds {
                prop_assert_eq!(queue.len(), all.len());
                let mut taken = queue.take(num).to_vec();
                taken.sort_by(Candidate::order);
                prop_assert_eq!(taken, all.drain(..num.min(all.len())).collect::<Vec<_>>());
            }
        }
    }
}
