//! Forces the brokers to compact the topic immediately.
//!
//! Kafka has no API for this, and does not allow deleting records from a compacted topic. Instead,
//! this module temporarily lowers `max.compaction.lag.ms`. The broker then rolls the active segment
//! at the next append, and its log cleaner compacts the partition regardless of the dirty ratio.

use super::{KafkaLog, replication_check, topic};
use crate::{ChangeLog as _, LogError, NewRecord, ReadLimits, codec};
use ax_model::{Change, ChangeBody, DocKey, Offset, RepoName, ShardId, now_ms};
use std::{collections::BTreeMap, time::Duration};
use tokio::time::{Instant, sleep};

/// The topic settings that are temporarily lowered.
const LOWERED: [&str; 3] =
    ["min.compaction.lag.ms", "max.compaction.lag.ms", "file.delete.delay.ms"];
/// The temporary value. It is distinctive, so that the next attempt can recognise and remove it
/// after a crash.
const LOW_MS: &str = "1001";
/// Polling interval. Must be longer than [`LOW_MS`].
const CHECK_EVERY: Duration = Duration::from_secs(2);
/// Number of polls between marker appends. Markers are repeated in case a broker had not yet
/// applied the settings.
const MARK_ONCE_IN: u32 = 10;
/// How long to wait for the log cleaner.
const CLEANER_TIMEOUT: Duration = Duration::from_secs(30 * 60);
/// Time allowed for followers to clean their replicas, which cannot be checked by reading. This is
/// twice the default `log.cleaner.backoff.ms`.
const FOLLOWERS: Duration = Duration::from_secs(30);
/// Name of the repository that the marker deletes. The top-level domain is reserved, so it cannot
/// clash with a real code host.
const MARKER: &str = "purge.invalid/compaction-marker";

impl KafkaLog {
    /// Implements [`crate::ChangeLog::erase_replaced`].
    pub(super) async fn compact_now(
        &self,
        last: &BTreeMap<ShardId, Offset>,
    ) -> Result<(), LogError> {
        let config = &self.shared.config;
        let found = match topic::overrides(config).await {
            Err(LogError::Forbidden(_)) if last.is_empty() => return Ok(()),
            found => found?,
        };
        let mut usual = found.clone();
        usual.retain(|name, value| !(LOWERED.contains(&name.as_str()) && value == LOW_MS));
        if last.is_empty() {
            return if usual == found {
                Ok(())
            } else {
                topic::set_overrides(config, &usual).await
            };
        }
        let mut lowered = usual.clone();
        lowered.extend(LOWERED.map(|name| (name.to_owned(), LOW_MS.to_owned())));
        topic::set_overrides(config, &lowered).await?;
        let erased = self.wait_for_cleaner(last.clone()).await;
        topic::set_overrides(config, &usual).await.and(erased)
    }

    async fn wait_for_cleaner(&self, mut left: BTreeMap<ShardId, Offset>) -> Result<(), LogError> {
        let deadline = Instant::now() + CLEANER_TIMEOUT;
        for round in 0.. {
            sleep(CHECK_EVERY).await;
            for (partition, offset) in left.clone() {
                if self.is_gone(partition, offset).await? {
                    left.remove(&partition);
                }
            }
            if left.is_empty() {
                break;
            }
            if Instant::now() >= deadline {
                let reason = "the Kafka log cleaner did not compact the topic within 30 minutes";
                return Err(LogError::Unavailable(reason.to_owned()));
            }
            if round % MARK_ONCE_IN == 0 {
                self.append(left.keys().map(|partition| marker(*partition)).collect()).await?;
            }
        }
        let (copies, _) =
            replication_check::check(&self.shared.config, &self.shared.asking).await?;
        sleep(if copies > 1 { FOLLOWERS } else { CHECK_EVERY }).await;
        Ok(())
    }

    async fn is_gone(&self, partition: ShardId, offset: Offset) -> Result<bool, LogError> {
        let max_wait = self.shared.config.request_timeout;
        let mut reader = match self.read(partition, offset, "").await {
            Err(LogError::OutOfRange { start, .. }) if offset < start => return Ok(true),
            reader => reader?,
        };
        let batch = reader.next(ReadLimits { max_records: 1, max_bytes: 1, max_wait }).await?;
        Ok(batch.records.first().is_some_and(|record| record.offset > offset))
    }
}

/// Builds a no-op record. Appending it makes the broker roll the active segment.
fn marker(partition: ShardId) -> NewRecord {
    let key = DocKey::for_repo(RepoName::new(MARKER).expect("the name is valid"));
    let (committed_at_ms, emitted_at_ms) = (0, now_ms());
    let change = Change { key, body: ChangeBody::DeleteRepository, committed_at_ms, emitted_at_ms };
    codec::encode(&change, partition, None)
}
