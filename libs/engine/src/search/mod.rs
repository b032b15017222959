//! Searches a snapshot in stages, cheapest first.
//!
//! 1. Compile the query once for all segments.
//! 2. In each segment, select candidate documents using filters and trigrams. For single-line
//!    patterns, also select candidate blocks.
//! 3. Order the candidates by a score computed from the index alone.
//! 4. Verify their text in parallel, best first, until there are enough matches.
//!
//! Every stage checks the deadline frequently: once per pattern during compilation, and as
//! described in [`stop_poller`] while matching. Slow searches take turns; see [`lanes`].

mod best_lines;
#[cfg(target_arch = "x86_64")]
mod bit_streams;
mod candidates;
mod collect;
mod compile;
mod copies;
pub(crate) mod definition_matcher;
mod document;
mod evaluator;
pub(crate) mod file_search;
pub(crate) mod finder;
pub(crate) mod history;
mod hit;
mod inner_literal;
mod interruptible_regex;
mod lanes;
mod loading;
mod order;
mod outcome;
mod page;
pub(crate) mod path_filter;
mod pike_vm;
mod properties;
mod prose;
mod question;
mod queue;
pub(crate) mod repository_filters;
mod required_bytes;
mod scratch;
mod snippets;
pub(crate) mod structure;
pub(crate) mod unindexed;
pub(crate) mod validate;
mod verify;

use crate::{
    Result, SearchOptions, SearchOutcome, Snapshot, Stop,
    rank::Ranking,
    scheduling::{
        activity::SEARCHES,
        cores::{CORES, Counted},
    },
    snapshot::LiveSegment,
    util::prefetch::prefetch,
};
use ax_query::{Query, Sort};
use candidates::SegmentPlan;
use compile::{Plan, TextAtom};
use hit::Hit;
use lanes::{LongLane, QUICK, Turn};
use queue::{Candidate, Queue, Scored};
use rayon::prelude::*;
use scratch::{Scratch, Tally};
use std::{
    collections::BTreeSet,
    sync::{
        Mutex, OnceLock, PoisonError,
        atomic::{AtomicBool, AtomicUsize, Ordering},
    },
    time::Instant,
};

/// Number of documents verified in the first round. It doubles each round, up to `MAX_ROUND`.
const FIRST_ROUND: usize = 64;
const MAX_ROUND: usize = 4096;
/// Minimum number of hits that get second-phase ranking in a masked snapshot.
const LEAST_MASKED_HITS: usize = 32;
/// Text patterns are only sorted by rarity if there are at most this many, because each needs a
/// lookup in every segment.
const MAX_ORDERED: usize = 16;
/// Maximum number of documents per job. Small rounds use smaller jobs, aiming for `LEAST_JOBS`.
const DOCS_PER_JOB: usize = 16;
const LEAST_JOBS: usize = 6;

/// The result of a job.
#[derive(Default)]
struct JobResult {
    hits: Vec<Hit>,
    tally: Tally,
    /// Candidates left unverified because the search had to yield.
    left: Vec<Candidate>,
}

/// A running search.
struct Search<'a> {
    snapshot: &'a Snapshot,
    plan: &'a Plan<'a>,
    parts: Vec<SegmentPlan>,
    /// Created when the first candidate is found, unless matches are only being counted.
    ranking: OnceLock<Ranking<'a>>,
    options: &'a SearchOptions,
    stop: &'a Stop,
    stopped: AtomicBool,
    /// When the search must leave the quick lane, and whether that time has passed.
    quick_until: Instant,
    overdue: AtomicBool,
    /// True once the search has left the quick lane.
    is_long: AtomicBool,
    /// The core reserved for the search's own thread while it is in the quick lane.
    core: Mutex<Option<Counted<'static>>>,
    /// Memory used by the results so far, in bytes.
    held: AtomicUsize,
    /// Pool of unused buffers and DFA caches. Rebuilding the DFA states for each job would cost
    /// more than the job itself.
    idle: Mutex<Vec<Scratch>>,
    /// For a question, each word's share of it.
    word_shares: Vec<f32>,
    /// The files that a structural search could not parse.
    unparsed: Mutex<BTreeSet<String>>,
}

