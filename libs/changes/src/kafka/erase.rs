//! Makes the brokers compact the topic now.
//!
//! Kafka has no request for that, and it refuses to delete records from a compacted topic. So this module lowers
//! `max.compaction.lag.ms` for a while. A broker then closes the active segment at the next append, and its cleaner
//! compacts the partition whatever the share of replaced records is.

use super::{KafkaLog, copies, topic};
use crate::{ChangeLog as _, LogError, NewRecord, ReadLimits, codec};
use ax_model::{Change, ChangeBody, DocKey, Offset, RepoName, ShardId, now_ms};
use std::{collections::BTreeMap, time::Duration};
use tokio::time::{Instant, sleep};

/// The settings that are lowered.
const LOWERED: [&str; 3] =
    ["min.compaction.lag.ms", "max.compaction.lag.ms", "file.delete.delay.ms"];
/// Their temporary value. It is unusual, so that the next attempt recognises it after a crash and removes it.
const LOW_MS: &str = "1001";
/// Time between two checks. It is longer than [`LOW_MS`].
const CHECK_EVERY: Duration = Duration::from_secs(2);
/// A marker is appended in one of so many rounds, in case a broker had not yet seen the settings.
const MARK_ONCE_IN: u32 = 10;
/// How long to wait for the cleaner.
const PATIENCE: Duration = Duration::from_secs(30 * 60);
/// Time for followers, which clean their own copies and cannot be read: twice the default of `log.cleaner.backoff.ms`.
const FOLLOWERS: Duration = Duration::from_secs(30);
/// The marker deletes a repository of this name. The top-level domain is reserved, so no code host can have it.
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
        let deadline = Instant::now() + PATIENCE;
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
                let reason = "the brokers' cleaner has not compacted the topic within 30 minutes";
                return Err(LogError::Unavailable(reason.to_owned()));
            }
            if round % MARK_ONCE_IN == 0 {
                self.append(left.keys().map(|partition| marker(*partition)).collect()).await?;
            }
        }
        let (copies, _) = copies::check(&self.shared.config, &self.shared.asking).await?;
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

/// A record that changes nothing in the index. Its append makes the broker close the active segment.
fn marker(partition: ShardId) -> NewRecord {
    let key = DocKey::of_repo(RepoName::new(MARKER).expect("the name is valid"));
    let (committed_at_ms, emitted_at_ms) = (0, now_ms());
    let change = Change { key, body: ChangeBody::DeleteRepository, committed_at_ms, emitted_at_ms };
    codec::encode(&change, partition, None)
}
