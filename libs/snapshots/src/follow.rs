//! Keeps a standby's store up to date with its primary's. It works like the copy of a snapshot, but
//! takes each shard's newest manifest, and pins nothing in the primary.

use crate::{Progress, scip, settings};
use ax_cluster::Generations;
use ax_model::{Code, CodedError, Generation, Manifest, ShardId, Sharding, now_ms};
use ax_store::{Link, ScipStore, ShardStore, Store};
use futures::{StreamExt, stream};
use std::{collections::BTreeSet, sync::Arc};

/// Number of shards that are copied concurrently. Each copy buffers up to 56 MiB.
const SHARDS_AT_ONCE: usize = 8;

/// Copies one generation, the plugins and the SCIP uploads, again and again. It remembers what it
/// has seen, so create a new one after an error.
pub struct StoreFollower {
    from: Store,
    to: Store,
    /// The primary's shard and the standby's, by shard number.
    shards: Vec<(ShardStore, ShardStore)>,
    uploads: (ScipStore, ScipStore),
    num_rounds: usize,
}

impl StoreFollower {
    /// Prepares to copy the generation `source` in `from` to `target` in `to`.
    pub fn new((from, source): (&Store, Generation), (to, target): (&Store, Sharding)) -> Self {
        let pair = |shard| (from.shard(source, shard), to.shard(target.generation, shard));
        Self {
            shards: target.all().map(pair).collect(),
            uploads: (from.scip(), to.scip()),
            from: from.clone(),
            to: to.clone(),
            num_rounds: 0,
        }
    }

    /// Copies everything that has changed. Returns the standby's newest manifest of each shard, or
    /// the reason why that shard is out of date.
    pub async fn copy_shards(&mut self, progress: &Progress) -> Vec<Result<Arc<Link>, CodedError>> {
        // No indexer watches these shards, so each round checks one of them for lost objects.
        let checked = self.num_rounds % self.shards.len().max(1);
        self.num_rounds += 1;
        let copies: Vec<_> = (0..)
            .zip(&self.shards)
            .map(|(index, (from, to))| copy_shard(from, to, index == checked, progress))
            .collect();
        stream::iter(copies).buffered(SHARDS_AT_ONCE).collect().await
    }

    /// Copies the new plugin catalogues and SCIP uploads, and hides the removed uploads.
    pub async fn copy_plugins_and_uploads(&self) -> Result<(), CodedError> {
        settings::follow_plugins(&self.from, &self.to).await?;
        let (wanted, present) = (self.uploads.0.uploads().await?, self.uploads.1.uploads().await?);
        for key in present.keys().filter(|key| !wanted.contains_key(key)) {
            self.uploads.1.unpublish(key).await?;
        }
        let mut new = wanted;
        new.retain(|key, _| !present.contains_key(key));
        let new: Vec<_> = new.into_values().flatten().map(Arc::unwrap_or_clone).collect();
        for upload in scip::copy_intact(&self.from, &new, &self.to).await? {
            self.uploads.1.publish(upload).await?;
        }
        Ok(())
    }

    /// Deletes every segment and SCIP part that is not being served. After a copy of a purged
    /// primary, only these can have the purged content.
    pub async fn erase_unserved(&self, all: &Generations) -> Result<(), CodedError> {
        for sharding in all.entries().iter().map(|entry| all.sharding(entry)) {
            for shard in sharding.all() {
                let store = self.to.shard(sharding.generation, shard);
                let head = if sharding == all.served() { store.head().await? } else { None };
                let served: BTreeSet<_> = head
                    .iter()
                    .flat_map(|head| &head.manifest.segments)
                    .map(|entry| &entry.id)
                    .collect();
                for listed in store.list_segments().await? {
                    if !served.contains(&listed.id) {
                        store.erase_segment(&listed.id).await?;
                    }
                }
                store.remove_offered_copies(i64::MAX).await?;
            }
        }
        let (scip, visible) = (&self.uploads.1, self.uploads.1.uploads().await?);
        for (key, parts) in scip.parts(None).await? {
            if !visible.contains_key(&key) {
                scip.delete_parts(&key, parts.numbers).await?;
            }
        }
        Ok(())
    }
}

async fn copy_shard(
    from: &ShardStore,
    to: &ShardStore,
    is_checked: bool,
    progress: &Progress,
) -> Result<Arc<Link>, CodedError> {
    // Read the own manifest first. A leader that was paused then cannot publish an old copy after
    // a newer one, because the next version is taken.
    let own = match to.known_head() {
        Some(known) if !is_checked || to.is_still_head(&known).await? => Some(known),
        _ => to.head().await?,
    };
    let source = match from.known_head() {
        Some(known) if from.is_still_head(&known).await? => known,
        _ => from.head().await?.ok_or_else(|| uninitialised(from.shard()))?,
    };
    let trusted = own.iter().filter(|_| !is_checked).flat_map(|own| &own.manifest.segments);
    let trusted: BTreeSet<_> = trusted.map(|entry| &entry.id).collect();
    let wanted: Vec<_> =
        source.manifest.segments.iter().filter(|entry| !trusted.contains(&entry.id)).collect();
    progress.add_to_total(wanted.iter().map(|entry| entry.stored_bytes()).sum());
    // Newest first, because the primary may soon merge and delete those.
    for entry in wanted.into_iter().rev() {
        to.copy_segment(from, entry).await?;
        progress.advance(entry.stored_bytes());
    }
    match own {
        Some(own) if serves_the_same(&own.manifest, &source.manifest) => Ok(own),
        own => Ok(to.publish_copy(own.as_deref(), &source.manifest, now_ms()).await?),
    }
}

fn serves_the_same(own: &Manifest, source: &Manifest) -> bool {
    (&own.segments, own.position(), &own.log_id)
        == (&source.segments, source.position(), &source.log_id)
}

fn uninitialised(shard: ShardId) -> CodedError {
    CodedError::new(Code::NotReady, format!("shard {shard} of the primary has no manifest"))
}