impl Snapshot {
    /// Finds the files that match `query`, best first.
    ///
    /// This call blocks. Never call it from a rayon thread: a waiting rayon thread runs other jobs
    /// from its pool, and a search started that way can deadlock with the search below it on the
    /// stack.
    ///
    /// # Errors
    /// Fails if a regex is too large or a segment is corrupt. A timeout is not an error; it is
    /// reported in the outcome.
    pub fn search(
        &self,
        query: &Query,
        options: &SearchOptions,
        stop: &Stop,
    ) -> Result<SearchOutcome> {
        let (_active, core) = (SEARCHES.enter(), CORES.take());
        let begun = Instant::now();
        let mut plan = Plan::compile(query, stop)?;
        if plan.late {
            return Ok(SearchOutcome { timed_out: true, ..SearchOutcome::default() });
        }
        if (2..=MAX_ORDERED).contains(&plan.texts.len()) {
            let estimates = self.estimates(&plan)?;
            plan.rarest_first(&estimates);
        }
        let mut options = options.clone();
        if options.group_by.is_some() {
            (options.count_only, options.limit) = (true, usize::MAX);
        }
        match query.shape.mode {
            Some(ax_query::Mode::Question) => {
                options.ranking = question::ranking(&options.ranking).into()
            }
            Some(ax_query::Mode::Structural) => {
                options.ranking = structure::ranking(&options.ranking).into()
            }
            None => {}
        }
        let mut search = Search {
            snapshot: self,
            plan: &plan,
            parts: Vec::with_capacity(self.parts.len()),
            ranking: OnceLock::new(),
            options: &options,
            stop,
            stopped: AtomicBool::new(false),
            quick_until: begun + QUICK,
            overdue: AtomicBool::new(false),
            is_long: AtomicBool::new(false),
            core: Mutex::new(Some(core)),
            held: AtomicUsize::new(0),
            idle: Mutex::new(Vec::new()),
            word_shares: Vec::new(),
            unparsed: Mutex::default(),
        };
        let candidates = search.choose()?;
        search.verify(candidates)
    }
}

impl Snapshot {
    /// Estimates the number of candidate units for each text pattern.
    fn estimates(&self, plan: &Plan<'_>) -> Result<Vec<u64>> {
        let of_part =
            |part: &LiveSegment, text: &TextAtom| part.segment.content_grams.estimate(&text.grams);
        let of_text = |text: &TextAtom| {
            self.parts.iter().try_fold(0, |sum, part| Ok(sum + of_part(part, text)?))
        };
        plan.texts.iter().map(of_text).collect()
    }
}

impl<'a> Search<'a> {
    /// Selects and scores the candidates in all segments.
    fn choose(&mut self) -> Result<Queue> {
        let num = self.snapshot.parts.len();
        // Start with the newest segments. They are the smallest, and show whether the rest need
        // more threads.
        let job = |i: usize| self.choose_in(num - 1 - i);
        let chosen = if self.request_posting_lists() {
            loading::run_waiting_jobs(num, job)?
        } else {
            CORES.share(num, job)?
        };
        let mut scored;
        (self.parts, scored) = chosen.into_iter().rev().map_while(|chosen| chosen).unzip();
        if let Some(question) = &self.plan.question {
            self.shortlist(question, &mut scored)?;
        }
        Ok(match self.options {
            SearchOptions { count_only: true, .. } => Queue::ranked(scored, |_| {}),
            SearchOptions { sort: Sort::Relevance, limit: ..MAX_ROUND, .. } => {
                Queue::by_score(scored)
            }
            SearchOptions { sort, .. } => {
                Queue::ranked(scored, |all| order::rank(all, self.snapshot, *sort, self.stop))
            }
        })
    }

    /// Selects and scores the candidates in one segment. Returns `None` if the search has stopped.
    fn choose_in(&self, number: usize) -> Result<Option<(SegmentPlan, Scored)>> {
        if self.is_stopped() {
            return Ok(None);
        }
        let part = &self.snapshot.parts[number];
        let (mut plan, chosen) =
            SegmentPlan::new(self.plan, part, self.stop, self.options.explain)?;
        let docs = if chosen.is_empty() { Vec::new() } else { chosen.to_vec() };
        let scores = if docs.is_empty() || self.options.count_only || self.plan.question.is_some() {
            vec![0.0; docs.len()]
        } else {
            let ranking = self.ranking()?;
            plan.ranking_inputs = ranking.look_up(number, part, &chosen)?;
            ranking.score(&part.segment, &docs, &plan.ranking_inputs, self.stop)?
        };
        Ok(Some((plan, Scored { docs, scores })))
    }

