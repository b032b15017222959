//! Watermarks record how far a repository's changes extend in the stream, in order to detect data
//! loss.
//!
//! Kafka acknowledges records before flushing them. If brokers lose power together, they lose the
//! most recently acknowledged records, and the stream then grows again as if nothing had happened.
//! Ingest therefore stores the end offset of each repository's changes in each shard, along with
//! the leader epoch of the append. When the epoch changes, ingest checks that the broker still has
//! everything before that offset. If not, the whole repository is re-emitted, and compared with
//! every state that the stream may still contain.
//!
//! The recorded epoch is read before the append, which is retried if the epoch has changed
//! afterwards. An epoch that is too old only causes an unnecessary emission, but one that is too
//! new would hide a loss.

use ax_changes::{Appended, Bounds, ChangeLog, LogError, NewRecord};
use ax_model::{Generation, Offset, ShardId, VersionToken};
use ax_proto::cluster::StreamMark;
use futures::future::try_join_all;
use std::collections::{BTreeMap, BTreeSet};

/// Leader epoch of each shard. The epoch is `None` for a log that has no leaders.
pub type LeaderEpochs = BTreeMap<ShardId, Option<u32>>;

/// Watermarks by shard and leader epoch.
#[derive(Debug, Clone, PartialEq, Eq, Default)]
pub struct Watermarks(BTreeMap<(ShardId, Option<u32>), Watermark>);

/// The offset range that a shard must still contain.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Default)]
struct Watermark {
    /// The shard's start offset at the last check.
    start: Option<Offset>,
    /// The offset after the last change.
    end: Offset,
}

impl Watermarks {
    /// Reads the watermarks from a checkpoint.
    pub fn from_proto(marks: &[StreamMark]) -> Self {
        let watermark = |mark: &StreamMark| {
            let watermark =
                Watermark { start: Some(Offset(mark.start)), end: Offset(mark.position) };
            ((ShardId(mark.shard), mark.leader_epoch), watermark)
        };
        Self(marks.iter().map(watermark).collect())
    }

    /// Converts the watermarks to their checkpoint form.
    pub fn to_proto(&self) -> Vec<StreamMark> {
        let mark = |(&(shard, leader_epoch), watermark): (&(ShardId, Option<u32>), &Watermark)| {
            StreamMark {
                shard: shard.0,
                position: watermark.end.0,
                leader_epoch,
                start: watermark.start.map_or(0, |start| start.0),
            }
        };
        self.0.iter().map(mark).collect()
    }

    /// Builds the watermarks for records that were appended under `epochs`.
    pub fn new(appended: &[Appended], epochs: &LeaderEpochs) -> Self {
        let mut watermarks = Self::default();
        for at in appended {
            watermarks.raise(at.partition, Offset(at.offset.0 + 1), epochs);
        }
        watermarks
    }

    /// Returns a version token that covers all changes below the watermarks.
    pub fn token(&self, generation: Generation) -> VersionToken {
        let mut token = VersionToken::new(generation);
        for (&(shard, _), watermark) in &self.0 {
            token.raise(shard, watermark.end);
        }
        token
    }

    /// Raises a shard's watermark to `end`, under the shard's epoch in `epochs`.
    pub fn raise(&mut self, shard: ShardId, end: Offset, epochs: &LeaderEpochs) {
        let epoch = epochs.get(&shard).copied().flatten();
        let watermark = self.0.entry((shard, epoch)).or_default();
        watermark.end = watermark.end.max(end);
    }

    /// Raises these watermarks to `others`.
    pub fn merge(&mut self, others: &Self) {
        for (key, other) in &others.0 {
            let watermark = self.0.entry(*key).or_insert(*other);
            *watermark = Watermark {
                start: watermark.start.or(other.start),
                end: watermark.end.max(other.end),
            };
        }
    }

    /// Verifies the watermarks against the log, and returns only the newest epoch's for each shard.
    pub async fn confirmed(&self, log: &dyn ChangeLog) -> Result<Self, LogError> {
        let mut newest = BTreeMap::new();
        for (&(shard, epoch), &watermark) in &self.0 {
            if let Some((older, watermark)) = newest.insert(shard, (epoch, watermark)) {
                check(log, shard, older, watermark).await?;
            }
        }
        let mut confirmed = Self::default();
        for (shard, (epoch, watermark)) in newest {
            let start = Some(check_bounds(log, shard, epoch, watermark).await?);
            confirmed.0.insert((shard, epoch), Watermark { start, ..watermark });
        }
        Ok(confirmed)
    }

