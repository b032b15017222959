//! Checks whether the stream contains everything that a shard serves, so that the shard can safely
//! be rebuilt from it.
//!
//! If the stream lost records, ingest re-emits them, and marks each affected repository's
//! checkpoint until it has finished. A repository that can no longer be read stays marked, and its
//! documents exist only in the index.
//!
//! A recreated stream may be empty, or may belong to another cluster, so rebuilding from it too
//! early would lose data. Ingest automatically re-emits every repository, and records the new
//! stream in a repository's checkpoint once all of its changes are acknowledged. A rebuild
//! therefore misses nothing if these conditions hold *before* its target is read from the end of
//! the stream:
//!
//! - There is at least one checkpoint, and every checkpoint is complete and refers to this stream.
//! - The shard's partition still contains everything up to the positions in those checkpoints.
//!
//! | situation | result |
//! |---|---|
//! | a repository has no checkpoint | it was never emitted, so it is not in any index |
//! | a repository can no longer be read | its checkpoint refers to the old stream, so the shards stall and report why |
//! | only the indexer was pointed at another stream | no checkpoint refers to that stream, so the shards stall |
//! | ingest was also pointed at that stream | the stream contains the changes of both clusters, and nothing is missing |
//!
//! Stalled shards continue once an operator removes the repository or runs `ax shards rebuild`.

use ax_changes::{Bounds, ChangeLog, LogError};
use ax_cluster::{IngestCheckpoint, replication::Replicator};
use ax_model::{Offset, ShardId};
use std::{
    collections::{BTreeMap, BTreeSet},
    sync::Arc,
    time::Duration,
};
use tokio::{sync::Mutex, time::Instant};

/// How long the checkpoint summary is cached for all shards in the process. A complete stream stays
/// complete unless it loses records, which is checked separately for each shard.
const SHARED_FOR: Duration = Duration::from_secs(5);

/// The data that must be in the stream before a rebuild.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Needed {
    /// All repositories, because the stream was recreated or the extent of the loss is unknown.
    Everything,
    /// The records that the stream is known to have lost.
    LostRecords,
    /// The lost records, and all repositories that were emitted into an earlier stream.
    WhatWasEmitted,
}

/// A completeness check shared by all shards in the process. Cheap to clone.
#[derive(Clone, Default)]
pub(crate) struct StreamCompleteness(Arc<Mutex<Option<CachedSummary>>>);

/// A cached summary of all checkpoints.
struct CachedSummary {
    at: Instant,
    log_id: String,
    /// Errors are cached too. Shards queue for this lock, so each would otherwise wait for its own
    /// coordination timeout in turn.
    summary: Result<Arc<EmissionSummary>, String>,
}

impl StreamCompleteness {
    /// Returns the reason why a shard cannot be rebuilt from the stream `log_id` yet, or `None` if
    /// it can.
    pub async fn why_not(
        &self,
        replicator: &Replicator,
        log: &dyn ChangeLog,
        shard: ShardId,
        (log_id, needed): (&str, Needed),
    ) -> Option<String> {
        let summary = match self.summary(replicator, log_id).await {
            Ok(summary) => summary,
            Err(error) => {
                return Some(format!("cannot determine what ingest has re-emitted: {error}"));
            }
        };
        if let Some(missing) = summary.missing(needed) {
            return Some(missing);
        }
        let held = summary.is_held(log, shard).await;
        held.err()
            .map(|error| format!("some re-emitted changes are missing from the stream: {error}"))
    }

    async fn summary(
        &self,
        replicator: &Replicator,
        log_id: &str,
    ) -> Result<Arc<EmissionSummary>, String> {
        let mut last = self.0.lock().await;
        if let Some(cached) = &*last
            && cached.at.elapsed() < SHARED_FOR
            && cached.log_id == log_id
        {
            return cached.summary.clone();
        }
        let summary = match replicator.all_checkpoints().await {
            Ok(checkpoints) => Ok(Arc::new(EmissionSummary::of(log_id, &checkpoints))),
            Err(error) => Err(error.to_string()),
        };
        let (at, log_id) = (Instant::now(), log_id.to_owned());
        *last = Some(CachedSummary { at, log_id, summary: summary.clone() });
        summary
    }
}

/// A summary of the repositories that ingest has emitted into a stream.
#[derive(Debug, Default, PartialEq, Eq)]
struct EmissionSummary {
    /// Repositories that have a checkpoint.
    all: BTreeSet<String>,
    /// Repositories that have not been fully emitted into this stream.
    missing: BTreeSet<String>,
    /// Repositories whose changes the stream has lost.
    lost: BTreeSet<String>,
    /// The `lost` repositories, plus those that were last emitted into another stream.
    lost_or_elsewhere: BTreeSet<String>,
    /// The partition's start position and the position after the last change, keyed by shard and
    /// leader epoch.
    reaches: BTreeMap<(u32, Option<u32>), (u64, u64)>,
}

