//! What a worker does before it reads: it begins or activates a rebuild if need be, resumes elsewhere where the stream
//! lost records, and opens its reader.
//!
//! | the process dies | then the next owner |
//! |---|---|
//! | after a rebuild began | goes on with it, since the manifest names it; the request for it is not followed again |
//! | during a rebuild | reads on from the position in the last manifest |
//! | after the activation, or after positions went on elsewhere | finds a shard like any other |

use crate::{
    IndexerError,
    rebuild::{self, Decision, Opened},
    stream_completeness::Needed,
    worker::Worker,
};
use ax_changes::{LogError, LogReader};
use ax_cluster::{replication::Replicator, shard_key};
use ax_model::{Manifest, Offset, RebuildNumber, now_ms};
use ax_store::{Link, RebuildStart, ShardStore};
use std::{sync::Arc, time::Duration};
use tokio::time::Instant;

/// Time between two looks at a rebuild that was put off. Each opens the reader anew.
const LOOK_AGAIN_AFTER: Duration = Duration::from_secs(30);
/// A rebuild that reads nothing for so long asks where the stream ends.
const IDLE_REBUILD: Duration = Duration::from_secs(5);

/// A reader at the position that the manifest names, and the stream that it reads.
pub(crate) struct PositionedReader {
    pub reader: Box<dyn LogReader>,
    pub opened: Opened,
}

/// A requested rebuild that has to wait, while the shard reads on.
pub(crate) struct PutOff {
    /// When to look again.
    until: Instant,
    /// Why, for `ax status`.
    pub warning: String,
}

impl PutOff {
    fn new(why_not: &str) -> Self {
        let warning = format!(
            "the rebuild that was asked for would lose what only the index still has, and waits: {why_not}. \
             Remove a repository that cannot be read any more"
        );
        Self { until: Instant::now() + LOOK_AGAIN_AFTER, warning }
    }
}

