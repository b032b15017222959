//! Starts a shard's compaction jobs and returns their results. After a failure, only the affected
//! segments back off. Restarting the worker would not help, because a damaged segment would make it
//! fail again immediately.

use super::{
    Scratch,
    analysis::AnalyserWatch,
    expunge::expunge,
    imports,
    merge::{Job, Merged, Rewriter, ids, merge},
    plan::{next_merge, next_to_parse},
    removals::RemovalPacer,
    rules::has_older_rules,
    work::{Running, Work},
};
use crate::{IndexerConfig, IndexerError, batch_collector::IMPORT_GAP};
use ax_engine::MergePolicy;
use ax_model::{Manifest, Offset, SegmentEntry, SegmentId};
use ax_store::ShardStore;
use std::{collections::BTreeSet, future::pending, pin::Pin, sync::Arc, time::Duration};
use tokio::{
    sync::{AcquireError, OwnedSemaphorePermit, Semaphore, watch},
    time::Instant,
};

/// Idle time after which a shard runs the extra merges from [`ax_engine::plan_settling`].
const QUIET: Duration = Duration::from_secs(10);

/// The compaction scheduler for one shard. It runs at most one merge or expunge job at a time, and
/// at most one parse job in parallel.
pub(crate) struct Scheduler {
    rewriter: Rewriter,
    policy: MergePolicy,
    symbols: bool,
    analysers: AnalyserWatch,
    purged: watch::Receiver<BTreeSet<SegmentId>>,
    /// Permits for parse jobs and idle merges, shared by all shards in the process.
    permits: Arc<Semaphore>,
    /// This shard's place in the permit queue. It is held while anything is unparsed, or a busy
    /// shard would go to the back of the queue after each batch. The trade-off is that a permit
    /// granted during a batch is unused until the batch ends.
    queued: Option<Queued>,
    permit: Option<OwnedSemaphorePermit>,
    merging: Work,
    /// Expunge jobs have their own backoff. They read all newer segments, so one unreadable segment
    /// would otherwise block the others from being merged.
    expunging: Work,
    parsing: Work,
    removals: RemovalPacer,
    /// The shard's position, and the time when it reached that position.
    quiet: Option<(Offset, Instant)>,
    /// The newest provisional segment, and the time of the import's last segment or record.
    import: Option<(SegmentId, Instant)>,
    /// The time of the next retry, idle merge, check after a removal, or end of an import.
    retry_at: Option<Instant>,
}

type Queued = Pin<Box<dyn Future<Output = Result<OwnedSemaphorePermit, AcquireError>> + Send>>;

impl Scheduler {
    /// Creates a scheduler for the shard of `store`, with local files in `scratch`.
    pub fn new(store: ShardStore, scratch: &Scratch, config: &IndexerConfig) -> Self {
        let shard = store.shard();
        Self {
            rewriter: Rewriter::new(store, scratch, config.local_sources.clone()),
            policy: config.merge.clone(),
            symbols: config.symbols,
            analysers: AnalyserWatch::new(config.analysers.clone()),
            purged: config.purged_segments.clone(),
            permits: Arc::clone(&config.parsing),
            queued: None,
            permit: None,
            merging: Work::new("merge", shard),
            expunging: Work::new("expunge", shard),
            parsing: Work::new("parse", shard),
            removals: RemovalPacer::new(),
            quiet: None,
            import: None,
            retry_at: None,
        }
    }

    /// Returns the segments that running jobs read, or `None` if no job is running.
    pub fn inputs(&self) -> Option<BTreeSet<SegmentId>> {
        let running = self.works().into_iter().filter_map(|work| work.running.as_ref());
        self.is_running().then(|| running.flat_map(|running| &running.inputs).cloned().collect())
    }

    /// Returns a warning while the rewrite of an import keeps failing, or else an empty string.
    pub fn import_warning(&self, manifest: &Manifest) -> String {
        let Work { backoff, last_failure, .. } = &self.parsing;
        let is_stuck = |it: &SegmentEntry| it.is_provisional && backoff.keeps_failing(&it.id);
        if !manifest.growing().iter().any(is_stuck) {
            return String::new();
        }
        format!(
            "shard {} cannot finish an import, so symbols and restore points may be missing: \
             {last_failure}",
            manifest.shard.0
        )
    }

    fn is_running(&self) -> bool {
        self.works().iter().any(|work| work.running.is_some())
    }

