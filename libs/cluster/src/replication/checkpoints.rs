//! Checkpoints of ingest: a chain of versions in the object store, and a copy of its end in coordination.
//!
//! A write creates the version after the one that its writer knows. Of two writers only one gets that number, and the
//! other one reads again. The same happens to a writer that read an old copy, as after a backup was restored. The copy
//! in coordination follows, and its number only grows. Ingest writes what it intends before its first change. So the end
//! of the chain names all that the stream may hold, however the process and coordination end.
//!
//! Old versions are deleted. A writer that slept meanwhile, or that read an old backup, could create one of them again.
//! So each writer checks that its own version is the newest.
//!
//! While coordination is full, the copy stays behind. So each process reads the chain's end in the object store, until it
//! has seen that the copy is that end. `gaps.rs` covers a rollback of the object store in that time.

use super::{Replicated, ReplicationError, Replicator};
use crate::PutOutcome;
use ax_coordination::Expect;
use ax_model::Code;
use ax_proto::cluster::{IngestCheckpoint, PendingEmission};
use ax_store::RecordId;
use futures::{StreamExt, TryStreamExt, stream};
use std::collections::BTreeMap;

/// Checkpoints read from the object store at the same time.
const CONCURRENCY: usize = 32;

/// The outcome of copying a checkpoint to coordination.
enum Copied {
    Yes,
    /// Coordination has no room.
    Full,
    /// Coordination has another checkpoint, which stays.
    Outdated,
}

impl Replicator {
    /// The checkpoint of a repository, with its number. When coordination has none, it is read from the object store,
    /// and copied from there.
    pub async fn load_checkpoint(
        &self,
        name: &str,
    ) -> Result<Option<IngestCheckpoint>, ReplicationError> {
        loop {
            let copy = self.cluster.get::<IngestCheckpoint>(name).await?.map(|copy| copy.value);
            if let Some(copy) = copy.as_ref().filter(|copy| copy.number > 0)
                && self.is_end(copy).await?
            {
                return Ok(Some(copy.clone()));
            }
            let newest = self.newest_version::<IngestCheckpoint>(RecordId::of(name)).await?;
            let (number, end) = newest.unwrap_or_default();
            let newest = match (copy, end) {
                (Some(copy), end) if copy.number == 0 => {
                    let joined = IngestCheckpoint {
                        number: number + 1,
                        write: rand::random(),
                        ..joined(copy, end)
                    };
                    if !self.write_version(&joined).await? {
                        continue; // another process was first: read again
                    }
                    joined
                }
                // Another bucket, or one that lost its data.
                (Some(copy), _) if copy.number > number => copy,
                (_, Some(end)) => end,
                (_, None) => return Ok(None),
            };
            self.copy_checkpoint(&newest, 0).await?;
            return Ok(Some(newest));
        }
    }

    /// The newest checkpoint of every repository, from either place. When nobody knows which of two is the later, both.
    pub async fn all_checkpoints(&self) -> Result<Vec<IngestCheckpoint>, ReplicationError> {
        // Coordination first: what is written meanwhile is then newer in the object store, and read from there.
        let copies = self.cluster.list::<IngestCheckpoint>().await?.into_iter();
        let mut copies: BTreeMap<RecordId, IngestCheckpoint> =
            copies.map(|stored| (stored.value.object_id(), stored.value)).collect();
        let ends = self.store.newest_record_versions(IngestCheckpoint::KIND, i64::MIN).await?;
        let mut later = Vec::new();
        for (id, end) in ends {
            let copy = copies.get(&id).map(|copy| copy.number);
            let is_behind = copy.is_none_or(|copy| copy < end.number);
            if is_behind && !end.is_gone {
                later.push(id);
            }
            if copy != Some(0) && (is_behind || end.is_gone && copy == Some(end.number)) {
                copies.remove(&id);
            }
        }
        let read = |id| async move { self.newest_version::<IngestCheckpoint>(id).await };
        let later: Vec<_> =
            stream::iter(later).map(read).buffer_unordered(CONCURRENCY).try_collect().await?;
        let later = later.into_iter().filter_map(|newest| newest?.1);
        let later: Vec<_> = later.collect();
        // Their copies are behind, for example because coordination was restored from a backup.
        for checkpoint in &later {
            self.copied.lock().remove(&checkpoint.name);
        }
        Ok(copies.into_values().chain(later).collect())
    }

