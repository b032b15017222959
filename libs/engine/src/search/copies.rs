//! Leaves out the files that have the name and content of an earlier match, so that thousands of copies of one
//! licence cannot fill a page.

use super::{JobResult, hit::Hit, queue::Candidate};
use crate::Snapshot;
use rustc_hash::FxHashSet;

/// The file name and blob ID of each match so far.
#[derive(Default)]
pub(super) struct Copies<'a> {
    matched: FxHashSet<(&'a [u8], &'a [u8])>,
    pub(super) has_skipped: bool,
}

impl<'a> Copies<'a> {
    /// Returns the candidates that are not copies of a match from an earlier round.
    pub(super) fn skip_known(
        &mut self,
        snapshot: &'a Snapshot,
        candidates: &[Candidate],
    ) -> Vec<Candidate> {
        let is_new =
            |candidate: &&Candidate| !self.matched.contains(&identity(snapshot, candidate));
        let originals: Vec<_> = candidates.iter().filter(is_new).copied().collect();
        self.has_skipped |= originals.len() < candidates.len();
        originals
    }

    /// Keeps only the best of each set of copies in a round. A file whose path alone matches has no copies.
    pub(super) fn remove_new(&mut self, snapshot: &'a Snapshot, results: &mut [JobResult]) {
        let mut hits: Vec<Hit> =
            results.iter_mut().flat_map(|done| std::mem::take(&mut done.hits)).collect();
        hits.sort_by(Hit::order);
        let num_hits = hits.len();
        hits.retain(|hit| {
            hit.num_lines == 0 || self.matched.insert(identity(snapshot, &hit.candidate))
        });
        self.has_skipped |= hits.len() < num_hits;
        if let Some(first) = results.first_mut() {
            first.hits = hits;
        }
    }
}

fn identity<'a>(snapshot: &'a Snapshot, candidate: &Candidate) -> (&'a [u8], &'a [u8]) {
    let segment = &snapshot.parts[candidate.part as usize].segment;
    let path = segment.keys.path(segment.docs.key(candidate.doc));
    (path.rsplit(|byte| *byte == b'/').next().unwrap_or(path), segment.docs.blob(candidate.doc))
}
