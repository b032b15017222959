//! Bounds the bytes of all responses of a node that wait for their readers.
//!
//! Admission bounds the work on a response; a finished one is only memory, for as long as its reader
//! likes. So its bytes are reserved here until they are read. When there is no room for another response,
//! the reader who has been idle for longest is cut off. Rejected: refusing new responses instead, since
//! then a few clients that read nothing would stop the node for everybody.

use ax_model::{Code, Fault};
use parking_lot::Mutex;
use std::{
    collections::HashMap,
    sync::Arc,
    time::{Duration, Instant},
};
use tokio_util::sync::CancellationToken;

/// A reader is cut off to make room only after it has been idle for this long.
pub const MIN_IDLE: Duration = Duration::from_secs(1);

/// Whoever reads a response.
#[derive(Debug, Clone, Default)]
pub struct Reader {
    /// Cancelled to cut the reader off. The owner of its connection then closes it.
    pub cancel: CancellationToken,
    /// A stream's reader is cut off when it takes no event for this long. `None` where the connection
    /// has a timeout of its own.
    pub timeout: Option<Duration>,
}

/// The bytes of all responses of a node that wait to be read.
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
    /// When the reader last read something, or when there was first something to read.
    last_read: Instant,
    /// Cuts the reader off; `None` while the response is still being made.
    cancel: Option<CancellationToken>,
}

impl ResponseBudget {
    /// Room for `max_bytes`. A reader is cut off only after it has been idle for `min_idle`.
    pub fn new(max_bytes: usize, min_idle: Duration) -> Arc<Self> {
        Arc::new(Self { max_bytes, min_idle, state: Mutex::default() })
    }

    /// An empty reservation for one response.
    pub fn reserve(self: &Arc<Self>) -> Reservation {
        let mut state = self.state.lock();
        let id = state.next_id;
        state.next_id += 1;
        let entry = Entry { bytes: 0, last_read: Instant::now(), cancel: None };
        state.reservations.insert(id, entry);
        Reservation { budget: self.clone(), id }
    }

    /// Bytes that are reserved now.
    pub fn used(&self) -> usize {
        self.state.lock().used
    }
}

impl State {
    /// Makes room by cutting off the reader who has been idle for longest. False when none has been idle
    /// for `min_idle`.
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
                "cut off a client that takes nothing, to make room for others"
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
    /// Reserves `bytes` more. `AX-A008` when there is no room and nobody to cut off, or when this
    /// response's own reader was cut off.
    pub fn grow(&self, bytes: usize) -> Result<(), Fault> {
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

    /// Notes that the response is ready to be read. From now on its reader can be cut off by `cancel`.
    pub fn start_reading(&self, cancel: CancellationToken) {
        if let Some(entry) = self.budget.state.lock().reservations.get_mut(&self.id) {
            entry.last_read = Instant::now();
            entry.cancel = Some(cancel);
        }
    }

    /// Notes that the reader read something, and releases `bytes`.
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

fn no_room(max_bytes: usize) -> Fault {
    let message = format!("answers that are being read fill the {max_bytes} bytes kept for them");
    Fault::new(Code::Overloaded, message).hint("try again, or ask another node")
}

/// What a reader is told after it was cut off.
pub(crate) fn cut_off() -> Fault {
    let message = "the answer was not taken in time, and is cut off";
    Fault::new(Code::Overloaded, message).hint("read faster, or ask for less")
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
