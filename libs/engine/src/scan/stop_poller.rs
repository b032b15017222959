//! Checks periodically whether a search has to stop.
//!
//! A check costs as much as twenty matching steps, so checking after every step is too slow. A
//! single regex search can take seconds, so checking between searches is not enough. The poller
//! therefore counts work, where one unit is one NFA thread processing one byte, and checks after a
//! fixed number of units. The slowest regexes were measured at 15 ns per unit, or about 60 ms
//! between checks.

use std::cell::Cell;

/// Units of work between two checks.
pub(crate) const WORK_PER_CHECK: u64 = 4 << 20;

/// Tracks the work done by one search on one thread.
pub(crate) struct StopPoller<'a> {
    left: Cell<u64>,
    stop: &'a dyn Fn() -> bool,
}

impl<'a> StopPoller<'a> {
    /// Creates a poller. `stop` returns true when the search has to stop.
    pub(crate) fn new(stop: &'a dyn Fn() -> bool) -> Self {
        Self { left: Cell::new(WORK_PER_CHECK), stop }
    }

    /// Records `work`. Returns false if a check is due and the search has to stop.
    #[inline]
    pub(crate) fn may_continue(&self, work: u64) -> bool {
        if let Some(left) = self.left.get().checked_sub(work) {
            self.left.set(left);
            return true;
        }
        let goes_on = !(self.stop)();
        self.left.set(if goes_on { WORK_PER_CHECK } else { 0 }); // so that outer loops stop immediately too
        goes_on
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_check_is_due_after_so_much_work() {
        let checks = Cell::new(0);
        let stop = || {
            checks.set(checks.get() + 1);
            checks.get() >= 3
        };
        let poller = StopPoller::new(&stop);
        assert!(poller.may_continue(WORK_PER_CHECK) && checks.get() == 0);
        assert!(poller.may_continue(1) && checks.get() == 1);
        assert!(poller.may_continue(u64::MAX) && checks.get() == 2);
        assert!(
            poller.may_continue(WORK_PER_CHECK - 1)
                && poller.may_continue(1)
                && !poller.may_continue(1)
        );
        assert!(!poller.may_continue(1), "it stays stopped");
    }
}
