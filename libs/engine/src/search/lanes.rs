//! Shares CPU cores between searches. Every search starts in the quick lane, and slow searches move
//! to the long lane.
//!
//! In the quick lane, each search has its own thread and can borrow [idle cores](crate::scheduling::cores). A
//! few slow searches could starve all the others, so a search stays there for at most [`QUICK`]. It
//! then continues in the long lane, which has its own pool of threads. One search at a
//! time uses the whole pool, and yields after [`SLICE`] if another is waiting. Waiting searches are
//! served in FIFO order. A search that runs alone is not slowed down.
//!
//! The pool's threads pause between jobs while short searches need the cores. They keep the normal priority, because
//! a lower one would also put them behind every other program on the host.
//!
//! Giving slow searches fewer threads would not work, because a scan that cannot use an index needs
//! every core. Nor would a single pool with smaller jobs, because the pool's queues are not fair
//! between searches, however small the jobs are.

use crate::Stop;
use rayon::{ThreadPool, ThreadPoolBuilder};
use std::{
    collections::VecDeque,
    sync::{Condvar, Mutex, MutexGuard, OnceLock, PoisonError},
    time::{Duration, Instant},
};

/// How long a search may stay in the quick lane.
pub(super) const QUICK: Duration = Duration::from_millis(100);
/// How long a search may hold the long lane while another is waiting.
const SLICE: Duration = Duration::from_millis(100);
/// Number of requests that can wait for the long lane with a search of every shard.
const WAITING_REQUESTS: usize = 4;
/// Bounds on the number of waiting searches, each of which occupies a thread. Any further search
/// returns partial results.
const MIN_WAITING: usize = 32;
const MAX_WAITING: usize = 256;
/// How often a waiting search checks whether it has to stop.
const POLL_INTERVAL: Duration = Duration::from_millis(20);

/// The queue and thread pool for slow searches.
#[derive(Default)]
pub(super) struct LongLane {
    queue: Mutex<Queue>,
    moved: Condvar,
    pool: OnceLock<Option<ThreadPool>>,
}

/// A FIFO queue of tickets. The search with the first ticket holds the lane.
#[derive(Default)]
struct Queue {
    tickets: VecDeque<u64>,
    next: u64,
}

/// A guard that grants exclusive use of the long lane until it is dropped.
pub(super) struct Turn<'a> {
    lane: &'a LongLane,
    until: Instant,
}

impl LongLane {
    /// Returns the process-wide lane.
    pub(super) fn shared() -> &'static Self {
        static SHARED: OnceLock<LongLane> = OnceLock::new();
        SHARED.get_or_init(Self::default)
    }

    /// Waits for a turn. Returns `None` if the search has to stop first, or if the queue is full.
    /// The queue grows with `num_shards`, because one request would otherwise fill it by itself.
    pub(super) fn enter(&self, stop: &Stop, num_shards: usize) -> Option<Turn<'_>> {
        let room = num_shards.saturating_mul(WAITING_REQUESTS).clamp(MIN_WAITING, MAX_WAITING);
        let mut queue = self.queue();
        if queue.tickets.len() > room {
            return None;
        }
        let ticket = queue.next;
        queue.next += 1;
        queue.tickets.push_back(ticket);
        while queue.tickets.front() != Some(&ticket) {
            if stop.is_due() {
                queue.tickets.retain(|waiting| *waiting != ticket);
                return None;
            }
            let waited = self.moved.wait_timeout(queue, POLL_INTERVAL);
            queue = waited.unwrap_or_else(PoisonError::into_inner).0;
        }
        Some(Turn { lane: self, until: Instant::now() + SLICE })
    }

    fn queue(&self) -> MutexGuard<'_, Queue> {
        self.queue.lock().unwrap_or_else(PoisonError::into_inner)
    }

    fn pool(&self) -> Option<&ThreadPool> {
        let build = || {
            let name = |i| format!("ax-long-{i}");
            let pool = ThreadPoolBuilder::new().thread_name(name).build();
            pool.inspect_err(
                |error| tracing::warn!(%error, "failed to start the thread pool for long searches"),
            )
            .ok()
        };
        self.pool.get_or_init(build).as_ref()
    }
}

