//! A regex search for long texts that can be interrupted at the deadline.
//!
//! Searches in the `regex` crate cannot be interrupted, and can take minutes on a 20 MB line or
//! with a DFA that does not fit in memory. This module drives the same lazy DFA one byte at a time.
//! A transition to a cached state costs one unit of work. A transition to a new state costs one
//! unit per NFA thread, so deadline checks stay frequent even if no state is ever reused. When the
//! DFA cache is full, it is cleared and the search continues.
//!
//! The DFA cannot evaluate Unicode word boundaries next to non-ASCII bytes. In that case, the
//! search falls back to [`pike_vm`], which is slower but handles every regex.
//!
//! [`pike_vm`]: super::pike_vm

use super::pike_vm::{self, PikeVmCache};
use crate::scan::stop_poller::StopPoller;
use regex_automata::{
    Anchored, Input, MatchKind, Span,
    hybrid::{
        LazyStateID,
        dfa::{Cache, DFA},
    },
    nfa::thompson::{NFA, WhichCaptures},
    util::prefilter::Prefilter,
};
use regex_syntax::hir::Hir;
use std::ops::Range;

/// Number of bytes that a prefilter scans per unit of work.
const BYTES_PER_UNIT: u64 = 16;

/// A compiled regex whose searches can be interrupted.
#[derive(Debug)]
pub(super) struct InterruptibleRegex {
    forward: DFA,
    reverse: DFA,
    prefilter: Option<Prefilter>,
    /// Units of work charged for a transition to a new state.
    weight: u64,
}

/// Per-thread search state.
pub(super) struct InterruptibleCache {
    forward: Cache,
    reverse: Cache,
    pike_vm: PikeVmCache,
}

/// The reason why a search ended without a result.
enum Halt {
    /// The search timed out or was interrupted.
    Late,
    /// The DFA cannot handle this input.
    Undecided,
}

impl InterruptibleRegex {
    /// Compiles a regex, or returns `None` if a DFA cannot be built. The cache may exceed
    /// `lazy_bytes` if the DFA requires it.
    pub(super) fn new(hir: &Hir, weight: u64, lazy_bytes: usize) -> Option<Self> {
        let prefilter = Prefilter::from_hir_prefix(MatchKind::LeftmostFirst, hir);
        let build = |reverse: bool, kind: MatchKind| {
            let nfa = NFA::config().utf8(false).which_captures(WhichCaptures::None);
            let nfa = NFA::compiler().configure(nfa.reverse(reverse)).build_from_hir(hir).ok()?;
            let config = DFA::config()
                .match_kind(kind)
                .unicode_word_boundary(true)
                .specialize_start_states(!reverse && prefilter.is_some())
                .cache_capacity(lazy_bytes)
                .skip_cache_capacity_check(true);
            DFA::builder().configure(config).build_from_nfa(nfa).ok()
        };
        let forward = build(false, MatchKind::LeftmostFirst)?;
        Some(Self { forward, reverse: build(true, MatchKind::All)?, prefilter, weight })
    }

    pub(super) fn create_cache(&self) -> InterruptibleCache {
        InterruptibleCache {
            forward: self.forward.create_cache(),
            reverse: self.reverse.create_cache(),
            pike_vm: PikeVmCache::new(self.forward.get_nfa()),
        }
    }

    /// Finds the first match within `range`. Also returns `None` if `poller` stops the search.
    pub(super) fn find(
        &self,
        cache: &mut InterruptibleCache,
        text: &[u8],
        range: Range<usize>,
        poller: &StopPoller<'_>,
    ) -> Option<(usize, usize)> {
        let found = self.end_of_match(&mut cache.forward, text, range.clone(), poller);
        let found = found.and_then(|end| match end {
            None => Ok(None),
            Some(end) => {
                let start =
                    self.start_of_match(&mut cache.reverse, text, range.start..end, poller)?;
                Ok(Some((start, end)))
            }
        });
        match found {
            Ok(found) => found,
            Err(Halt::Late) => None,
            Err(Halt::Undecided) => {
                let nfa = self.forward.get_nfa();
                pike_vm::find(nfa, &mut cache.pike_vm, text, range, poller)
            }
        }
    }

