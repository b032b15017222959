//! Hides the object store's latency when a search reads segments on demand. Without this, a search
//! would wait for one request after another.

use super::{Candidate, Search};
use crate::{Result, layout::on_demand::read_ahead};
use std::{panic::resume_unwind, thread};

/// Read-ahead window for the texts of candidates. A multiple of the largest job.
const DOCS_AHEAD: usize = 256;
/// Maximum number of threads that wait for the index data of different segments.
const MAX_WAITING_THREADS: usize = 16;

impl Search<'_> {
    /// Starts loading the query's posting lists in every segment. Returns true if any is missing.
    pub(super) fn request_posting_lists(&self) -> bool {
        let mut is_missing = false;
        for part in self.snapshot.parts.iter().filter(|part| part.segment.is_on_demand()) {
            for text in self.plan.texts.iter().take_while(|_| !self.is_stopped()) {
                is_missing |= part.segment.content_grams.request(&text.grams);
            }
        }
        is_missing
    }

    /// Starts loading the texts of a job, and of the jobs that follow it. The job has `num`
    /// candidates and starts at `candidates[at]`.
    pub(super) fn request_texts(&self, candidates: &[Candidate], at: usize, num: usize) {
        let parts = (0..).zip(&self.snapshot.parts).filter(|(_, it)| it.segment.is_on_demand());
        let is_needed = || self.plan.reads_text() && !self.was_cut() && !self.is_full();
        for (number, part) in parts.take_while(|_| is_needed()) {
            let coming = match read_ahead(candidates, at, DOCS_AHEAD) {
                [] => &candidates[at..at + num],
                window => window,
            };
            let in_part = coming.iter().filter(|candidate| candidate.part == number);
            part.segment.request_texts(in_part.map(|candidate| candidate.doc));
        }
    }
}

/// Runs the jobs `0..num` on their own threads, and returns their results in order. The jobs mostly
/// wait, so the number of cores does not limit them.
pub(super) fn run_waiting_jobs<T: Send>(
    num: usize,
    job: impl Fn(usize) -> Result<T> + Sync,
) -> Result<Vec<T>> {
    let per_thread = num.div_ceil(MAX_WAITING_THREADS).max(1);
    let run = &|first: usize| (first..num.min(first + per_thread)).map(&job).collect::<Vec<_>>();
    thread::scope(|scope| {
        let start = |first| (first, thread::Builder::new().spawn_scoped(scope, move || run(first)));
        let threads: Vec<_> = (0..num).step_by(per_thread).map(start).collect();
        let results = threads.into_iter().flat_map(|(first, started)| match started {
            Ok(thread) => thread.join().unwrap_or_else(|panic| resume_unwind(panic)),
            Err(_) => run(first), // the process has reached its thread limit
        });
        results.collect()
    })
}