    /// Writes a checkpoint of a release without numbers to the object store, joined with the newest version there. The
    /// copy in coordination stays as it is, if there is one: during a rolling update, that release would otherwise find
    /// its own emissions unfinished after each comparison, and repeat them.
    pub(super) async fn back_up_unnumbered(
        &self,
        copy: &IngestCheckpoint,
    ) -> Result<(), ReplicationError> {
        let newest = self.newest_version::<IngestCheckpoint>(copy.object_id()).await?;
        let Some((number, Some(end))) = newest else {
            return self.load_checkpoint(&copy.name).await.map(drop);
        };
        let (write, old) = (end.write, end.clone());
        let joined = IngestCheckpoint { number, write, ..joined(copy.clone(), Some(end)) };
        if joined != old {
            // If another process was first, the next comparison checks again.
            self.write_version(&IngestCheckpoint { number: number + 1, ..joined }).await?;
        }
        Ok(())
    }

    /// Whether a copy is the end of its chain. It nearly always is, and the next write finds out when it is not. But an
    /// emission that was begun may go on without such a write, so that its checkpoint is checked here.
    async fn is_end(&self, copy: &IngestCheckpoint) -> Result<bool, ReplicationError> {
        if !self.copied.lock().contains(&copy.name) {
            let is_newest = self.is_newest(copy).await?;
            if is_newest {
                self.copied.lock().insert(copy.name.clone());
            }
            return Ok(is_newest);
        }
        if copy.pending.is_empty() {
            return Ok(true);
        }
        let next = copy.number + 1;
        Ok(!self.store.has_record_version(IngestCheckpoint::KIND, copy.object_id(), next).await?)
    }

    /// Writes a checkpoint after the one of number `expected` (`None`: there is none), and returns its number; `None`
    /// when the newest one is another.
    pub async fn save_checkpoint(
        &self,
        checkpoint: IngestCheckpoint,
        expected: Option<u64>,
    ) -> Result<Option<u64>, ReplicationError> {
        let previous = match expected {
            Some(number) => number,
            None => match self.newest_version::<IngestCheckpoint>(checkpoint.object_id()).await? {
                Some((_, Some(_))) => return Ok(None),
                newest => newest.map_or(0, |(number, _)| number),
            },
        };
        let number = previous + 1;
        let checkpoint = IngestCheckpoint { number, write: rand::random(), ..checkpoint };
        if self.write_version(&checkpoint).await? && self.is_newest(&checkpoint).await? {
            match self.copy_checkpoint(&checkpoint, 1).await? {
                Copied::Yes => return self.close_gap(&checkpoint).await.map(|()| Some(number)),
                Copied::Full => return self.open_gap(&checkpoint).await.map(|()| Some(number)),
                Copied::Outdated => {}
            }
        }
        self.copy_newest(&checkpoint.name).await?;
        Ok(None)
    }

    /// Deletes the checkpoint of number `expected`; false when the newest one is another.
    pub async fn drop_checkpoint(
        &self,
        name: &str,
        expected: u64,
    ) -> Result<bool, ReplicationError> {
        let number = expected + 1;
        if !self
            .store
            .create_record_version(IngestCheckpoint::KIND, RecordId::of(name), number, None)
            .await?
        {
            self.copy_newest(name).await?;
            return Ok(false);
        }
        self.forget_gaps(name).await?;
        loop {
            let copy = self.cluster.get::<IngestCheckpoint>(name).await?;
            let Some(copy) = copy.filter(|copy| copy.value.number < number) else {
                return Ok(true);
            };
            let expect = Expect::At(copy.revision);
            if let PutOutcome::Done(_) =
                self.cluster.delete::<IngestCheckpoint>(name, expect).await?
            {
                return Ok(true);
            }
        }
    }

