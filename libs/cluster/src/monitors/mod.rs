//! The records of monitors and saved searches, and the path of an event.
//!
//! 1. Ingest writes the events of a push to an **outbox** object, and then to the **queue** in the
//!    coordination store. Only then does it save its checkpoint.
//! 2. A query node delivers each queued event, writes it to the monitor's **log**, and removes it
//!    from the queue.
//! 3. The coordinators delete an outbox once all of its events are in a log. They queue any event
//!    that is in neither place again, so events survive the loss of the coordination store.

mod upkeep;

pub use ax_proto::monitors::{
    Delivery, Event, Monitor, Owner, QueuedEvent, SavedSearch, Target, TargetKind,
};
pub use upkeep::{LOG_LENGTH, maintain};

use crate::{Cluster, Record, cluster::decode};
use ax_coordination::Expect;
use ax_model::{CodedError, ContentHash};
use ax_proto::monitors::Outbox;
use ax_store::{RecordId, Store};
use futures::{StreamExt, TryStreamExt, stream};
use prost::Message;

/// The kind of record under which the object store has the outboxes.
const OUTBOX: &str = "monitor-outbox";
const EVENTS_PER_OUTBOX: usize = 200;
const CONCURRENCY: usize = 16;

/// Derives an ID of 24 hex digits from its parts.
pub fn derive_id(parts: &[&str]) -> String {
    ContentHash::of(parts.join("\0").as_bytes()).to_string()[..24].to_owned()
}

/// Checks whether an event belongs to `monitor`, and not to a removed one with the same name.
pub fn is_event_of(monitor: &Monitor, event: &Event) -> bool {
    !monitor.removed && monitor.created_at_ms == event.monitor_created_at_ms
}

impl Cluster {
    /// Stores events durably and queues them. An event that is already queued or logged is ignored.
    pub async fn submit_events(&self, store: &Store, events: &[Event]) -> Result<(), CodedError> {
        for events in events.chunks(EVENTS_PER_OUTBOX) {
            let outbox = Outbox { events: events.to_vec() };
            store
                .create_record_version(OUTBOX, outbox_id(&outbox), 1, Some(&outbox.encode_to_vec()))
                .await?;
            if let Err(error) = self.queue_all(outbox.events).await {
                tracing::warn!(%error, "cannot queue monitor events; a coordinator will queue them");
            }
        }
        Ok(())
    }

    /// Returns a monitor's events, newest first, each with a flag that is true while it is queued.
    pub async fn monitor_events(
        &self,
        monitor: &Monitor,
    ) -> Result<Vec<(Event, bool)>, CodedError> {
        // An event moves from the queue to the log, so this order misses none.
        let queued = self
            .list_for::<QueuedEvent>(monitor)
            .await?
            .into_iter()
            .filter_map(|queued| queued.event);
        let logged = self.list_for::<Event>(monitor).await?.into_iter();
        let mut all: Vec<_> =
            logged.map(|event| (event, false)).chain(queued.map(|event| (event, true))).collect();
        let mut seen = std::collections::BTreeSet::new();
        all.retain(|(event, _)| is_event_of(monitor, event) && seen.insert(event.id.clone()));
        all.sort_by_key(|(event, _)| std::cmp::Reverse(event.at_ms));
        Ok(all)
    }

    async fn list_for<R: Record>(&self, monitor: &Monitor) -> Result<Vec<R>, crate::ClusterError> {
        let listing = self.store().list(&self.key::<R>(&format!("{}/", monitor.id))).await?;
        listing.entries.iter().map(|entry| decode(&entry.key, &entry.value)).collect()
    }

    /// Queues the events that are not logged. Returns true if all of them are logged.
    async fn queue_all(&self, events: Vec<Event>) -> Result<bool, CodedError> {
        let queued = stream::iter(events).map(|event| self.queue(event)).buffered(CONCURRENCY);
        Ok(queued.try_collect::<Vec<_>>().await?.into_iter().all(|is_logged| is_logged))
    }

    async fn queue(&self, event: Event) -> Result<bool, CodedError> {
        if self.get::<Event>(&event.id()).await?.is_some() {
            return Ok(true);
        }
        self.put(&QueuedEvent { event: Some(event) }, Expect::Absent, None).await?;
        Ok(false)
    }
}

fn outbox_id(outbox: &Outbox) -> RecordId {
    RecordId::of(&outbox.events.iter().map(|event| event.id.as_str()).collect::<String>())
}
