//! A Pike VM, which simulates a regex's NFA by running all threads in lockstep, in priority order.
//!
//! It is slow, and is only used when nothing faster works: for Unicode word boundaries in long
//! texts. Unlike the Pike VM in the `regex` crate, it can be interrupted at the deadline.

use crate::scan::stop_poller::StopPoller;
use regex_automata::{
    nfa::thompson::{NFA, State},
    util::primitives::StateID,
};
use std::ops::Range;

/// Units of work per NFA thread per byte, including epsilon transitions.
const WORK_PER_THREAD: u64 = 4;

/// An NFA thread: its state and the start offset of its match.
type Thread = (StateID, usize);

/// Thread lists, reused between searches.
#[derive(Default)]
pub(super) struct PikeVmCache {
    now: Vec<Thread>,
    next: Vec<Thread>,
    stack: Vec<StateID>,
    /// For each state, the number of the list that it was last added to.
    seen: Vec<u64>,
    list: u64,
}

impl PikeVmCache {
    pub(super) fn new(nfa: &NFA) -> Self {
        Self { seen: vec![0; nfa.states().len()], ..Self::default() }
    }
}

/// Finds the first match within `range`. Also returns `None` if `poller` stops the search.
pub(super) fn find(
    nfa: &NFA,
    cache: &mut PikeVmCache,
    text: &[u8],
    range: Range<usize>,
    poller: &StopPoller<'_>,
) -> Option<(usize, usize)> {
    let mut found = None;
    cache.now.clear();
    cache.list += 1;
    for at in range.start..=range.end {
        if found.is_some() && cache.now.is_empty() {
            break;
        }
        if found.is_none() {
            // Reuse the current list number, so that threads that started earlier take priority.
            let PikeVmCache { now, stack, seen, list, .. } = cache;
            follow(nfa, (nfa.start_anchored(), at), text, at, (now, stack, seen, *list));
        }
        if !poller.may_continue(cache.now.len() as u64 * WORK_PER_THREAD + 1) {
            return None;
        }
        cache.list += 1;
        cache.next.clear();
        let PikeVmCache { now, next, stack, seen, list } = cache;
        for (state, start) in now.iter().copied() {
            if let State::Match { .. } = nfa.state(state) {
                found = Some((start, at)); // the remaining threads have lower priority
                break;
            }
            let target = if at < range.end { next_state(nfa.state(state), text[at]) } else { None };
            if let Some(target) = target {
                follow(nfa, (target, start), text, at + 1, (next, stack, seen, *list));
            }
        }
        std::mem::swap(now, next);
    }
    found
}

/// Returns the state that `state` moves to on `byte`.
fn next_state(state: &State, byte: u8) -> Option<StateID> {
    match state {
        State::ByteRange { trans } => trans.matches_byte(byte).then_some(trans.next),
        State::Sparse(transitions) => transitions.matches_byte(byte),
        State::Dense(transitions) => transitions.matches_byte(byte),
        _ => None,
    }
}

/// Adds the states in a thread's epsilon closure, in priority order.
fn follow(
    nfa: &NFA,
    (state, start): Thread,
    text: &[u8],
    at: usize,
    (threads, stack, seen, list): (&mut Vec<Thread>, &mut Vec<StateID>, &mut [u64], u64),
) {
    stack.push(state);
    while let Some(state) = stack.pop() {
        if std::mem::replace(&mut seen[state.as_usize()], list) == list {
            continue;
        }
        match nfa.state(state) {
            State::Look { look, next } => {
                if nfa.look_matcher().matches(*look, text, at) {
                    stack.push(*next);
                }
            }
            State::Union { alternates } => stack.extend(alternates.iter().rev()),
            State::BinaryUnion { alt1, alt2 } => stack.extend([*alt2, *alt1]),
            State::Capture { next, .. } => stack.push(*next),
            State::Fail => {}
            _ => threads.push((state, start)),
        }
    }
}
