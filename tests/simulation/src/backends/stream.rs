//! A change stream with Kafka's rules: leader epochs, compaction, an end that can be lost, an identity that can change.

use crate::{
    kernel,
    network::{self, Service},
    process::Process,
    random, trace,
    world::{World, world},
};
use ax_changes::{
    Appended, Batch, Bounds, ChangeLog, LogError, LogReader, NewRecord, ReadLimits, Record,
};
use ax_model::{Offset, ShardId};
use std::{
    collections::{BTreeMap, BTreeSet, HashMap},
    sync::Arc,
};
use tokio::{sync::watch, task};

type Result<T> = std::result::Result<T, LogError>;

/// What a task was given last for each position that it read; `None` where compaction had left a gap.
pub type Delivered = Arc<BTreeMap<u64, Option<Record>>>;

#[derive(Default)]
pub struct Stream {
    /// How often it was created.
    number: u32,
    partitions: Vec<Partition>,
    /// A shard's worker reads and publishes in one task.
    delivered: HashMap<Option<task::Id>, Delivered>,
}

#[derive(Default)]
struct Partition {
    records: Vec<Option<Record>>,
    /// Where each leader epoch before the present one ended.
    epoch_ends: Vec<u64>,
    /// What was compacted is on disk, and cannot be lost.
    flushed: u64,
    changed: watch::Sender<()>,
}

impl Stream {
    /// Creates the topic, in the place of the one that there was.
    pub fn create(&mut self, partitions: u32) {
        self.number += 1;
        self.partitions = (0..partitions).map(|_| Partition::default()).collect();
    }

    pub fn id(&self) -> String {
        format!("topic-{}", self.number)
    }

    pub fn partitions(&self) -> u32 {
        self.partitions.len() as u32
    }

    pub fn end(&self, partition: ShardId) -> Offset {
        Offset(self.partition(partition).records.len() as u64)
    }

    pub fn records(&self, partition: ShardId) -> impl Iterator<Item = &Record> {
        self.partition(partition).records.iter().flatten()
    }

    pub fn delivered_to_this_task(&self) -> Delivered {
        self.delivered.get(&task::try_id()).cloned().unwrap_or_default()
    }

    /// Gives a partition a new leader, which lacks up to `num_lost` records.
    pub fn elect(&mut self, num_lost: u64) {
        let place = random::index(self.partitions.len());
        let partition = &mut self.partitions[place];
        let before = partition.records.len() as u64;
        let end = before.saturating_sub(num_lost).max(partition.flushed);
        trace::note(format_args!("partition {place} ended at {before}, and now at {end}"));
        partition.records.truncate(end as usize);
        partition.epoch_ends.push(end);
        partition.changed.send_replace(());
    }

    /// Keeps only the last record of each key.
    pub fn compact(&mut self) {
        for partition in &mut self.partitions {
            let mut seen = BTreeSet::new();
            for place in partition.records.iter_mut().rev() {
                place.take_if(|record| !seen.insert(record.key.clone()));
            }
            partition.flushed = partition.records.len() as u64;
        }
    }

    fn partition(&self, partition: ShardId) -> &Partition {
        &self.partitions[partition.0 as usize]
    }

    fn epoch(&self, partition: ShardId) -> u32 {
        self.partition(partition).epoch_ends.len() as u32
    }

    fn append(&mut self, NewRecord { partition, key, value, headers }: NewRecord) -> Appended {
        let (offset, timestamp_ms) = (self.end(partition), kernel::true_ms());
        let what = if value.is_some() { "value" } else { "tombstone" };
        trace::note(format_args!("record {partition}:{offset} is a {what} of {key:?}"));
        let Partition { records, changed, .. } = &mut self.partitions[partition.0 as usize];
        records.push(Some(Record { offset, key, value, headers, timestamp_ms }));
        changed.send_replace(());
        Appended { partition, offset }
    }

    fn check_not_truncated(&self, partition: ShardId, position: Offset, epoch: u32) -> Result<()> {
        match self.partition(partition).epoch_ends.iter().skip(epoch as usize).min() {
            Some(&end) if end < position.0 => {
                Err(LogError::Truncated { partition, position, end: Offset(end) })
            }
            _ => Ok(()),
        }
    }

    /// The records from a cursor on.
    fn after(&self, cursor: &Cursor) -> Result<&[Option<Record>]> {
        let &Cursor { partition, position, epoch, ref log_id } = cursor;
        if *log_id != self.id() {
            let (expected, found) = (log_id.clone(), self.id());
            return Err(LogError::Recreated { expected, found, position });
        }
        self.check_not_truncated(partition, position, epoch)?;
        let (start, end) = (Offset(0), self.end(partition));
        let records = self.partition(partition).records.get(position.0 as usize..);
        records.ok_or(LogError::OutOfRange { partition, position, start, end })
    }
}

