//! Works through the queue of events.
//!
//! Every query node does this. A node claims an event by moving its due time forward with a
//! compare-and-set, so another node takes over if it dies. An event leaves the queue only after it
//! is in the log.

use crate::{Notice, SendError, redacted_address, schedule::Schedule, sender::TIMEOUT};
use async_trait::async_trait;
use ax_cluster::{
    Cluster, PutOutcome, Table,
    access::Expect,
    monitors::{Delivery, Event, Monitor, QueuedEvent, Target, TargetKind, is_event_of},
};
use ax_model::{CodedError, ContentHash, now_ms};
use futures::{StreamExt, future::join_all, stream::FuturesUnordered};
use parking_lot::Mutex;
use std::{collections::BTreeMap, time::Duration};
use tokio::time::{Instant, sleep, sleep_until, timeout};

/// The length of a claim. It exceeds the time to prepare a notice (3 s) and to send it (10 s).
const CLAIM_MS: i64 = 15_000;
/// The delay between attempts starts at a second, and doubles up to this value.
const MAX_DELAY_MS: i64 = 900_000;
/// The attempts for a target last about a day.
const MAX_ATTEMPTS: u32 = 105;
/// How long to wait for a missing permission, which a coordinator may be restoring.
const GRACE_MS: i64 = 600_000;
/// How long to wait for a missing monitor. A removal leaves a tombstone, so a missing monitor was
/// lost. Its events can be restored before it is, and can be as old as the outage.
const LOST_MONITOR_MS: i64 = 86_400_000;
/// The minimum time between scans of the queue, for each event in it. Scans therefore take a constant
/// share of a core, however long the queue is.
const PAUSE_PER_EVENT: Duration = Duration::from_micros(50);
/// Until an event has this age, waiting for a paused target does not use up its attempts.
const FREE_WAIT_MS: i64 = 86_400_000;
/// The events that wait for a paused target are spread over at most this time after the pause.
const MAX_SPREAD_MS: i64 = 60_000;
const POLL: Duration = Duration::from_secs(1);

/// The steps of a delivery that depend on the query node and on the network.
#[async_trait]
pub trait Courier: Send + Sync {
    /// Prepares an event. Returns `None` if the monitor's owner may not read its repository now.
    async fn prepare(&self, monitor: &Monitor, event: &Event)
    -> Result<Option<Notice>, CodedError>;

    /// Makes one attempt to send a notice.
    async fn send(&self, target: &Target, notice: &Notice) -> Result<(), SendError>;
}

/// The ends of the pauses that targets requested from this node, by the hash of the target.
#[derive(Default)]
struct Pauses(Mutex<BTreeMap<u64, i64>>);

impl Pauses {
    fn start(&self, target: u64, length: Duration) {
        let (mut ends, now_ms) = (self.0.lock(), now_ms());
        ends.retain(|_, end_ms| *end_ms > now_ms);
        let end_ms = ends.entry(target).or_default();
        *end_ms = (now_ms + length.as_millis() as i64).max(*end_ms);
    }

    fn remaining_ms(&self, target: u64) -> Option<i64> {
        Some(self.0.lock().get(&target)? - now_ms()).filter(|left_ms| *left_ms > 0)
    }
}

/// Delivers the events in `queue` until the future is dropped.
pub async fn deliver_events(
    cluster: Cluster,
    mut queue: Table<QueuedEvent>,
    courier: impl Courier,
) {
    let (cluster, courier) = (&cluster, &courier as &dyn Courier);
    let pauses = &Pauses::default();
    let (mut attempts, mut schedule) = (FuturesUnordered::new(), Schedule::default());
    let (mut earliest_scan, mut next_scan) = (Instant::now(), Some(Instant::now()));
    loop {
        if next_scan.is_some_and(|at| at <= Instant::now()) {
            let num_events = scan(&queue, &mut schedule);
            earliest_scan = Instant::now() + PAUSE_PER_EVENT * num_events;
            next_scan = (num_events > 0).then(|| earliest_scan.max(Instant::now() + POLL));
        }
        while let Some(id) = schedule.start_next() {
            attempts.push(attempt(cluster, courier, pauses, id));
        }
        tokio::select! {
            biased;
            Some(id) = attempts.next() => schedule.finish(&id),
            () = queue.changed() => next_scan = Some(earliest_scan),
            () = sleep_until(next_scan.unwrap_or(earliest_scan)), if next_scan.is_some() => {}
        }
    }
}

