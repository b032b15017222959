//! Epochs for the embedded log, modelled on Kafka's leader epochs. A new epoch starts each time the
//! file is opened.
//!
//! A file restored from a backup lacks the latest acknowledged records, and then reuses their
//! offsets. To detect this, readers store each position with the epoch in which they reached it.
//!
//! ```text
//! openings (number, partition) → u64   position after the last record when the file was opened
//! ```
//!
//! An epoch number is the Unix time of the open, in seconds, and always exceeds the previous
//! number. An epoch started after a restore therefore differs from those missing from the backup.

use super::format;
use ax_model::Offset;
use redb::{ReadTransaction, ReadableTable, TableDefinition, WriteTransaction};
use std::collections::BTreeMap;

const OPENINGS: TableDefinition<'_, (u32, u32), u64> = TableDefinition::new("openings");

/// The end offset of each partition at the start of each epoch, keyed by epoch number.
#[derive(Debug, Clone, PartialEq, Eq)]
pub(super) struct LogEpochs {
    ends: BTreeMap<u32, Vec<u64>>,
    current: u32,
}

impl LogEpochs {
    /// Copies the epoch table to another file.
    pub fn copy_table(from: &ReadTransaction, to: &WriteTransaction) -> Result<(), redb::Error> {
        format::copy_table(from, to, OPENINGS)
    }

    /// Starts a new epoch at `now_ms`. Drops the previous epoch if it wrote nothing, because the
    /// new one then has the same offsets.
    pub fn begin(
        txn: &WriteTransaction,
        partitions: u32,
        now_ms: i64,
    ) -> Result<Self, redb::Error> {
        let now = format::ends(txn, partitions)?;
        let mut table = txn.open_table(OPENINGS)?;
        let mut ends: BTreeMap<u32, Vec<u64>> = BTreeMap::new();
        for entry in table.iter()? {
            let (key, end) = entry?;
            ends.entry(key.value().0).or_default().push(end.value());
        }
        let last = ends.last_key_value().map_or(0, |(number, _)| *number);
        let seconds = u32::try_from(now_ms / 1000).unwrap_or(u32::MAX);
        let current = seconds.max(last.saturating_add(1));
        if ends.get(&last) == Some(&now) {
            ends.remove(&last);
            table.retain(|(number, _), _| number != last)?;
        }
        for (partition, end) in (0..).zip(&now) {
            table.insert((current, partition), end)?;
        }
        ends.insert(current, now);
        Ok(Self { ends, current })
    }

    /// Returns the end offset of each partition at the time the file was opened.
    pub fn ends(&self) -> &[u64] {
        &self.ends[&self.current]
    }

    /// Returns the current epoch number.
    pub fn current(&self) -> u32 {
        self.current
    }

    /// Returns the partition's end offset at the end of epoch `number`, or `None` if that is the
    /// current epoch.
    pub fn epoch_end_offset(&self, number: u32, partition: u32) -> Option<Offset> {
        let (_, next) = self.ends.range(number.saturating_add(1)..).next()?;
        next.get(partition as usize).copied().map(Offset)
    }
}
