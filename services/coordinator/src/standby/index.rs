//! Copies the primary's served generation into a generation of the standby, and applies purges.
//!
//! The standby numbers its generations itself, because the primary can return to one that the
//! standby has dropped.

use super::{Follower, pending_purges};
use crate::jobs::Jobs;
use ax_cluster::{
    GenerationEntry, GenerationState as State, Generations, Published, standby::StandbyFeed,
};
use ax_coordination::Expect;
use ax_model::{Code, CodedError, Generation, Manifest, Sharding, now_ms};
use ax_snapshots::StoreFollower;
use ax_store::Link;
use std::sync::Arc;

#[derive(Default)]
pub(super) struct IndexCopier(Option<Copying>);

/// The copying of one generation.
struct Copying {
    source: Generation,
    target: Sharding,
    is_served: bool,
    stores: StoreFollower,
}

impl IndexCopier {
    /// Runs one round. After an error, the next round assumes nothing about either store.
    pub async fn copy(&mut self, follower: &Follower, jobs: &Jobs) -> Result<(), CodedError> {
        let feed = follower.read_feed(jobs).await?;
        let source = feed.generation.clone().unwrap_or_default();
        let mut copying = match self.0.take().filter(|known| known.source.0 == source.generation) {
            Some(known) => known,
            None => Copying::begin(follower, jobs, &source).await?,
        };
        copying.run(follower, jobs, &feed).await?;
        self.0 = Some(copying);
        Ok(())
    }
}

impl Copying {
    async fn begin(
        follower: &Follower,
        jobs: &Jobs,
        source: &GenerationEntry,
    ) -> Result<Self, CodedError> {
        let target = jobs.update_generations(|all| find_or_add(all, source)).await?;
        let (primary, generation) = (&follower.primary, Generation(source.generation));
        primary.mount(generation, &source.store);
        let stores = StoreFollower::new((primary, generation), (&jobs.backups.store, target));
        Ok(Self { source: generation, target, is_served: false, stores })
    }

    async fn run(
        &mut self,
        follower: &Follower,
        jobs: &Jobs,
        feed: &StandbyFeed,
    ) -> Result<(), CodedError> {
        follower.progress.begin("", 0);
        let copies = self.stores.copy_shards(&follower.progress).await;
        let links: Vec<_> = copies.iter().flatten().cloned().collect();
        announce(jobs, self.target.generation, &links, &feed.shards).await?;
        copies.into_iter().try_for_each(|copy| copy.map(drop))?;
        self.stores.copy_plugins_and_uploads().await?;
        if !self.is_served {
            jobs.update_generations(|all| serve_only(all, self.target.generation)).await?;
            self.is_served = true;
        }
        // The feed was read before the manifests, so they are at least as new as these purges.
        let purges = pending_purges(jobs, feed).await?;
        if !purges.is_empty() {
            let all = Generations::read(&jobs.backups.store, jobs.partitions).await?;
            self.stores.erase_unserved(&all).await?;
        }
        for order in &purges {
            // This makes the query nodes clean their disks.
            jobs.cluster().put_guarded(order, Expect::Any, jobs.guard.clone()).await?;
        }
        // A primary without ingest, or with a frozen index, is itself out of date.
        let frozen = feed.generation.as_ref().filter(|source| source.state() == State::Frozen);
        let frozen_at_ms = frozen.map_or(i64::MAX, |source| source.restored_as_of_ms);
        let as_of_ms = feed.at_ms.min(feed.ingest_seen_at_ms).min(frozen_at_ms);
        follower.state.update(|state| state.index_as_of_ms = as_of_ms);
        Ok(())
    }
}

/// Returns the generation that copies `source`, and drops any unfinished copy of another one.
fn find_or_add(all: &mut Generations, source: &GenerationEntry) -> Result<Sharding, CodedError> {
    let prefix = format!("standby-{}-", source.generation);
    let is_copy = |entry: &&GenerationEntry| {
        entry.job.starts_with(&prefix) && entry.state() != State::Dropped
    };
    if let Some(entry) = all.entries().iter().find(is_copy) {
        return Ok(all.sharding(entry));
    }
    let served = all.served().generation;
    serve_only(all, served)?;
    let job = format!("{prefix}{}", all.entries().len());
    all.add(GenerationEntry {
        shards: source.shards,
        schema: source.schema.clone(),
        state: State::Restoring.into(),
        since_ms: now_ms(),
        restored_as_of_ms: now_ms(),
        job,
        ..GenerationEntry::default()
    })
}

/// Serves `generation`, and drops all others.
pub(super) fn serve_only(all: &mut Generations, generation: Generation) -> Result<(), CodedError> {
    all.set_state(generation, &[State::Restoring], State::Following, now_ms())?;
    all.switch(generation, now_ms())?;
    let numbers: Vec<_> = all.entries().iter().map(|entry| Generation(entry.generation)).collect();
    for other in numbers.into_iter().filter(|other| *other != generation) {
        all.set_state(other, &[State::Following, State::Restoring], State::Dropped, now_ms())?;
    }
    Ok(())
}

/// Writes the publish notifications that an indexer would write. They repeat the problems in the
/// `primary`'s notifications, so that both regions report the same gaps.
pub(super) async fn announce(
    jobs: &Jobs,
    generation: Generation,
    links: &[Arc<Link>],
    primary: &[Published],
) -> Result<(), CodedError> {
    let cluster = jobs.cluster().for_generation(generation);
    let known = cluster.list::<Published>().await?;
    for link in links {
        let manifest = &link.manifest;
        let hint = notification(
            manifest,
            primary.iter().find(|position| position.shard == manifest.shard.0),
        );
        if !known.iter().any(|known| known.value == hint) {
            cluster.put_guarded(&hint, Expect::Any, jobs.guard.clone()).await?;
        }
    }
    Ok(())
}

fn notification(manifest: &Manifest, primary: Option<&Published>) -> Published {
    let failure = match primary {
        Some(hint) if !hint.failure.is_empty() => format!("{}, in the primary", hint.failure),
        Some(hint) if hint.rebuild.is_some() => {
            format!("{}: the primary is rebuilding the shard", Code::ShardRebuilding)
        }
        _ => String::new(),
    };
    Published {
        shard: manifest.shard.0,
        generation: manifest.generation.0,
        version: manifest.version.0,
        position: manifest.position().0,
        epoch: manifest.epoch.0,
        indexer: manifest.writer.clone(),
        at_ms: manifest.created_at_ms,
        unparsed_bytes: manifest.unparsed().1,
        resumptions: manifest.resumptions,
        caught_up: true,
        failure,
        ..Published::default()
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn each_switch_in_the_primary_gets_a_new_generation() {
        let all = &mut Generations::first(2);
        let copy = |all: &mut Generations, generation, shards| {
            let source = GenerationEntry { generation, shards, ..GenerationEntry::default() };
            find_or_add(all, &source).unwrap().generation
        };
        assert_eq!([copy(all, 1, 2), copy(all, 1, 2)], [Generation(2); 2]);
        serve_only(all, Generation(2)).unwrap();
        // The primary switches twice before a copy is complete, and then returns.
        assert_eq!([copy(all, 2, 4), copy(all, 3, 8)], [Generation(3), Generation(4)]);
        assert_eq!(all.served().generation, Generation(2));
        serve_only(all, Generation(4)).unwrap();
        assert_eq!(all.searchable(), [all.served()]);
        assert_eq!(copy(all, 1, 2), Generation(5));
    }
}
