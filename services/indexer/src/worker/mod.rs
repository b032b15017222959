//! The worker for one shard. It takes over the shard, and then reads, builds and publishes until it
//! is stopped or fenced.
//!
//! | if the process crashes just after | result |
//! |---|---|
//! | quarantining a record | the record is quarantined again under the same name |
//! | uploading a segment | the segment is orphaned, and the collector removes it |
//! | publishing | the next owner continues from the published position |
//!
//! No record is ever skipped or applied twice, because the position and the data are committed in
//! the same conditional PUT.

mod announce;
mod lost_texts;
mod prepare_reader;
mod seed;
mod segment_repair;
mod slow_store_calls;
mod stall_detector;
mod store_check;

use crate::{
    IndexerConfig, IndexerDeps, IndexerError,
    batch_collector::BatchCollector,
    build::{self, BuildPlan},
    compaction::{self, Merged, Scratch},
    fold::{self, Folded, Poison},
    grace_period::grace_ends,
    rebuild::{self, Opened},
    stale_writes::StaleWriteDetector,
    status::{HintWriter, Lag, LagClock, report},
    stream_completeness::StreamCompleteness,
    trace::{BatchTrace, RecentCauses},
};
use ax_changes::LogError;
use ax_cluster::{GenerationWatch, Published, RebuildRequest, Table};
use ax_common::Backoff;
use ax_model::{
    Epoch, Offset, RebuildNumber, SEGMENT_FORMAT, ShardId, Sharding, Tokenizer, now_ms,
};
use ax_store::{Link, Quarantined, ShardStore};
use lost_texts::LostTexts;
use parking_lot::Mutex;
use prepare_reader::PostponedRebuild;
use seed::Seeding;
use segment_repair::DamagedSegments;
use std::{sync::Arc, time::Duration};
use store_check::Verified;
use tokio_util::sync::CancellationToken;
use tracing::Instrument;

/// The initial and maximum delay before a failed worker restarts.
const BACKOFF: (Duration, Duration) = (Duration::from_millis(200), Duration::from_secs(10));

/// The reason why a worker exited.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum End {
    /// The worker was cancelled.
    Stopped,
    /// Another writer has taken over the shard.
    Fenced,
}

/// The worker for one assignment of a shard.
pub(crate) struct Worker {
    /// The dependencies, with the cluster handle scoped to this generation.
    pub deps: IndexerDeps,
    pub sharding: Sharding,
    pub generations: GenerationWatch,
    pub config: IndexerConfig,
    pub indexer: String,
    pub shard: ShardId,
    pub epoch: Epoch,
    pub rebuild_requests: Table<RebuildRequest>,
    pub lag: LagClock,
    pub causes: RecentCauses,
    pub hints: HintWriter,
    pub takeovers: StaleWriteDetector,
    pub completeness: StreamCompleteness,
    /// The last publish notification, for use when the store is unavailable.
    pub last_hint: Mutex<Option<Published>>,
    pub put_off: Mutex<Option<PostponedRebuild>>,
    /// Why an import cannot finish, or empty if there is no such problem.
    pub import_warning: Mutex<String>,
    /// The last requested rebuild at the time when the shard first reported an incomplete stream.
    /// Only a later request accepts that loss.
    pub request_before_loss: Mutex<Option<RebuildNumber>>,
    /// The rebuild that has reached its target, and the end of the stream at that time.
    pub caught_up_at: Mutex<Option<(RebuildNumber, Offset)>>,
    pub seeding: Seeding,
    pub verified: Verified,
    pub damaged: DamagedSegments,
    pub lost_texts: LostTexts,
}