    /// Starts any work that is due: a purge, the best merge or an expunge job, in that order of
    /// priority, plus a parse job if a permit is available. If there is no other work, starts an
    /// idle merge. During a rebuild, only the rebuild's segments are compacted.
    pub fn start_due(&mut self, manifest: &Manifest) {
        let now = Instant::now();
        let entries = manifest.growing();
        for work in [&mut self.merging, &mut self.expunging, &mut self.parsing] {
            work.backoff.keep_only(entries);
        }
        let import_ends_at = self.track_import(entries, now).filter(|at| *at > now);
        let admits_at = self.removals.admit(entries, now);
        if self.merging.running.is_none() && self.expunging.running.is_none() {
            self.expunging.running = self.start_purging(manifest, now);
        }
        if self.merging.running.is_none() && self.expunging.running.is_none() {
            self.merging.running = self.start_merge(manifest, now);
            // During an import, every check for dead documents would soon be due again.
            if self.merging.running.is_none() && self.import.is_none() {
                self.expunging.running = self.start_expunging(manifest, now);
            }
        }
        let permit = self.permit.take(); // released to the next shard unless parsing starts now
        if self.parsing.running.is_none() {
            self.start_parsing(manifest, permit, import_ends_at.is_none(), now);
        }
        let settles_at = self.start_settling(manifest, now);
        let retries = self.works().map(|work| work.backoff.next_retry(now));
        let timers = [settles_at, import_ends_at, admits_at];
        self.retry_at = retries.into_iter().chain(timers).flatten().min();
    }

    /// Records that the import was still sending records at `at`, which may have no segment yet.
    pub fn extend_import(&mut self, at: Instant) {
        if let Some((_, since)) = &mut self.import {
            *since = at.max(*since);
        }
    }

    /// Returns the time when the import counts as ended, unless it adds another segment first.
    fn track_import(&mut self, entries: &[SegmentEntry], now: Instant) -> Option<Instant> {
        let newest = entries.iter().rfind(|entry| entry.is_provisional).map(|entry| &entry.id);
        let known = self.import.take().filter(|(id, _)| Some(id) == newest);
        self.import = known.or_else(|| Some((newest?.clone(), now)));
        self.import.as_ref().map(|(_, since)| *since + IMPORT_GAP)
    }

    /// Starts an extra merge if the shard is idle and has no other work. If the merge has to wait,
    /// returns the time to check again.
    fn start_settling(&mut self, manifest: &Manifest, now: Instant) -> Option<Instant> {
        let entries = manifest.growing();
        let position = entries.last()?.range.to;
        let since = self.quiet.filter(|it| it.0 == position).map_or(now, |it| it.1);
        self.quiet = Some((position, since));
        if self.is_running() || self.queued.is_some() || self.import.is_some() {
            return None;
        }
        let range = ax_engine::plan_settling(entries, &self.policy)?;
        if entries[range.clone()].iter().any(|entry| self.merging.is_waiting(&entry.id, now)) {
            return None;
        }
        if now < since + QUIET {
            return Some(since + QUIET);
        }
        // All shards become idle at the same time, and each merge needs a lot of memory.
        let Ok(permit) = Arc::clone(&self.permits).try_acquire_owned() else {
            return Some(now + QUIET);
        };
        self.merging.running = Some(self.start(manifest, Job::combining(range), Some(permit)));
        None
    }

    fn works(&self) -> [&Work; 3] {
        [&self.merging, &self.expunging, &self.parsing]
    }

    /// Starts a parse job if one is due, or queues for a permit first.
    fn start_parsing(
        &mut self,
        manifest: &Manifest,
        permit: Option<OwnedSemaphorePermit>,
        has_import_ended: bool,
        now: Instant,
    ) {
        let entries = manifest.growing();
        let reserved = reserved(entries);
        let merges_later =
            |id: &SegmentId| self.merging.is_waiting(id, now) || reserved.contains(id);
        let is_taken = |id: &SegmentId| {
            self.merging.has(id) || self.expunging.has(id) || self.parsing.is_waiting(id, now)
        };
        let (parse, is_outdated) = (self.symbols, self.analysers.is_outdated());
        let is_due = |entry: &SegmentEntry| parse && entry.num_unparsed > 0 || is_outdated(entry);
        let is_single = |entry: &SegmentEntry| !entry.is_provisional && is_due(entry);
        let single = next_to_parse(entries, &self.policy, is_single, merges_later, is_taken);
        // A small segment comes from a push, and does not have to wait for the import.
        let is_small = |place: &usize| entries[*place].num_bytes <= self.policy.floor_bytes;
        let one = |place: usize| place..place + 1;
        let rewrite = imports::next_rewrite(entries, &self.policy, has_import_ended, is_taken)
            .filter(|_| !imports::text_goes_first(entries, has_import_ended));
        let next = single.filter(is_small).map(one).or(rewrite).or(single.map(one));
        // These segments still serve their old definitions, so they go last.
        let needs_new_rules = |entry: &SegmentEntry| parse && has_older_rules(entry);
        let next = next.or_else(|| {
            let place =
                next_to_parse(entries, &self.policy, needs_new_rules, merges_later, is_taken);
            place.filter(|_| self.import.is_none()).map(one)
        });
        match (next, permit) {
            (Some(range), Some(permit)) => {
                let analysers = self.analysers.now();
                let job = Job { range, parse, analysers, keeps_provisional: false };
                self.parsing.running = Some(self.start(manifest, job, Some(permit)));
            }
            (Some(_), None) if self.queued.is_none() => {
                self.queued = Some(Box::pin(Arc::clone(&self.permits).acquire_owned()));
            }
            _ => {}
        }
        if self.import.is_none() && !entries.iter().any(|it| is_due(it) || needs_new_rules(it)) {
            self.queued = None;
        }
    }

