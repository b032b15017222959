//! Log compaction: removes records superseded by a later record with the same key, or by a later
//! deletion of their repository.
//!
//! Each pass has two phases. The first scans the record heads that no earlier pass has seen, and
//! collects the last offset of each key. It stops at a memory limit, at offset `reached`. The
//! second scans all heads before `reached`, and drops superseded records and expired tombstones.
//! Passes repeat until `upto` is reached.
//!
//! Records are dropped oldest first, so a tombstone outlives every record that it deletes. A crash
//! can therefore leave an extra tombstone, but never resurrects a deleted document.

use super::Shared;
use super::format::{self, CompactionProgress, Head};
use super::reader::damaged;
use crate::{LogError, codec};
use bytes::Bytes;
use redb::ReadTransaction;
use std::collections::HashMap;
use std::ops::Range;
use std::sync::{PoisonError, atomic::Ordering};

/// Maximum key bytes collected in one pass. With map overhead, this is at most about 100 MiB.
const MAX_NOTED_BYTES: usize = 32 << 20;
/// Map overhead charged per key, so that the limit also holds for many short keys.
const KEY_OVERHEAD_BYTES: usize = 64;
/// Number of heads read per transaction. An append waits for at most one such step.
const STEP_HEADS: usize = 8192;

/// Statistics of a compaction run.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq)]
pub struct Compacted {
    /// Number of records dropped because a later record supersedes them.
    pub num_replaced: u64,
    /// Number of tombstones dropped because their retention period had expired.
    pub num_tombstones: u64,
}

/// Compacts the records of `partition` before offset `upto`.
pub(super) fn compact(
    shared: &Shared,
    partition: u32,
    upto: u64,
    now_ms: i64,
) -> Result<Compacted, LogError> {
    let _alone = shared.compacting.lock().unwrap_or_else(PoisonError::into_inner);
    let retention_ms = i64::try_from(shared.config.tombstone_retention.as_millis());
    let expired_before_ms = now_ms.saturating_sub(retention_ms.unwrap_or(i64::MAX));
    let upto = upto.min(*shared.ends[partition as usize].borrow());
    let cleaning = shared.disk.read(|txn| format::cleaning(txn, partition))?;
    let total = Compacted::default();
    let mut pass = Pass { shared, partition, expired_before_ms, cleaning, total };
    loop {
        let noted = pass.note(upto)?;
        pass.sweep(&noted)?;
        pass.finish(noted.reached)?;
        if noted.reached >= upto {
            metrics::counter!("ax_changes_compacted_records_total")
                .increment(pass.total.num_replaced + pass.total.num_tombstones);
            return Ok(pass.total);
        }
    }
}

/// Checks whether a record among `offsets` deletes a repository.
pub(super) fn has_repository_deletion(
    txn: &ReadTransaction,
    partition: u32,
    offsets: Range<u64>,
) -> Result<bool, redb::Error> {
    let heads = txn.open_table(format::HEADS)?;
    for entry in heads.range((partition, offsets.start)..(partition, offsets.end))? {
        let head = Head::from_bytes(entry?.1.value());
        if head.is_some_and(|head| codec::is_repository_deletion(&head.key)) {
            return Ok(true);
        }
    }
    Ok(false)
}

struct Pass<'a> {
    shared: &'a Shared,
    partition: u32,
    expired_before_ms: i64,
    cleaning: CompactionProgress,
    total: Compacted,
}

/// The last offset of each key among the newly scanned heads.
struct LastRecords {
    last: HashMap<Bytes, u64>,
    /// The offset of the last deletion of each repository, by name.
    deletions: HashMap<Bytes, u64>,
    reached: u64,
}

impl LastRecords {
    fn supersede(&self, key: &[u8], offset: u64) -> bool {
        let deletion = || self.deletions.get(codec::repository_name(key));
        self.last.get(key).is_some_and(|last| *last > offset)
            || deletion().is_some_and(|deletion| *deletion > offset)
    }
}

/// Records to drop.
#[derive(Default)]
struct Step {
    replaced: Vec<u64>,
    tombstones: Vec<u64>,
    next: u64,
}

