//! A thread pool for short, latency-sensitive jobs.
//!
//! The thread that went to sleep most recently takes the next job (LIFO). tokio picks the thread
//! that has been idle the longest, so jobs rotate through all of its threads. Each job then starts
//! with cold CPU caches, and often shares a core with another job while a different core is idle.
//!
//! A thread that has finished but is not yet asleep is picked last. The thread that it woke with
//! its result has usually taken over its core, so the job would wait there while another core is
//! idle.

use std::{
    io,
    sync::{
        Mutex, MutexGuard, PoisonError,
        mpsc::{SyncSender, sync_channel},
    },
    thread::{self, ThreadId},
    time::Duration,
};

/// A job. It must call its argument before it delivers its result, so that the thread is available
/// for any follow-up job.
pub(crate) type Job = Box<dyn FnOnce(&dyn Fn()) + Send>;

/// A thread that is available for a job.
struct Idle {
    id: ThreadId,
    jobs: SyncSender<Job>,
    /// Whether the thread has delivered its last result.
    is_asleep: bool,
}

/// A pool that grows to one thread per concurrent job.
pub(crate) struct WarmThreads {
    idle: Mutex<Vec<Idle>>,
    /// Idle time after which a thread exits.
    keep: Duration,
}

impl WarmThreads {
    pub(crate) const fn new(keep: Duration) -> Self {
        Self { idle: Mutex::new(Vec::new()), keep }
    }

    /// Starts a job, which must not panic.
    pub(crate) fn start(&'static self, job: Job) -> io::Result<()> {
        match self.take() {
            Some(idle) => {
                idle.jobs.send(job).map_err(|_| io::Error::other("a worker thread has exited"))
            }
            None => thread::Builder::new()
                .name("ax-search".to_owned())
                .spawn(|| self.work(job))
                .map(drop),
        }
    }

    fn take(&self) -> Option<Idle> {
        let mut idle = self.idle();
        let asleep = idle.iter().rposition(|it| it.is_asleep);
        asleep.map(|place| idle.remove(place)).or_else(|| idle.pop())
    }

    fn work(&self, first: Job) {
        let (id, (sender, jobs)) = (thread::current().id(), sync_channel(1));
        let mut next = Some(first);
        while let Some(job) = next {
            job(&|| self.idle().push(Idle { id, jobs: sender.clone(), is_asleep: false }));
            if let Some(this) = self.idle().iter_mut().rfind(|it| it.id == id) {
                this.is_asleep = true;
            }
            // If this thread is no longer on the idle list after the timeout, a job is about to
            // arrive.
            next = jobs
                .recv_timeout(self.keep)
                .ok()
                .or_else(|| (!self.leave(id)).then(|| jobs.recv().ok())?);
        }
    }

    /// Removes a thread from the idle list. Returns whether it was still on the list.
    fn leave(&self, id: ThreadId) -> bool {
        let mut idle = self.idle();
        idle.iter().position(|it| it.id == id).map(|place| idle.remove(place)).is_some()
    }

    fn idle(&self) -> MutexGuard<'_, Vec<Idle>> {
        self.idle.lock().unwrap_or_else(PoisonError::into_inner)
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use std::sync::mpsc::{Receiver, Sender, channel};

    const DEADLINE: Duration = Duration::from_secs(60);

    /// A job that ends when it is told to, and says where it ran.
    fn start(threads: &'static WarmThreads) -> impl FnOnce() -> ThreadId {
        let ((end, told), (done, ran)): ((Sender<()>, _), (_, Receiver<_>)) =
            (channel(), channel());
        let job = move |is_done: &dyn Fn()| {
            told.recv_timeout(DEADLINE).unwrap();
            is_done();
            done.send(thread::current().id()).unwrap();
        };
        threads.start(Box::new(job)).unwrap();
        move || end.send(()).map(|()| ran.recv_timeout(DEADLINE).unwrap()).unwrap()
    }

    fn asleep(threads: &WarmThreads, id: ThreadId) -> ThreadId {
        let deadline = std::time::Instant::now() + DEADLINE;
        while !threads.idle().iter().any(|it| it.id == id && it.is_asleep) {
            assert!(std::time::Instant::now() < deadline, "{id:?} does not fall asleep");
            thread::yield_now();
        }
        id
    }

    #[test]
    fn jobs_wait_for_no_other_and_take_the_thread_that_was_idle_last() {
        static THREADS: WarmThreads = WarmThreads::new(Duration::from_secs(3600));
        let (first, second) = (start(&THREADS), start(&THREADS));
        let (earlier, later) = (asleep(&THREADS, second()), asleep(&THREADS, first()));
        assert_ne!(earlier, later);
        assert_eq!([(); 2].map(|()| asleep(&THREADS, start(&THREADS)())), [later; 2]);
    }

    #[test]
    fn a_thread_that_is_handing_its_result_over_is_taken_last() {
        static THREADS: WarmThreads = WarmThreads::new(Duration::from_secs(3600));
        let (other, (go, told), (done, ran)) = (start(&THREADS), channel(), channel());
        let stalled = move |is_done: &dyn Fn()| {
            told.recv_timeout(DEADLINE).unwrap();
            is_done();
            done.send(thread::current().id()).unwrap();
            told.recv_timeout(DEADLINE).unwrap()
        };
        THREADS.start(Box::new(stalled)).unwrap();
        let other = asleep(&THREADS, other());
        let stalled = go.send(()).map(|()| ran.recv_timeout(DEADLINE).unwrap()).unwrap();
        let (first, second) = (start(&THREADS), start(&THREADS));
        go.send(()).unwrap();
        assert_eq!((first(), second()), (other, stalled));
    }

    #[test]
    fn no_job_is_lost_with_a_thread_that_ends() {
        static THREADS: WarmThreads = WarmThreads::new(Duration::ZERO);
        let ids: std::collections::HashSet<_> = (0..2_000).map(|_| start(&THREADS)()).collect();
        assert!(ids.len() > 1, "they end");
    }
}
