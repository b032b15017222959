//! One shard's worker: takes the shard over, then reads, builds and publishes until it is stopped or fenced.
//!
//! | the process dies right after | then |
//! |---|---|
//! | quarantining a record | it is quarantined again, under the same name |
//! | uploading a segment | the segment is an orphan, which the collector removes |
//! | publishing | the next owner reads on behind it |
//!
//! No record is ever skipped or applied twice, since the position moves in the same conditional PUT as the data.

use crate::{
    IndexerConfig, IndexerDeps, IndexerError,
    batch_collector::BatchCollector,
    build::{self, BuildPlan},
    compaction::{self, Merged, Scratch},
    fold::{self, Folded, Poison},
    grace_period::grace_ends,
    lost_texts::LostTexts,
    prepare_reader::PutOff,
    rebuild::{self, Opened},
    seed::Seeding,
    segment_repair::DamagedSegments,
    stale_writes::StaleWriteDetector,
    status::{HintWriter, Lag, LagClock, report},
    store_check::Verified,
    stream_completeness::StreamCompleteness,
    trace::{BatchTrace, RecentCauses},
};
use ax_changes::{Batch, LogError};
use ax_cluster::{GenerationWatch, Published, RebuildRequest, Table};
use ax_model::{
    Epoch, Offset, RebuildNumber, SEGMENT_FORMAT, ShardId, Sharding, Tokenizer, now_ms,
};
use ax_store::{Link, Quarantined, ShardStore};
use parking_lot::Mutex;
use std::{sync::Arc, time::Duration};
use tokio_util::sync::CancellationToken;
use tracing::Instrument;

/// The first and the longest wait before a worker that failed starts again.
const BACKOFF: (Duration, Duration) = (Duration::from_millis(200), Duration::from_secs(10));

/// How a worker ended.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum End {
    /// It was told to stop.
    Stopped,
    /// Another writer has taken the shard over.
    Fenced,
}

/// A shard's worker under one assignment.
pub(crate) struct Worker {
    /// With the records of its generation.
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
    /// The hint that was written last, for when the store does not answer.
    pub last_hint: Mutex<Option<Published>>,
    pub put_off: Mutex<Option<PutOff>>,
    /// The rebuild that was requested last when the shard first said that the stream lacks something. Only a later
    /// request answers that.
    pub request_before_loss: Mutex<Option<RebuildNumber>>,
    /// The rebuild that has reached its target, and where the stream ended then.
    pub caught_up_at: Mutex<Option<(RebuildNumber, Offset)>>,
    pub seeding: Seeding,
    pub verified: Verified,
    pub damaged: DamagedSegments,
    pub lost_texts: LostTexts,
}

impl Worker {
    /// Works until stopped. When fenced it idles; after any other failure it starts again, each time after a longer wait.
    pub async fn run(self, stop: CancellationToken) -> End {
        let store = self.deps.store.shard(self.sharding.generation, self.shard);
        let mut wait = BACKOFF.0;
        let mut rebuild_requests = self.rebuild_requests.clone();
        loop {
            let started = tokio::time::Instant::now();
            match self.run_until_error(&store, &stop).await {
                Ok(()) => return End::Stopped,
                Err(error) if error.is_fenced() => {
                    self.report_fenced(&store, &error).await;
                    // Only its hint makes the coordinator assign a greater epoch, so that must be written again if it
                    // is lost.
                    if !ax_planted::bug("fence-said-once") {
                        stop.cancelled().await;
                    }
                    return End::Fenced;
                }
                Err(IndexerError::TextsLost(_)) => wait = BACKOFF.0, // It has waited and reported already.
                Err(error) => self.report_blocked(&store, &error).await,
            }
            if started.elapsed() > BACKOFF.1 {
                wait = BACKOFF.0; // it worked for a while, so this is another failure
            }
            tokio::select! {
                () = stop.cancelled() => return End::Stopped,
                () = rebuild_requests.changed() => {} // one for this shard may end its failure
                () = tokio::time::sleep(wait) => wait = (wait * 2).min(BACKOFF.1),
            }
        }
    }

    /// The partition of the change stream that it reads.
    pub(crate) fn partition(&self) -> ShardId {
        self.sharding.partition_of(self.shard)
    }

    /// The lag at a position. Nobody waits for a generation that is not served, so that it is never late.
    pub(crate) fn lag_at(&self, position: Offset, end: Offset) -> Lag {
        let lag = self.lag.look(position, end, now_ms());
        if self.is_served() { lag } else { Lag { ms: 0, ..lag } }
    }