impl Turn<'_> {
    /// Runs parallel work on the lane's threads.
    pub(super) fn run<T: Send>(&self, work: impl FnOnce() -> T + Send) -> T {
        match self.lane.pool() {
            Some(pool) => pool.install(work),
            None => work(),
        }
    }

    /// Checks whether the time slice has expired and another search is waiting.
    pub(super) fn is_over(&self) -> bool {
        Instant::now() >= self.until && self.lane.queue().tickets.len() > 1
    }
}

impl Drop for Turn<'_> {
    fn drop(&mut self) {
        self.lane.queue().tickets.pop_front();
        self.lane.moved.notify_all();
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use std::sync::{Arc, atomic::AtomicBool, mpsc};

    #[test]
    fn turns_come_in_the_order_of_asking() {
        let lane = LongLane::default();
        let first = lane.enter(&Stop::never(), 1).unwrap();
        let (told, order) = mpsc::channel();
        std::thread::scope(|scope| {
            for name in 0..3 {
                let (lane, told) = (&lane, told.clone());
                scope.spawn(move || {
                    let _turn = lane.enter(&Stop::never(), 1).unwrap();
                    told.send(name).unwrap();
                });
                while lane.queue().tickets.len() < 2 + name {
                    std::thread::yield_now();
                }
            }
            assert!(order.try_recv().is_err(), "nobody else is in the lane");
            drop(first);
        });
        assert_eq!(order.try_iter().collect::<Vec<_>>(), [0, 1, 2]);
        assert!(lane.queue().tickets.is_empty());
    }

    #[test]
    #[cfg(target_os = "linux")]
    fn long_search_keeps_the_priority_of_the_process() {
        use crate::scheduling::priority::tests::niceness;
        let lane = LongLane::default();
        assert_eq!(lane.enter(&Stop::never(), 1).unwrap().run(niceness), niceness());
    }

    #[test]
    fn a_turn_lasts_until_another_waits() {
        let lane = LongLane::default();
        let mut turn = lane.enter(&Stop::never(), 1).unwrap();
        turn.until = Instant::now();
        assert!(!turn.is_over(), "nobody waits");
        lane.queue().tickets.push_back(99);
        assert!(turn.is_over());
        turn.until = Instant::now() + Duration::from_secs(3600);
        assert!(!turn.is_over(), "it has just begun");
    }

    #[test]
    fn one_request_can_wait_with_a_search_of_each_of_many_shards() {
        let (lane, num_shards) = (LongLane::default(), 64);
        let first = lane.enter(&Stop::never(), num_shards).unwrap();
        std::thread::scope(|scope| {
            let search = || lane.enter(&Stop::never(), num_shards).is_some();
            let others: Vec<_> = (1..num_shards).map(|_| scope.spawn(search)).collect();
            while lane.queue().tickets.len() < num_shards
                && !others.iter().any(|other| other.is_finished())
            {
                std::thread::yield_now();
            }
            drop(first);
            assert!(others.into_iter().all(|other| other.join().unwrap()));
        });
    }

    #[test]
    fn a_cancelled_search_leaves_the_queue() {
        let lane = LongLane::default();
        let turn = lane.enter(&Stop::never(), 1).unwrap();
        let cancelled = Stop { cancel: Some(Arc::new(AtomicBool::new(true))), ..Stop::never() };
        assert!(lane.enter(&cancelled, 1).is_none());
        assert_eq!(lane.queue().tickets.len(), 1);
        lane.queue().tickets.extend(100..100 + MIN_WAITING as u64);
        assert!(lane.enter(&Stop::never(), 1).is_none(), "too many wait");
        lane.queue().tickets.truncate(1);
        drop(turn);
        assert!(lane.enter(&Stop::never(), 1).is_some());
    }
}
