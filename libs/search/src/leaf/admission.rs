//! Admission control: limits the number of running and queued requests on a leaf or root.

use ax_model::{Code, CodedError};
use std::{
    sync::{
        Arc,
        atomic::{AtomicUsize, Ordering},
    },
    time::Instant,
};
use tokio::sync::{OwnedSemaphorePermit, Semaphore};

/// A fixed number of permits with a bounded wait queue.
pub struct Admission {
    permits: Arc<Semaphore>,
    waiting: Arc<AtomicUsize>,
    max_waiting: usize,
    gauge: metrics::Gauge,
}

impl Admission {
    /// Creates `at_once` permits and a queue for up to `max_waiting` callers. `gauge` reports the
    /// queue length.
    pub fn new(at_once: usize, max_waiting: usize, gauge: metrics::Gauge) -> Self {
        let permits = Arc::new(Semaphore::new(at_once.max(1)));
        Self { permits, waiting: Arc::default(), max_waiting, gauge }
    }

    /// Returns a handle to the same permits whose queue limit is multiplied by `factor`.
    pub fn with_queue_times(&self, factor: usize) -> Self {
        let (permits, waiting, gauge) =
            (self.permits.clone(), self.waiting.clone(), self.gauge.clone());
        Self { permits, waiting, max_waiting: self.max_waiting.saturating_mul(factor), gauge }
    }

    /// Waits for a permit. Fails with `AX-A008` if the queue is full, or `AX-Q006` if the deadline
    /// expires.
    pub async fn enter(&self, deadline: Instant) -> Result<OwnedSemaphorePermit, CodedError> {
        let _slot = self.take_slot()?;
        let permit = self.permits.clone().acquire_owned();
        match tokio::time::timeout_at(deadline.into(), permit).await {
            Ok(Ok(permit)) => Ok(permit),
            Ok(Err(_)) => Err(CodedError::new(Code::NotReady, "this node is shutting down")),
            Err(_) => Err(CodedError::new(
                Code::QueryDeadline,
                "the deadline expired while the request was queued",
            )),
        }
    }

    fn take_slot(&self) -> Result<QueueSlot, CodedError> {
        let slot = QueueSlot(self.waiting.clone());
        let ahead = self.waiting.fetch_add(1, Ordering::AcqRel);
        self.gauge.set(ahead as f64);
        if ahead >= self.max_waiting && self.permits.available_permits() == 0 {
            let message = "this node's search queue is full";
            let fault = CodedError::new(Code::Overloaded, message);
            return Err(fault.hint("retry later, or use another node"));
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
