//! Reduces a batch of records to the contents of its segment: the last change for each key. Records
//! that cannot be applied are returned for quarantine.
//!
//! | record | result |
//! |---|---|
//! | valid, with a key in this shard | an [`Op`] that replaces any earlier op for the same key |
//! | a repository deletion | an [`Op`] that discards all earlier ops for the repository |
//! | a key that belongs to another shard of the partition | ignored |
//! | repository metadata | an [`Op`] in each shard of the partition, marked as a copy in all but the first |
//! | cannot be decoded | [`Poison`] with `AX-C004`; indexing continues |
//! | a key that no spread routes to this shard | [`Poison`] with `AX-C005`; indexing continues |

use ax_changes::{Batch, Record, codec};
use ax_model::{
    Change, ChangeBody, Code, DocKey, FileVersion, Offset, OffsetRange, RepoName, RepositoryInfo,
    Router, ShardId, Sharding,
};
use ax_telemetry::Causes;
use std::collections::HashMap;

/// An operation to apply to the segment, in stream order.
#[derive(Debug, Clone, PartialEq, Eq)]
pub enum Op {
    /// Sets the live versions of a path.
    Put {
        /// The path.
        key: DocKey,
        /// All live versions of the path.
        versions: Vec<FileVersion>,
        /// The commit time, in Unix milliseconds.
        committed_at_ms: i64,
    },
    /// Deletes a path.
    Delete(DocKey),
    /// Deletes a repository.
    DeleteRepository(RepoName),
    /// Deletes all commits of a repository.
    DeleteHistory(RepoName),
    /// Sets a repository's metadata.
    Repository(RepositoryInfo),
}

/// An op and its source record, which is quarantined if the op cannot be built. The op's file
/// contents are slices of the record's bytes, so holding both needs no extra memory.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Planned {
    /// The operation.
    pub op: Op,
    /// The source record, without its headers.
    pub record: Record,
    /// Whether the change is part of an import, rather than a push.
    pub is_import: bool,
}

/// A record that cannot be applied.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Poison {
    /// The record.
    pub record: Record,
    /// The stable error code.
    pub code: Code,
    /// A description of the error.
    pub reason: String,
}

/// The result of folding a batch.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Folded {
    /// The segment's operations in stream order, with one for each key.
    pub ops: Vec<Planned>,
    /// Records to quarantine.
    pub poison: Vec<Poison>,
    /// The range of positions consumed, including gaps.
    pub range: OffsetRange,
    /// The newest commit time of the ops, in Unix milliseconds. Zero if there are no ops.
    pub committed_at_ms: i64,
    /// The oldest emission time of the ops, in Unix milliseconds. Zero if there are no ops.
    pub emitted_at_ms: i64,
    /// The append time of the last record, in Unix milliseconds. Zero if there are no records.
    pub appended_at_ms: i64,
    /// Number of records folded.
    pub num_records: usize,
    /// Trace contexts of the records.
    pub causes: Causes,
}

/// Folds `batches` for `shard`. The batches must be contiguous and start at position `from`.
pub fn fold(shard: ShardId, sharding: Sharding, from: Offset, batches: &[Batch]) -> Folded {
    let (partition, router) =
        (sharding.partition_for_shard(shard), Router::new(sharding.partitions));
    let to = batches.last().map_or(from, |batch| batch.next);
    let mut last = LastOfKey::default();
    let mut folded = Folded {
        ops: Vec::new(),
        poison: Vec::new(),
        range: OffsetRange { from, to: to.max(from) },
        committed_at_ms: 0,
        emitted_at_ms: 0,
        appended_at_ms: 0,
        num_records: 0,
        causes: Causes::default(),
    };
    for record in batches.iter().flat_map(|batch| &batch.records) {
        folded.note_record(record);
        match admit(partition, router, record)
            .map(|change| change_for_shard(shard, sharding, change))
        {
            Ok(Some(change)) => {
                folded.note_times(&change);
                last.apply(change, record);
            }
            Err(poison) if shard == partition => folded.poison.push(*poison),
            Ok(None) | Err(_) => {}
        }
    }
    folded.ops = last.into_ops();
    folded
}

