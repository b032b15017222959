//! Prepares a worker to read the stream: starts or activates a rebuild if necessary, moves to a new
//! position if the stream lost records, and opens the reader.
//!
//! | if the process crashes | the next owner |
//! |---|---|
//! | after starting a rebuild | continues the rebuild recorded in the manifest, and does not act on its request again |
//! | during a rebuild | continues from the position in the last manifest |
//! | after an activation or a resumption | needs no special handling |

use super::Worker;
use crate::{
    IndexerError,
    rebuild::{self, Decision, Opened},
    stream_completeness::Needed,
};
use ax_changes::{LogError, LogReader};
use ax_cluster::{replication::Replicator, shard_key};
use ax_model::{Manifest, Offset, RebuildNumber, now_ms};
use ax_store::{Link, RebuildStart, ShardStore};
use std::{sync::Arc, time::Duration};
use tokio::time::Instant;

/// Interval between checks of a postponed rebuild. Each check reopens the reader.
const LOOK_AGAIN_AFTER: Duration = Duration::from_secs(30);
/// Idle time after which a rebuild checks where the stream ends.
const IDLE_REBUILD: Duration = Duration::from_secs(5);

/// A reader at the manifest's position, with details of its stream.
pub(crate) struct PositionedReader {
    pub reader: Box<dyn LogReader>,
    pub opened: Opened,
}

/// A requested rebuild that is postponed while the shard continues indexing.
pub(crate) struct PostponedRebuild {
    /// The time of the next check.
    until: Instant,
    /// The reason, for `ax status`.
    pub warning: String,
}

impl PostponedRebuild {
    fn new(why_not: &str) -> Self {
        let warning = format!(
            "the requested rebuild is postponed because it would lose data that exists only in \
             the index: {why_not}. If a repository can no longer be read, remove it"
        );
        Self { until: Instant::now() + LOOK_AGAIN_AFTER, warning }
    }
}

impl Worker {
    /// Performs the steps that [`rebuild::decide`] returns, until the shard is ready to read.
    pub(crate) async fn prepare_reader(
        &self,
        store: &ShardStore,
        mut link: Arc<Link>,
    ) -> Result<(Arc<Link>, PositionedReader), IndexerError> {
        // A new rebuild reads from the start, so it needs no check for expired deletions.
        let mut just_begun = false;
        *self.put_off.lock() = None;
        loop {
            let reading = self.open(&link.manifest, just_begun).await;
            let resumed = reading.as_ref().map(|_| ());
            let is_put_off = self.put_off.lock().is_some();
            let wanted = if is_put_off { RebuildNumber(0) } else { self.requested_rebuild() };
            // Only an operator may accept that a rebuild loses data that is missing from the
            // stream.
            let is_repair = self.reason_of_request(wanted).is_some();
            let before_loss = self.request_before_loss.lock().filter(|_| !is_repair);
            match rebuild::decide(&link.manifest, wanted, before_loss, resumed) {
                Decision::Begin { number, reason } => {
                    let log_id = self.deps.log.log_id().await?;
                    let repair = self.reason_of_request(number);
                    if repair.is_some()
                        && let Some(why_not) = self.why_not((&log_id, Needed::WhatWasEmitted)).await
                    {
                        return Err(IndexerError::RepairWaits(why_not));
                    }
                    let reason = repair.unwrap_or(reason);
                    link = self.begin(store, &link, &log_id, number, reason).await?;
                    just_begun = true;
                }
                Decision::BeginRefilled { number, log_id, needed } => {
                    let reason = self.check_refilled(reading.err(), (&log_id, needed)).await?;
                    link = self.begin(store, &link, &log_id, number, reason).await?;
                    just_begun = true;
                }
                Decision::BeginRequested { number } => {
                    let log_id = self.deps.log.log_id().await?;
                    if let Some(why_not) = self.why_not((&log_id, Needed::LostRecords)).await {
                        tracing::warn!(shard = %self.shard, %number, why_not, "postponing a requested rebuild");
                        *self.put_off.lock() = Some(PostponedRebuild::new(&why_not));
                        continue;
                    }
                    let reason = self.reason_of_request(number);
                    let reason = reason.unwrap_or_else(|| rebuild::REQUESTED.to_owned());
                    link = self.begin(store, &link, &log_id, number, reason).await?;
                    just_begun = true;
                }
                Decision::Activate => {
                    let activated = self.activate_rebuild(store, link.clone()).await?;
                    if activated.manifest.version == link.manifest.version {
                        return Ok((link, reading?)); // the rebuild has more to read
                    }
                    link = activated;
                }
                Decision::Resume { at } => link = self.resume(store, &link, at).await?,
                Decision::Read => {
                    let reading = reading?;
                    *self.request_before_loss.lock() = None;
                    return Ok((self.keep_epoch(store, link, &reading.opened).await?, reading));
                }
            }
        }
    }

