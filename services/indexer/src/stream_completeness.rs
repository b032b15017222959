//! Checks whether the stream has everything that a shard serves, so that the shard may be rebuilt from it.
//!
//! A stream that lost records gets them again from ingest, which marks the checkpoint of each such repository until its
//! changes are all there. A repository that cannot be read any more stays marked, and only the index has its documents.
//!
//! The rest is about a stream that was created again. It may be empty, or another cluster's: a shard that is rebuilt from
//! it too early loses what it serves. Ingest emits every repository again by itself. Once all changes of a repository are
//! acknowledged, its checkpoint names the new stream. So a rebuild misses nothing if, *before* its target is taken from
//! the end of the stream,
//!
//! - there are checkpoints, and each of them is complete and names this very stream;
//! - the shard's partition still holds everything up to the positions in these checkpoints.
//!
//! | what may happen | then |
//! |---|---|
//! | a repository has no checkpoint | it was never emitted, and is in no index |
//! | a repository cannot be read any more | its checkpoint names the old stream, so the shards stand still and say so |
//! | only the indexer was configured for another stream | no checkpoint names that stream: the shards stand still |
//! | ingest was, too | the stream holds what both clusters emit, and nothing is missing |
//!
//! Shards that stand still go on once an operator removes the repository, or types `ax shards rebuild`.

use ax_changes::{Bounds, ChangeLog, LogError};
use ax_cluster::{IngestCheckpoint, replication::Replicator};
use ax_model::{Offset, ShardId};
use std::{
    collections::{BTreeMap, BTreeSet},
    sync::Arc,
    time::Duration,
};
use tokio::{sync::Mutex, time::Instant};

/// How long the shards of a process share the result of reading all checkpoints. What was complete stays so, unless
/// the stream loses records; that is checked for each shard.
const SHARED_FOR: Duration = Duration::from_secs(5);

/// What has to be in the stream before a rebuild.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Needed {
    /// All repositories: the stream was created again, or nobody knows what it lacks.
    Everything,
    /// What the stream lost, as far as that is known.
    WhatWasLost,
    /// That, and all repositories that were emitted into an earlier stream.
    WhatWasEmitted,
}

/// Checks what ingest has emitted, for all shards of a process. Cheap to clone.
#[derive(Clone, Default)]
pub(crate) struct StreamCompleteness(Arc<Mutex<Option<CachedSummary>>>);

/// What all checkpoints said when they were read.
struct CachedSummary {
    at: Instant,
    log_id: String,
    /// An error is kept, too: shards wait for one another here, and each would wait for coordination's time-out.
    summary: Result<Arc<EmissionSummary>, String>,
}

impl StreamCompleteness {
    /// Why a shard cannot be rebuilt from the stream `log_id` yet; `None` when it can.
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
                return Some(format!("it is not known what ingest emitted again: {error}"));
            }
        };
        if let Some(missing) = summary.missing(needed) {
            return Some(missing);
        }
        let held = summary.is_held(log, shard).await;
        held.err().map(|error| format!("what ingest emitted again is not all there: {error}"))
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

/// What ingest has emitted into a stream.
#[derive(Debug, Default, PartialEq, Eq)]
struct EmissionSummary {
    /// Repositories that have a checkpoint.
    all: BTreeSet<String>,
    /// Those that are not complete in this stream.
    missing: BTreeSet<String>,
    /// Those of which the stream lost changes.
    lost: BTreeSet<String>,
    /// Those, and those that were last emitted into another stream.
    lost_or_elsewhere: BTreeSet<String>,
    /// By shard and leader epoch: the first position that the partition held, and the one after the last change.
    reaches: BTreeMap<(u32, Option<u32>), (u64, u64)>,
}

impl EmissionSummary {
    fn of(log_id: &str, checkpoints: &[IngestCheckpoint]) -> Self {
        let mut summary = Self::default();
        // A repository that was removed before the stream was created again is not emitted again.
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
            // Positions in another stream say nothing about this one.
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
                return Some("ingest knows of no repository to emit again".to_owned());
            }
            Needed::Everything => &self.missing,
            Needed::WhatWasLost => &self.lost,
            Needed::WhatWasEmitted => &self.lost_or_elsewhere,
        };
        let (first, missing) = (missing.first()?, missing.len());
        Some(format!(
            "{missing} of {all} repositories are not emitted again yet, among them `{first}`"
        ))
    }

    /// Fails when the shard's partition has lost some of what was emitted into it.
    async fn is_held(&self, log: &dyn ChangeLog, shard: ShardId) -> Result<(), LogError> {
        let Bounds { start, end } = log.bounds(shard).await?;
        for ((_, epoch), reach) in self.reaches.range((shard.0, None)..=(shard.0, Some(u32::MAX))) {
            let (began, position) = (Offset(reach.0), Offset(reach.1));
            if position > end {
                return Err(LogError::Truncated { partition: shard, position, end });
            }
            let Some(epoch) = epoch else { continue }; // a log without leader epochs moves its start by itself
            if start > began {
                return Err(LogError::OutOfRange { partition: shard, position: began, start, end });
            }
            log.check_kept(shard, position, *epoch).await?;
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
    fn every_repository_must_be_complete_in_this_very_stream() {
        let check = |checkpoints: &[IngestCheckpoint], expected: Option<&str>| {
            let missing = EmissionSummary::of("new", checkpoints).missing(Needed::Everything);
            assert_eq!(missing.as_deref(), expected, "{checkpoints:?}");
        };
        let (a, b) = (|| checkpoint("a", "new"), || checkpoint("b", "new"));
        check(&[], Some("ingest knows of no repository to emit again"));
        check(&[a(), b()], None);
        let b_is_missing = Some("1 of 2 repositories are not emitted again yet, among them `b`");
        check(&[a(), checkpoint("b", "old")], b_is_missing);
        check(&[a(), IngestCheckpoint { at_ms: 0, ..b() }], b_is_missing);
        check(&[a(), IngestCheckpoint { lost: true, ..b() }], b_is_missing);
        check(&[a(), IngestCheckpoint { removed_at_ms: 1, ..checkpoint("b", "old") }], None);
        check(&[IngestCheckpoint { removed_at_ms: 1, ..a() }], None);
        // Of a repository that has two, nobody knows which is the later.
        check(&[a(), b(), checkpoint("b", "old")], b_is_missing);
    }

    #[test]
    fn a_stream_that_stayed_lacks_only_what_it_lost() {
        let lost = || IngestCheckpoint { lost: true, ..checkpoint("a", "log") };
        let new = IngestCheckpoint { at_ms: 0, ..checkpoint("b", "log") };
        let missing = |all: &[_]| EmissionSummary::of("log", all).missing(Needed::WhatWasLost);
        let a_is_missing = "1 of 2 repositories are not emitted again yet, among them `a`";
        assert_eq!(missing(&[lost(), new.clone()]).as_deref(), Some(a_is_missing));
        assert_eq!(missing(&[new, checkpoint("c", "given up with an older stream")]), None);
        assert_eq!(missing(&[]), None);
    }

    #[test]
    fn what_all_of_them_reach_is_known_by_shard() {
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
