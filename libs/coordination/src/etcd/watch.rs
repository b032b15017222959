//! A watch that reconnects automatically.
//!
//! etcd sends all events of a revision in one message, because we do not enable fragmentation. If
//! the stream breaks, a new one therefore starts right after the last delivered event, provided
//! that etcd still has that event ([`history`]). If no event has been delivered yet, the caller
//! must list again, because the store that responds after the failure may have a different history.

use super::{EtcdStore, MAX_MESSAGE_BYTES, call, history, read};
use crate::{CoordinationError, Event, Revision, Watch};
use async_trait::async_trait;
use ax_common::Backoff;
use etcd_client::{Error, EventType, WatchOptions, WatchResponse, WatchStream};
use std::time::Duration;
use tokio::time::Instant;

/// Time limit for opening the first stream, before any event has been delivered.
const OPEN_WITHIN: Duration = Duration::from_secs(1);

/// How long to retry errors within that limit, for example if one of several endpoints is down. A
/// replacement store takes longer than this to elect a leader.
const TRY_WITHIN: Duration = Duration::from_millis(300);

pub(super) struct EtcdWatch {
    store: EtcdStore,
    prefix: String,
    /// The next revision to deliver.
    next: Revision,
    /// The last delivered event, which identifies the history.
    last: Option<Event>,
    since: Instant,
    stream: Option<WatchStream>,
    backoff: Backoff,
}

impl EtcdWatch {
    pub(super) fn new(store: &EtcdStore, prefix: &str, from: Revision) -> Self {
        Self {
            store: store.clone(),
            prefix: store.key(prefix),
            next: Revision(from.0.max(1)), // etcd treats zero as the current revision
            last: None,
            since: Instant::now(),
            stream: None,
            backoff: call::BACKOFF,
        }
    }

    /// Opens a stream. Returns `None` if etcd's history has diverged.
    async fn open(&self) -> Result<Option<WatchStream>, Error> {
        let continues = match &self.last {
            Some(last) => history::has(&self.store, last).await?,
            None => history::reaches(&self.store, Revision(self.next.0 - 1)).await?,
        };
        if !continues {
            return Ok(None);
        }
        let options = WatchOptions::new()
            .with_range(read::prefix_end(self.prefix.as_bytes()))
            .with_start_revision(i64::try_from(self.next.0).unwrap_or(i64::MAX));
        let mut client =
            self.store.client.watch_client().max_decoding_message_size(MAX_MESSAGE_BYTES);
        let open = client.watch(self.prefix.as_str(), Some(options));
        let timed_out = |_| Error::WatchError("timed out opening the stream".to_owned());
        let stream = tokio::time::timeout(self.store.request_timeout, open).await;
        let stream = stream.map_err(timed_out)??;
        // The requests above may have blocked for long enough that the store was replaced.
        let late = self.since.elapsed() > OPEN_WITHIN;
        Ok(Some(stream).filter(|_| self.last.is_some() || !late))
    }

    /// Receives the next message. Returns `None` if the watch cannot resume.
    async fn receive(&mut self) -> Result<Option<WatchResponse>, Error> {
        let stream = match &mut self.stream {
            Some(stream) => stream,
            None => match self.open().await? {
                Some(stream) => self.stream.insert(stream),
                None => return Ok(None),
            },
        };
        let ended = || Error::WatchError("the stream ended".to_owned());
        stream.message().await?.ok_or_else(ended).map(Some)
    }

    /// Extracts a message's events and advances the position. Control messages have no events.
    fn take(&mut self, message: &WatchResponse) -> Result<Vec<Event>, CoordinationError> {
        let events = self.events(message)?;
        if let Some(last) = events.last() {
            self.next = Revision(last.revision().0 + 1);
            self.last = Some(last.clone());
        }
        Ok(events)
    }

    fn events(&self, message: &WatchResponse) -> Result<Vec<Event>, CoordinationError> {
        let namespace = &self.store.namespace;
        let convert = |event: &etcd_client::Event| {
            let missing =
                || CoordinationError::Broken("received an event without a key".to_owned());
            let kv = event.kv().ok_or_else(missing)?;
            Ok(match event.event_type() {
                EventType::Put => Event::Put(read::entry(namespace, kv)?),
                EventType::Delete => Event::Deleted {
                    key: read::local_key(namespace, kv.key())?,
                    revision: read::revision(kv.mod_revision()),
                },
            })
        };
        message.events().iter().map(convert).collect()
    }

    fn compacted(&self, oldest: Revision) -> CoordinationError {
        CoordinationError::Compacted { asked: self.next, oldest }
    }

    /// Handles a message in which etcd cancels the watch.
    fn check_cancelled(&mut self, message: &WatchResponse) -> Result<(), CoordinationError> {
        if message.compact_revision() > 0 {
            self.stream = None;
            return Err(self.compacted(read::revision(message.compact_revision())));
        }
        if message.canceled() {
            tracing::debug!(reason = message.cancel_reason(), "etcd cancelled a watch");
            return self.broke();
        }
        Ok(())
    }

    /// Handles a stream that broke or failed to open.
    fn check_error(&mut self, error: Error) -> Result<(), CoordinationError> {
        if call::is_oversized(&error) {
            // One message can hold up to a thousand revisions. If it exceeds our size limit, report
            // a compaction so that the caller lists again, because listings are paginated.
            self.stream = None;
            return Err(self.compacted(Revision(self.next.0 + 1)));
        }
        if call::is_final(&error) {
            self.stream = None;
            return Err(call::into_error(error));
        }
        metrics::counter!("ax_coordination_watch_reconnects_total").increment(1);
        tracing::debug!(%error, next = self.next.0, "a watch stream failed");
        self.broke()
    }

    /// Drops the stream. Fails if there is no event to resume from.
    fn broke(&mut self) -> Result<(), CoordinationError> {
        let was_open = self.stream.take().is_some();
        let late = was_open || self.since.elapsed() > TRY_WITHIN;
        if self.last.is_none() && late { Err(self.interrupted()) } else { Ok(()) }
    }

    fn interrupted(&self) -> CoordinationError {
        CoordinationError::Interrupted { next: self.next }
    }
}

#[async_trait]
impl Watch for EtcdWatch {
    async fn next(&mut self) -> Result<Vec<Event>, CoordinationError> {
        loop {
            match self.receive().await {
                Ok(None) => return Err(self.interrupted()),
                Ok(Some(message)) => {
                    self.check_cancelled(&message)?;
                    let events = self.take(&message)?;
                    if !events.is_empty() {
                        self.backoff.reset();
                        return Ok(events);
                    }
                }
                Err(error) => self.check_error(error)?,
            }
            if self.stream.is_none() {
                tokio::time::sleep(self.backoff.next_delay()).await;
            }
        }
    }
}