    /// The tokenizer of its generation. Fails unless this release can write the generation's segments.
    pub(crate) fn tokenizer(&self) -> Result<Tokenizer, IndexerError> {
        let schema = self.generations.now().schema(self.sharding.generation);
        let known = schema.tokenizer.parse().ok().filter(|_| schema.format == SEGMENT_FORMAT);
        known.ok_or(IndexerError::UnknownSchema(schema))
    }

    fn is_served(&self) -> bool {
        self.generations.now().served() == self.sharding
    }

    /// Takes the shard over and works until the first failure, or until stopped.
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
        self.tokenizer()?; // before anything is written
        self.check_store_at_start(store).await?;
        let mut link = store.take_over(self.epoch, &self.indexer, now_ms()).await?;
        let (shard, epoch, version) = (self.shard, self.epoch, link.manifest.version);
        tracing::info!(%shard, %epoch, %version, position = %link.manifest.position(), "took over");
        if let Some(source) = self.source(&link.manifest) {
            let seeded = stop.run_until_cancelled(self.seed((source, store), link, scratch)).await;
            let Some(seeded) = seeded else { return Ok(()) };
            link = seeded?;
            scratch.sweep(&link.manifest, false).await?;
        }
        let (prepared, reading) = self.prepare_reader(store, link).await?;
        link = prepared;
        let mut opened = reading.opened;
        let mut intake = BatchCollector::new(reading.reader, self.config.intake());
        self.announce_healthy(&link).await;
        let mut compaction = compaction::Scheduler::new(store.clone(), scratch, &self.config);
        loop {
            compaction.start_due(&link.manifest);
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
                    let batches = intake.take();
                    opened.leader_epoch = intake.leader_epoch();
                    link = self.advance(store, link, &opened, batches, scratch).await?;
                    link = self.activate_rebuild(store, link).await?;
                }
                merged = compaction.next() => {
                    if let Some(merged) = merged? {
                        link = self.publish_merge(store, link, merged).await?;
                    }
                }
            }
            scratch.sweep(&link.manifest, compaction.is_running()).await?;
        }
    }

    /// Returns once a batch is complete, and the generation that is served has had its head start. Cancel-safe.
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

    /// Applies batches: quarantines what cannot be applied, builds segments of the rest, uploads and publishes them.
    async fn advance(
        &self,
        store: &ShardStore,
        link: Arc<Link>,
        opened: &Opened,
        batches: Vec<Batch>,
        scratch: &Scratch,
    ) -> Result<Arc<Link>, IndexerError> {
        self.takeovers.check(&self.replicator(), &batches).await?;
        let folded = fold::fold(self.shard, self.sharding, link.manifest.reading_from(), &batches);
        drop(batches);
        let trace = BatchTrace::begin(self.shard, &folded);
        let work = self.apply(store, link, opened, folded, scratch).instrument(trace.span());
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
        scratch: &Scratch,
    ) -> Result<Arc<Link>, IndexerError> {
        let started = tokio::time::Instant::now();
        self.quarantine(store, &opened.log_id, std::mem::take(&mut folded.poison)).await?;
        let ops = std::mem::take(&mut folded.ops);
        let is_worth_looking = self.config.symbols && build::is_worth_looking(&ops);
        let known =
            if is_worth_looking { scratch.known_of(&link.manifest).await? } else { Vec::new() };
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
        };
        let max_text = self.config.max_segment_text_bytes;
        let building = tracing::info_span!("build", ops = ops.len());
        let built =
            build::build(&self.deps.store, &plan, ops, max_text).instrument(building).await?;
        self.wait_for_lost_texts(&built.lost_texts).await?;
        self.quarantine(store, &opened.log_id, built.poison).await?;
        let built = built.segments;
        let mut entries = Vec::with_capacity(built.len());
        for segment in &built {
            let upload = store.put_segment(&segment.path, &segment.entry);
            entries.push(match self.wait_for_store(&link, upload).await {
                Err(_) if ax_planted::bug("upload-ignored") => segment.entry.clone(),
                uploaded => uploaded?,
            });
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
        // A rebuild and a new generation read changes that were published long ago: their age is no delay.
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
        let link = store.publish(&link, next).await?;
        self.announce_healthy(&link).await;
        Ok(link)
    }

    /// Quarantines records under their offset, where they can be listed and replayed.
    async fn quarantine(
        &self,
        store: &ShardStore,
        log_id: &str,
        poison: Vec<Poison>,
    ) -> Result<(), IndexerError> {
        for Poison { record, code, reason } in poison {
            tracing::warn!(shard = %self.shard, offset = %record.offset, %code, %reason, "set aside");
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