    /// Checks whether the log has lost any change below the watermarks.
    pub async fn is_any_lost(
        &self,
        checked: &mut Checked,
        log: &dyn ChangeLog,
    ) -> Result<bool, LogError> {
        for (&(shard, epoch), &watermark) in &self.0 {
            if checked.is_lost(log, shard, epoch, watermark).await? {
                return Ok(true);
            }
        }
        Ok(false)
    }
}

/// Cached log responses, so that checking thousands of repositories takes only one or two requests
/// per shard.
#[derive(Debug, Default)]
pub struct Checked {
    /// Offsets below which all records are known to be present.
    present: BTreeMap<(ShardId, Option<u32>), Offset>,
    /// Offsets from which all records are known to be lost.
    lost: BTreeMap<(ShardId, Option<u32>), Offset>,
    starts: BTreeMap<ShardId, Offset>,
}

impl Checked {
    async fn is_lost(
        &mut self,
        log: &dyn ChangeLog,
        shard: ShardId,
        epoch: Option<u32>,
        watermark: Watermark,
    ) -> Result<bool, LogError> {
        let key = (shard, epoch);
        if self.present.get(&key).is_some_and(|present| watermark.end <= *present) {
            let start = self.starts.get(&shard);
            return Ok(start.is_some_and(|now| watermark.start.is_some_and(|then| *now > then)));
        }
        if self.lost.get(&key).is_some_and(|lost| watermark.end > *lost) {
            return Ok(true);
        }
        match check(log, shard, epoch, watermark).await {
            Ok(start) => {
                self.present.insert(key, watermark.end);
                self.starts.insert(shard, start);
                Ok(false)
            }
            Err(LogError::Truncated { end, .. }) => {
                self.lost.insert(key, end);
                Ok(true)
            }
            Err(LogError::OutOfRange { .. }) => Ok(true),
            Err(error) => Err(error),
        }
    }
}

/// Checks that the shard still has everything below the watermark. Returns the shard's start
/// offset, like [`check_bounds`].
async fn check(
    log: &dyn ChangeLog,
    partition: ShardId,
    epoch: Option<u32>,
    watermark: Watermark,
) -> Result<Offset, LogError> {
    let start = check_bounds(log, partition, epoch, watermark).await?;
    if let Some(epoch) = epoch {
        log.check_not_truncated(partition, watermark.end, epoch).await?;
    }
    Ok(start)
}

/// Checks that the shard's start has not advanced and that its end reaches the watermark. Returns
/// the start offset, or zero for a log without leaders, because such a log advances its own start.
async fn check_bounds(
    log: &dyn ChangeLog,
    partition: ShardId,
    epoch: Option<u32>,
    watermark: Watermark,
) -> Result<Offset, LogError> {
    let Bounds { start, end } = log.bounds(partition).await?;
    if watermark.end > end {
        return Err(LogError::Truncated { partition, position: watermark.end, end });
    }
    match watermark.start {
        _ if epoch.is_none() => Ok(Offset(0)),
        Some(position) if start > position => {
            Err(LogError::OutOfRange { partition, position, start, end })
        }
        _ => Ok(start),
    }
}

/// Returns the start offset of each shard, as reported by [`check_bounds`].
pub async fn starts(log: &dyn ChangeLog, epochs: &LeaderEpochs) -> Result<Vec<Offset>, LogError> {
    let start = |(&shard, &epoch): (&ShardId, &Option<u32>)| async move {
        check_bounds(log, shard, epoch, Watermark::default()).await
    };
    try_join_all(epochs.iter().map(start)).await
}

/// Returns the leader epochs of the shards that `records` are routed to.
pub async fn epochs_for_records(
    log: &dyn ChangeLog,
    records: &[NewRecord],
) -> Result<LeaderEpochs, LogError> {
    epochs(log, records.iter().map(|record| record.partition).collect()).await
}

/// Returns the leader epochs of `shards`.
pub async fn epochs(
    log: &dyn ChangeLog,
    shards: BTreeSet<ShardId>,
) -> Result<LeaderEpochs, LogError> {
    let ask = |shard| async move { Ok::<_, LogError>((shard, log.leader_epoch(shard).await?)) };
    Ok(try_join_all(shards.into_iter().map(ask)).await?.into_iter().collect())
}