impl Folded {
    fn note_record(&mut self, record: &Record) {
        self.num_records += 1;
        self.appended_at_ms = record.timestamp_ms;
        codec::traceparents(&record.headers).for_each(|cause| self.causes.note(cause));
    }

    fn note_times(&mut self, change: &Change) {
        self.committed_at_ms = self.committed_at_ms.max(change.committed_at_ms);
        if self.emitted_at_ms == 0 || change.emitted_at_ms < self.emitted_at_ms {
            self.emitted_at_ms = change.emitted_at_ms;
        }
    }
}

/// Decodes a record and checks that it was routed to the right partition.
fn admit(shard: ShardId, router: Router, record: &Record) -> Result<Change, Box<Poison>> {
    let poison = |code, reason: String| Box::new(Poison { record: record.clone(), code, reason });
    let change =
        codec::decode(record).map_err(|error| poison(Code::ChangeMalformed, error.to_string()))?;
    if belongs(shard, router, &change) {
        return Ok(change);
    }
    let reason = format!(
        "no spread of repository `{}` routes {} to shard {shard}",
        change.key.repo, change.key
    );
    Err(poison(Code::ChangeMisrouted, reason))
}

/// Returns the change as it applies to `shard`, or `None` if it belongs to another shard of the
/// partition.
fn change_for_shard(shard: ShardId, sharding: Sharding, mut change: Change) -> Option<Change> {
    match &mut change.body {
        ChangeBody::Put(_) | ChangeBody::Delete if !sharding.keeps(shard, &change.key) => {
            return None;
        }
        ChangeBody::Repository(info) => {
            info.is_copy |= shard != sharding.partition_for_shard(shard)
        }
        _ => {}
    }
    Some(change)
}

/// Checks whether any spread routes the key to `shard`. Repository deletions and copies of
/// repository metadata go to every shard.
fn belongs(shard: ShardId, router: Router, change: &Change) -> bool {
    let any_shard = match &change.body {
        ChangeBody::DeleteRepository | ChangeBody::DeleteHistory => true,
        ChangeBody::Repository(info) => info.is_copy,
        ChangeBody::Put(_) | ChangeBody::Delete => false,
    };
    any_shard
        || (1..=router.shards()).any(|spread| router.shard_for_key(&change.key, spread) == shard)
}

/// The ops in order, with the index of the last op for each key.
#[derive(Default)]
struct LastOfKey {
    ops: Vec<Option<Planned>>,
    place: HashMap<DocKey, usize>,
}

impl LastOfKey {
    fn apply(&mut self, change: Change, record: &Record) {
        let Change { key, body, committed_at_ms, .. } = change;
        if matches!(body, ChangeBody::DeleteRepository) {
            self.forget_repository(&key.repo);
        }
        let op = match body {
            ChangeBody::Put(versions) => Op::Put { key: key.clone(), versions, committed_at_ms },
            ChangeBody::Delete => Op::Delete(key.clone()),
            ChangeBody::DeleteRepository => Op::DeleteRepository(key.repo.clone()),
            ChangeBody::DeleteHistory => Op::DeleteHistory(key.repo.clone()),
            ChangeBody::Repository(info) => Op::Repository(info),
        };
        // A repository deletion is never replaced, although later metadata for the repository has
        // the same key.
        let replaces = !matches!(op, Op::DeleteRepository(_));
        let is_import = codec::is_import(record);
        let record = Record { headers: Vec::new(), ..record.clone() };
        self.ops.push(Some(Planned { op, record, is_import }));
        if replaces && let Some(earlier) = self.place.insert(key, self.ops.len() - 1) {
            self.ops[earlier] = None;
        }
    }

    fn forget_repository(&mut self, repo: &RepoName) {
        let ops = &mut self.ops;
        self.place.retain(|key, place| {
            let stays = key.repo != *repo;
            if !stays {
                ops[*place] = None;
            }
            stays
        });
    }

    fn into_ops(self) -> Vec<Planned> {
        self.ops.into_iter().flatten().collect()
    }
}

#[cfg(test)]
mod tests;
