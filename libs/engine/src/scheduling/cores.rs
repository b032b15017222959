//! Spreads the jobs of a short search across cores that other searches are not using.
//!
//! The calling thread always does work itself, and recruits pool threads while there are idle cores
//! and enough work remains. Handing every job to the pool and sleeping would cost two wake-ups, and
//! take cores away from other shards.

use crate::Result;
use parking_lot::Mutex;
use std::{
    sync::{
        LazyLock,
        atomic::{AtomicUsize, Ordering::Relaxed},
    },
    time::{Duration, Instant},
};

/// Minimum amount of work that justifies waking a thread.
const WORTH_A_THREAD: Duration = Duration::from_micros(300);
/// While short searches use every core, a long search still works for a tenth of the time.
const MAX_PAUSE_FACTOR: u32 = 9;
/// A paused search does not check its deadline.
const MAX_PAUSE: Duration = Duration::from_millis(20);
const PAUSE_STEP: Duration = Duration::from_micros(500);

/// The cores available to this process.
pub(crate) static CORES: LazyLock<Cores> =
    LazyLock::new(|| Cores::new(rayon::current_num_threads()));

/// Counts the threads that are working on short searches.
pub(crate) struct Cores {
    num: usize,
    num_busy: AtomicUsize,
}

/// Increments a counter, and decrements it when dropped.
pub(crate) struct Counted<'a>(&'a AtomicUsize);

impl<'a> Counted<'a> {
    fn new(count: &'a AtomicUsize) -> Self {
        count.fetch_add(1, Relaxed);
        Self(count)
    }
}

impl Drop for Counted<'_> {
    fn drop(&mut self) {
        self.0.fetch_sub(1, Relaxed);
    }
}

impl Cores {
    fn new(num: usize) -> Self {
        Self { num, num_busy: AtomicUsize::new(0) }
    }

    /// Marks a thread as busy. Never blocks.
    pub(crate) fn take(&self) -> Counted<'_> {
        Counted::new(&self.num_busy)
    }

    /// Runs a job of a long search on one of its pool's threads. If short searches need that thread's core, it then
    /// pauses until they have finished, but at most for [`MAX_PAUSE_FACTOR`] times as long as the job took.
    pub(crate) fn yielding<T>(&self, job: impl FnOnce() -> T) -> T {
        let began = Instant::now();
        let done = job();
        let place = rayon::current_thread_index().unwrap_or(0);
        let is_needed = || place + self.num_busy.load(Relaxed) >= self.num;
        if is_needed() {
            let until = Instant::now() + (began.elapsed() * MAX_PAUSE_FACTOR).min(MAX_PAUSE);
            while is_needed() && Instant::now() < until {
                #[allow(clippy::disallowed_methods)]
                // a condition variable would slow down every short search
                std::thread::sleep(PAUSE_STEP);
            }
        }
        done
    }

    /// Runs the jobs `0..num` and returns their results in order. No job starts after one fails.
    pub(crate) fn share<T: Send>(
        &self,
        num: usize,
        job: impl Fn(usize) -> Result<T> + Sync,
    ) -> Result<Vec<T>> {
        if num <= 2 {
            return (0..num).map(job).collect(); // this thread times the first job and takes the second
        }
        let (next, num_helpers, began) = (AtomicUsize::new(0), AtomicUsize::new(0), Instant::now());
        let results = Mutex::new(Vec::with_capacity(num));
        let do_next = || {
            let i = Some(next.fetch_add(1, Relaxed)).filter(|i| *i < num)?;
            let result = job(i).inspect_err(|_| next.store(num, Relaxed));
            results.lock().push((i, result));
            Some(())
        };
        // A helper stops when another search needs its core.
        let help = &|| while self.num_busy.load(Relaxed) <= self.num && do_next().is_some() {};
        rayon::in_place_scope(|scope| {
            for (num_done, ()) in (1..).zip(std::iter::from_fn(&do_next)) {
                let num_spare = num.saturating_sub(next.load(Relaxed) + 1);
                let spare_time = began.elapsed() / num_done * num_spare as u32;
                let wanted = num_spare.min(spare_time.div_duration_f32(WORTH_A_THREAD) as usize);
                let num_idle = self.num.saturating_sub(self.num_busy.load(Relaxed));
                for _ in (num_helpers.load(Relaxed)..wanted).take(num_idle) {
                    let counted = (self.take(), Counted::new(&num_helpers));
                    scope.spawn(move |_| {
                        help();
                        drop(counted);
                    });
                }
            }
        });
        let mut results = results.into_inner();
        results.sort_unstable_by_key(|it| it.0);
        results.into_iter().map(|it| it.1).collect()
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::EngineError;
    use std::{sync::mpsc::channel, thread};

    /// Whether it ran on a thread of the pool.
    fn long_job() -> bool {
        let began = Instant::now();
        while began.elapsed() < WORTH_A_THREAD {
            thread::yield_now();
        }
        rayon::current_thread_index().is_some()
    }

    #[test]
    fn a_core_helps_from_when_it_is_idle() {
        let (cores, (helped, help)) = (Cores::new(2), channel());
        let (_own, other, help) =
            (cores.take(), Mutex::new(Some(cores.take())), Mutex::new(Some(help)));
        let done = cores.share(20, |i| {
            let is_helper = long_job();
            match i {
                _ if is_helper => _ = helped.send(()),
                ..9 => {}
                9 => drop(other.lock().take()),
                _ => _ = help.lock().take().map(|it| it.recv_timeout(Duration::from_secs(60))),
            }
            Ok((i, is_helper))
        });
        let (order, by_helper): (Vec<_>, Vec<_>) = done.unwrap().into_iter().unzip();
        assert_eq!(order, Vec::from_iter(0..20));
        assert!(!by_helper[..10].contains(&true) && by_helper.contains(&true), "{by_helper:?}");
        assert_eq!(cores.num_busy.load(Relaxed), 1);
    }

    #[test]
    fn an_error_ends_the_work() {
        let (cores, num_begun) = (Cores::new(0), AtomicUsize::new(0));
        let done = cores.share(9, |i| {
            num_begun.fetch_add(1, Relaxed);
            if i == 3 { Err(EngineError::corrupt("a section", "is cut")) } else { Ok(()) }
        });
        assert!(done.is_err());
        assert_eq!(num_begun.into_inner(), 4);
    }
}
