//! Writes a shard's publish notification (`hint` in the code) to the coordination store, so that
//! other roles can follow its progress. Writes are kept to a minimum, because the store retains old
//! revisions for a while.

use super::{health::ShardHealth, warnings::Warning};
use ax_cluster::{Cluster, ClusterError, Published, PutOutcome, shard_key};
use ax_coordination::Expect;
use std::time::Duration;
use tokio::{
    sync::watch,
    time::{Instant, sleep, sleep_until},
};

/// Minimum interval between a shard's notifications. It is short compared with the one-second
/// target for making a push searchable, and the first notification after an idle period is not
/// delayed.
const PAUSE: Duration = Duration::from_millis(250);
/// Interval between checks that the coordination store still has the last notification. The store
/// may have been unavailable or restored from a backup.
const CHECK_EVERY: Duration = Duration::from_secs(30);

/// A background writer for one worker's notifications. A pending notification is still written
/// after the writer is dropped.
pub(crate) struct HintWriter {
    hints: watch::Sender<Option<Published>>,
    health: ShardHealth,
}

impl HintWriter {
    /// Creates a writer for `cluster` that also updates `health`. Must be called within a Tokio
    /// runtime.
    pub fn new(cluster: Cluster, health: ShardHealth, warning: Warning) -> Self {
        Self::checking(cluster, health, warning, CHECK_EVERY)
    }

    fn checking(cluster: Cluster, health: ShardHealth, warning: Warning, every: Duration) -> Self {
        let (sender, hints) = watch::channel(None);
        tokio::spawn(write_all(cluster, hints, warning, every));
        Self { hints: sender, health }
    }

    /// Queues a notification, replacing any pending one.
    pub fn write(&self, hint: Published) {
        self.health.update(&hint);
        self.hints.send_replace(Some(hint));
    }
}

async fn write_all(
    cluster: Cluster,
    mut hints: watch::Receiver<Option<Published>>,
    mut warning: Warning,
    check_every: Duration,
) {
    let mut written = None;
    let mut checked_at = Instant::now();
    loop {
        let is_new = tokio::select! {
            () = sleep_until(checked_at + check_every) => false, // also fires while duplicates keep arriving
            Ok(()) = warning.changed() => true,
            changed = hints.changed() => match changed {
                Ok(()) => true,
                Err(_) => return,
            },
        };
        if !is_new {
            checked_at = Instant::now();
        }
        let Some(hint) = hints.borrow_and_update().clone() else { continue };
        let warnings = [hint.warning.clone(), warning.borrow().clone()];
        let hint = Published { warning: join(warnings), ..hint };
        let is_written = match is_new {
            true => written.as_ref().is_some_and(|written| is_same(written, &hint)),
            false => is_stored(&cluster, &hint).await,
        };
        if is_written {
            continue;
        }
        written = match write(&cluster, &hint).await {
            Ok(()) => Some(hint),
            Err(error) => {
                // This only adds latency, because query nodes also poll the object store.
                tracing::debug!(%error, shard = hint.shard, "cannot write the publish notification");
                None
            }
        };
        sleep(PAUSE).await;
    }
}

/// Joins the shard's warning and the stream's warning.
fn join(warnings: [String; 2]) -> String {
    let [of_shard, of_stream] = &warnings;
    let sign = if of_shard.is_empty() || of_stream.is_empty() { "" } else { "; " };
    [of_shard.as_str(), sign, of_stream].concat()
}

/// Writes a notification, unless a later owner of the shard has written one. A previous owner's
/// last notification can arrive late.
async fn write(cluster: &Cluster, hint: &Published) -> Result<(), ClusterError> {
    loop {
        let stored = cluster.get::<Published>(&shard_key(hint.shard)).await?;
        let (expect, hint) = match stored {
            Some(stored) if stored.value.epoch > hint.epoch => return Ok(()),
            // The worker has no version yet. Preserve the stored one, which is the evidence of a
            // rollback.
            Some(stored) if hint.version == 0 && stored.value.version > 0 => {
                let Published { failure, indexer, at_ms, .. } = hint.clone();
                (Expect::At(stored.revision), Published { failure, indexer, at_ms, ..stored.value })
            }
            Some(stored) => (Expect::At(stored.revision), hint.clone()),
            None => (Expect::Absent, hint.clone()),
        };
        if let PutOutcome::Done(_) = cluster.put(&hint, expect, None).await? {
            return Ok(());
        }
    }
}

/// Checks whether the store has this notification or one from a later owner. Returns true if the
/// store is unavailable, because the check is repeated later.
async fn is_stored(cluster: &Cluster, hint: &Published) -> bool {
    match cluster.get::<Published>(&shard_key(hint.shard)).await {
        Ok(Some(stored)) => stored.value.epoch > hint.epoch || is_same(&stored.value, hint),
        Ok(None) => false,
        Err(_) => true,
    }
}