    /// Activates the rebuild if it is complete. The rebuild must first read everything that was in
    /// the stream when it reached its target. If a key changed during the rebuild, log compaction
    /// may have left only its last record, which can lie beyond the target.
    pub(crate) async fn activate_rebuild(
        &self,
        store: &ShardStore,
        link: Arc<Link>,
    ) -> Result<Arc<Link>, IndexerError> {
        let Some(next) = link.activate_rebuild(now_ms()) else { return Ok(link) };
        let number = next.rebuilt;
        let known = self.caught_up_at.lock().filter(|(of, _)| *of == number);
        let end = self.deps.log.bounds(self.partition()).await?.end;
        // The stream may have been truncated since its end was recorded.
        let until = known.map_or(end, |(_, until)| until.min(end));
        *self.caught_up_at.lock() = Some((number, until));
        if link.manifest.reading_from() < until {
            return Ok(link);
        }
        let link = store.publish(&link, next).await?;
        let (shard, number) = (self.shard, link.manifest.rebuilt);
        let position = link.manifest.position();
        tracing::info!(%shard, %number, %position, "rebuild complete; serving the rebuilt shard");
        metrics::counter!("ax_indexer_rebuilds_total", "step" => "done").increment(1);
        self.announce(&link, String::new()).await;
        Ok(link)
    }

    /// Resumes at `at` after the stream lost records. Ingest detects the loss independently, and
    /// re-emits the records.
    async fn resume(
        &self,
        store: &ShardStore,
        link: &Link,
        at: Offset,
    ) -> Result<Arc<Link>, IndexerError> {
        let (shard, from) = (self.shard, link.manifest.position());
        tracing::warn!(%shard, %from, %at, "the change stream lost records; resuming at a new position");
        let link = store.publish(link, link.resume(at, now_ms())).await?;
        metrics::counter!("ax_indexer_resumptions_total").increment(1);
        Ok(link)
    }

    /// Adds the leader epoch to a manifest from the first release, which did not record it. Without
    /// the epoch, a stream that was truncated and then grew again would go undetected.
    async fn keep_epoch(
        &self,
        store: &ShardStore,
        link: Arc<Link>,
        opened: &Opened,
    ) -> Result<Arc<Link>, IndexerError> {
        let (manifest, epoch) = (&link.manifest, opened.leader_epoch);
        if epoch.is_none()
            || manifest.reading_epoch().is_some()
            || manifest.reading_from() == Offset(0)
        {
            return Ok(link);
        }
        let mut next = link.next(now_ms());
        match &mut next.rebuild {
            Some(rebuild) => rebuild.leader_epoch = epoch,
            None => next.leader_epoch = epoch,
        }
        Ok(store.publish(&link, next).await?)
    }

    /// Waits until [`Self::prepare_reader`] needs to run again. Cancel-safe.
    pub(crate) async fn decision_due(&self, manifest: &Manifest) {
        tokio::select! {
            () = self.rebuild_requested(manifest) => {}
            () = self.read_to_the_end(manifest), if manifest.rebuild.is_some() => {}
        }
    }

    /// Waits until there is nothing left to read. A rebuild in this state is waiting for records
    /// that the stream has lost, because its reader only detects losses before its own position.
    async fn read_to_the_end(&self, manifest: &Manifest) {
        loop {
            tokio::time::sleep(IDLE_REBUILD).await;
            let bounds = self.deps.log.bounds(self.partition()).await;
            if bounds.is_ok_and(|bounds| bounds.end <= manifest.reading_from()) {
                return;
            }
        }
    }

    /// Waits until a rebuild is requested that `manifest` does not record yet, or a postponed
    /// rebuild is due for another check. Cancel-safe.
    async fn rebuild_requested(&self, manifest: &Manifest) {
        let mut requests = self.rebuild_requests.clone();
        while self.requested_rebuild() <= manifest.last_rebuild() {
            requests.changed().await;
        }
        let until = self.put_off.lock().as_ref().map(|put_off| put_off.until);
        if let Some(until) = until {
            tokio::time::sleep_until(until).await;
        }
    }

    /// Returns the number of the last requested rebuild, or zero if there is none.
    fn requested_rebuild(&self) -> RebuildNumber {
        let requests = self.rebuild_requests.rows();
        let request = requests.get(&shard_key(self.shard.0));
        RebuildNumber(request.map_or(0, |request| request.number))
    }

    /// Returns the damage that triggered rebuild `number`, or `None` if an operator requested it.
    fn reason_of_request(&self, number: RebuildNumber) -> Option<String> {
        let requests = self.rebuild_requests.rows();
        let request = requests.get(&shard_key(self.shard.0)).filter(|it| it.number == number.0)?;
        Some(request.reason.clone()).filter(|reason| !reason.is_empty())
    }

    /// Returns a handle to the records that are replicated between the coordination store and the
    /// object store.
    pub(crate) fn replicator(&self) -> Replicator {
        Replicator::new(self.deps.cluster.clone(), self.deps.store.clone())
    }