impl Pass<'_> {
    fn note(&self, upto: u64) -> Result<LastRecords, LogError> {
        let from = self.cleaning.cleaned.min(upto);
        let noted = self.shared.disk.read(|txn| note(txn, self.partition, from, upto))?;
        noted.ok_or_else(|| damaged(self.partition, from))
    }

    fn sweep(&mut self, noted: &LastRecords) -> Result<(), LogError> {
        let mut at = 0;
        while at < noted.reached {
            let plan = |txn: &ReadTransaction| self.plan_step(txn, noted, at);
            let step = self.shared.disk.read(plan)?;
            let step = step.ok_or_else(|| damaged(self.partition, at))?;
            at = step.next;
            self.forget(&step)?;
        }
        Ok(())
    }

    /// Finds the records to drop among the next heads. Returns `None` if a head is corrupt.
    fn plan_step(
        &self,
        txn: &ReadTransaction,
        noted: &LastRecords,
        from: u64,
    ) -> Result<Option<Step>, redb::Error> {
        let heads = txn.open_table(format::HEADS)?;
        let mut step = Step { next: noted.reached, ..Step::default() };
        let range = (self.partition, from)..(self.partition, noted.reached);
        for (seen, entry) in heads.range(range)?.enumerate() {
            let (place, head) = entry?;
            let (_, offset) = place.value();
            if seen == STEP_HEADS {
                step.next = offset;
                break;
            }
            let Some(head) = Head::from_bytes(head.value()) else { return Ok(None) };
            if noted.supersede(&head.key, offset) {
                step.replaced.push(offset);
            } else if head.is_tombstone() && head.timestamp_ms <= self.expired_before_ms {
                step.tombstones.push(offset);
            }
        }
        Ok(Some(step))
    }

    fn forget(&mut self, step: &Step) -> Result<(), LogError> {
        let dropped = || step.replaced.iter().chain(&step.tombstones);
        if dropped().next().is_none() {
            return Ok(());
        }
        let last = step.tombstones.last().map_or(0, |last| last + 1);
        let cleaning =
            CompactionProgress { forgotten: last.max(self.cleaning.forgotten), ..self.cleaning };
        let freed_bytes = self.shared.disk.write(|txn| {
            let mut freed_bytes = 0;
            let mut heads = txn.open_table(format::HEADS)?;
            let mut bodies = txn.open_table(format::BODIES)?;
            for offset in dropped() {
                heads.remove((self.partition, *offset))?;
                let body = bodies.remove((self.partition, *offset))?;
                freed_bytes += body.map_or(0, |body| body.value().len() as u64);
            }
            format::add_freed_bytes(txn, freed_bytes)?;
            // Save progress in the same transaction, so that from now on no reader can resume
            // before a dropped tombstone.
            format::set_cleaning(txn, self.partition, cleaning).map(|()| freed_bytes)
        })?;
        self.shared.freed_bytes.fetch_add(freed_bytes, Ordering::Relaxed);
        self.cleaning = cleaning;
        self.total.num_replaced += step.replaced.len() as u64;
        self.total.num_tombstones += step.tombstones.len() as u64;
        Ok(())
    }

    fn finish(&mut self, reached: u64) -> Result<(), LogError> {
        if reached <= self.cleaning.cleaned {
            return Ok(());
        }
        self.cleaning.cleaned = reached;
        let (partition, cleaning) = (self.partition, self.cleaning);
        self.shared.disk.write(|txn| format::set_cleaning(txn, partition, cleaning))
    }
}

fn note(
    txn: &ReadTransaction,
    partition: u32,
    from: u64,
    upto: u64,
) -> Result<Option<LastRecords>, redb::Error> {
    let heads = txn.open_table(format::HEADS)?;
    let mut noted = LastRecords { last: HashMap::new(), deletions: HashMap::new(), reached: upto };
    let mut num_bytes = 0;
    for entry in heads.range((partition, from)..(partition, upto))? {
        let (place, head) = entry?;
        let (_, offset) = place.value();
        if num_bytes >= MAX_NOTED_BYTES {
            noted.reached = offset;
            break;
        }
        let Some(head) = Head::from_bytes(head.value()) else { return Ok(None) };
        num_bytes += head.key.len() + KEY_OVERHEAD_BYTES;
        if codec::is_repository_deletion(&head.key) {
            noted.deletions.insert(head.key.slice_ref(codec::repository_name(&head.key)), offset);
        }
        noted.last.insert(head.key, offset);
    }
    Ok(Some(noted))
}