/// Checks whether two notifications are equal apart from their timestamps.
fn is_same(one: &Published, other: &Published) -> bool {
    *one == Published { at_ms: one.at_ms, ..other.clone() }
}

#[cfg(test)]
mod tests {
    use super::*;
    use ax_coordination::{
        Coordination,
        embedded::{EmbeddedConfig, EmbeddedStore},
    };
    use ax_harness::eventually;
    use std::sync::Arc;
    use tempfile::TempDir;

    const LONG: Duration = Duration::from_secs(20);

    async fn store() -> (Arc<EmbeddedStore>, TempDir) {
        let folder = tempfile::tempdir().unwrap();
        (Arc::new(EmbeddedStore::open(EmbeddedConfig::new(folder.path())).await.unwrap()), folder)
    }

    fn hint(version: u64, at_ms: i64) -> Published {
        Published { shard: 3, version, at_ms, epoch: 1, ..Published::default() }
    }

    fn health() -> ShardHealth {
        crate::Health::default().add_shard((1, 3), 1)
    }

    fn none() -> Warning {
        watch::channel(String::new()).1
    }

    async fn until(cluster: &Cluster, wanted: impl Fn(&Published) -> bool) {
        let look = async || {
            let stored = cluster.get::<Published>("00003").await?.map(|stored| stored.value);
            anyhow::ensure!(stored.as_ref().is_some_and(&wanted), "{stored:?}");
            Ok(())
        };
        eventually(LONG, "the hint is stored", look).await.unwrap();
    }

    /// Hints are coalesced, because one write per manifest would fill etcd's quota.
    #[tokio::test]
    async fn hints_are_coalesced_and_the_last_is_written() {
        let (store, _folder) = store().await;
        let cluster = Cluster::new(store.clone());
        let before = store.list("").await.unwrap().revision;
        let writer = HintWriter::new(cluster.clone(), health(), none());
        for version in 1..=1000 {
            writer.write(hint(version, 1));
            tokio::task::yield_now().await;
        }
        writer.write(hint(1000, 2)); // nothing new
        drop(writer);
        until(&cluster, |stored| stored.version == 1000).await;
        let writes = store.list("").await.unwrap().revision.0 - before.0;
        assert!((1..=4).contains(&writes), "{writes}");
    }

    /// If a former owner's late hint overwrites the current owner's, the current owner writes its
    /// hint again, even if it is unchanged.
    #[tokio::test]
    async fn a_late_hint_of_a_former_owner_is_replaced() {
        let (store, _folder) = store().await;
        let cluster = Cluster::new(store);
        let later = Published { epoch: 2, ..hint(6, 2) };
        cluster.put(&later, Expect::Any, None).await.unwrap();
        write(&cluster, &hint(7, 3)).await.unwrap();
        until(&cluster, |stored| *stored == later).await;
        let writer =
            HintWriter::checking(cluster.clone(), health(), none(), Duration::from_millis(50));
        writer.write(later.clone());
        cluster.put(&hint(7, 3), Expect::Any, None).await.unwrap();
        let repeating = async {
            loop {
                writer.write(later.clone());
                tokio::time::sleep(Duration::from_millis(10)).await; // tidy: sleep. It writes the same now and then.
            }
        };
        tokio::select! {
            () = until(&cluster, |stored| *stored == later) => {}
            () = repeating => {}
        }
    }

    #[tokio::test]
    async fn a_hint_that_was_lost_is_written_again_unless_a_later_owner_has_written_one() {
        let (store, _folder) = store().await;
        let cluster = Cluster::new(store);
        let writer =
            HintWriter::checking(cluster.clone(), health(), none(), Duration::from_millis(20));
        writer.write(hint(7, 1));
        until(&cluster, |stored| *stored == hint(7, 1)).await;
        cluster.delete::<Published>("00003", Expect::Any).await.unwrap();
        until(&cluster, |stored| *stored == hint(7, 1)).await;
        let later = Published { epoch: 2, ..hint(6, 2) };
        cluster.put(&later, Expect::Any, None).await.unwrap();
        assert!(is_stored(&cluster, &hint(7, 1)).await);
        until(&cluster, |stored| *stored == later).await;
    }

    /// The warning is written even if nothing else about the shard has changed.
    #[tokio::test]
    async fn warning_stays_in_the_hint_until_it_is_resolved() {
        let (store, _folder) = store().await;
        let cluster = Cluster::new(store);
        let (warn, warning) = watch::channel(String::new());
        let writer = HintWriter::new(cluster.clone(), health(), warning);
        writer.write(hint(7, 1));
        until(&cluster, |stored| *stored == hint(7, 1)).await;
        warn.send_replace("one copy".into());
        until(&cluster, |stored| stored.warning == "one copy").await;
        warn.send_replace(String::new());
        until(&cluster, |stored| *stored == hint(7, 1)).await;
    }
}
