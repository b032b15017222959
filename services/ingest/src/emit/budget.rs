//! A memory budget, from which readers reserve before they allocate.

use crate::IngestError;
use std::sync::Arc;
use tokio::{
    runtime::Handle,
    sync::{OwnedSemaphorePermit, Semaphore, TryAcquireError},
};

/// Bytes per permit: semaphores count in 32 bits.
const UNIT_BYTES: usize = 1024;

/// Memory for texts that are read, encoded or in flight.
#[derive(Clone)]
pub struct Budget {
    permits: Arc<Semaphore>,
    total: u32,
    runtime: Handle,
}

/// A reservation. A drop frees it.
pub struct Reservation(OwnedSemaphorePermit);

impl Budget {
    /// A budget of about `num_bytes`. Has to be made within a runtime.
    pub fn new(num_bytes: usize) -> Self {
        let total = units(num_bytes).max(1);
        let permits = Arc::new(Semaphore::new(total as usize));
        Self { permits, total, runtime: Handle::current() }
    }

    /// Waits until `num_bytes` are free. A request for more than the whole budget takes all of it.
    ///
    /// Call it on a thread that may block, and once for each piece of work: two callers that each hold a reservation
    /// and wait for another one could wait for ever.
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
    /// Takes `num_bytes` out of it, or what is left.
    pub fn take(&mut self, num_bytes: usize) -> Self {
        let wanted = self.0.num_permits().min(units(num_bytes).max(1) as usize);
        Self(self.0.split(wanted).expect("no more than it has"))
    }
}

fn closed() -> IngestError {
    IngestError::Internal("the memory budget was closed".to_owned()) // nobody does that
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
