//! Works through the queue of events.
//!
//! Every query node does this. A node claims an event by moving its due time forward with a
//! compare-and-set, so another node takes over if it dies. An event leaves the queue only after it
//! is in the log.

use crate::{Notice, redacted_address, schedule::Schedule, sender::TIMEOUT};
use async_trait::async_trait;
use ax_cluster::{
    Cluster, PutOutcome, Table,
    access::Expect,
    monitors::{Delivery, Event, Monitor, QueuedEvent, Target, TargetKind, is_event_of},
};
use ax_model::{CodedError, ContentHash, now_ms};
use futures::{StreamExt, future::join_all, stream::FuturesUnordered};
use std::time::Duration;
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
const POLL: Duration = Duration::from_secs(1);

/// The steps of a delivery that depend on the query node and on the network.
#[async_trait]
pub trait Courier: Send + Sync {
    /// Prepares an event. Returns `None` if the monitor's owner may not read its repository now.
    async fn prepare(&self, monitor: &Monitor, event: &Event)
    -> Result<Option<Notice>, CodedError>;

    /// Makes one attempt to send a notice.
    async fn send(&self, target: &Target, notice: &Notice) -> Result<(), String>;
}

/// Delivers the events in `queue` until the future is dropped.
pub async fn deliver_events(
    cluster: Cluster,
    mut queue: Table<QueuedEvent>,
    courier: impl Courier,
) {
    let (cluster, courier) = (&cluster, &courier as &dyn Courier);
    let (mut attempts, mut schedule) = (FuturesUnordered::new(), Schedule::default());
    let (mut earliest_scan, mut next_scan) = (Instant::now(), Some(Instant::now()));
    loop {
        if next_scan.is_some_and(|at| at <= Instant::now()) {
            let num_events = scan(&queue, &mut schedule);
            earliest_scan = Instant::now() + PAUSE_PER_EVENT * num_events;
            next_scan = (num_events > 0).then(|| earliest_scan.max(Instant::now() + POLL));
        }
        while let Some(id) = schedule.start_next() {
            attempts.push(attempt(cluster, courier, id));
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
async fn attempt(cluster: &Cluster, courier: &dyn Courier, id: String) -> String {
    match claim_and_deliver(cluster, courier, &id).await {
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
    id: &str,
) -> Result<bool, CodedError> {
    let Some(stored) = cluster.get::<QueuedEvent>(id).await? else { return Ok(false) };
    let Some(mut event) = stored.value.event.filter(|it| it.due_at_ms <= now_ms()) else {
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
        if let Some(delay_ms) = deliver(courier, monitor, &mut event).await? {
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
    let sends = notice
        .monitor
        .targets
        .iter()
        .map(|target| send(courier, target, &notice, &event.deliveries));
    event.deliveries = join_all(sends).await;
    let attempts = event.deliveries.iter().filter(|it| !it.delivered).map(|it| it.attempts).min();
    Ok(attempts.filter(|num| *num < MAX_ATTEMPTS).map(|num| MAX_DELAY_MS.min(500 << num.min(20))))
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
    target: &Target,
    notice: &Notice,
    earlier: &[Delivery],
) -> Delivery {
    let kind = match target.kind() {
        TargetKind::Webhook => "webhook",
        TargetKind::Slack => "slack",
        TargetKind::Email => "email",
    };
    let hash = ContentHash::of(format!("{kind} {}", target.address).as_bytes()).stamp();
    let known =
        earlier.iter().find(|delivery| delivery.target == hash).cloned().unwrap_or_default();
    if known.delivered {
        return known;
    }
    let sent = timeout(TIMEOUT, courier.send(target, notice)).await;
    let sent = sent.unwrap_or_else(|_| Err(format!("no response within {} s", TIMEOUT.as_secs())));
    let outcome = if sent.is_ok() { "delivered" } else { "failed" };
    metrics::counter!("ax_query_monitor_attempts_total", "kind" => kind, "outcome" => outcome)
        .increment(1);
    Delivery {
        target: hash,
        label: format!("{kind} {}", redacted_address(target)),
        attempts: known.attempts + 1,
        at_ms: now_ms(),
        delivered: sent.is_ok(),
        failure: sent.err().map_or(known.failure, |failure| format!("{failure:.200}")),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn old_event_that_is_restored_before_its_monitor_is_retried_soon() {
        assert_eq!(delay_while_withheld(None, 96_000), Some(CLAIM_MS));
        assert_eq!(delay_while_withheld(None, 2 * GRACE_MS), Some(CLAIM_MS));
        assert_eq!(delay_while_withheld(None, LOST_MONITOR_MS), None);
        let removed = Monitor { removed: true, ..Monitor::default() };
        assert_eq!(delay_while_withheld(Some(&removed), 0), None);
    }
}
