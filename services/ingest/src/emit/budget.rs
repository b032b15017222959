//! A memory budget that readers reserve from before they allocate.

use crate::IngestError;
use std::sync::Arc;
use tokio::{
    runtime::Handle,
    sync::{OwnedSemaphorePermit, Semaphore, TryAcquireError},
};

/// Bytes per permit. Permit counts are 32-bit, which is too small to count single bytes.
const UNIT_BYTES: usize = 1024;

/// Memory budget for text that is being read, encoded or sent.
#[derive(Clone)]
pub struct Budget {
    permits: Arc<Semaphore>,
    total: u32,
    runtime: Handle,
}

/// Reserved memory, released on drop.
pub struct Reservation(OwnedSemaphorePermit);

impl Budget {
    /// Creates a budget of about `num_bytes`. Must be called within a Tokio runtime.
    pub fn new(num_bytes: usize) -> Self {
        let total = units(num_bytes).max(1);
        let permits = Arc::new(Semaphore::new(total as usize));
        Self { permits, total, runtime: Handle::current() }
    }

    /// Blocks until `num_bytes` are available. A request larger than the budget takes the whole
    /// budget.
    ///
    /// Call this on a thread that may block, and only once per unit of work. Two callers that each
    /// hold a reservation while waiting for another could deadlock.
    pub fn reserve(&self, num_bytes: usize) -> Result<Reservation, IngestError> {
        let wanted = units(num_bytes).clamp(1, self.total);
        match self.permits.clone().try_acquire_many_owned(wanted) {
            Ok(permit) => Ok(Reservation(permit)),
            Err(TryAcquireError::Closed) => Err(closed()),
            Err(TryAcquireError::NoPermits) => {
                let free = self.permits.clone().acquire_many_owned(wanted);
                self.runtime.block_on(free).map(Reservation).map_err(|_| closed())
            }
        }
    }
}

impl Reservation {
    /// Splits off `num_bytes` of the reservation, or the remainder if that is smaller.
    pub fn take(&mut self, num_bytes: usize) -> Self {
        let wanted = self.0.num_permits().min(units(num_bytes).max(1) as usize);
        Self(self.0.split(wanted).expect("the split is capped at the number of permits held"))
    }
}

fn closed() -> IngestError {
    IngestError::Internal("the memory budget was closed".to_owned()) // never happens
}

fn units(num_bytes: usize) -> u32 {
    u32::try_from(num_bytes.div_ceil(UNIT_BYTES)).unwrap_or(u32::MAX >> 3)
}

#[cfg(test)]
mod tests {
    use super::*;
    use ax_telemetry::blocking;

    #[tokio::test(flavor = "multi_thread")]
    async fn a_reservation_waits_until_enough_is_free() {
        let budget = Budget::new(10 * UNIT_BYTES);
        let mut all = budget.reserve(usize::MAX).unwrap();
        let waiting = blocking({
            let budget = budget.clone();
            move || budget.reserve(6 * UNIT_BYTES).is_ok()
        });
        let _kept = all.take(4 * UNIT_BYTES);
        drop(all);
        assert!(waiting.await.unwrap());
    }
}
