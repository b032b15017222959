//! Request deduplication. A request takes effect at most once, however often its client sends it. A
//! client waits only for its latest attempt.
//!
//! | state of the request | handling of an attempt |
//! |---|---|
//! | known, and has taken effect | gets the same response |
//! | known without effect, from an earlier attempt | applied |
//! | known without effect, from this or a later attempt | ignored, because the client may have seen that outcome |
//! | unknown, and newer than all evicted requests | applied |
//! | unknown, and possibly evicted | ignored |
//!
//! Per-client sessions were rejected, because they need a write to open and a rule for expiry.

use super::{Applied, State};
use crate::{
    CasOutcome, LeaseId, Revision,
    embedded::{
        LogError,
        wire::{OnceCommand, RequestImage},
    },
};
use std::collections::{HashMap, VecDeque};

/// Number of requests retained. Part of the log format, because all members must evict the same
/// ones.
const NUM_KEPT: usize = 16_384;

/// Recent requests, keyed by client and sequence number.
#[derive(Debug, Default)]
pub(super) struct Requests {
    known: HashMap<(u64, u64), RequestImage>,
    order: VecDeque<(u64, u64)>,
    pub(super) num_forgotten: u64,
}

impl Requests {
    pub(super) fn restore(images: Vec<RequestImage>, num_forgotten: u64) -> Self {
        let mut requests = Self { num_forgotten, ..Self::default() };
        images.into_iter().for_each(|image| requests.remember(image));
        requests
    }

    pub(super) fn images(&self) -> Vec<RequestImage> {
        self.order.iter().filter_map(|key| self.known.get(key)).cloned().collect()
    }

    fn remember(&mut self, request: RequestImage) {
        let key = (request.client, request.sequence);
        if self.known.insert(key, request).is_none() {
            self.order.push_back(key);
        }
        if self.order.len() > NUM_KEPT
            && let Some(oldest) = self.order.pop_front()
        {
            self.known.remove(&oldest);
            self.num_forgotten += 1;
        }
    }

    /// Returns the response for an attempt that must not be applied, or `None` if it may be.
    fn settled(&self, once: &OnceCommand) -> Option<Applied> {
        let Some(known) = self.known.get(&(once.request.client, once.request.sequence)) else {
            // An earlier attempt would have been recorded after the first `after` requests. If
            // eviction has passed that point, it may have taken effect and been forgotten.
            return (once.after < self.num_forgotten).then_some(Applied::Forgotten);
        };
        match known.effect {
            Some(id) if once.grant.is_some() => {
                Some(Applied::GrantedBefore(LeaseId(id.cast_signed())))
            }
            Some(revision) => Some(Applied::Written(CasOutcome::Done(Revision(revision)))),
            None => (once.request.attempt <= known.attempt).then_some(Applied::Forgotten),
        }
    }
}

impl State {
    /// Returns the number of distinct requests seen so far.
    pub(crate) fn num_requests(&self) -> u64 {
        self.requests.num_forgotten + self.requests.order.len() as u64
    }

    pub(super) fn once(&mut self, once: OnceCommand) -> Result<Applied, LogError> {
        if let Some(answer) = self.requests.settled(&once) {
            return Ok(answer);
        }
        let applied = match (once.write, once.grant) {
            (Some(write), None) => self.write(write),
            (None, Some(grant)) => self.grant(&grant),
            _ => return Err(LogError::Unsupported("a request that is unknown to this version")),
        };
        let effect = match applied {
            Applied::Written(CasOutcome::Done(revision)) => Some(revision.0),
            Applied::Granted(id, _) => Some(id.0.cast_unsigned()),
            _ => None,
        };
        self.requests.remember(RequestImage { effect, ..once.request });
        Ok(applied)
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::embedded::{
        history::HistoryLimits,
        wire::{GrantCommand, PutCommand, WriteCommand},
    };

    const LIMITS: HistoryLimits = HistoryLimits { num_revisions: 1, num_bytes: 1 };

    fn put(sequence: u64, attempt: u32, expect: Option<u64>) -> OnceCommand {
        let write =
            WriteCommand { key: "k".into(), put: Some(PutCommand::default()), expect, guard: None };
        let request = RequestImage { client: 7, sequence, attempt, effect: None };
        OnceCommand { request, after: sequence, write: Some(write), grant: None }
    }

    fn done(revision: u64) -> Applied {
        Applied::Written(CasOutcome::Done(Revision(revision)))
    }

    #[test]
    fn a_second_attempt_gets_the_first_answer_also_after_a_snapshot() {
        let grant = |attempt| OnceCommand {
            write: None,
            grant: Some(GrantCommand::default()),
            ..put(1, attempt, None)
        };
        let mut state = State::new(LIMITS);
        assert_eq!(state.once(put(0, 1, Some(0))).unwrap(), done(1));
        state.once(grant(1)).unwrap();
        let mut state = State::decode(&state.encode(), LIMITS).unwrap();
        assert_eq!(state.once(put(0, 2, Some(0))).unwrap(), done(1));
        assert_eq!(state.once(grant(2)).unwrap(), Applied::GrantedBefore(LeaseId(1)));
    }

    #[test]
    fn a_delayed_attempt_does_not_happen_after_its_client_heard_of_a_conflict() {
        let mut state = State::new(LIMITS);
        assert_eq!(
            state.once(put(0, 2, Some(1))).unwrap(),
            Applied::Written(CasOutcome::Conflict(None))
        );
        state.once(put(1, 1, None)).unwrap();
        assert_eq!(state.once(put(0, 1, Some(1))).unwrap(), Applied::Forgotten);
        assert_eq!(state.once(put(0, 3, Some(1))).unwrap(), done(2));
    }

    #[test]
    fn a_forgotten_request_is_not_applied_again() {
        let mut state = State::new(LIMITS);
        for sequence in 0..=NUM_KEPT as u64 {
            assert_eq!(state.once(put(sequence, 1, None)).unwrap(), done(sequence + 1));
        }
        assert_eq!(state.once(put(0, 2, None)).unwrap(), Applied::Forgotten);
        assert_eq!(state.once(put(1, 2, None)).unwrap(), done(2));
    }
}