/// Schedules the due events, and returns the length of the queue.
fn scan(queue: &Table<QueuedEvent>, schedule: &mut Schedule) -> u32 {
    let (rows, now_ms) = (queue.rows(), now_ms());
    let events = rows.values().filter_map(|queued| queued.event.as_ref());
    let oldest_ms = events.clone().map(|event| event.at_ms).min().unwrap_or(now_ms);
    metrics::gauge!("ax_query_monitor_queue_age_seconds").set((now_ms - oldest_ms) as f64 / 1000.0);
    schedule.refill(events.filter(|event| event.due_at_ms <= now_ms).collect());
    rows.len() as u32
}

/// Makes one attempt for the event with the key `id`, and returns the key.
async fn attempt(cluster: &Cluster, courier: &dyn Courier, pauses: &Pauses, id: String) -> String {
    match claim_and_deliver(cluster, courier, pauses, &id).await {
        Ok(true) => {}
        Ok(false) => sleep(POLL / 10).await, // this node's copy of the queue is out of date
        Err(error) => {
            tracing::warn!(%error, "cannot process a monitor event; will retry");
            sleep(POLL * 3).await;
        }
    }
    id
}

/// Returns false if another node has the event.
async fn claim_and_deliver(
    cluster: &Cluster,
    courier: &dyn Courier,
    pauses: &Pauses,
    id: &str,
) -> Result<bool, CodedError> {
    let Some(stored) = cluster.get::<QueuedEvent>(id).await? else { return Ok(false) };
    let Some(mut event) = stored.value.event.filter(|event| event.due_at_ms <= now_ms()) else {
        return Ok(false);
    };
    event.due_at_ms = now_ms() + CLAIM_MS;
    let claim = QueuedEvent { event: Some(event.clone()) };
    let PutOutcome::Done(revision) = cluster.put(&claim, Expect::At(stored.revision), None).await?
    else {
        return Ok(false);
    };
    if cluster.get::<Event>(id).await?.is_none() {
        let monitor = cluster.get::<Monitor>(&event.monitor).await?.map(|stored| stored.value);
        if let Some(delay_ms) = deliver(courier, pauses, monitor, &mut event).await? {
            event.due_at_ms = now_ms() + delay_ms;
            cluster.put(&QueuedEvent { event: Some(event) }, Expect::At(revision), None).await?;
            return Ok(true);
        }
        cluster.put(&event, Expect::Absent, None).await?;
    }
    cluster.delete::<QueuedEvent>(id, Expect::Any).await?;
    Ok(true)
}

/// Sends an event to the targets that lack it. Returns the delay until the next attempt, if any.
async fn deliver(
    courier: &dyn Courier,
    pauses: &Pauses,
    monitor: Option<Monitor>,
    event: &mut Event,
) -> Result<Option<i64>, CodedError> {
    let notice = match &monitor {
        Some(monitor) if is_event_of(monitor, event) => courier.prepare(monitor, event).await?,
        _ => None,
    };
    event.withheld = notice.is_none();
    let Some(notice) = notice else {
        return Ok(delay_while_withheld(monitor.as_ref(), now_ms() - event.at_ms));
    };
    let sends =
        notice.monitor.targets.iter().map(|target| send(courier, pauses, target, &notice, event));
    event.deliveries = join_all(sends).await;
    let spread_ms = (now_ms() - event.at_ms).clamp(0, MAX_SPREAD_MS);
    let delay_ms = |delivery: &Delivery| {
        let pause_ms = pauses.remaining_ms(delivery.target);
        let pause_ms = pause_ms.map_or(0, |left_ms| left_ms + rand::random_range(0..=spread_ms));
        MAX_DELAY_MS.min(500 << delivery.attempts.min(20)).max(pause_ms)
    };
    let is_pending = |delivery: &&Delivery| !delivery.delivered && delivery.attempts < MAX_ATTEMPTS;
    Ok(event.deliveries.iter().filter(is_pending).map(delay_ms).min())
}

