//! Limits the total memory used by responses that clients have not read yet.
//!
//! Admission control limits the work of computing a response, but a finished response stays in
//! memory until the client reads it. Its bytes are therefore reserved here until they are read.
//! When a new response does not fit, the client that has been idle the longest is disconnected.
//! Simply rejecting new responses would let a few stalled clients block the node for everyone.

use ax_model::{Code, CodedError};
use parking_lot::Mutex;
use std::{
    collections::HashMap,
    sync::Arc,
    time::{Duration, Instant},
};
use tokio_util::sync::CancellationToken;

/// Minimum idle time before a client can be disconnected to free memory.
pub const MIN_IDLE: Duration = Duration::from_secs(1);

/// The client that reads a response.
#[derive(Debug, Clone, Default)]
pub struct Reader {
    /// Cancelled to disconnect the client. The owner of the connection then closes it.
    pub cancel: CancellationToken,
    /// How long a streaming client may go without reading an event before it is disconnected.
    /// `None` if the connection has its own timeout.
    pub timeout: Option<Duration>,
}

/// A node's memory budget for unread responses.
#[derive(Debug)]
pub struct ResponseBudget {
    max_bytes: usize,
    min_idle: Duration,
    state: Mutex<State>,
}

#[derive(Debug, Default)]
struct State {
    used: usize,
    next_id: u64,
    reservations: HashMap<u64, Entry>,
}

#[derive(Debug)]
struct Entry {
    bytes: usize,
    /// Time of the client's last read, or the time when data first became available.
    last_read: Instant,
    /// Disconnects the client. `None` while the response is still being computed.
    cancel: Option<CancellationToken>,
}

impl ResponseBudget {
    /// Creates a budget of `max_bytes`. Clients are disconnected only after being idle for
    /// `min_idle`.
    pub fn new(max_bytes: usize, min_idle: Duration) -> Arc<Self> {
        Arc::new(Self { max_bytes, min_idle, state: Mutex::default() })
    }

    /// Creates an empty reservation for one response.
    pub fn reserve(self: &Arc<Self>) -> Reservation {
        let mut state = self.state.lock();
        let id = state.next_id;
        state.next_id += 1;
        let entry = Entry { bytes: 0, last_read: Instant::now(), cancel: None };
        state.reservations.insert(id, entry);
        Reservation { budget: self.clone(), id }
    }

    /// Returns the number of bytes currently reserved.
    pub fn used(&self) -> usize {
        self.state.lock().used
    }
}

impl State {
    /// Frees memory by disconnecting the client that has been idle the longest. Returns false if no
    /// client has been idle for `min_idle`.
    fn cut_off_idlest(&mut self, except: u64, min_idle: Duration) -> bool {
        let readers = self.reservations.iter().filter(|(id, entry)| {
            **id != except
                && entry.bytes > 0
                && entry.cancel.is_some()
                && entry.last_read.elapsed() >= min_idle
        });
        let Some(id) = readers.min_by_key(|(_, entry)| entry.last_read).map(|(id, _)| *id) else {
            return false;
        };
        if let Some(Entry { bytes, last_read, cancel: Some(cancel) }) = self.remove(id) {
            let idle = last_read.elapsed();
            tracing::warn!(
                bytes,
                ?idle,
                "disconnected an idle client to free memory for other responses"
            );
            metrics::counter!("ax_query_readers_cut_total").increment(1);
            cancel.cancel();
        }
        true
    }

    fn remove(&mut self, id: u64) -> Option<Entry> {
        let entry = self.reservations.remove(&id)?;
        self.used -= entry.bytes;
        metrics::gauge!("ax_query_answer_bytes").set(self.used as f64);
        Some(entry)
    }
}

/// One response's share of the budget, released when dropped.
#[derive(Debug)]
pub struct Reservation {
    budget: Arc<ResponseBudget>,
    id: u64,
}

