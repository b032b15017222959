//! Sequential reader for one partition of the embedded log.
//!
//! If compaction is given too high a position, it may remove tombstones that a reader has not seen
//! yet. The reader checks for this in the same transaction in which it reads, so it fails instead
//! of silently missing a deletion.

use super::{Shared, format};
use crate::{Batch, LogError, LogReader, ReadLimits, Record};
use ax_model::{Offset, ShardId};
use ax_telemetry::try_blocking;
use format::Head;
use redb::ReadTransaction;
use std::sync::Arc;
use tokio::sync::watch;
use tokio::time::{Instant, timeout_at};

/// A cursor in one partition.
pub(super) struct EmbeddedReader {
    shared: Arc<Shared>,
    partition: u32,
    position: u64,
    /// Position after the last tombstone dropped before this reader returned its first record. The
    /// reader does not need those tombstones, because the records they deleted are gone too.
    forgotten: u64,
    end: watch::Receiver<u64>,
}

/// The outcome of one read transaction.
enum ReadOutcome {
    /// Records, and the new value of [`EmbeddedReader::forgotten`].
    Batch(Batch, u64),
    /// Compaction dropped unread tombstones, up to this position.
    Forgotten(u64),
    Damaged,
}

impl EmbeddedReader {
    /// Creates a reader at `from`. The caller must have validated `partition`, and checked that
    /// `from` is either the start or at least `forgotten`.
    pub fn new(shared: Arc<Shared>, partition: ShardId, from: Offset, forgotten: u64) -> Self {
        let end = shared.ends[partition.0 as usize].subscribe();
        Self { shared, partition: partition.0, position: from.0, forgotten, end }
    }

    /// Waits for new records. Returns false if none arrive before `deadline`.
    async fn wait_for_records(&mut self, deadline: Instant) -> bool {
        let position = self.position;
        timeout_at(deadline, self.end.wait_for(|end| *end > position)).await.is_ok()
    }
}

#[async_trait::async_trait]
impl LogReader for EmbeddedReader {
    async fn next(&mut self, limits: ReadLimits) -> Result<Batch, LogError> {
        let deadline = Instant::now() + limits.max_wait;
        while self.wait_for_records(deadline).await {
            let (shared, partition, from) = (self.shared.clone(), self.partition, self.position);
            let known = self.forgotten;
            let read =
                move || shared.disk.read(|txn| read_checked(txn, partition, from, known, limits));
            // The position only advances when records are returned, so a cancelled call loses
            // nothing.
            let batch = match try_blocking(read).await? {
                ReadOutcome::Batch(batch, forgotten) => {
                    self.forgotten = forgotten;
                    batch
                }
                ReadOutcome::Damaged => return Err(damaged(partition, from)),
                ReadOutcome::Forgotten(upto) => {
                    let (partition, position) = (ShardId(partition), Offset(from));
                    return Err(LogError::Forgotten { partition, position, upto: Offset(upto) });
                }
            };
            self.position = batch.next.0;
            if !batch.records.is_empty() {
                return Ok(batch);
            }
        }
        Ok(Batch { records: Vec::new(), next: Offset(self.position) })
    }

    fn position(&self) -> Offset {
        Offset(self.position)
    }

    fn leader_epoch(&self) -> Option<u32> {
        Some(self.shared.epochs.current())
    }
}

/// Builds the error for a corrupt record.
pub(super) fn damaged(partition: u32, from: u64) -> LogError {
    LogError::Storage(format!(
        "partition {partition} has a corrupt record at or after position {from}"
    ))
}

/// Reads records starting at `from`, unless compaction has dropped tombstones in that range since
/// the reader started.
fn read_checked(
    txn: &ReadTransaction,
    partition: u32,
    from: u64,
    known: u64,
    limits: ReadLimits,
) -> Result<ReadOutcome, redb::Error> {
    let forgotten = format::cleaning(txn, partition)?.forgotten;
    // A reader at the start has returned nothing yet, so it cannot have missed a deletion. Later,
    // it must fail if compaction has since dropped a tombstone at or after its position.
    let known = if from == 0 { forgotten } else { known };
    if forgotten > known && forgotten > from {
        return Ok(ReadOutcome::Forgotten(forgotten));
    }
    let batch = read_batch(txn, partition, from, limits)?;
    Ok(batch.map_or(ReadOutcome::Damaged, |batch| ReadOutcome::Batch(batch, known)))
}

/// Reads records starting at `from`. Returns `None` if any of them is corrupt.
fn read_batch(
    txn: &ReadTransaction,
    partition: u32,
    from: u64,
    limits: ReadLimits,
) -> Result<Option<Batch>, redb::Error> {
    let heads = txn.open_table(format::HEADS)?;
    let bodies = txn.open_table(format::BODIES)?;
    let end = txn.open_table(format::ENDS)?.get(partition)?.map_or(0, |end| end.value());
    let mut records: Vec<Record> = Vec::new();
    let mut num_bytes = 0;
    for entry in heads.range((partition, from)..(partition, end))? {
        let (place, head) = entry?;
        let (_, offset) = place.value();
        if records.len() >= limits.max_records.max(1) || num_bytes >= limits.max_bytes.max(1) {
            let next = after(&records, from);
            return Ok(Some(Batch { records, next }));
        }
        let Some(head) = Head::from_bytes(head.value()) else { return Ok(None) };
        num_bytes += head.num_bytes();
        let body = bodies.get((partition, offset))?;
        let body = body.as_ref().map(|body| body.value());
        let Some(record) = head.with_body(Offset(offset), body) else { return Ok(None) };
        records.push(record);
    }
    // Everything was read, so the next read starts after any gap that compaction left at the end.
    Ok(Some(Batch { records, next: Offset(end.max(from)) }))
}

fn after(records: &[Record], from: u64) -> Offset {
    Offset(records.last().map_or(from, |record| record.offset.0 + 1))
}