/// Returns the delay until a withheld event is checked again, or `None` to give it up.
fn delay_while_withheld(monitor: Option<&Monitor>, age_ms: i64) -> Option<i64> {
    match monitor {
        None => (age_ms < LOST_MONITOR_MS).then_some(age_ms.clamp(1_000, CLAIM_MS)),
        Some(monitor) => (age_ms < GRACE_MS && !monitor.removed).then_some(age_ms.max(1_000)),
    }
}

async fn send(
    courier: &dyn Courier,
    pauses: &Pauses,
    target: &Target,
    notice: &Notice,
    event: &Event,
) -> Delivery {
    let kind = match target.kind() {
        TargetKind::Webhook => "webhook",
        TargetKind::Slack => "slack",
        TargetKind::Email => "email",
    };
    let hash = ContentHash::of(format!("{kind} {}", target.address).as_bytes()).stamp();
    let known = event
        .deliveries
        .iter()
        .find(|delivery| delivery.target == hash)
        .cloned()
        .unwrap_or_default();
    if known.delivered {
        return known;
    }
    let label = format!("{kind} {}", redacted_address(target));
    if pauses.remaining_ms(hash).is_some() {
        let attempts = known.attempts + u32::from(now_ms() - event.at_ms > FREE_WAIT_MS);
        let failure = "the target requested a pause with Retry-After".to_owned();
        return Delivery { target: hash, label, attempts, at_ms: now_ms(), failure, ..known };
    }
    let sent = timeout(TIMEOUT, courier.send(target, notice)).await;
    let sent =
        sent.unwrap_or_else(|_| Err(format!("no response within {} s", TIMEOUT.as_secs()).into()));
    if let Err(SendError { retry_after: Some(length), .. }) = &sent {
        pauses.start(hash, *length);
    }
    let outcome = if sent.is_ok() { "delivered" } else { "failed" };
    metrics::counter!("ax_query_monitor_attempts_total", "kind" => kind, "outcome" => outcome)
        .increment(1);
    Delivery {
        target: hash,
        label,
        attempts: known.attempts + 1,
        at_ms: now_ms(),
        delivered: sent.is_ok(),
        failure: sent.err().map_or(known.failure, |error| format!("{:.200}", error.message)),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    /// Records the addresses that it sends to. The address `busy` requests a pause of two hours.
    #[derive(Default)]
    struct Recorder(Mutex<Vec<String>>);

    #[async_trait]
    impl Courier for Recorder {
        async fn prepare(
            &self,
            monitor: &Monitor,
            event: &Event,
        ) -> Result<Option<Notice>, CodedError> {
            Ok(Some(Notice::new(monitor, event, None, "")))
        }

        async fn send(&self, target: &Target, _: &Notice) -> Result<(), SendError> {
            self.0.lock().push(target.address.clone());
            let error =
                SendError { message: String::new(), retry_after: Some(Duration::from_hours(2)) };
            if target.address == "busy" { Err(error) } else { Ok(()) }
        }
    }

    #[tokio::test]
    async fn retry_after_delays_all_events_for_that_target_only() {
        let (courier, pauses) = (Recorder::default(), Pauses::default());
        let targets =
            ["busy", "idle"].map(|address| Target { address: address.into(), ..Target::default() });
        let monitor = Monitor { targets: targets.into(), ..Monitor::default() };
        for (at_ms, attempts) in [(now_ms(), 1), (now_ms(), 0), (0, 1)] {
            let mut event = Event { at_ms, ..Event::default() };
            let delay_ms = deliver(&courier, &pauses, Some(monitor.clone()), &mut event).await;
            assert!(delay_ms.unwrap() > Some(MAX_DELAY_MS));
            assert_eq!(event.deliveries[0].attempts, attempts);
        }
        assert_eq!(*courier.0.lock(), ["busy", "idle", "idle", "idle"]);
    }

    #[test]
    fn old_event_that_is_restored_before_its_monitor_is_retried_soon() {
        assert_eq!(delay_while_withheld(None, 96_000), Some(CLAIM_MS));
        assert_eq!(delay_while_withheld(None, 2 * GRACE_MS), Some(CLAIM_MS));
        assert_eq!(delay_while_withheld(None, LOST_MONITOR_MS), None);
        let removed = Monitor { removed: true, ..Monitor::default() };
        assert_eq!(delay_while_withheld(Some(&removed), 0), None);
    }
}