    fn start_merge(&self, manifest: &Manifest, now: Instant) -> Option<Running> {
        let reserved = reserved(manifest.growing());
        let is_taken = |id: &SegmentId| {
            self.parsing.has(id) || self.merging.is_waiting(id, now) || reserved.contains(id)
        };
        let policy = imports::merge_policy(manifest.growing(), &self.policy);
        let range = next_merge(manifest.growing(), &policy, is_taken)?;
        Some(self.start(manifest, Job::combining(range), None))
    }

    /// Rewrites the first segment that contains purged text, however few of its documents are dead.
    fn start_purging(&self, manifest: &Manifest, now: Instant) -> Option<Running> {
        let is_due = |entry: &SegmentEntry| {
            self.purged.borrow().contains(&entry.id)
                && !self.parsing.has(&entry.id)
                && !self.expunging.is_waiting(&entry.id, now)
        };
        let place = manifest.growing().iter().position(is_due)?;
        let parts = ids(&manifest.growing()[place..=place]);
        let expunging = expunge(self.rewriter.clone(), manifest.clone(), vec![place], 0);
        Some(Running { parts, inputs: ids(manifest.growing()), task: tokio::spawn(expunging) })
    }

    fn start_expunging(&self, manifest: &Manifest, now: Instant) -> Option<Running> {
        let entries = manifest.growing();
        let due = ax_engine::plan_expunging(entries, &self.policy, self.removals.admitted());
        let (first, last) = (*due.first()?, *due.last()?);
        let parts = ids(&entries[first..=last]);
        let is_taken = |id: &SegmentId| self.parsing.has(id) || self.expunging.is_waiting(id, now);
        if parts.iter().any(is_taken) {
            return None; // the segments remain due
        }
        let expunging =
            expunge(self.rewriter.clone(), manifest.clone(), due, self.policy.dead_percent);
        Some(Running { parts, inputs: ids(manifest.growing()), task: tokio::spawn(expunging) })
    }

    fn start(
        &self,
        manifest: &Manifest,
        job: Job,
        permit: Option<OwnedSemaphorePermit>,
    ) -> Running {
        let parts = ids(&manifest.growing()[job.range.clone()]);
        // A merge also opens the segment before its range.
        let inputs = ids(&manifest.growing()[job.range.start.saturating_sub(1)..job.range.end]);
        let merging = merge(self.rewriter.clone(), manifest.clone(), job, permit);
        Running { parts, inputs, task: tokio::spawn(merging) }
    }

    /// Waits for a running job and returns its output. `None` means that [`Scheduler::start_due`]
    /// should be called again: a job failed, a permit was granted, a retry or idle merge is due, or
    /// the analysers or purged segments changed. Never returns if nothing is running or pending.
    /// Cancel-safe.
    ///
    /// # Errors
    /// Fails only if another writer owns the shard.
    pub async fn next(&mut self) -> Result<Option<Merged>, IndexerError> {
        tokio::select! {
            done = self.merging.ended() => done,
            done = self.expunging.ended() => done,
            done = self.parsing.ended() => done,
            permit = next_permit(&mut self.queued) => {
                self.permit = Some(permit);
                Ok(None)
            }
            () = until_due(self.retry_at, &mut self.analysers, &mut self.purged) => {
                self.retry_at = None;
                Ok(None)
            }
        }
    }
}

impl Drop for Scheduler {
    fn drop(&mut self) {
        let running = self.works().into_iter().filter_map(|work| work.running.as_ref());
        running.for_each(|running| running.task.abort());
    }
}

/// Returns the segments that ordinary merges must leave to [`imports`].
fn reserved(entries: &[SegmentEntry]) -> BTreeSet<&SegmentId> {
    let is_overloaded = imports::is_overloaded(entries);
    let reserved = entries.iter().filter(|entry| entry.is_provisional && !is_overloaded);
    reserved.map(|entry| &entry.id).collect()
}

/// Waits for the requested permit. Never returns if none was requested.
async fn next_permit(queued: &mut Option<Queued>) -> OwnedSemaphorePermit {
    let Some(place) = queued else { return pending().await };
    let permit = place.await;
    *queued = None;
    match permit {
        Ok(permit) => permit,
        Err(_) => pending().await, // the semaphore is closed, so parsing has stopped
    }
}

/// Waits until `at`, or until the analysers or the set of purged segments change.
async fn until_due(
    at: Option<Instant>,
    analysers: &mut AnalyserWatch,
    purged: &mut watch::Receiver<BTreeSet<SegmentId>>,
) {
    let changed = async {
        tokio::select! {
            biased;
            () = analysers.settled() => {}
            Ok(()) = purged.changed() => {}
        }
    };
    match at {
        Some(at) => drop(tokio::time::timeout_at(at, changed).await),
        None => changed.await,
    }
}

#[cfg(test)]
mod tests;