    /// Copies the end of the chain to coordination, for the next load.
    async fn copy_newest(&self, name: &str) -> Result<(), ReplicationError> {
        let newest = self.newest_version::<IngestCheckpoint>(RecordId::of(name)).await?;
        if let Some((_, Some(newest))) = newest {
            self.copy_checkpoint(&newest, 1).await?;
        }
        Ok(())
    }

    async fn is_newest(&self, checkpoint: &IngestCheckpoint) -> Result<bool, ReplicationError> {
        let newest =
            self.store.newest_record_number(IngestCheckpoint::KIND, checkpoint.object_id()).await?;
        Ok(newest == Some(checkpoint.number))
    }

    /// Copies a checkpoint to coordination. A copy with a number below `least` stays: a process of a release without
    /// numbers wrote that.
    async fn copy_checkpoint(
        &self,
        checkpoint: &IngestCheckpoint,
        least: u64,
    ) -> Result<Copied, ReplicationError> {
        match self.try_copy(checkpoint, least).await {
            Err(ReplicationError::Cluster(error)) if error.code() == Code::CoordinationFull => {
                self.copied.lock().remove(&checkpoint.name);
                Ok(Copied::Full)
            }
            copied => Ok(if copied? { Copied::Yes } else { Copied::Outdated }),
        }
    }

    async fn try_copy(
        &self,
        checkpoint: &IngestCheckpoint,
        least: u64,
    ) -> Result<bool, ReplicationError> {
        loop {
            let copy = self.cluster.get::<IngestCheckpoint>(&checkpoint.name).await?;
            let expect = match &copy {
                None => Expect::Absent,
                Some(copy) if copy.value.number == checkpoint.number => return Ok(true),
                Some(copy) if copy.value.number > checkpoint.number => return Ok(false),
                Some(copy) if copy.value.number < least => return Ok(false),
                Some(copy) => Expect::At(copy.revision),
            };
            if let PutOutcome::Done(_) = self.cluster.put(checkpoint, expect, None).await? {
                return Ok(true);
            }
        }
    }
}

/// Joins two checkpoints when nobody knows which one is the later. The state that one of them has as complete counts as
/// begun, so that the next emission compares with both.
fn joined(copy: IngestCheckpoint, end: Option<IngestCheckpoint>) -> IngestCheckpoint {
    let Some(end) =
        end.filter(|end| IngestCheckpoint { number: 0, write: 0, ..end.clone() } != copy)
    else {
        return copy;
    };
    // The emission compares first with the one that has a complete state; if both have one, with that of the later time.
    let (mut joined, other) = if end.at_ms > copy.at_ms { (end, copy) } else { (copy, end) };
    joined.lost |= other.lost;
    if joined.log_id != other.log_id {
        return joined; // the other one is about another stream
    }
    joined.lost |= joined.rewritten != other.rewritten; // one says that documents are gone which the other one names
    joined.marks.extend(other.marks.clone());
    let known = complete(&joined);
    let complete = complete(&other).filter(|other| Some(other) != known.as_ref());
    for begun in complete.into_iter().chain(other.pending) {
        if !joined.pending.contains(&begun) {
            joined.pending.push(begun);
        }
    }
    joined
}

/// The complete state of a checkpoint, as one that was begun.
fn complete(checkpoint: &IngestCheckpoint) -> Option<PendingEmission> {
    (checkpoint.at_ms != 0).then(|| PendingEmission {
        branches: checkpoint.branches.clone(),
        spread: checkpoint.spread,
        limits: checkpoint.limits,
        as_of: checkpoint.num_additions,
        facts: checkpoint.facts,
    })
}
