//! Makes a standby the primary.
//!
//! The standby's change stream is empty, so the index is treated as if its stream had lost every
//! record. The shards keep their segments and read from the start of the stream, and ingest emits
//! each repository again. A push therefore waits only for its own repository, whereas a rebuild
//! would wait for all of them. Every step can be repeated.

use super::{
    Follower,
    feed::{self, AT_ONCE},
    index::{announce, serve_only},
    refused,
};
use crate::jobs::Jobs;
use ax_changes::LogError;
use ax_cluster::{
    Generations, IngestCheckpoint, IngestProgress,
    jobs::Outcome,
    standby::{PROMOTED, PROMOTING, StandbyState, copied_until_ms},
};
use ax_common::time;
use ax_coordination::Expect;
use ax_model::{Code, CodedError, Offset, ShardId, now_ms};
use ax_snapshots::Progress;
use futures::{StreamExt, TryStreamExt, stream};
use std::time::Duration;
use tokio::time::{sleep, timeout};

/// Time limit for each step of the last copy. The primary's store is often unreachable.
const LAST_COPY_WITHIN: Duration = Duration::from_secs(10);
/// A primary whose feed is overdue by this long is assumed to be down.
const FEED_OVERDUE: Duration = Duration::from_secs(5);
const FEED_POLL: Duration = Duration::from_millis(250);

impl Jobs {
    /// Runs the job. It also succeeds if the cluster has already been promoted.
    pub(crate) async fn promote(&self, progress: &Progress) -> Result<Outcome, CodedError> {
        let follower = self.standby.as_ref().ok_or_else(|| {
            refused("this cluster is not a standby region")
                .hint("pass the standby's address with --server")
        })?;
        let state = follower.state.loaded().await;
        if state.number >= PROMOTED {
            return Ok(outcome("This cluster is already the primary.".to_owned()));
        }
        let all = Generations::read(&self.backups.store, self.partitions).await?;
        if all.entry(all.served().generation).is_none_or(|served| served.restored_as_of_ms == 0) {
            return Err(ax_cluster::standby::StandbyWatch::no_copy());
        }
        progress.begin("checking the change stream", 0);
        let log_id = self.find_empty_stream().await?;
        if state.number < PROMOTING {
            progress.begin("copying the primary's last changes", 0);
            let is_reachable = follower.wait_for_new_feed().await;
            follower.state.advance(self, PROMOTING, &state.primary).await?;
            if is_reachable {
                follower.copy_last_changes(self).await;
            }
        }
        progress.begin("moving the index to this region's change stream", 0);
        let _copying_has_stopped = follower.copiers.lock().await;
        let finished = async {
            self.adopt_stream(&log_id).await?;
            follower.state.advance(self, PROMOTED, &state.primary).await
        };
        finished.await.map_err(|fault| fault.hint("fix the cause, and run `ax promote` again"))?;
        let summary = summary(&follower.state.loaded().await);
        tracing::info!(target: "audit", primary = state.primary, "promoted the standby region");
        Ok(outcome(summary))
    }

    /// Returns the ID of the stream. Old records in it would be mistaken for new changes.
    async fn find_empty_stream(&self) -> Result<String, CodedError> {
        let unavailable = |why| CodedError::new(Code::LogUnavailable, why);
        let failed = |error: LogError| CodedError::new(error.code(), error.to_string());
        let open = self.open_log.as_ref();
        let open =
            open.ok_or_else(|| unavailable("this coordinator has no change stream".into()))?;
        let log = open().await.map_err(unavailable)?;
        for partition in (0..self.partitions).map(ShardId) {
            if log.bounds(partition).await.map_err(failed)?.end > Offset(0) {
                return Err(refused("the standby's change stream is not empty")
                    .hint("set `changes.topic` to a new topic, and restart the standby"));
            }
        }
        log.log_id().await.map_err(failed)
    }

