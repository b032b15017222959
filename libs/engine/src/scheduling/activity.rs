//! Counts work in progress, so that less urgent work can wait until it is done.

use parking_lot::{Condvar, Mutex};
use std::time::Instant;

/// The text and symbol searches that are running in this process.
pub(crate) static SEARCHES: ActivityCounter = ActivityCounter::new();

/// The number of operations in progress.
pub(crate) struct ActivityCounter {
    num: Mutex<usize>,
    idle: Condvar,
}

/// Marks one operation as in progress until dropped.
pub(crate) struct ActivityGuard<'a>(&'a ActivityCounter);

impl ActivityCounter {
    pub(crate) const fn new() -> Self {
        Self { num: Mutex::new(0), idle: Condvar::new() }
    }

    pub(crate) fn enter(&self) -> ActivityGuard<'_> {
        *self.num.lock() += 1;
        ActivityGuard(self)
    }

    /// Waits until no work is in progress. Returns false if `deadline` passes first.
    pub(crate) fn wait_until(&self, deadline: Instant) -> bool {
        let mut num = self.num.lock();
        !self.idle.wait_while_until(&mut num, |num| *num > 0, deadline).timed_out()
    }
}

impl Drop for ActivityGuard<'_> {
    fn drop(&mut self) {
        let mut num = self.0.num.lock();
        *num -= 1;
        if *num == 0 {
            self.0.idle.notify_all();
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use std::{
        sync::atomic::{AtomicBool, Ordering},
        time::Duration,
    };

    #[test]
    fn a_wait_ends_when_all_work_is_done() {
        let (counter, is_done) = (ActivityCounter::new(), AtomicBool::new(false));
        assert!(counter.wait_until(Instant::now()));
        let (first, second) = (counter.enter(), counter.enter());
        std::thread::scope(|scope| {
            let waiter = scope.spawn(|| {
                assert!(counter.wait_until(Instant::now() + Duration::from_secs(3600)));
                assert!(is_done.load(Ordering::SeqCst));
            });
            drop(first);
            assert!(!counter.wait_until(Instant::now()), "one is left, and the deadline is over");
            is_done.store(true, Ordering::SeqCst);
            drop(second);
            waiter.join().unwrap();
        });
    }

    #[test]
    fn a_panic_ends_the_work() {
        let counter = ActivityCounter::new();
        let panicked = std::thread::scope(|scope| {
            let worker = scope.spawn(|| {
                let _active = counter.enter();
                panic!("on purpose");
            });
            worker.join()
        });
        assert!(panicked.is_err() && counter.wait_until(Instant::now()));
    }
}
