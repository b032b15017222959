//! Writes how far a shard is, as a hint in the coordination store that the other roles read. It writes no more hints
//! than needed, since the store keeps each earlier one for a while.

use super::{health::ShardHealth, warnings::Warning};
use ax_cluster::{Cluster, ClusterError, Published, PutOutcome, shard_key};
use ax_coordination::Expect;
use std::time::Duration;
use tokio::{
    sync::watch,
    time::{Instant, sleep, sleep_until},
};

/// Least time between two hints of a shard. It is short beside the second within which a push is to be seen, and the
/// first hint after a pause does not wait.
const PAUSE: Duration = Duration::from_millis(250);
/// How often to check that the store still has the last hint: it may have been away, or have come back from a backup.
const CHECK_EVERY: Duration = Duration::from_secs(30);

/// Writes the hints of one shard's worker, in the background. A hint that waits when it is dropped is still written.
pub(crate) struct HintWriter {
    hints: watch::Sender<Option<Published>>,
    health: ShardHealth,
}

impl HintWriter {
    /// Writes to `cluster`, and keeps `health` up to date. To be made within a tokio runtime.
    pub fn new(cluster: Cluster, health: ShardHealth, warning: Warning) -> Self {
        Self::checking(cluster, health, warning, CHECK_EVERY)
    }

    fn checking(cluster: Cluster, health: ShardHealth, warning: Warning, every: Duration) -> Self {
        let (sender, hints) = watch::channel(None);
        tokio::spawn(write_all(cluster, hints, warning, every));
        Self { hints: sender, health }
    }

    /// Writes this hint next. It replaces one that still waits.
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
            () = sleep_until(checked_at + check_every) => false, // also while the same hint comes again and again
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
                // It costs time only: query nodes look at the object store as well.
                tracing::debug!(%error, shard = hint.shard, "a hint was not written");
                None
            }
        };
        sleep(PAUSE).await;
    }
}

/// The warning of the shard, and that of the whole stream.
fn join(warnings: [String; 2]) -> String {
    let [of_shard, of_stream] = &warnings;
    let sign = if of_shard.is_empty() || of_stream.is_empty() { "" } else { "; " };
    [of_shard.as_str(), sign, of_stream].concat()
}

/// Writes a hint, unless a later owner of the shard has written one: the last hint of a former owner may come late.
async fn write(cluster: &Cluster, hint: &Published) -> Result<(), ClusterError> {
    loop {
        let stored = cluster.get::<Published>(&shard_key(hint.shard)).await?;
        let (expect, hint) = match stored {
            Some(stored) if stored.value.epoch > hint.epoch => return Ok(()),
            // The worker knows no version yet. The stored one must stay, because it is the evidence of a rollback.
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

/// Whether the store has this hint, or one of a later owner. True also when the store does not answer: it is checked
/// again.
async fn is_stored(cluster: &Cluster, hint: &Published) -> bool {
    match cluster.get::<Published>(&shard_key(hint.shard)).await {
        Ok(Some(stored)) => stored.value.epoch > hint.epoch || is_same(&stored.value, hint),
        Ok(None) => false,
        Err(_) => true,
    }
}

/// Whether two hints differ in nothing but their time.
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

    /// What broke: each manifest wrote a key, and etcd was full after some days.
    #[tokio::test]
    async fn many_hints_are_few_writes_and_the_last_one_is_written() {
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

    /// What broke: the last hint of an owner that ended replaced the first one of its successor, for as long as the
    /// successor wrote the same one again and again.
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

    /// Also for a shard that has no other news.
    #[tokio::test]
    async fn a_warning_is_in_the_hint_until_it_is_mended() {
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
