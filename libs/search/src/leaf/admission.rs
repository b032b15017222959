//! Limits how many searches of a leaf, or requests of a root, run and wait at once.

use ax_model::{Code, Fault};
use std::{
    sync::{
        Arc,
        atomic::{AtomicUsize, Ordering},
    },
    time::Instant,
};
use tokio::sync::{OwnedSemaphorePermit, Semaphore};

/// A fixed number of permits, and a bounded queue for them.
pub struct Admission {
    permits: Arc<Semaphore>,
    waiting: Arc<AtomicUsize>,
    max_waiting: usize,
    gauge: metrics::Gauge,
}

impl Admission {
    /// `at_once` permits, for which at most `max_waiting` callers wait. `gauge` shows how many wait.
    pub fn new(at_once: usize, max_waiting: usize, gauge: metrics::Gauge) -> Self {
        let permits = Arc::new(Semaphore::new(at_once.max(1)));
        Self { permits, waiting: Arc::default(), max_waiting, gauge }
    }

    /// The same permits, for which `factor` times as many may wait.
    pub fn with_queue_times(&self, factor: usize) -> Self {
        let (permits, waiting, gauge) =
            (self.permits.clone(), self.waiting.clone(), self.gauge.clone());
        Self { permits, waiting, max_waiting: self.max_waiting.saturating_mul(factor), gauge }
    }

    /// Waits for a permit. `AX-A008` when too many wait already, `AX-Q006` when the deadline comes first.
    pub async fn enter(&self, deadline: Instant) -> Result<OwnedSemaphorePermit, Fault> {
        let _slot = self.take_slot()?;
        let permit = self.permits.clone().acquire_owned();
        match tokio::time::timeout_at(deadline.into(), permit).await {
            Ok(Ok(permit)) => Ok(permit),
            Ok(Err(_)) => Err(Fault::new(Code::NotReady, "this node is shutting down")),
            Err(_) => Err(Fault::new(Code::QueryDeadline, "the deadline passed in the queue")),
        }
    }

    fn take_slot(&self) -> Result<QueueSlot, Fault> {
        let slot = QueueSlot(self.waiting.clone());
        let ahead = self.waiting.fetch_add(1, Ordering::AcqRel);
        self.gauge.set(ahead as f64);
        if ahead >= self.max_waiting && self.permits.available_permits() == 0 {
            let message = "as many searches wait here as the node can hold";
            let fault = Fault::new(Code::Overloaded, message);
            return Err(fault.hint("try again, or ask another node"));
        }
        Ok(slot)
    }
}

/// A slot in the queue, freed when dropped.
struct QueueSlot(Arc<AtomicUsize>);

impl Drop for QueueSlot {
    fn drop(&mut self) {
        self.0.fetch_sub(1, Ordering::AcqRel);
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use std::time::Duration;

    #[tokio::test]
    async fn the_queue_is_bounded_in_length_and_time() {
        let later = Instant::now() + Duration::from_secs(60);
        let admission = Admission::new(1, 1, metrics::Gauge::noop());
        let working = admission.enter(later).await.unwrap();
        let mut queued = Box::pin(admission.enter(later));
        assert!(futures::poll!(&mut queued).is_pending());
        assert_eq!(admission.enter(later).await.unwrap_err().code, Code::Overloaded);
        drop(queued);
        let soon = Instant::now() + Duration::from_millis(5);
        assert_eq!(admission.enter(soon).await.unwrap_err().code, Code::QueryDeadline);
        drop(working);
        assert!(admission.enter(later).await.is_ok());
    }
}
