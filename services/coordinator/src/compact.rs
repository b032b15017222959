//! Compacts the coordination store's history, so that the store does not fill up. It retains every
//! overwritten value for watches until it is compacted.

use ax_coordination::{Coordination, CoordinationError, Revision};
use std::{collections::VecDeque, time::Duration};
use tokio::time::Instant;

/// Number of revisions sampled per retention period. History may outlive the period by up to
/// `1 / NOTES` of it.
const NOTES: u32 = 5;
/// Maximum interval between compactions.
const COMPACT_EVERY: Duration = Duration::from_secs(10);

/// Periodically discards history older than `keep`, until dropped. Every coordinator runs this,
/// because no leader can be elected on a full store. Duplicate compactions are harmless.
pub(crate) async fn run(store: &dyn Coordination, keep: Duration) {
    if keep.is_zero() {
        return std::future::pending().await; // compaction is managed externally
    }
    let mut notes = VecDeque::new();
    loop {
        if let Err(error) = compact(store, keep, &mut notes).await {
            tracing::warn!(%error, "cannot compact the coordination store's history; retrying");
        }
        tokio::time::sleep((keep / NOTES).min(COMPACT_EVERY)).await;
    }
}

/// Samples the current revision periodically, and compacts up to the newest sample that is old
/// enough.
async fn compact(
    store: &dyn Coordination,
    keep: Duration,
    notes: &mut VecDeque<(Instant, Revision)>,
) -> Result<(), CoordinationError> {
    let now = Instant::now();
    let Some(usage) = store.usage().await? else { return Ok(()) };
    if usage.is_full {
        notes.clear();
        return store.compact(usage.revision).await; // free space matters more than history
    }
    if notes.back().is_some_and(|(_, newest)| *newest > usage.revision) {
        notes.clear(); // restored from a backup: the samples belong to another history
    }
    if notes.back().is_none_or(|(at, _)| now.duration_since(*at) >= keep / NOTES) {
        notes.push_back((now, usage.revision));
    }
    let mut old = None;
    while let Some((at, revision)) = notes.front().copied()
        && now.duration_since(at) >= keep
    {
        old = Some(revision);
        notes.pop_front();
    }
    match old {
        Some(revision) => store.compact(revision).await,
        None => Ok(()),
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use ax_coordination::{
        Expect,
        etcd::{EtcdConfig, EtcdStore},
    };
    use ax_harness::{Etcd, eventually};

    /// Without compaction, old revisions fill etcd's quota.
    #[tokio::test]
    async fn history_is_forgotten_once_it_is_old_and_keys_stay() {
        let server = Etcd::start().await.unwrap();
        let endpoints = vec![server.endpoint().to_owned()];
        let store = EtcdStore::connect(EtcdConfig { endpoints, ..EtcdConfig::default() }).await;
        let store = store.unwrap();
        store.put("k", "first".into(), Expect::Any, None).await.unwrap();
        store.put("k", "second".into(), Expect::Any, None).await.unwrap();
        let forgotten = eventually(Duration::from_secs(30), "it is forgotten", async || {
            let mut watch = store.watch("k", Revision(1)).await?;
            match watch.next().await {
                Err(CoordinationError::Compacted { .. }) => Ok(()),
                other => anyhow::bail!("{other:?}"),
            }
        });
        tokio::select! {
            forgotten = forgotten => forgotten.unwrap(),
            () = run(&store, Duration::from_secs(1)) => {}
        }
        assert_eq!(&store.get("k").await.unwrap().unwrap().value[..], b"second");
    }
}