#[derive(Clone)]
pub struct StreamClient(pub Process);

impl StreamClient {
    async fn call<T>(
        &self,
        what: String,
        effect: impl Fn(&mut Stream) -> T + Send + 'static,
    ) -> Result<T> {
        let effect = move |world: &mut World, _| effect(&mut world.stream);
        let reply = network::call(&self.0, Service::Kafka, what, effect).await;
        reply.map_err(|_| LogError::Unavailable("no answer".to_owned()))
    }
}

#[async_trait::async_trait]
impl ChangeLog for StreamClient {
    fn partitions(&self) -> u32 {
        world().stream.partitions()
    }

    async fn log_id(&self) -> Result<String> {
        self.call("identity".to_owned(), |stream| stream.id()).await
    }

    /// Takes several requests, so that a failure may leave a part of the records.
    async fn append(&self, records: Vec<NewRecord>) -> Result<Vec<Appended>> {
        let mut appended = Vec::new();
        for part in records.chunks(random::pick(&[1, 4, 64])) {
            let part = part.to_vec();
            let append = move |stream: &mut Stream| -> Vec<_> {
                part.iter().map(|record| stream.append(record.clone())).collect()
            };
            appended.extend(self.call("append".to_owned(), append).await?);
        }
        Ok(appended)
    }

    async fn bounds(&self, partition: ShardId) -> Result<Bounds> {
        let end = self.call(format!("bounds {partition}"), move |stream| stream.end(partition));
        Ok(Bounds { start: Offset(0), end: end.await? })
    }

    async fn leader_epoch(&self, partition: ShardId) -> Result<Option<u32>> {
        self.call(format!("epoch {partition}"), move |stream| Some(stream.epoch(partition))).await
    }

    async fn check_not_truncated(
        &self,
        partition: ShardId,
        position: Offset,
        epoch: u32,
    ) -> Result<()> {
        let what = format!("check {partition}:{position} of epoch {epoch}");
        self.call(what, move |stream| stream.check_not_truncated(partition, position, epoch))
            .await?
    }

    async fn read(&self, partition: ShardId, from: Offset, id: &str) -> Result<Box<dyn LogReader>> {
        let id = id.to_owned();
        let open = move |stream: &mut Stream| {
            let log_id = if id.is_empty() { stream.id() } else { id.clone() };
            let cursor =
                Cursor { partition, position: from, epoch: stream.epoch(partition), log_id };
            stream.after(&cursor).map(|_| cursor)
        };
        let cursor = self.call(format!("open {partition}:{from}"), open).await??;
        Ok(Box::new(Reader { client: self.clone(), cursor }))
    }
}

#[derive(Clone)]
struct Cursor {
    partition: ShardId,
    position: Offset,
    epoch: u32,
    log_id: String,
}

struct Reader {
    client: StreamClient,
    cursor: Cursor,
}

#[async_trait::async_trait]
impl LogReader for Reader {
    async fn next(&mut self, limits: ReadLimits) -> Result<Batch> {
        let cursor @ Cursor { partition, position, .. } = self.cursor.clone();
        let mut changes = world().stream.partition(partition).changed.subscribe();
        while world().stream.after(&cursor).is_ok_and(<[_]>::is_empty) {
            if tokio::time::timeout(limits.max_wait, changes.changed()).await.is_err() {
                return Ok(Batch { records: Vec::new(), next: position });
            }
        }
        let fetch = move |stream: &mut Stream| -> Result<_> {
            let with_gaps = stream.after(&cursor)?.split_inclusive(Option::is_some);
            let found: Vec<_> =
                with_gaps.take(limits.max_records.max(1)).flatten().cloned().collect();
            Ok((found, stream.epoch(partition)))
        };
        let (found, epoch) =
            self.client.call(format!("fetch {partition}:{position}"), fetch).await??;
        let next = Offset(position.0 + found.len() as u64);
        (self.cursor.position, self.cursor.epoch) = (next, epoch);

        Arc::make_mut(world().stream.delivered.entry(task::try_id()).or_default())
            .extend((position.0..).zip(found.clone()));
        Ok(Batch { records: found.into_iter().flatten().collect(), next })
    }

    fn position(&self) -> Offset {
        self.cursor.position
    }

    fn leader_epoch(&self) -> Option<u32> {
        Some(self.cursor.epoch)
    }
}
