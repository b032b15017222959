//! Where each opening of the file began to write. A file that is put back from a copy lacks the end of what was
//! acknowledged, and grows again as if nothing had happened. Openings tell: they are numbered as Kafka numbers the
//! leaders of a partition, and a position is kept together with the number of the opening that reached it.
//!
//! ```text
//! openings (number, partition) → u64   position after the last record when the file was opened
//! ```
//!
//! A number is the time of the opening, in seconds since 1970, and always more than the one before. So an opening after
//! a copy was put back has another number than those that the copy does not know.

use super::format;
use ax_model::Offset;
use redb::{ReadTransaction, ReadableTable, TableDefinition, WriteTransaction};
use std::collections::BTreeMap;

const OPENINGS: TableDefinition<'_, (u32, u32), u64> = TableDefinition::new("openings");

/// The end of each partition at each opening, by the opening's number.
#[derive(Debug, Clone, PartialEq, Eq)]
pub(super) struct LogEpochs {
    ends: BTreeMap<u32, Vec<u64>>,
    current: u32,
}

impl LogEpochs {
    /// Copies the openings to another file.
    pub fn copy_table(from: &ReadTransaction, to: &WriteTransaction) -> Result<(), redb::Error> {
        format::copy_table(from, to, OPENINGS)
    }

    /// Adds the opening at `now_ms` to the file. Openings that wrote nothing are dropped: later ones stand for them.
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

    /// Where the partitions ended when the file was opened.
    pub fn ends(&self) -> &[u64] {
        &self.ends[&self.current]
    }

    /// The number of this opening.
    pub fn current(&self) -> u32 {
        self.current
    }

    /// Where the partition ended after the opening `number`; `None` if it is the current one.
    pub fn end_of(&self, number: u32, partition: u32) -> Option<Offset> {
        let (_, next) = self.ends.range(number.saturating_add(1)..).next()?;
        next.get(partition as usize).copied().map(Offset)
    }
}
