//! Which thread runs next, and what time it is then.

use super::system::Gate;
use rand::{Rng, SeedableRng};
use rand_chacha::ChaCha8Rng;
use std::{collections::BTreeSet, time::Duration};

/// A thread, numbered in the order of starts.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub struct ThreadId(usize);

impl ThreadId {
    pub(super) const FIRST: Self = Self(0);
}

pub(super) struct Scheduler {
    pub now: Duration,
    pub random: ChaCha8Rng,
    threads: Vec<Thread>,
    ready: Vec<ThreadId>,
    /// Addresses differ between runs, so that their order must decide nothing.
    waiting: BTreeSet<(usize, ThreadId)>,
    deadlines: BTreeSet<(Duration, ThreadId)>,
}

struct Thread {
    gate: &'static Gate,
    /// The main thread of its process.
    process: ThreadId,
    /// Its `pthread_t` until it ends; also the address at which others wait for that.
    handle: Option<usize>,
    address: usize,
    deadline: Option<Duration>,
    was_woken: bool,
    stopped_until: Duration,
    skew_ms: i64,
}

impl Thread {
    fn new(process: ThreadId) -> Self {
        Self {
            gate: Box::leak(Box::default()),
            process,
            handle: None,
            address: 0,
            deadline: None,
            was_woken: false,
            stopped_until: Duration::ZERO,
            skew_ms: 0,
        }
    }
}

impl Scheduler {
    pub fn new(seed: u64) -> Self {
        Self {
            now: Duration::ZERO,
            random: ChaCha8Rng::seed_from_u64(!seed), // not the draws of the scenario
            threads: vec![Thread::new(ThreadId::FIRST)],
            ready: Vec::new(),
            waiting: BTreeSet::new(),
            deadlines: BTreeSet::new(),
        }
    }

    /// Adds a thread to the process of `parent`. It gets turns once it is [`Self::started`].
    pub fn add(&mut self, parent: ThreadId) -> (ThreadId, &'static Gate) {
        let id = ThreadId(self.threads.len());
        self.threads.push(Thread::new(self.threads[parent.0].process));
        (id, self.threads[id.0].gate)
    }

    pub fn started(&mut self, id: ThreadId, handle: usize) {
        self.threads[id.0].handle = Some(handle);
        self.ready.push(id);
    }

    /// Makes the newest thread a process of its own.
    pub fn detach_newest(&mut self) -> ThreadId {
        let id = ThreadId(self.threads.len() - 1);
        self.threads[id.0].process = id;
        id
    }

    pub fn is_alive(&self, handle: usize) -> bool {
        self.threads.iter().rev().any(|thread| thread.handle == Some(handle))
    }

    /// Returns the gate of the next thread.
    pub fn exit(&mut self, me: ThreadId) -> &'static Gate {
        if let Some(handle) = self.threads[me.0].handle.take() {
            self.wake(handle, usize::MAX);
        }
        self.stop(me, Duration::MAX);
        self.next()
    }

    /// Returns the gates of this thread and of the next one, which may be the same.
    pub fn wait(
        &mut self,
        me: ThreadId,
        address: usize,
        deadline: Option<Duration>,
    ) -> (&'static Gate, &'static Gate) {
        let thread = &mut self.threads[me.0];
        (thread.address, thread.deadline, thread.was_woken) = (address, deadline, false);
        self.waiting.insert((address, me));
        self.deadlines.extend(deadline.map(|at| (at, me)));
        (thread.gate, self.next())
    }

    /// Wakes at most `most` threads that wait at `address`, and returns their number.
    pub fn wake(&mut self, address: usize, most: usize) -> usize {
        let mut num_woken = 0;
        while num_woken < most
            && let Some(&(found, id)) = self.waiting.range((address, ThreadId::FIRST)..).next()
            && found == address
        {
            self.threads[id.0].was_woken = true;
            self.make_ready(id);
            num_woken += 1;
        }
        num_woken
    }

    pub fn was_woken(&self, id: ThreadId) -> bool {
        self.threads[id.0].was_woken
    }

    pub fn stop(&mut self, id: ThreadId, until: Duration) {
        let thread = &mut self.threads[id.0];
        thread.stopped_until = thread.stopped_until.max(until);
    }

    pub fn stop_with_process(&mut self, id: ThreadId) {
        self.stop(id, self.threads[self.threads[id.0].process.0].stopped_until);
    }

    pub fn is_stopped(&self, id: ThreadId) -> bool {
        self.threads[id.0].stopped_until > self.now
    }

    pub fn set_skew(&mut self, process: ThreadId, skew_ms: i64) {
        self.threads[process.0].skew_ms = skew_ms;
    }

    pub fn skew_ms(&self, id: ThreadId) -> i64 {
        self.threads[self.threads[id.0].process.0].skew_ms
    }

    fn next(&mut self) -> &'static Gate {
        loop {
            if self.ready.is_empty() {
                self.advance();
            }
            let place = match self.ready.len() {
                1 => 0,
                len => self.random.random_range(0..len),
            };
            let id = self.ready.swap_remove(place);
            let thread = &mut self.threads[id.0];
            if thread.stopped_until <= self.now {
                return thread.gate;
            }
            thread.deadline = Some(thread.stopped_until);
            self.deadlines.insert((thread.stopped_until, id));
        }
    }

    /// Moves the clock to the first deadline.
    fn advance(&mut self) {
        let (first, _) = self.deadlines.first().expect("the scenario always has a deadline");
        self.now = self.now.max(*first);
        while let Some(&(at, id)) = self.deadlines.first()
            && at <= self.now
        {
            self.make_ready(id);
        }
    }

    fn make_ready(&mut self, id: ThreadId) {
        let thread = &mut self.threads[id.0];
        self.waiting.remove(&(thread.address, id));
        if let Some(at) = thread.deadline.take() {
            self.deadlines.remove(&(at, id));
        }
        self.ready.push(id);
    }
}
