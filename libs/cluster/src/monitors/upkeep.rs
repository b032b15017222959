//! The coordinators' work for monitors. Every step is safe to repeat, so no leader is needed.

use super::{Event, OUTBOX, QueuedEvent, outbox_id};
use crate::{Cluster, Record, record_table::back_up_automatic_records, replication::Replicator};
use ax_coordination::Expect;
use ax_model::{Code, CodedError, now_ms};
use ax_proto::monitors::Outbox;
use ax_store::Store;
use prost::Message;
use std::{cmp::Reverse, collections::BTreeSet, time::Duration};
use tokio::time::{Instant, sleep};

/// The number of events that each monitor's log retains.
pub const LOG_LENGTH: usize = 100;
/// An event stays in the log for at least an hour, because the log suppresses duplicates, and for
/// at most 30 days.
const LOG_MS: [i64; 2] = [3_600_000, 30 * 86_400_000];
const TRIM_EVERY: Duration = Duration::from_secs(600);
const SWEEP_EVERY: Duration = Duration::from_secs(30);

/// Backs up and restores monitors and the other records with an automatic backup, empties the
/// outboxes, and trims the logs. Never returns.
pub async fn maintain(cluster: Cluster, store: Store, on_error: fn(&CodedError)) {
    let replicator = Replicator::new(cluster.clone(), store.clone());
    let events = async {
        let mut trimmed_at = Instant::now();
        loop {
            sleep(SWEEP_EVERY).await;
            let done = match sweep_outboxes(&cluster, &store).await {
                Ok(needed) if trimmed_at.elapsed() >= TRIM_EVERY => {
                    trimmed_at = Instant::now();
                    trim_logs(&cluster, &needed).await
                }
                swept => swept.map(drop),
            };
            done.unwrap_or_else(|error| on_error(&error));
        }
    };
    futures::join!(back_up_automatic_records(&replicator, on_error), events);
}

/// Returns the IDs of the events in the outboxes that remain.
async fn sweep_outboxes(cluster: &Cluster, store: &Store) -> Result<BTreeSet<String>, CodedError> {
    let (outboxes, mut remaining) = (store.records_up_to(OUTBOX, 1).await?, BTreeSet::new());
    let queued = BTreeSet::from_iter(cluster.ids::<QueuedEvent>().await?);
    for bytes in outboxes {
        let outbox = Outbox::decode(bytes)
            .map_err(|error| CodedError::new(Code::Internal, error.to_string()))?;
        let (waiting, others): (Vec<_>, _) =
            outbox.events.iter().cloned().partition(|event| queued.contains(&event.id()));
        if cluster.queue_all(others).await? && waiting.is_empty() {
            store.delete_record_version(OUTBOX, outbox_id(&outbox), 1).await?;
        } else {
            remaining.extend(outbox.events.into_iter().map(|event| event.id));
        }
    }
    Ok(remaining)
}

/// Deletes old events, except those that an outbox would queue again.
async fn trim_logs(cluster: &Cluster, needed: &BTreeSet<String>) -> Result<(), CodedError> {
    let events = cluster.list::<Event>().await?.into_iter().map(|stored| stored.value).collect();
    for event in expired(events, now_ms()).iter().filter(|event| !needed.contains(&event.id)) {
        cluster.delete::<Event>(&event.id(), Expect::Any).await?;
    }
    Ok(())
}

fn expired(mut events: Vec<Event>, now_ms: i64) -> Vec<Event> {
    // Withheld events come last, so that they never displace events that the owner can see.
    events
        .sort_by_cached_key(|event| (event.monitor.clone(), event.withheld, Reverse(event.at_ms)));
    let numbered =
        events.chunk_by(|a, b| a.monitor == b.monitor).flat_map(|log| log.iter().enumerate());
    let old = numbered.filter(|(number, event)| {
        let is_retained = *number < LOG_LENGTH && !event.withheld;
        now_ms - event.at_ms > LOG_MS[usize::from(is_retained)]
    });
    old.map(|(_, event)| event.clone()).collect()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn each_log_keeps_its_newest_events_and_all_recent_ones() {
        let event =
            |monitor: &str, at_ms| Event { monitor: monitor.into(), at_ms, ..Event::default() };
        let mut all: Vec<_> = (0..102).map(|at_ms| event("busy", at_ms)).collect();
        all.push(event("quiet", 0));
        assert_eq!(expired(all.clone(), LOG_MS[0]), []);
        assert_eq!(expired(all.clone(), 2 * LOG_MS[0]), [event("busy", 1), event("busy", 0)]);
        assert_eq!(expired(all, 2 * LOG_MS[1]).len(), 103);
    }
}