    /// Fails until a stream that was recreated or lost records is complete again. Returns the
    /// reason for the rebuild.
    async fn check_refilled(
        &self,
        cause: Option<LogError>,
        stream: (&str, Needed),
    ) -> Result<String, IndexerError> {
        let Some(cause) = cause else { return Ok(String::new()) };
        match self.why_not(stream).await {
            Some(why_not) => {
                let open = self.requested_rebuild();
                self.request_before_loss.lock().get_or_insert(open);
                Err(IndexerError::Refilling { cause, why_not })
            }
            None => Ok(format!("{}: {cause}", cause.code())),
        }
    }

    /// Returns the reason why the shard cannot be rebuilt from the stream yet, or `None` if it can.
    async fn why_not(&self, stream: (&str, Needed)) -> Option<String> {
        self.completeness
            .why_not(&self.replicator(), &*self.deps.log, self.partition(), stream)
            .await
    }

    /// Starts a rebuild from the stream `log_id`. Fails if the stream has been recreated since.
    async fn begin(
        &self,
        store: &ShardStore,
        link: &Link,
        log_id: &str,
        number: RebuildNumber,
        reason: String,
    ) -> Result<Arc<Link>, IndexerError> {
        let log = &self.deps.log;
        // Read the clock before the bounds, so that the stream was complete as of `at_ms`.
        let at_ms = now_ms();
        let bounds = log.bounds(self.partition()).await?;
        let (log_id, found) = (log_id.to_owned(), log.log_id().await?);
        if found != log_id {
            let position = link.manifest.reading_from();
            return Err(LogError::Recreated { expected: log_id, found, position }.into());
        }
        let (from, target) = (bounds.start, bounds.end);
        let reason = self.damaged.add_to_reason(&link.manifest, reason);
        tracing::warn!(
            shard = %self.shard, %number, %from, %target, reason,
            "starting a rebuild; the served index is not updated until it completes"
        );
        let start = RebuildStart { number, log_id, from, target, reason };
        let link = store.publish(link, link.begin_rebuild(start, at_ms)).await?;
        metrics::counter!("ax_indexer_rebuilds_total", "step" => "begun").increment(1);
        self.announce(&link, String::new()).await;
        Ok(link)
    }

    /// Opens a reader at the manifest's position. Also fails with [`LogError::Forgotten`] if the
    /// position is merely old enough that deletions may have expired.
    async fn open(
        &self,
        manifest: &Manifest,
        just_begun: bool,
    ) -> Result<PositionedReader, LogError> {
        let log = &self.deps.log;
        let at_ms = now_ms();
        let (log_id, complete_at_ms) = match &manifest.rebuild {
            Some(rebuild) => (&rebuild.log_id, rebuild.complete_at_ms),
            None => (&manifest.log_id, manifest.complete_at_ms),
        };
        let is_first = log_id.is_empty();
        let log_id = if is_first { log.log_id().await? } else { log_id.clone() };
        let mut from = manifest.reading_from();
        if is_first {
            // The shard has never read anything, so start at the oldest retained record, whatever
            // its offset.
            from = from.max(log.bounds(self.partition()).await?.start);
        }
        let epoch = manifest.reading_epoch();
        self.check_not_truncated(&log_id, from, epoch).await?;
        let reader = log.read(self.partition(), from, &log_id).await?;
        if epoch.is_some() && reader.leader_epoch() != epoch {
            // The reader only detects losses after it was opened, so check for one since the first
            // check.
            self.check_not_truncated(&log_id, from, epoch).await?;
        }
        if let Some(rebuild) = &manifest.rebuild {
            let (partition, position) = (self.partition(), rebuild.target);
            let end = log.bounds(partition).await?.end;
            if end < position {
                return Err(LogError::Truncated { partition, position, end });
            }
        }
        if !is_first && !just_begun {
            log.check_complete(self.partition(), from, complete_at_ms).await?;
        }
        self.takeovers.reset();
        let leader_epoch = reader.leader_epoch();
        Ok(PositionedReader { reader, opened: Opened { log_id, at_ms, leader_epoch } })
    }

    /// Checks that the stream `log_id` still has the records that preceded `position` in the given
    /// leader epoch.
    async fn check_not_truncated(
        &self,
        log_id: &str,
        position: Offset,
        epoch: Option<u32>,
    ) -> Result<(), LogError> {
        let (log, Some(epoch)) = (&self.deps.log, epoch) else { return Ok(()) };
        match log.check_not_truncated(self.partition(), position, epoch).await {
            // A recreated stream has different leader epochs, which looks like truncation.
            Err(lost @ LogError::Truncated { .. }) => Err(match log.log_id().await? {
                found if found == log_id => lost,
                found => LogError::Recreated { expected: log_id.to_owned(), found, position },
            }),
            checked => checked,
        }
    }
}
