//! Limits how long a connection may wait for its next request: a long timeout while it is idle, and
//! a short one once a request has started.
//!
//! hyper has a single timeout for both cases, which starts when it is ready for a request. A short
//! value would close connections that a load balancer still relies on, and a long value would let a
//! client send its headers byte by byte. hyper is therefore given the long timeout, with a custom
//! timer that fires earlier once bytes have arrived.

use hyper::rt::{Sleep, Timer};
use parking_lot::Mutex;
use std::{
    pin::Pin,
    sync::Arc,
    task::{Context, Poll, ready},
    time::{Duration, Instant},
};
use tokio::sync::Semaphore;

/// Timeouts for connections that are waiting for their next request.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct KeepAlive {
    /// How long an idle connection stays open.
    pub idle: Duration,
    /// Time allowed for all headers to arrive, measured from the first byte of the request.
    pub headers: Duration,
}

impl Default for KeepAlive {
    /// The idle timeout exceeds the defaults of load balancers, so that the load balancer closes
    /// first. Envoy has the longest default, at one hour.
    fn default() -> Self {
        Self { idle: Duration::from_secs(3660), headers: Duration::from_secs(10) }
    }
}

/// Connection slots. While fewer than a quarter are free, idle connections are closed after
/// [`KeepAlive::headers`], so that abandoned connections cannot lock out new ones.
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

/// Arrival time of the next request's first byte, if it has arrived. Cheap to clone.
#[derive(Debug, Clone, Default)]
pub(super) struct RequestStart(Arc<Mutex<Option<Instant>>>);

impl RequestStart {
    /// Records that bytes have arrived.
    pub(super) fn note(&self) {
        self.0.lock().get_or_insert_with(Instant::now);
    }
}

/// The request timer for one connection.
pub(super) struct RequestTimer {
    pub(super) rules: KeepAlive,
    pub(super) slots: ConnectionSlots,
    pub(super) request_start: RequestStart,
}

impl Timer for RequestTimer {
    fn sleep(&self, duration: Duration) -> Pin<Box<dyn Sleep>> {
        self.sleep_until(Instant::now() + duration)
    }

    /// hyper calls this each time it starts waiting for a request.
    fn sleep_until(&self, until: Instant) -> Pin<Box<dyn Sleep>> {
        *self.request_start.0.lock() = None;
        let since = Instant::now();
        let (rules, slots, request_start) =
            (self.rules, self.slots.clone(), self.request_start.clone());
        let alarm = Box::pin(tokio::time::sleep(rules.headers));
        Box::pin(RequestWait { rules, slots, request_start, since, until, alarm })
    }
}

/// A future that completes when the connection has waited too long.
struct RequestWait {
    rules: KeepAlive,
    slots: ConnectionSlots,
    request_start: RequestStart,
    since: Instant,
    until: Instant,
    /// Wakes the connection at the deadline, and periodically to check the number of free slots.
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
    async fn idle_connection_closes_early_only_when_slots_are_scarce() {
        let slots = ConnectionSlots::new(8);
        let mut waiting = timer(&slots).sleep_until(Instant::now() + RULES.idle);
        let wait = RULES.headers * 4;
        assert!(tokio::time::timeout(wait, &mut waiting).await.is_err(), "slots are free");
        let _taken = slots.free.clone().acquire_many_owned(7).await.unwrap();
        tokio::time::timeout(Duration::from_secs(60), waiting).await.expect("slots are scarce");
    }

    #[tokio::test]
    async fn header_timeout_restarts_for_each_request() {
        let timer = timer(&ConnectionSlots::new(8));
        timer.request_start.note();
        let mut second = timer.sleep_until(Instant::now() + RULES.idle);
        assert!(tokio::time::timeout(RULES.headers * 4, &mut second).await.is_err());
        timer.request_start.note();
        tokio::time::timeout(Duration::from_secs(60), second).await.expect("headers time out");
    }
}