    fn end_of_match(
        &self,
        cache: &mut Cache,
        text: &[u8],
        range: Range<usize>,
        poller: &StopPoller<'_>,
    ) -> Result<Option<usize>, Halt> {
        let start_at = |cache: &mut Cache, at: usize| {
            let input = Input::new(text).span(at..range.end).anchored(Anchored::No);
            self.forward.start_state_forward(cache, &input).map_err(|_| Halt::Undecided)
        };
        let mut state = start_at(cache, range.start)?;
        let (mut last, mut at) = (None, range.start);
        while at < range.end {
            if let Some(prefilter) = &self.prefilter
                && state.is_start()
                && last.is_none()
            {
                let Some(next) = prefilter.find(text, Span::from(at..range.end)) else {
                    return Ok(None);
                };
                late_unless(poller.may_continue((next.start - at) as u64 / BYTES_PER_UNIT))?;
                if next.start > at {
                    at = next.start;
                    state = start_at(cache, at)?;
                }
            }
            state = self.step(&self.forward, cache, state, text[at], poller)?;
            if state.is_match() {
                last = Some(at); // the DFA reports a match one byte late
            } else if state.is_dead() {
                return Ok(last);
            }
            at += 1;
        }
        state = at_edge(&self.forward, cache, state, text.get(range.end).copied())?;
        Ok(if state.is_match() { Some(range.end) } else { last })
    }

    fn start_of_match(
        &self,
        cache: &mut Cache,
        text: &[u8],
        range: Range<usize>,
        poller: &StopPoller<'_>,
    ) -> Result<usize, Halt> {
        let input = Input::new(text).span(range.clone()).anchored(Anchored::Yes);
        let start = self.reverse.start_state_reverse(cache, &input);
        let mut state = start.map_err(|_| Halt::Undecided)?;
        let mut first = None;
        for at in range.clone().rev() {
            state = self.step(&self.reverse, cache, state, text[at], poller)?;
            if state.is_match() {
                first = Some(at + 1);
            } else if state.is_dead() {
                return first.ok_or(Halt::Undecided);
            }
        }
        let before = range.start.checked_sub(1).map(|before| text[before]);
        state = at_edge(&self.reverse, cache, state, before)?;
        let first = if state.is_match() { Some(range.start) } else { first };
        first.ok_or(Halt::Undecided) // cannot happen: the forward search found a match
    }

    fn step(
        &self,
        dfa: &DFA,
        cache: &mut Cache,
        state: LazyStateID,
        byte: u8,
        poller: &StopPoller<'_>,
    ) -> Result<LazyStateID, Halt> {
        if !state.is_tagged() {
            let next = dfa.next_state_untagged(cache, state, byte);
            if !next.is_unknown() {
                late_unless(poller.may_continue(1))?;
                return known(next);
            }
        }
        late_unless(poller.may_continue(self.weight))?;
        known(dfa.next_state(cache, state, byte).map_err(|_| Halt::Undecided)?)
    }
}

/// Advances the DFA over the byte just outside the range, or over the end of the input.
fn at_edge(
    dfa: &DFA,
    cache: &mut Cache,
    state: LazyStateID,
    byte: Option<u8>,
) -> Result<LazyStateID, Halt> {
    let next = match byte {
        Some(byte) => dfa.next_state(cache, state, byte),
        None => dfa.next_eoi_state(cache, state),
    };
    known(next.map_err(|_| Halt::Undecided)?)
}

fn known(state: LazyStateID) -> Result<LazyStateID, Halt> {
    if state.is_quit() { Err(Halt::Undecided) } else { Ok(state) }
}

fn late_unless(goes_on: bool) -> Result<(), Halt> {
    if goes_on { Ok(()) } else { Err(Halt::Late) }
}
