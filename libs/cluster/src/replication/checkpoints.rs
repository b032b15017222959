//! Ingest checkpoints: a chain of versions in the object store, with a copy of the newest one in
//! the coordination store.
//!
//! A writer creates the version that follows the last one it read. If two writers race, only one
//! can create that number, and the other must reload. The same happens to a writer that read a
//! stale copy, for example after a restore from backup. The copy is updated afterwards, and its
//! number never decreases. Ingest records its intent before it emits the first change. The newest
//! version therefore covers everything that the stream may contain, however the process or the
//! coordination store fails.
//!
//! Old versions are deleted, so a writer that was stalled or read an old backup could recreate one.
//! Each writer therefore checks that the version it wrote is the newest.
//!
//! While the coordination store is full, the copy falls behind. Each process therefore reads the
//! newest version from the object store until it has verified that the copy is current. `gaps.rs`
//! handles an object store rollback during that time.

use super::{Replicated, ReplicationError, Replicator};
use crate::PutOutcome;
use ax_coordination::Expect;
use ax_model::Code;
use ax_proto::cluster::{IngestCheckpoint, PendingEmission};
use ax_store::RecordId;
use futures::{StreamExt, TryStreamExt, stream};
use std::collections::BTreeMap;

/// Maximum number of concurrent checkpoint reads from the object store.
const CONCURRENCY: usize = 32;

/// The outcome of copying a checkpoint to the coordination store.
enum Copied {
    Yes,
    /// The coordination store is full.
    Full,
    /// The coordination store has a different checkpoint that takes precedence.
    Outdated,
}

impl Replicator {
    /// Loads a repository's checkpoint, including its number. If the coordination store has no
    /// copy, restores one from the object store.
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
                        continue; // lost the race to another process: reload
                    }
                    joined
                }
                // The bucket has been replaced or has lost its data.
                (Some(copy), _) if copy.number > number => copy,
                (_, Some(end)) => end,
                (_, None) => return Ok(None),
            };
            self.copy_checkpoint(&newest, 0).await?;
            return Ok(Some(newest));
        }
    }

    /// Returns the newest checkpoint of every repository, from either store. If it is unclear which
    /// of two checkpoints is newer, returns both.
    pub async fn all_checkpoints(&self) -> Result<Vec<IngestCheckpoint>, ReplicationError> {
        // Read the coordination store first. A concurrent write then shows up as newer in the
        // object store, and is read from there.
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
        // These copies are stale, for example because the coordination store was restored from a
        // backup.
        for checkpoint in &later {
            self.copied.lock().remove(&checkpoint.name);
        }
        Ok(copies.into_values().chain(later).collect())
    }

    /// Backs up a checkpoint from a release that predates version numbers, merging it with the
    /// newest version in the object store. If the object store has a version, the copy in the
    /// coordination store is left unchanged. Otherwise, during a rolling update, the old release
    /// would see its own emissions as unfinished after every reconciliation, and repeat them.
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
            // If another process wins the race, the next reconciliation checks again.
            self.write_version(&IngestCheckpoint { number: number + 1, ..joined }).await?;
        }
        Ok(())
    }

    pub(crate) async fn number_checkpoint(
        &self,
        current: &crate::Stored<IngestCheckpoint>,
    ) -> Result<(), ReplicationError> {
        self.back_up_unnumbered(&current.value).await
    }

    /// Checks whether a copy is the newest version in its chain. It almost always is, and the next
    /// write would detect a stale copy. However, a pending emission can resume without such a
    /// write, so its checkpoint is verified here.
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

    /// Writes the checkpoint that follows number `expected` (`None` if there is no checkpoint yet),
    /// and returns its number. Returns `None` if `expected` is not the newest.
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
        // Creating the version is not enough: a stale writer can recreate a number that has been
        // garbage-collected.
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

    /// Deletes the checkpoint with number `expected`. Returns false if it is not the newest.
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

    /// Copies the newest version to the coordination store, for the next load.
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

    /// Copies a checkpoint to the coordination store. Does not overwrite a copy whose number is
    /// below `least`, because it was written by a release that predates version numbers.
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

/// Merges two checkpoints whose order is unknown. The completed state of one is treated as pending,
/// so that the next emission is diffed against both.
fn joined(copy: IngestCheckpoint, end: Option<IngestCheckpoint>) -> IngestCheckpoint {
    let Some(end) =
        end.filter(|end| IngestCheckpoint { number: 0, write: 0, ..end.clone() } != copy)
    else {
        return copy;
    };
    // Use the checkpoint with a completed state as the base. If both have one, use the more recent.
    let (mut joined, other) = if end.at_ms > copy.at_ms { (end, copy) } else { (copy, end) };
    joined.lost |= other.lost;
    if joined.log_id != other.log_id {
        return joined; // the other checkpoint belongs to a different stream
    }
    joined.lost |= joined.rewritten != other.rewritten; // they disagree on which documents exist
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

/// Converts a checkpoint's completed state to a pending emission.
fn complete(checkpoint: &IngestCheckpoint) -> Option<PendingEmission> {
    (checkpoint.at_ms != 0).then(|| PendingEmission {
        branches: checkpoint.branches.clone(),
        spread: checkpoint.spread,
        limits: checkpoint.limits,
        as_of: checkpoint.num_additions,
        facts: checkpoint.facts,
    })
}
