//! Finds and erases the segments that contain purged text, and the snapshots that reference them.
//!
//! Every segment in the store is downloaded and opened, because manifests neither describe a
//! segment's contents nor list the output of abandoned merges.

use super::{Run, report::list_some, waiter::Waiter};
use ax_cluster::{GenerationState as State, Generations, Published, shard_key};
use ax_common::time;
use ax_model::{Code, CodedError, Generation, Offset, SegmentId, ShardId};
use ax_store::{Link, ShardStore};
use std::{
    collections::{BTreeMap, BTreeSet},
    sync::Arc,
};

type Key = (Generation, ShardId, SegmentId);

/// A shard of any generation.
pub(super) struct Shard {
    pub store: ShardStore,
    state: State,
    partition: ShardId,
}

/// The results of inspecting the segments so far.
#[derive(Default)]
pub(super) struct Inventory {
    opened: BTreeSet<Key>,
    /// The segments that contain the content, and when each was stored.
    affected: BTreeMap<Key, i64>,
    /// The newest manifest of each shard, read before the shard's segments were listed.
    heads: Vec<(Shard, Option<Arc<Link>>)>,
}

impl Inventory {
    /// Returns the affected segments in the newest manifests of the generations in `state`.
    fn in_use(&self, state: State) -> BTreeSet<Key> {
        let heads = self.heads.iter().filter(|(shard, _)| shard.state == state);
        let named = heads.flat_map(|(shard, head)| segment_keys(shard, head.as_deref()));
        named.filter(|key| self.affected.contains_key(key)).collect()
    }

    /// Returns a shard whose newest manifest has, or may still gain, a segment with the content.
    fn unfinished(&self, ends: &[Offset]) -> Option<&Shard> {
        let is_finished = |shard: &Shard, head: Option<&Link>| {
            let manifest = head.map(|head| &head.manifest);
            manifest.is_none_or(|manifest| manifest.rebuild.is_none())
                && manifest.map_or(Offset(0), |it| it.position())
                    >= ends[shard.partition.0 as usize]
                && segment_keys(shard, head)
                    .all(|key| self.opened.contains(&key) && !self.affected.contains_key(&key))
        };
        let found = self.heads.iter().find(|(shard, head)| match shard.state {
            State::Following => !is_finished(shard, head.as_deref()),
            state => state == State::Restoring,
        });
        found.map(|(shard, _)| shard)
    }
}