impl Reservation {
    /// Reserves `bytes` more. Fails with `AX-A008` if the budget is exhausted and no client can be
    /// disconnected, or if this response's own client was disconnected.
    pub fn grow(&self, bytes: usize) -> Result<(), CodedError> {
        let state = &mut *self.budget.state.lock();
        while state.used.saturating_add(bytes) > self.budget.max_bytes {
            if !state.cut_off_idlest(self.id, self.budget.min_idle) {
                return Err(no_room(self.budget.max_bytes));
            }
        }
        let Some(entry) = state.reservations.get_mut(&self.id) else { return Err(cut_off()) };
        if entry.bytes == 0 {
            entry.last_read = Instant::now();
        }
        entry.bytes += bytes;
        state.used += bytes;
        metrics::gauge!("ax_query_answer_bytes").set(state.used as f64);
        Ok(())
    }

    /// Marks the response as ready to read. From now on, its client can be disconnected through
    /// `cancel`.
    pub fn start_reading(&self, cancel: CancellationToken) {
        if let Some(entry) = self.budget.state.lock().reservations.get_mut(&self.id) {
            entry.last_read = Instant::now();
            entry.cancel = Some(cancel);
        }
    }

    /// Records a read by the client, and releases `bytes`.
    pub fn release(&self, bytes: usize) {
        let state = &mut *self.budget.state.lock();
        let Some(entry) = state.reservations.get_mut(&self.id) else { return };
        let bytes = bytes.min(entry.bytes);
        entry.bytes -= bytes;
        entry.last_read = Instant::now();
        state.used -= bytes;
    }
}

impl Drop for Reservation {
    fn drop(&mut self) {
        self.budget.state.lock().remove(self.id);
    }
}

fn no_room(max_bytes: usize) -> CodedError {
    let message =
        format!("the memory limit for unread responses ({max_bytes} bytes) has been reached");
    CodedError::new(Code::Overloaded, message).hint("retry later, or use another node")
}

/// Returns the error for a client that was disconnected for being idle.
pub(crate) fn cut_off() -> CodedError {
    let message = "the response was aborted because the client did not read it in time";
    CodedError::new(Code::Overloaded, message)
        .hint("read the response faster, or request fewer results")
}

#[cfg(test)]
mod tests {
    use super::*;

    fn reading(budget: &Arc<ResponseBudget>, bytes: usize) -> (Reservation, CancellationToken) {
        let (reservation, cancel) = (budget.reserve(), CancellationToken::new());
        reservation.grow(bytes).unwrap();
        reservation.start_reading(cancel.clone());
        (reservation, cancel)
    }

    #[test]
    fn room_is_released_as_it_is_read() {
        let budget = ResponseBudget::new(100, MIN_IDLE);
        let (reservation, _) = reading(&budget, 60);
        assert_eq!(budget.reserve().grow(41).unwrap_err().code, Code::Overloaded);
        reservation.release(20);
        assert_eq!(budget.used(), 40);
        drop(reservation);
        assert_eq!(budget.used(), 0);
        budget.reserve().grow(100).unwrap();
    }

    #[test]
    fn the_reader_idle_for_longest_makes_room() {
        let budget = ResponseBudget::new(100, Duration::ZERO);
        let (first, first_cancel) = reading(&budget, 40);
        let (second, second_cancel) = reading(&budget, 40);
        first.release(1);
        let third = budget.reserve();
        third.grow(40).unwrap();
        assert!(second_cancel.is_cancelled() && !first_cancel.is_cancelled());
        assert_eq!(budget.used(), 79);
        assert_eq!(second.grow(1).unwrap_err().code, Code::Overloaded);
        drop(second);
        assert_eq!(budget.used(), 79, "what was cut off is not given back twice");
    }

    #[test]
    fn unfinished_responses_and_active_readers_are_not_cut_off() {
        let budget = ResponseBudget::new(100, Duration::ZERO);
        let working = budget.reserve();
        working.grow(100).unwrap();
        assert!(budget.reserve().grow(1).is_err(), "nobody reads it yet");
        drop(working);
        let budget = ResponseBudget::new(100, Duration::from_secs(3600));
        let (_reservation, cancel) = reading(&budget, 100);
        assert!(budget.reserve().grow(1).is_err());
        assert!(!cancel.is_cancelled());
    }
}