impl Worker {
    /// Runs until stopped. Idles when fenced, and restarts with exponential backoff after any other
    /// error.
    pub async fn run(self, stop: CancellationToken) -> End {
        let store = self.deps.store.shard(self.sharding.generation, self.shard);
        let mut backoff = Backoff::new(BACKOFF.0, BACKOFF.1);
        let mut rebuild_requests = self.rebuild_requests.clone();
        loop {
            let started = tokio::time::Instant::now();
            match self.run_until_error(&store, &stop).await {
                Ok(()) => return End::Stopped,
                Err(error) if error.is_fenced() => {
                    self.report_fenced(&store, &error).await;
                    // The coordinator only assigns a higher epoch when it sees this worker's
                    // notification. Keep running, so that the notification is rewritten if it is
                    // lost.
                    stop.cancelled().await;
                    return End::Fenced;
                }
                Err(IndexerError::TextsLost(_)) => backoff.reset(), // already waited and reported
                Err(error) => self.report_blocked(&store, &error).await,
            }
            if started.elapsed() > BACKOFF.1 {
                backoff.reset(); // it ran for a while, so treat this as a new failure
            }
            tokio::select! {
                () = stop.cancelled() => return End::Stopped,
                () = rebuild_requests.changed() => {} // a rebuild request may resolve the failure
                () = tokio::time::sleep(backoff.delay(backoff.failures())) => { backoff.next_delay(); }
            }
        }
    }

    /// Returns the partition of the change stream that this worker reads.
    pub(crate) fn partition(&self) -> ShardId {
        self.sharding.partition_for_shard(self.shard)
    }

    /// Returns the lag at `position`. The time lag is zero for a generation that is not being
    /// served, because no users are waiting for it.
    pub(crate) fn lag_at(&self, position: Offset, end: Offset) -> Lag {
        let lag = self.lag.look(position, end, now_ms());
        if self.is_served() { lag } else { Lag { ms: 0, ..lag } }
    }

    /// Returns the generation's tokenizer. Fails if this release cannot write its segments.
    pub(crate) fn tokenizer(&self) -> Result<Tokenizer, IndexerError> {
        let schema = self.generations.now().schema(self.sharding.generation);
        let known = schema.tokenizer.parse().ok().filter(|_| schema.format == SEGMENT_FORMAT);
        known.ok_or(IndexerError::UnknownSchema(schema))
    }

    fn is_served(&self) -> bool {
        self.generations.now().served() == self.sharding
    }

    /// Takes over the shard, and runs until the first error or until stopped.
    async fn run_until_error(
        &self,
        store: &ShardStore,
        stop: &CancellationToken,
    ) -> Result<(), IndexerError> {
        let place = (self.sharding.generation, self.shard, self.epoch);
        let scratch = Scratch::fresh(
            &self.config.scratch,
            place,
            &self.config.merge,
            self.config.local_sources.clone(),
        )
        .await?;
        let outcome = tokio::select! {
            outcome = self.work(store, &scratch, stop) => outcome,
            never = self.detect_stalls() => match never {},
            error = self.watch_store(store) => Err(error),
            () = grace_ends(stop) => Ok(()),
        };
        scratch.remove().await;
        outcome
    }