    fn ranking(&self) -> Result<&Ranking<'a>> {
        if let Some(known) = self.ranking.get() {
            return Ok(known);
        }
        let selects_branches = !self.plan.branches.is_empty();
        let made = Ranking::new(self.snapshot, &self.plan.terms, self.options, selects_branches)?;
        Ok(self.ranking.get_or_init(|| made))
    }

    /// Verifies candidates in rounds until the number of matches exceeds the limit.
    fn verify(&self, mut rest: Queue) -> Result<SearchOutcome> {
        let (limit, max_lines) = (self.options.limit, self.options.max_lines);
        let (mut hits, mut num_lines): (Vec<Hit>, usize) = (Vec::new(), 0);
        let mut tally = Tally::default();
        let mut round = limit.saturating_add(1).clamp(FIRST_ROUND, MAX_ROUND);
        if max_lines < usize::MAX && !self.options.count_only {
            round = FIRST_ROUND; // the number of files needed to reach the line limit is unknown
        } else if limit >= rest.len() {
            round = rest.len(); // every candidate is needed, so there is no need to sort yet
        }
        let (mut turn, mut copies) = (None, self.options.skip_copies.then(copies::Copies::default));
        let is_page = self.options.sort == Sort::Relevance
            && !self.options.count_only
            && self.plan.question.is_none();
        let is_masked = self.snapshot.is_masked();
        let least = if is_masked { LEAST_MASKED_HITS } else { 0 };
        let is_enough =
            |num_hits, num_lines| num_hits >= least && (num_hits > limit || num_lines > max_lines);
        let is_over = |hits: &[Hit], num_lines| is_enough(hits.len(), num_lines) || self.is_full();
        while rest.len() > 0 && !is_over(&hits, num_lines) && !self.is_stopped() {
            let (candidates, wanted) = (rest.take(round), limit.saturating_add(1).max(least));
            let originals =
                copies.as_mut().map(|copies| copies.skip_known(self.snapshot, candidates));
            let candidates = originals.as_deref().unwrap_or(candidates);
            let mut results = match is_page && hits.len() + candidates.len() > wanted {
                true => self.best_of_round(candidates, (&hits, wanted), &mut turn)?,
                false => self.round(candidates, &mut turn)?,
            };
            copies.iter_mut().for_each(|copies| copies.remove_new(self.snapshot, &mut results));
            hits.reserve(results.iter().map(|done| done.hits.len()).sum());
            for done in results {
                tally.add(&done.tally);
                num_lines += done.hits.iter().map(Hit::num_shown).sum::<usize>();
                hits.extend(done.hits);
            }
            round = (round * 2).min(MAX_ROUND);
        }
        // Hidden documents affect which false candidates take up room in a round, and thus how
        // many extra hits it finds. Drop the extra hits, so that they cannot change the order.
        if is_masked && is_enough(hits.len(), num_lines) {
            keep_first(&mut hits, is_enough);
        }
        if !self.options.count_only {
            hits.sort_by(Hit::order); // the order does not matter for counts
        }
        let outcome = self.outcome(hits, tally);
        Ok(SearchOutcome {
            more: outcome.more || copies.is_some_and(|copies| copies.has_skipped),
            ..outcome
        })
    }

    /// Verifies one round of candidates, moving to the long lane if necessary.
    fn round(
        &self,
        candidates: &[Candidate],
        turn: &mut Option<Turn<'static>>,
    ) -> Result<Vec<JobResult>> {
        let mut done = self.pass(candidates, turn.as_ref())?;
        loop {
            let left = done.iter_mut().flat_map(|done| std::mem::take(&mut done.left));
            let left: Vec<Candidate> = left.collect();
            if left.is_empty() || self.is_stopped() {
                return Ok(done);
            }
            drop(turn.take()); // let a waiting search go first
            if !self.is_long.swap(true, Ordering::Relaxed) {
                self.stop.notify_long_search();
                self.core.lock().unwrap_or_else(PoisonError::into_inner).take();
            }
            *turn = LongLane::shared().enter(self.stop, self.options.num_shards);
            if turn.is_none() {
                self.stopped.store(true, Ordering::Relaxed);
                return Ok(done);
            }
            done.extend(self.pass(&left, turn.as_ref())?);
        }
    }

    /// Verifies candidates until they are all done or the search has to yield.
    fn pass(&self, candidates: &[Candidate], turn: Option<&Turn<'_>>) -> Result<Vec<JobResult>> {
        let job = |i: usize, job_size: usize| {
            let at = i * job_size;
            let num = job_size.min(candidates.len() - at);
            let own = &candidates[at..at + num];
            // Once the turn is over, only the first job still reads a file. If every job did, a
            // search on demand would download all texts again in each turn.
            if i > 0 && turn.is_some_and(Turn::is_over) {
                return Ok(JobResult { left: own.to_vec(), ..JobResult::default() });
            }
            self.request_texts(candidates, at, num);
            self.job(own, turn)
        };
        if let Some(long) = turn {
            let jobs = (0..candidates.len().div_ceil(DOCS_PER_JOB)).into_par_iter();
            return long.run(|| jobs.map(|i| CORES.yielding(|| job(i, DOCS_PER_JOB))).collect());
        }
        let job_size = candidates.len().div_ceil(LEAST_JOBS).clamp(2, DOCS_PER_JOB);
        CORES.share(candidates.len().div_ceil(job_size), |i| job(i, job_size))
    }

    fn job(&self, candidates: &[Candidate], turn: Option<&Turn<'_>>) -> Result<JobResult> {
        let idle = || self.idle.lock().unwrap_or_else(PoisonError::into_inner);
        let scratch = idle().pop();
        let mut scratch = scratch.unwrap_or_else(|| Scratch::new(self.plan));
        let mut done = JobResult::default();
        let is_late = self.was_cut() || self.is_full() || turn.is_some_and(Turn::is_over);
        let coming = if is_late { &[] } else { candidates };
        let firsts = self.first_blocks(coming);
        firsts.first().inspect(|block| prefetch(block));
        if !self.options.count_only {
            self.prefetch_paths(coming);
        }
        for (i, candidate) in candidates.iter().enumerate() {
            if self.is_full() {
                break;
            }
            let following = firsts.get(i + 1).copied().unwrap_or_default();
            let over = i > 0 && turn.is_some_and(Turn::is_over);
            let hit = if over { None } else { self.evaluate(candidate, following, &mut scratch)? };
            if hit.is_none() && (over || self.was_cut()) {
                done.left.extend_from_slice(&candidates[i..]);
                break;
            }
            done.hits.extend(hit);
        }
        done.tally = scratch.take_tally();
        idle().push(scratch);
        Ok(done)
    }

    /// Checks whether the results exceed the memory limit.
    fn is_full(&self) -> bool {
        self.held.load(Ordering::Relaxed) > self.options.max_bytes
    }

    /// Checks whether the search has to stop. Once this returns true, it always does.
    fn is_stopped(&self) -> bool {
        if self.stopped.load(Ordering::Relaxed) {
            return true;
        }
        let due = self.stop.is_due();
        if due {
            self.stopped.store(true, Ordering::Relaxed);
        }
        due
    }

    /// Checks whether the search has to stop or to leave the quick lane.
    fn is_cut(&self) -> bool {
        if self.was_cut() {
            return true;
        }
        let now = Instant::now();
        // Write these flags only when they change, because every thread reads them constantly.
        if self.stop.is_due_at(now) {
            self.stopped.store(true, Ordering::Relaxed);
        } else if now >= self.quick_until && !self.is_long.load(Ordering::Relaxed) {
            self.overdue.store(true, Ordering::Relaxed);
        }
        self.was_cut()
    }

    /// Returns whether an earlier check interrupted the search. If so, results found since then may
    /// be incomplete.
    fn was_cut(&self) -> bool {
        let is_overdue =
            self.overdue.load(Ordering::Relaxed) && !self.is_long.load(Ordering::Relaxed);
        is_overdue || self.stopped.load(Ordering::Relaxed)
    }
}

/// Keeps only the hits that a sequential search would have found before it had enough.
fn keep_first(hits: &mut Vec<Hit>, is_enough: impl Fn(usize, usize) -> bool) {
    let as_candidate = |hit: &Hit| Candidate { score: hit.first_score, ..hit.candidate };
    hits.sort_unstable_by(|a, b| Candidate::order(&as_candidate(a), &as_candidate(b)));
    let (mut num_hits, mut num_lines) = (0, 0);
    hits.retain(|hit| {
        let is_kept = !is_enough(num_hits, num_lines);
        (num_hits, num_lines) = (num_hits + 1, num_lines + hit.num_shown());
        is_kept
    });
}
