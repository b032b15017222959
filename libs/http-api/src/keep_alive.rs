//! Limits how long a connection may wait for its next request: long while it is idle, and short once a
//! request has begun.
//!
//! The HTTP library has only one timeout for both, which starts when it is ready for a request. With a short
//! one it would close connections that a load balancer still relies on; with a long one a client could send
//! its headers byte by byte. So it gets the long timeout, and a timer that ends earlier once bytes have come.

use hyper::rt::{Sleep, Timer};
use parking_lot::Mutex;
use std::{
    pin::Pin,
    sync::Arc,
    task::{Context, Poll, ready},
    time::{Duration, Instant},
};
use tokio::sync::Semaphore;

/// How long connections are kept for their next request.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct KeepAlive {
    /// An idle connection is closed after this.
    pub idle: Duration,
    /// All headers must arrive within this time after the first byte of a request.
    pub headers: Duration,
}

impl Default for KeepAlive {
    /// Longer than any load balancer keeps its side by default, so that the balancer closes first:
    /// Envoy's hour is the longest.
    fn default() -> Self {
        Self { idle: Duration::from_secs(3660), headers: Duration::from_secs(10) }
    }
}

/// Slots for connections. While fewer than a quarter are free, idle connections are closed after
/// [`KeepAlive::headers`], so that forgotten ones never keep new ones out.
#[derive(Clone)]
pub(super) struct ConnectionSlots {
    pub(super) free: Arc<Semaphore>,
    num_slots: usize,
}

impl ConnectionSlots {
    pub(super) fn new(num_slots: usize) -> Self {
        Self { free: Arc::new(Semaphore::new(num_slots)), num_slots }
    }

    fn are_scarce(&self) -> bool {
        self.free.available_permits() < self.num_slots / 4
    }
}

/// When the first byte of the next request came, if it did. Cheap to clone.
#[derive(Debug, Clone, Default)]
pub(super) struct RequestStart(Arc<Mutex<Option<Instant>>>);

impl RequestStart {
    /// Notes that bytes came.
    pub(super) fn note(&self) {
        self.0.lock().get_or_insert_with(Instant::now);
    }
}

/// The timer of one connection.
pub(super) struct RequestTimer {
    pub(super) rules: KeepAlive,
    pub(super) slots: ConnectionSlots,
    pub(super) request_start: RequestStart,
}

impl Timer for RequestTimer {
    fn sleep(&self, duration: Duration) -> Pin<Box<dyn Sleep>> {
        self.sleep_until(Instant::now() + duration)
    }

    /// The library calls this whenever it begins to wait for a request.
    fn sleep_until(&self, until: Instant) -> Pin<Box<dyn Sleep>> {
        *self.request_start.0.lock() = None;
        let since = Instant::now();
        let (rules, slots, request_start) =
            (self.rules, self.slots.clone(), self.request_start.clone());
        let alarm = Box::pin(tokio::time::sleep(rules.headers));
        Box::pin(RequestWait { rules, slots, request_start, since, until, alarm })
    }
}

/// Ends when the connection has waited too long.
struct RequestWait {
    rules: KeepAlive,
    slots: ConnectionSlots,
    request_start: RequestStart,
    since: Instant,
    until: Instant,
    /// Wakes the connection, also to check whether there are still enough free slots.
    alarm: Pin<Box<tokio::time::Sleep>>,
}

impl RequestWait {
    fn ends_at(&self) -> Instant {
        match *self.request_start.0.lock() {
            Some(request_start) => request_start + self.rules.headers,
            None if self.slots.are_scarce() => self.since + self.rules.headers,
            None => self.until,
        }
    }
}

impl Sleep for RequestWait {}

impl Future for RequestWait {
    type Output = ();

    fn poll(mut self: Pin<&mut Self>, cx: &mut Context<'_>) -> Poll<()> {
        loop {
            let (now, end) = (Instant::now(), self.ends_at());
            if end <= now {
                return Poll::Ready(());
            }
            let next = end.min(now + self.rules.headers);
            self.alarm.as_mut().reset(next.into());
            ready!(self.alarm.as_mut().poll(cx));
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    const RULES: KeepAlive =
        KeepAlive { idle: Duration::from_secs(3600), headers: Duration::from_millis(20) };

    fn timer(slots: &ConnectionSlots) -> RequestTimer {
        RequestTimer { rules: RULES, slots: slots.clone(), request_start: RequestStart::default() }
    }

    #[tokio::test]
    async fn who_is_idle_goes_only_when_places_are_short() {
        let slots = ConnectionSlots::new(8);
        let mut waiting = timer(&slots).sleep_until(Instant::now() + RULES.idle);
        let wait = RULES.headers * 4;
        assert!(tokio::time::timeout(wait, &mut waiting).await.is_err(), "there is room");
        let _taken = slots.free.clone().acquire_many_owned(7).await.unwrap();
        tokio::time::timeout(Duration::from_secs(60), waiting).await.expect("others need it");
    }

    #[tokio::test]
    async fn each_request_has_its_own_time() {
        let timer = timer(&ConnectionSlots::new(8));
        timer.request_start.note();
        let mut second = timer.sleep_until(Instant::now() + RULES.idle);
        assert!(tokio::time::timeout(RULES.headers * 4, &mut second).await.is_err());
        timer.request_start.note();
        tokio::time::timeout(Duration::from_secs(60), second).await.expect("it has begun");
    }
}