    async fn work(
        &self,
        store: &ShardStore,
        scratch: &Scratch,
        stop: &CancellationToken,
    ) -> Result<(), IndexerError> {
        self.tokenizer()?; // fail before writing anything
        self.check_store_at_start(store).await?;
        let mut link = store.take_over(self.epoch, &self.indexer, now_ms()).await?;
        let (shard, epoch, version) = (self.shard, self.epoch, link.manifest.version);
        tracing::info!(%shard, %epoch, %version, position = %link.manifest.position(), "took over the shard");
        if let Some(source) = self.source(&link.manifest) {
            let seeded = stop.run_until_cancelled(self.seed((source, store), link, scratch)).await;
            let Some(seeded) = seeded else { return Ok(()) };
            link = seeded?;
            scratch.sweep(&link.manifest, None).await?;
        }
        let (prepared, reading) = self.prepare_reader(store, link).await?;
        link = prepared;
        let mut opened = reading.opened;
        let mut intake = BatchCollector::new(reading.reader, self.config.intake());
        self.announce_healthy(&link).await;
        // Files and commits are never merged with each other, so each kind has its own scheduler.
        let scheduler = || compaction::Scheduler::new(store.clone(), scratch, &self.config);
        let (mut compaction, mut history) = (scheduler(), scheduler());
        loop {
            if let Some(at) = intake.last_import_at() {
                compaction.extend_import(at);
            }
            compaction.start_due(&link.manifest.of_kind(false));
            history.start_due(&link.manifest.of_kind(true));
            let warning = compaction.import_warning(&link.manifest);
            self.set_import_warning(&link, warning).await;
            tokio::select! {
                () = stop.cancelled() => return Ok(()),
                () = self.decision_due(&link.manifest) => {
                    let (prepared, reading) = self.prepare_reader(store, link).await?;
                    (link, opened) = (prepared, reading.opened);
                    intake = BatchCollector::new(reading.reader, self.config.intake());
                    self.announce_healthy(&link).await;
                }
                ready = self.gather(&mut intake) => {
                    ready?;
                    opened.leader_epoch = intake.leader_epoch();
                    link = self.advance(store, link, &opened, &mut intake, scratch).await?;
                    link = self.activate_rebuild(store, link).await?;
                }
                merged = next_merged(&mut compaction, &mut history) => {
                    if let Some(merged) = merged? {
                        link = self.publish_merge(store, link, merged).await?;
                    }
                }
            }
            let inputs =
                compaction.inputs().into_iter().chain(history.inputs()).reduce(|a, b| &a | &b);
            scratch.sweep(&link.manifest, inputs.as_ref()).await?;
        }
    }

    /// Waits until a batch is complete and the served generation has had its head start.
    /// Cancel-safe.
    async fn gather(&self, intake: &mut BatchCollector) -> Result<(), LogError> {
        let mut generations = self.generations.clone();
        while !self.is_served() {
            tokio::select! {
                ready = intake.ready(self.config.head_start) => return ready,
                () = generations.changed() => {}
            }
        }
        intake.ready(Duration::ZERO).await
    }

    /// Applies batches: quarantines invalid records, and builds, uploads and publishes segments
    /// from the rest.
    async fn advance(
        &self,
        store: &ShardStore,
        link: Arc<Link>,
        opened: &Opened,
        intake: &mut BatchCollector,
        scratch: &Scratch,
    ) -> Result<Arc<Link>, IndexerError> {
        // A rebuild replaces complete segments, and copies their definitions, so it builds in full.
        let is_importing = intake.is_importing() && link.manifest.rebuild.is_none();
        let batches = intake.take();
        self.takeovers.check(&self.replicator(), &batches).await?;
        let folded = fold::fold(self.shard, self.sharding, link.manifest.reading_from(), &batches);
        drop(batches);
        let trace = BatchTrace::begin(self.shard, &folded);
        let work =
            self.apply(store, link, opened, folded, is_importing, scratch).instrument(trace.span());
        let link = work.await?;
        trace.published(link.manifest.version);
        Ok(link)
    }

