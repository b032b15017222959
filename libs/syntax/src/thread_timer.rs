//! Limits the CPU time that a thread spends on a text.

use std::time::{Duration, Instant};

/// Measures the CPU time of the thread that starts it. Time used by other threads is excluded,
/// because a lowest-priority thread may get only 1% of a core. Falls back to wall-clock time if the
/// system does not report per-thread CPU time.
#[derive(Debug)]
pub struct ThreadTimer {
    limit: Duration,
    began: Instant,
    /// The thread's CPU time when the timer started.
    own: Option<Duration>,
}

impl ThreadTimer {
    /// Starts the timer.
    pub fn start(limit: Duration) -> Self {
        Self { limit, began: Instant::now(), own: own_time() }
    }

    /// Checks whether the limit has been reached. Call this on the thread that started the timer.
    pub(crate) fn is_over(&self) -> bool {
        // Check wall-clock time first: it is never less than CPU time, and needs no system call.
        self.began.elapsed() >= self.limit && self.is_own_over()
    }

    /// Returns the time until the limit. Call this on the thread that started the timer.
    pub fn left(&self) -> Duration {
        let spent = own_time().zip(self.own).map(|(now, then)| now.saturating_sub(then));
        self.limit.saturating_sub(spent.unwrap_or_else(|| self.began.elapsed()))
    }

    fn is_own_over(&self) -> bool {
        let spent = own_time().zip(self.own).map(|(now, then)| now.saturating_sub(then));
        spent.is_none_or(|spent| spent >= self.limit)
    }
}

/// Returns the CPU time of the calling thread.
#[cfg(any(target_os = "linux", target_os = "macos"))]
fn own_time() -> Option<Duration> {
    let clock = nix::time::ClockId::CLOCK_THREAD_CPUTIME_ID;
    clock.now().ok().map(Duration::from)
}

#[cfg(not(any(target_os = "linux", target_os = "macos")))]
fn own_time() -> Option<Duration> {
    None
}

#[cfg(test)]
pub(crate) mod tests {
    use super::*;

    /// Puts this thread to sleep for `time`.
    pub(crate) fn while_others_work(time: Duration) {
        let (_held, nothing) = std::sync::mpsc::channel::<()>();
        assert!(nothing.recv_timeout(time).is_err());
    }

    #[test]
    fn processor_time_counts() {
        let (limit, began) = (Duration::from_millis(20), Instant::now());
        let timer = ThreadTimer::start(limit);
        assert!(!ThreadTimer::start(Duration::from_secs(3600)).is_over());
        while !timer.is_over() {
            assert!(began.elapsed() < Duration::from_secs(60), "the timer never expired");
        }
        assert!(began.elapsed() >= limit);
    }

    #[test]
    #[cfg(any(target_os = "linux", target_os = "macos"))]
    fn time_of_other_threads_does_not_count() {
        let limit = Duration::from_millis(200);
        let timer = ThreadTimer::start(limit);
        while_others_work(limit);
        assert!(timer.began.elapsed() >= limit && !timer.is_over());
    }
}
