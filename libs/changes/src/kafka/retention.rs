//! Checks whether the log cleaner may have removed a tombstone that a reader still needs.
//!
//! Kafka removes a tombstone `delete.retention.ms` after the cleaner first sees it, and does not
//! report which tombstones it removed. The check therefore uses these rules:
//!
//! | condition | conclusion |
//! |---|---|
//! | the position is the end of the partition | safe at any age: no records follow |
//! | all tombstones were known to exist within the retention period | safe |
//! | the record at the position exists and is within retention | safe: later records are newer |
//! | anything else | a tombstone may be gone: re-read from the start |
//!
//! The third rule avoids a full re-read when a stream gets new records after months of inactivity.
//! Clock skew between brokers and readers must be much smaller than the retention period.

use super::{KafkaLog, topic};
use crate::{Bounds, ChangeLog as _, LogError, ReadLimits};
use ax_model::{Offset, ShardId};
use std::time::{Duration, SystemTime, UNIX_EPOCH};

impl KafkaLog {
    /// Implements [`crate::ChangeLog::check_complete`], using the rules in the module docs.
    pub(super) async fn check_age(
        &self,
        partition: ShardId,
        position: Offset,
        complete_at_ms: i64,
    ) -> Result<(), LogError> {
        let Bounds { end, .. } = self.shared.bounds(partition).await?;
        if position >= end {
            return Ok(());
        }
        let retention = topic::tombstone_retention(&self.shared.config).await?;
        if age(complete_at_ms) < retention {
            return Ok(());
        }
        match self.first_record_at_ms(partition, position).await? {
            Some(at_ms) if age(at_ms) < retention => Ok(()),
            _ => Err(LogError::Forgotten { partition, position, upto: end }),
        }
    }

    /// Returns the append time of the record at exactly `position`, or `None` if that record is
    /// gone or does not arrive in time.
    async fn first_record_at_ms(
        &self,
        partition: ShardId,
        position: Offset,
    ) -> Result<Option<i64>, LogError> {
        let max_wait = self.shared.config.request_timeout;
        let mut reader = self.read(partition, position, "").await?;
        let batch = reader.next(ReadLimits { max_records: 1, max_bytes: 1, max_wait }).await?;
        let first = batch.records.first().filter(|record| record.offset == position);
        Ok(first.map(|record| record.timestamp_ms))
    }
}

fn age(at_ms: i64) -> Duration {
    let at = UNIX_EPOCH + Duration::from_millis(u64::try_from(at_ms).unwrap_or(0));
    SystemTime::now().duration_since(at).unwrap_or_default()
}