impl Run<'_> {
    /// Finds blobs at the purged paths that have already been compacted out of the stream, and adds
    /// them to the target. Returns whether it found any.
    pub(super) async fn learn_from_segments(&mut self) -> Result<bool, CodedError> {
        if self.wanted.paths.is_empty() {
            return Ok(false);
        }
        let (mut inventory, known) = (Inventory::default(), self.target.blobs.len());
        self.inspect(&self.generations().await?, &mut inventory).await?;
        let has_learned = self.target.blobs.len() > known;
        if !has_learned {
            self.inventory = inventory; // Otherwise, all segments must be rechecked for the new blobs.
        }
        Ok(has_learned)
    }

    pub(super) async fn survey_segments(&mut self) -> Result<(), CodedError> {
        let mut inventory = std::mem::take(&mut self.inventory);
        self.inspect(&self.generations().await?, &mut inventory).await?;
        self.delete_affected(&inventory).await
    }

    /// Erases the segments and returns their names. `ends` holds the positions that the shards must
    /// reach first.
    pub(super) async fn erase_segments(
        &mut self,
        ends: &[Offset],
    ) -> Result<Vec<String>, CodedError> {
        let (mut inventory, mut waiter) =
            (std::mem::take(&mut self.inventory), Waiter::new(self.progress));
        loop {
            let all = self.generations().await?;
            self.inspect(&all, &mut inventory).await?;
            let Some(shard) = inventory.unfinished(ends) else {
                self.delete_affected(&inventory).await?;
                if self.generations().await?.entries().len() != all.entries().len() {
                    let message = "a restore or a new generation was started during the purge";
                    return Err(CodedError::new(Code::PurgeIncomplete, message));
                }
                return Ok(inventory.affected.into_keys().map(|(.., id)| id.0).collect());
            };
            // A rewrite keeps live documents, so a shard must apply the deletions first.
            let mut due = inventory.in_use(State::Following);
            for (shard, head) in &inventory.heads {
                let position = head.as_ref().map(|head| head.manifest.position());
                if position < Some(ends[shard.partition.0 as usize]) {
                    segment_keys(shard, head.as_deref()).for_each(|key| _ = due.remove(&key));
                }
            }
            self.order_rewrites(due.into_iter().map(|(.., id)| id.0).collect()).await?;
            let (generation, number) = (shard.store.generation(), shard.store.shard());
            let what = format!("the indexer of shard {number} in generation {generation}");
            waiter.wait(&what, &self.indexer_failure(generation, number).await?).await?;
        }
    }

    /// Returns the shards of all generations, including dropped ones. Reports generations whose
    /// store is no longer configured.
    pub(super) fn shards_in_reach(&mut self, all: &Generations) -> Vec<Shard> {
        let mut shards = Vec::new();
        for entry in all.entries() {
            if !entry.store.is_empty() && self.store().other(&entry.store).is_err() {
                self.report.remains(format!(
                    "Generation {} is in {}, which is not in `store.others`. Delete its objects there.",
                    entry.generation, entry.store
                ));
                continue;
            }
            let sharding = all.sharding(entry);
            shards.extend(sharding.all().map(|shard| Shard {
                store: self.store().shard(sharding.generation, shard),
                state: entry.state(),
                partition: sharding.partition_for_shard(shard),
            }));
        }
        shards
    }

    /// Reads the newest manifests, and opens the segments that have not been opened yet.
    async fn inspect(
        &mut self,
        all: &Generations,
        inventory: &mut Inventory,
    ) -> Result<(), CodedError> {
        let mut new = Vec::new();
        inventory.heads.clear();
        for shard in self.shards_in_reach(all) {
            // Read the manifest before listing, so that the listing covers every segment that it
            // references.
            let head =
                if shard.state == State::Dropped { None } else { shard.store.head().await? };
            for listed in shard.store.list_segments().await? {
                if !inventory.opened.contains(&segment_key(&shard.store, &listed.id)) {
                    new.push((shard.store.clone(), listed));
                }
            }
            inventory.heads.push((shard, head));
        }
        if !new.is_empty() {
            let total = new.iter().map(|(_, listed)| listed.num_bytes).sum();
            self.progress.begin("checking segments", total);
        }
        for (store, listed) in new {
            let key = segment_key(&store, &listed.id);
            match self.has_content(&store, &listed).await {
                Ok(Some(true)) => _ = inventory.affected.insert(key.clone(), listed.stored_at_ms),
                Ok(Some(false)) => {}
                Ok(None) => continue,
                Err(fault) if fault.code == Code::SegmentCorrupt => self.report.remains(format!(
                    "Segment {} of shard {} is damaged and cannot be checked. Purge again after \
                     it is repaired, or delete it.",
                    listed.id, key.1
                )),
                Err(fault) => return Err(fault),
            }
            inventory.opened.insert(key);
            self.progress.advance(listed.num_bytes);
        }
        Ok(())
    }

    /// Deletes the affected snapshots and segments, except those that must be retained. A dry run
    /// only reports them.
    async fn delete_affected(&mut self, inventory: &Inventory) -> Result<(), CodedError> {
        self.progress.begin("deleting snapshots and segments", 0);
        let mut kept = inventory.in_use(State::Frozen);
        for (generation, ..) in &kept {
            self.report.remains(format!(
                "Generation {generation} is frozen and still contains the content. Resume or \
                 drop it, and purge again."
            ));
        }
        let snapshots = self.delete_snapshots(inventory, &mut kept).await?;
        let mut going = inventory.affected.clone();
        going.retain(|key, _| !kept.contains(key));
        for (generation, shard, id) in going.keys().filter(|_| !self.wanted.dry_run) {
            self.store().shard(*generation, *shard).erase_segment(id).await?;
        }
        let detail = going.values().min().map_or("segments".to_owned(), |first_ms| {
            let since = time::format(*first_ms);
            format!(
                "segments; `ax restore --at` cannot restore to times between {since} and the purge"
            )
        });
        self.report.place("segments", going.len() as u64, detail);
        let names = if snapshots.is_empty() { "none".to_owned() } else { list_some(&snapshots) };
        self.report.place("snapshots", snapshots.len() as u64, format!("snapshots: {names}"));
        Ok(())
    }

    /// Deletes the affected snapshots and returns their names. With `keep_snapshots`, adds their
    /// segments to `kept` instead.
    async fn delete_snapshots(
        &mut self,
        inventory: &Inventory,
        kept: &mut BTreeSet<Key>,
    ) -> Result<Vec<String>, CodedError> {
        let (snapshots, mut names) = (self.store().snapshots(), Vec::new());
        for snapshot in snapshots.list().await?.0 {
            let keys = snapshot.segments().map(|(of, it)| (of.generation, of.shard, it.id.clone()));
            let affected: Vec<_> =
                keys.filter(|key| inventory.affected.contains_key(key)).collect();
            if affected.is_empty() {
                continue;
            }
            names.push(snapshot.name.clone());
            if self.wanted.keep_snapshots {
                kept.extend(affected);
            } else if !self.wanted.dry_run {
                snapshots.delete(&snapshot.name).await?;
            }
        }
        if self.wanted.keep_snapshots && !names.is_empty() {
            let names = list_some(&std::mem::take(&mut names));
            self.report.remains(format!(
                "These snapshots still contain the content: {names}. To delete them, purge again \
                 without --keep-snapshots."
            ));
        }
        Ok(names)
    }

    /// Returns the reason why a shard is stalled, or an empty string if none is known.
    async fn indexer_failure(&self, of: Generation, shard: ShardId) -> Result<String, CodedError> {
        if !self.is_running(ax_cluster::Role::Indexer).await? {
            return Ok("no indexer is running".to_owned());
        }
        let cluster = self.jobs.cluster().for_generation(of);
        let hint = cluster.get::<Published>(&shard_key(shard.0)).await?;
        Ok(hint.map(|hint| hint.value.failure).unwrap_or_default())
    }
}

fn segment_key(store: &ShardStore, id: &SegmentId) -> Key {
    (store.generation(), store.shard(), id.clone())
}

fn segment_keys<'a>(shard: &'a Shard, head: Option<&'a Link>) -> impl Iterator<Item = Key> + 'a {
    let entries = head.into_iter().flat_map(|head| head.manifest.all_segments());
    entries.map(|entry| segment_key(&shard.store, &entry.id))
}