impl EmissionSummary {
    fn of(log_id: &str, checkpoints: &[IngestCheckpoint]) -> Self {
        let mut summary = Self::default();
        // A repository that was removed before the stream was recreated is not re-emitted.
        let is_there = |known: &&IngestCheckpoint| {
            known.removed_at_ms == 0 || !known.pending.is_empty() || known.log_id == log_id
        };
        for checkpoint in checkpoints.iter().filter(is_there) {
            summary.all.insert(checkpoint.name.clone());
            if checkpoint.log_id != log_id || checkpoint.at_ms == 0 || checkpoint.lost {
                summary.missing.insert(checkpoint.name.clone());
            }
            if checkpoint.log_id == log_id && checkpoint.lost {
                summary.lost.insert(checkpoint.name.clone());
            }
            if checkpoint.log_id != log_id || checkpoint.lost {
                summary.lost_or_elsewhere.insert(checkpoint.name.clone());
            }
            // Positions in another stream are meaningless in this one.
            let marks = if checkpoint.log_id == log_id { &checkpoint.marks[..] } else { &[] };
            for mark in marks {
                let reach = summary.reaches.entry((mark.shard, mark.leader_epoch)).or_default();
                *reach = (reach.0.max(mark.start), reach.1.max(mark.position));
            }
        }
        summary
    }

    fn missing(&self, needed: Needed) -> Option<String> {
        let all = self.all.len();
        let missing = match needed {
            Needed::Everything if all == 0 => {
                return Some("ingest has no repositories to re-emit".to_owned());
            }
            Needed::Everything => &self.missing,
            Needed::LostRecords => &self.lost,
            Needed::WhatWasEmitted => &self.lost_or_elsewhere,
        };
        let (first, missing) = (missing.first()?, missing.len());
        Some(format!(
            "{missing} of {all} repositories have not been re-emitted yet, including `{first}`"
        ))
    }

    /// Fails if the shard's partition has lost any of the emitted changes.
    async fn is_held(&self, log: &dyn ChangeLog, shard: ShardId) -> Result<(), LogError> {
        let Bounds { start, end } = log.bounds(shard).await?;
        for ((_, epoch), reach) in self.reaches.range((shard.0, None)..=(shard.0, Some(u32::MAX))) {
            let (began, position) = (Offset(reach.0), Offset(reach.1));
            if position > end {
                return Err(LogError::Truncated { partition: shard, position, end });
            }
            let Some(epoch) = epoch else { continue }; // a log without leader epochs trims itself
            if start > began {
                return Err(LogError::OutOfRange { partition: shard, position: began, start, end });
            }
            log.check_not_truncated(shard, position, *epoch).await?;
        }
        Ok(())
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use ax_cluster::StreamMark;

    fn checkpoint(name: &str, log_id: &str) -> IngestCheckpoint {
        IngestCheckpoint {
            name: name.into(),
            log_id: log_id.into(),
            at_ms: 1,
            ..Default::default()
        }
    }

    #[test]
    fn every_repository_must_be_complete_in_the_current_stream() {
        let check = |checkpoints: &[IngestCheckpoint], expected: Option<&str>| {
            let missing = EmissionSummary::of("new", checkpoints).missing(Needed::Everything);
            assert_eq!(missing.as_deref(), expected, "{checkpoints:?}");
        };
        let (a, b) = (|| checkpoint("a", "new"), || checkpoint("b", "new"));
        check(&[], Some("ingest has no repositories to re-emit"));
        check(&[a(), b()], None);
        let b_is_missing = Some("1 of 2 repositories have not been re-emitted yet, including `b`");
        check(&[a(), checkpoint("b", "old")], b_is_missing);
        check(&[a(), IngestCheckpoint { at_ms: 0, ..b() }], b_is_missing);
        check(&[a(), IngestCheckpoint { lost: true, ..b() }], b_is_missing);
        check(&[a(), IngestCheckpoint { removed_at_ms: 1, ..checkpoint("b", "old") }], None);
        check(&[IngestCheckpoint { removed_at_ms: 1, ..a() }], None);
        // If a repository has two checkpoints, their order is unknown.
        check(&[a(), b(), checkpoint("b", "old")], b_is_missing);
    }

    #[test]
    fn unchanged_stream_needs_only_its_lost_records() {
        let lost = || IngestCheckpoint { lost: true, ..checkpoint("a", "log") };
        let new = IngestCheckpoint { at_ms: 0, ..checkpoint("b", "log") };
        let missing = |all: &[_]| EmissionSummary::of("log", all).missing(Needed::LostRecords);
        let a_is_missing = "1 of 2 repositories have not been re-emitted yet, including `a`";
        assert_eq!(missing(&[lost(), new.clone()]).as_deref(), Some(a_is_missing));
        assert_eq!(missing(&[new, checkpoint("c", "given up with an older stream")]), None);
        assert_eq!(missing(&[]), None);
    }

    #[test]
    fn emitted_ranges_are_combined_by_shard() {
        let mark = |shard, position, start, leader_epoch| {
            let marks = vec![StreamMark { shard, position, leader_epoch, start }];
            IngestCheckpoint { marks, ..checkpoint("a", "new") }
        };
        let summary = EmissionSummary::of(
            "new",
            &[mark(1, 9, 0, Some(3)), mark(1, 7, 2, Some(3)), mark(2, 1, 0, None)],
        );
        assert_eq!(summary.reaches, [((1, Some(3)), (2, 9)), ((2, None), (0, 1))].into());
        let of_old = EmissionSummary::of("newer", &[mark(1, 9, 0, Some(3))]);
        assert!(of_old.reaches.is_empty(), "positions in an older stream");
    }
}
