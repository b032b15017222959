//! The rules that select which calls fail, and how.

use object_store::{PutMode, PutPayload, path::Path};
use rand::{Rng, SeedableRng, rngs::StdRng, seq::IndexedRandom};
use std::{collections::BTreeMap, time::Duration};

/// A kind of call.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub enum Op {
    /// A conditional create.
    Create,
    /// An unconditional write.
    Replace,
    /// A read.
    Get,
    /// A metadata lookup.
    Head,
    /// A listing.
    List,
    /// A deletion.
    Delete,
    /// The start of a multipart upload.
    StartUpload,
    /// The upload of one part.
    Part,
    /// The completion of a multipart upload, which creates the object.
    EndUpload,
}

impl Op {
    /// All kinds of call.
    pub const ALL: [Self; 9] = [
        Self::Create,
        Self::Replace,
        Self::Get,
        Self::Head,
        Self::List,
        Self::Delete,
        Self::StartUpload,
        Self::Part,
        Self::EndUpload,
    ];
}

/// A failure mode.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Fault {
    /// The call times out without taking effect.
    TimeoutBefore,
    /// The call takes effect, but times out.
    TimeoutAfter,
    /// The call times out. The write takes effect after this many more calls, or on
    /// [`super::FaultStore::deliver`].
    Late(u32),
    /// A 412 without any effect, although the name was free, as when two requests collide.
    RefusedBefore,
    /// A 412 because the HTTP client retried a request that had succeeded.
    RefusedAfter,
    /// A 404 because the HTTP client retried a request that had already completed the upload.
    GoneAfter,
    /// A 503 without any effect.
    Unavailable,
    /// An out-of-space error without any effect.
    Full,
    /// The response is delayed by this duration.
    Slow(Duration),
    /// A read returns only the first half of the data.
    Truncated,
    /// A read returns the data with one bit flipped.
    FlippedBit,
    /// The caller's process dies before the call: this and every later call fails.
    DieBefore,
    /// The caller's process dies after the call took effect.
    DieAfter,
    /// The store ignores the precondition of a create, as some real stores do.
    ConditionIgnored,
    /// The store checks the precondition and writes non-atomically, as some real stores do.
    ConditionRaces,
}

/// A rule that makes matching calls fail.
#[derive(Debug, Clone)]
pub struct Rule {
    /// The kind of call to match, or `None` for any.
    pub op: Option<Op>,
    /// A substring of the object path to match. An empty string matches any path.
    pub path: String,
    /// Number of matching calls to let through first.
    pub skip: u32,
    /// Number of matching calls to fail after that.
    pub times: u32,
    /// The fault to inject.
    pub fault: Fault,
}

impl Rule {
    /// Creates a rule that fails the next matching call.
    pub fn next(op: Op, path: impl Into<String>, fault: Fault) -> Self {
        Self { op: Some(op), path: path.into(), skip: 0, times: 1, fault }
    }

    /// Creates a rule that lets `skip` calls of any kind through, and fails the next one.
    pub fn nth(skip: u32, fault: Fault) -> Self {
        Self { op: None, path: String::new(), skip, times: 1, fault }
    }

    /// Creates a rule that fails every matching call.
    pub fn always(op: Op, path: impl Into<String>, fault: Fault) -> Self {
        Self { times: u32::MAX, ..Self::next(op, path, fault) }
    }
}

/// Random fault injection, deterministic for a given seed.
#[derive(Debug)]
pub struct Chaos {
    rng: StdRng,
    per_mille: u32,
    faults: Vec<Fault>,
}

impl Chaos {
    /// Fails `per_mille` out of every 1,000 calls, each with a random one of `faults`.
    pub fn new(seed: u64, per_mille: u32, faults: &[Fault]) -> Self {
        Self { rng: StdRng::seed_from_u64(seed), per_mille, faults: faults.to_vec() }
    }

    fn pick(&mut self) -> Option<Fault> {
        let fails = self.rng.random_range(0..1000) < self.per_mille;
        fails.then(|| self.faults.choose(&mut self.rng).copied()).flatten()
    }
}

/// Traffic counters for a store.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub struct Counts {
    /// Number of calls of each kind.
    pub calls: BTreeMap<Op, u64>,
    /// Bytes written by calls that reported success.
    pub bytes_in: u64,
    /// Total size of the objects for which a read was started.
    pub bytes_out: u64,
}

impl Counts {
    /// Returns the number of calls of one kind.
    pub fn of(&self, op: Op) -> u64 {
        self.calls.get(&op).copied().unwrap_or(0)
    }

    /// Returns the total number of calls.
    pub fn total(&self) -> u64 {
        self.calls.values().sum()
    }
}

/// A delayed write.
#[derive(Debug)]
pub(super) struct Late {
    pub(super) path: Path,
    pub(super) payload: PutPayload,
    pub(super) mode: PutMode,
    pub(super) calls: u32,
}

#[derive(Debug, Default)]
pub(super) struct State {
    pub(super) rules: Vec<Rule>,
    pub(super) chaos: Option<Chaos>,
    pub(super) dead: bool,
    pub(super) late: Vec<Late>,
    pub(super) counts: Counts,
}

impl State {
    /// Counts a call and picks its fault.
    pub(super) fn enter(&mut self, op: Op, path: &str) -> Option<Fault> {
        *self.counts.calls.entry(op).or_default() += 1;
        if self.dead {
            return Some(Fault::DieBefore);
        }
        let fault = match self.rule(op, path) {
            None => self.chaos.as_mut().and_then(Chaos::pick),
            fault => fault,
        };
        self.dead = matches!(fault, Some(Fault::DieBefore | Fault::DieAfter));
        fault
    }

    fn rule(&mut self, op: Op, path: &str) -> Option<Fault> {
        let fits = |rule: &&mut Rule| {
            rule.op.is_none_or(|o| o == op) && rule.times > 0 && path.contains(&rule.path)
        };
        let rule = self.rules.iter_mut().find(fits)?;
        if rule.skip > 0 {
            rule.skip -= 1;
            return None;
        }
        rule.times -= u32::from(rule.times != u32::MAX);
        Some(rule.fault)
    }

    /// Removes and returns the delayed writes that are due.
    pub(super) fn take_due(&mut self) -> Vec<Late> {
        let (due, later): (Vec<_>, Vec<_>) =
            std::mem::take(&mut self.late).into_iter().partition(|write| write.calls == 0);
        self.late = later;
        self.late.iter_mut().for_each(|write| write.calls -= 1);
        due
    }
}
