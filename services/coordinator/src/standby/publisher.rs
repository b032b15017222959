//! Writes the feed. Runs on the leader of a primary.

use super::feed::{self, AT_ONCE, NUM_PARTS};
use crate::jobs::Jobs;
use ax_cluster::{
    Generations, LEVEL, Member, Published, PurgeOrder, Record as _, Role, Rows, Table,
    standby::{CopiedValue, CopyRule, FeedHeartbeat, FeedPart, FeedRecord, StandbyFeed},
};
use ax_coordination::Expect;
use ax_model::{Code, CodedError, ContentHash, now_ms};
use ax_telemetry::blocking;
use futures::{StreamExt, TryStreamExt, stream};
use prost::Message as _;
use std::time::Duration;
use tokio::time::{sleep, timeout};

/// How long the watch may take to deliver a heartbeat.
const SEEN_WITHIN: Duration = Duration::from_secs(30);
/// Replaced versions are deleted once in this many rounds.
const DELETE_ONCE_IN: u64 = 6;
/// All parts are written again once in this many rounds, in case the store has lost one.
const REWRITE_ONCE_IN: u64 = 360;

/// Writes the feed once per `interval`, until dropped. A standby reports if this keeps failing.
pub(crate) async fn publish(jobs: &Jobs, interval: Duration) {
    let mut publisher = None;
    for round in 1.. {
        let has_failed = publisher.is_none() && round > 1;
        let published = async {
            let mut current = match publisher.take().filter(|_| round % REWRITE_ONCE_IN != 0) {
                Some(current) => current,
                None => Publisher::new(jobs).await?,
            };
            current.publish(jobs).await?;
            if round % DELETE_ONCE_IN == 0 {
                feed::delete_replaced(&jobs.backups.store).await?;
            }
            Ok::<_, CodedError>(current)
        };
        match published.await {
            Ok(current) => publisher = Some(current),
            Err(fault) => {
                metrics::counter!("ax_coordinator_records_errors_total").increment(1);
                if !has_failed {
                    tracing::warn!(%fault, "cannot write the feed for the standby region; retrying");
                }
            }
        }
        sleep(interval).await;
    }
}

struct Publisher {
    records: Table<CopiedValue>,
    last: StandbyFeed,
    /// The hash of each part that this publisher has written.
    written: Vec<Option<ContentHash>>,
}

impl Publisher {
    async fn new(jobs: &Jobs) -> Result<Self, CodedError> {
        let mut last = match feed::read(&jobs.backups.store).await {
            Err(fault) if fault.code == Code::ManifestCorrupt => None,
            read => read?,
        }
        .unwrap_or(StandbyFeed { ingest_seen_at_ms: now_ms(), ..StandbyFeed::default() });
        last.parts.resize(NUM_PARTS, 0);
        Ok(Self { records: jobs.cluster().copied_records(), last, written: vec![None; NUM_PARTS] })
    }

    async fn publish(&mut self, jobs: &Jobs) -> Result<(), CodedError> {
        let (cluster, store) = (jobs.cluster(), &jobs.backups.store);
        let at_ms = now_ms().max(self.last.at_ms + 1);
        let rows = self.confirmed_rows(jobs, at_ms).await?;
        let encoded = blocking(move || encode_parts(&rows)).await?;
        let mut parts = self.last.parts.clone();
        let mut writes = Vec::new();
        for (index, (hash, part)) in encoded.iter().enumerate() {
            // A part that has become empty is written once more, so that its last version expires.
            if self.written[index] != Some(*hash) && (parts[index] > 0 || !part.is_empty()) {
                parts[index] = if part.is_empty() { 0 } else { at_ms.cast_unsigned() };
                writes.push(feed::write_part(store, index, at_ms.cast_unsigned(), part));
            }
        }
        stream::iter(writes).buffer_unordered(AT_ONCE).try_collect::<()>().await?;

        let all = Generations::read(store, jobs.partitions).await?;
        let served = all.served().generation;
        let hints = cluster.for_generation(served).list::<Published>().await?;
        let members = cluster.list::<Member>().await?;
        let has_ingest = members.iter().any(|member| member.value.role() == Role::Ingest);
        let orders = cluster.list::<PurgeOrder>().await?.into_iter().map(|order| order.value);
        let no_shape = || CodedError::new(Code::NotReady, "the cluster is not initialised");
        let feed = StandbyFeed {
            at_ms,
            cluster: cluster.shape().await?.ok_or_else(no_shape)?.id,
            level: LEVEL,
            partitions: jobs.partitions,
            generation: all.entry(served).cloned(),
            shards: hints.into_iter().map(|hint| hint.value).collect(),
            ingest_seen_at_ms: if has_ingest { at_ms } else { self.last.ingest_seen_at_ms },
            // An order gets its number once the primary's segments are clean.
            purges: orders.filter(|order| order.number > 0).map(without_details).collect(),
            parts,
        };
        feed::write(store, &feed).await?;
        self.last = feed;
        self.written = encoded.into_iter().map(|(hash, _)| Some(hash)).collect();
        Ok(())
    }

    /// Returns rows that include every write before `at_ms`. A stalled watch looks like an idle
    /// one, so this waits until the watch has delivered a new heartbeat.
    async fn confirmed_rows(
        &mut self,
        jobs: &Jobs,
        at_ms: i64,
    ) -> Result<Rows<CopiedValue>, CodedError> {
        let heartbeat = FeedHeartbeat { at_ms };
        jobs.cluster().put_guarded(&heartbeat, Expect::Any, jobs.guard.clone()).await?;
        let (key, wanted) = (heartbeat.key(), CopiedValue(Some(heartbeat.encode_to_vec().into())));
        let seen = async {
            while self.records.rows().get(&key) != Some(&wanted) {
                self.records.changed().await;
            }
            self.records.rows()
        };
        timeout(SEEN_WITHIN, seen).await.map_err(|_| {
            CodedError::new(Code::CoordinationUnavailable, "the watch on the records has stalled")
        })
    }
}

/// Returns each part's hash and its encoded form.
fn encode_parts(rows: &Rows<CopiedValue>) -> Vec<(ContentHash, Vec<u8>)> {
    let mut parts = vec![FeedPart::default(); NUM_PARTS];
    for (key, CopiedValue(value)) in rows.iter() {
        if let Some(((_, id), value)) = CopyRule::find(key).zip(value.clone()) {
            parts[feed::part_index(id)].records.push(FeedRecord { key: key.clone(), value });
        }
    }
    let encoded = parts.into_iter().map(|part| part.encode_to_vec());
    encoded.map(|part| (ContentHash::of(&part), part)).collect()
}

fn without_details(PurgeOrder { repository, number, .. }: PurgeOrder) -> PurgeOrder {
    PurgeOrder { repository, number, ..PurgeOrder::default() }
}