    async fn apply(
        &self,
        store: &ShardStore,
        link: Arc<Link>,
        opened: &Opened,
        mut folded: Folded,
        is_importing: bool,
        scratch: &Scratch,
    ) -> Result<Arc<Link>, IndexerError> {
        let started = tokio::time::Instant::now();
        self.quarantine(store, &opened.log_id, std::mem::take(&mut folded.poison)).await?;
        let ops = std::mem::take(&mut folded.ops);
        let is_worth_looking = self.config.symbols && build::is_worth_looking(&ops, is_importing);
        let known = if is_worth_looking {
            scratch.open_local_segments(&link.manifest).await?
        } else {
            Vec::new()
        };
        let analysers = self.config.analysers.borrow().clone();
        let plan = BuildPlan {
            shard: self.shard,
            generation: self.sharding.generation,
            epoch: self.epoch,
            range: folded.range,
            tokenizer: self.tokenizer()?,
            symbols: self.config.symbols,
            symbols_within: self.config.symbols_within,
            analysers: analysers.map(|it| (it, self.config.analysers_within)),
            folder: scratch.folder().to_owned(),
            known,
            is_urgent: self.is_served(),
            is_importing,
            has_history: link.manifest.growing().iter().any(|entry| entry.is_history),
        };
        let max_text = self.config.max_segment_text_bytes;
        let building = tracing::info_span!("build", ops = ops.len());
        let built =
            build::build(&self.deps.store, &plan, ops, max_text).instrument(building).await?;
        self.wait_for_lost_texts(&built.lost_texts).await?;
        // Quarantine and upload before publishing. The manifest moves the position past these
        // records, so they are not read again after a crash.
        self.quarantine(store, &opened.log_id, built.poison).await?;
        let built = built.segments;
        let mut entries = Vec::with_capacity(built.len());
        for segment in &built {
            let upload = store.put_segment(&segment.path, &segment.entry);
            entries.push(self.wait_for_store(&link, upload).await?);
        }
        let is_replay = link.manifest.rebuild.is_some() || !self.is_served();
        let mut next = link.next(now_ms());
        rebuild::add(&mut next, opened, &folded, entries.into_iter());
        let publishing = tracing::info_span!("publish", version = %next.version);
        let publishing = store.publish(&link, next).instrument(publishing);
        let link = self.wait_for_store(&link, publishing).await?;
        self.lag.applied(folded.appended_at_ms);
        if link.manifest.rebuild.is_none() {
            self.causes.add(&folded.causes, &link.manifest);
        }
        report::count(&link.manifest, folded.num_records, built.len(), now_ms());
        // Rebuilds and new generations replay old changes, whose age is not indexing latency.
        if !is_replay {
            report::count_freshness(folded.emitted_at_ms, now_ms());
        }
        metrics::histogram!("ax_indexer_publish_seconds").record(started.elapsed());
        tracing::debug!(
            shard = %self.shard, version = %link.manifest.version, records = folded.num_records,
            "published"
        );
        self.announce(&link, String::new()).await;
        Ok(link)
    }

    async fn publish_merge(
        &self,
        store: &ShardStore,
        link: Arc<Link>,
        merged: Merged,
    ) -> Result<Arc<Link>, IndexerError> {
        let mut next = link.next(now_ms());
        if !compaction::put_in_place(&mut next, &merged) {
            return Ok(link);
        }
        let ends_import = link.manifest.is_import_step() && !next.is_import_step();
        let mut link = store.publish(&link, next).await?;
        if ends_import {
            // All earlier manifests are collected soon. Publish a second copy, so that a repair has
            // something to continue from if the newest manifest is damaged.
            link = store.publish(&link, link.next(now_ms())).await?;
        }
        self.announce_healthy(&link).await;
        Ok(link)
    }

    /// Quarantines records under their offsets, so that they can be listed and replayed.
    async fn quarantine(
        &self,
        store: &ShardStore,
        log_id: &str,
        poison: Vec<Poison>,
    ) -> Result<(), IndexerError> {
        for Poison { record, code, reason } in poison {
            tracing::warn!(shard = %self.shard, offset = %record.offset, %code, %reason, "quarantining a change");
            metrics::counter!("ax_indexer_quarantined_total", "code" => code.as_str()).increment(1);
            let quarantined = Quarantined {
                shard: self.shard,
                offset: record.offset,
                log_id: log_id.to_owned(),
                code: code.to_string(),
                reason,
                key: record.key,
                value: record.value.unwrap_or_default(),
                at_ms: now_ms(),
            };
            store.quarantine(&quarantined).await?;
        }
        Ok(())
    }
}

/// Waits for either scheduler. Cancel-safe.
async fn next_merged(
    files: &mut compaction::Scheduler,
    history: &mut compaction::Scheduler,
) -> Result<Option<Merged>, IndexerError> {
    tokio::select! {
        biased;
        merged = files.next() => merged,
        merged = history.next() => merged,
    }
}