impl Worker {
    /// Takes the steps that [`rebuild::decide`] names, until it says to read.
    pub(crate) async fn prepare_reader(
        &self,
        store: &ShardStore,
        mut link: Arc<Link>,
    ) -> Result<(Arc<Link>, PositionedReader), IndexerError> {
        // A rebuild that has just begun needs no check for forgotten deletions: it reads from the start.
        let mut just_begun = false;
        *self.put_off.lock() = None;
        loop {
            let reading = self.open(&link.manifest, just_begun).await;
            let resumed = reading.as_ref().map(|_| ());
            let is_put_off = self.put_off.lock().is_some();
            let wanted = if is_put_off { RebuildNumber(0) } else { self.requested_rebuild() };
            // Only an operator can accept that a rebuild loses what the stream lacks.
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
                    if let Some(why_not) = self.why_not((&log_id, Needed::WhatWasLost)).await {
                        tracing::warn!(shard = %self.shard, %number, why_not, "a requested rebuild waits");
                        *self.put_off.lock() = Some(PutOff::new(&why_not));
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
                        return Ok((link, reading?)); // the rebuild has some more to read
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

    /// Serves what was rebuilt, if it is complete. The rebuild first reads everything that the stream held when it
    /// reached its target: of a key that changed during the rebuild, compaction may have left only the last record, and
    /// that may stand beyond the target.
    pub(crate) async fn activate_rebuild(
        &self,
        store: &ShardStore,
        link: Arc<Link>,
    ) -> Result<Arc<Link>, IndexerError> {
        let Some(next) = link.activate_rebuild(now_ms()) else { return Ok(link) };
        let number = next.rebuilt;
        let known = self.caught_up_at.lock().filter(|(of, _)| *of == number);
        let end = self.deps.log.bounds(self.partition()).await?.end;
        let until = known.map_or(end, |(_, until)| until.min(end)); // the stream may have lost its end since
        *self.caught_up_at.lock() = Some((number, until));
        if link.manifest.reading_from() < until {
            return Ok(link);
        }
        let link = store.publish(&link, next).await?;
        let (shard, number) = (self.shard, link.manifest.rebuilt);
        let position = link.manifest.position();
        tracing::info!(%shard, %number, %position, "rebuilt: served from now on");
        metrics::counter!("ax_indexer_rebuilds_total", "step" => "done").increment(1);
        self.announce(&link, String::new()).await;
        Ok(link)
    }

    /// Reads on at `at`, since the stream lost records. Ingest notices the loss by itself, and emits them again.
    async fn resume(
        &self,
        store: &ShardStore,
        link: &Link,
        at: Offset,
    ) -> Result<Arc<Link>, IndexerError> {
        let (shard, from) = (self.shard, link.manifest.position());
        tracing::warn!(%shard, %from, %at, "the change stream lost records; positions go on elsewhere");
        let link = store.publish(link, link.resume(at, now_ms())).await?;
        metrics::counter!("ax_indexer_resumptions_total").increment(1);
        Ok(link)
    }

    /// Adds the leader epoch of its position to a manifest of the first release (9d89c25), which has none. Without it,
    /// a stream that lost its end and grew again would not be recognised.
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

    /// Returns once [`Self::prepare_reader`] has to decide again. Cancel-safe.
    pub(crate) async fn decision_due(&self, manifest: &Manifest) {
        tokio::select! {
            () = self.rebuild_requested(manifest) => {}
            () = self.read_to_the_end(manifest), if manifest.rebuild.is_some() => {}
        }
    }

    /// Returns once nothing is left to read. A rebuild then waits for records that the stream has lost: its reader notices
    /// only losses before its own position.
    async fn read_to_the_end(&self, manifest: &Manifest) {
        loop {
            tokio::time::sleep(IDLE_REBUILD).await;
            let bounds = self.deps.log.bounds(self.partition()).await;
            if bounds.is_ok_and(|bounds| bounds.end <= manifest.reading_from()) {
                return;
            }
        }
    }

    /// Returns once an operator requests a rebuild that `manifest` does not name yet, or it is time to look again at one
    /// that was put off. Cancel-safe.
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

    /// The number of the rebuild that an operator requested last; zero when there is none.
    fn requested_rebuild(&self) -> RebuildNumber {
        let requests = self.rebuild_requests.rows();
        let request = requests.get(&shard_key(self.shard.0));
        RebuildNumber(request.map_or(0, |request| request.number))
    }

    /// The damage because of which the rebuild `number` was requested. `None` for an operator's request.
    fn reason_of_request(&self, number: RebuildNumber) -> Option<String> {
        let requests = self.rebuild_requests.rows();
        let request = requests.get(&shard_key(self.shard.0)).filter(|it| it.number == number.0)?;
        Some(request.reason.clone()).filter(|reason| !reason.is_empty())
    }

    /// Access to the records that coordination and the object store both hold.
    pub(crate) fn replicator(&self) -> Replicator {
        Replicator::new(self.deps.cluster.clone(), self.deps.store.clone())
    }

    /// Fails until a stream that was created again, or lost records, holds everything again. Returns the reason of the
    /// rebuild.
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

    /// Why the shard cannot be rebuilt from a stream yet; `None` when it can.
    async fn why_not(&self, stream: (&str, Needed)) -> Option<String> {
        self.completeness
            .why_not(&self.replicator(), &*self.deps.log, self.partition(), stream)
            .await
    }

    /// Begins a rebuild from the stream `log_id`; fails if the stream is another one by now.
    async fn begin(
        &self,
        store: &ShardStore,
        link: &Link,
        log_id: &str,
        number: RebuildNumber,
        reason: String,
    ) -> Result<Arc<Link>, IndexerError> {
        let log = &self.deps.log;
        let at_ms = now_ms(); // before the bounds: at this moment the stream held what lies between them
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
            "rebuilding; what is served stands still until that is done"
        );
        let start = RebuildStart { number, log_id, from, target, reason };
        let link = store.publish(link, link.begin_rebuild(start, at_ms)).await?;
        metrics::counter!("ax_indexer_rebuilds_total", "step" => "begun").increment(1);
        self.announce(&link, String::new()).await;
        Ok(link)
    }

    /// Opens a reader at the position that the manifest names. Fails with [`LogError::Forgotten`] also when only the
    /// age of the position tells that deletions may be forgotten.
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
            // Nothing was ever read: the first record to read is the oldest one kept, whatever its offset.
            from = from.max(log.bounds(self.partition()).await?.start);
        }
        if !is_first && ax_planted::bug("resume-at-end") {
            from = log.bounds(self.partition()).await?.end;
        }
        let epoch = manifest.reading_epoch();
        self.check_kept(&log_id, from, epoch).await?;
        let reader = log.read(self.partition(), from, &log_id).await?;
        if epoch.is_some()
            && reader.leader_epoch() != epoch
            && !ax_planted::bug("loss-while-opening")
        {
            // The reader notices only losses after it was opened, and there may have been one since the check.
            self.check_kept(&log_id, from, epoch).await?;
        }
        if let Some(rebuild) = &manifest.rebuild {
            let (partition, position) = (self.partition(), rebuild.target);
            let end = log.bounds(partition).await?.end;
            if end < position && !ax_planted::bug("target-lost") {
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

    /// Fails unless the stream `log_id` still holds what was before `position` in a leader epoch.
    async fn check_kept(
        &self,
        log_id: &str,
        position: Offset,
        epoch: Option<u32>,
    ) -> Result<(), LogError> {
        let (log, Some(epoch)) = (&self.deps.log, epoch) else { return Ok(()) };
        match log.check_kept(self.partition(), position, epoch).await {
            Err(LogError::Truncated { .. }) if ax_planted::bug("lost-end-unseen") => Ok(()),
            // The epochs of a stream that was created again are others, which looks like a loss.
            Err(lost @ LogError::Truncated { .. }) => Err(match log.log_id().await? {
                found if found == log_id => lost,
                found => LogError::Recreated { expected: log_id.to_owned(), found, position },
            }),
            checked => checked,
        }
    }
}