    async fn adopt_stream(&self, log_id: &str) -> Result<(), CodedError> {
        let served = self
            .update_generations(|all| {
                let served = all.served();
                serve_only(all, served.generation).map(|()| served)
            })
            .await?;
        let checkpoints = self.records.all_checkpoints().await?;
        let saves: Vec<_> = checkpoints
            .into_iter()
            .filter(|checkpoint| checkpoint.log_id != log_id)
            .map(|checkpoint| self.mark_lost(checkpoint, log_id))
            .collect();
        stream::iter(saves).buffer_unordered(AT_ONCE).try_collect::<()>().await?;
        // These reports have positions in the primary's stream, which the shards would never reach.
        let names = self.cluster().ids::<IngestProgress>().await?;
        let deletions: Vec<_> = names
            .iter()
            .map(|name| self.cluster().delete::<IngestProgress>(name, Expect::Any))
            .collect();
        stream::iter(deletions).buffer_unordered(AT_ONCE).try_collect::<Vec<_>>().await?;
        let shards: Vec<_> =
            served.all().map(|shard| self.backups.store.shard(served.generation, shard)).collect();
        let moves: Vec<_> =
            shards.iter().map(|shard| shard.adopt_stream(log_id, now_ms())).collect();
        let links: Vec<_> = stream::iter(moves).buffer_unordered(AT_ONCE).try_collect().await?;
        announce(self, served.generation, &links, &[]).await
    }

    /// Makes ingest emit the repository again. Until it has, no shard is rebuilt from the stream.
    async fn mark_lost(&self, copied: IngestCheckpoint, log_id: &str) -> Result<(), CodedError> {
        let (name, number) = (copied.name.clone(), copied.number);
        let lost = IngestCheckpoint {
            log_id: log_id.to_owned(),
            lost: true,
            marks: Vec::new(),
            version: String::new(),
            holder: String::new(),
            ..copied
        };
        let changed = || {
            CodedError::new(Code::NotReady, format!("the checkpoint of {name} changed meanwhile"))
        };
        self.records.save_checkpoint(lost, Some(number)).await?.map(drop).ok_or_else(changed)
    }
}

impl Follower {
    /// Waits for a feed that has every change made so far, unless the primary has stopped writing
    /// it. Returns false if the primary's store cannot be read.
    async fn wait_for_new_feed(&self) -> bool {
        let patience_ms = (self.interval + FEED_OVERDUE).as_millis() as i64;
        let began_ms = now_ms();
        loop {
            let Ok(Ok(Some(feed))) = timeout(LAST_COPY_WITHIN, feed::read(&self.primary)).await
            else {
                return false;
            };
            if feed.at_ms > began_ms || now_ms() > feed.at_ms + patience_ms {
                return true;
            }
            sleep(FEED_POLL).await;
        }
    }

    /// Copies what it can. The records come last, so that they know every repository in the index.
    async fn copy_last_changes(&self, jobs: &Jobs) {
        let (records, index) = &mut *self.copiers.lock().await;
        let of_index = timeout(LAST_COPY_WITHIN, index.copy(self, jobs)).await;
        let of_records = timeout(LAST_COPY_WITHIN, records.copy(self, jobs)).await;
        if !matches!((of_index, of_records), (Ok(Ok(())), Ok(Ok(())))) {
            tracing::info!("cannot copy the primary's last changes; promoting without them");
        }
    }
}

fn summary(state: &StandbyState) -> String {
    let since = copied_until_ms(state).map_or_else(|| "its last copy".to_owned(), time::format);
    format!(
        "This cluster is now the primary. It has the previous primary's data as of {since}.\n\
         Ingest is reading every repository again, and searches work in the meantime.\n\
         Next, stop the previous primary, send users and webhooks here, and schedule snapshots.\n\
         Repeat any later change, such as a revocation, a purge or a new repository."
    )
}

fn outcome(summary: String) -> Outcome {
    Outcome { summary, ..Outcome::default() }
}
