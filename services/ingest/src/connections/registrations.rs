//! Writes the registrations of a plan. One that somebody changed meanwhile is left to the next listing.

use super::Connections;
use crate::PublishedOffsets;
use ax_hosts::plan::{Action, Step};
use ax_model::{Fault, Generation, ShardId};
use ax_proto::cluster::{Generations, IngestCheckpoint, Published, Registration, StreamMark};
use futures::{StreamExt, stream};
use std::{collections::BTreeMap, time::Duration};
use tokio::time::Instant;

/// Registrations written at the same time.
const AT_ONCE: usize = 16;
/// Least time between the publication under a new name and the removal of the old one: query nodes have to load it.
const LOADING: Duration = Duration::from_secs(2);

/// A registration that goes once its repository is imported under another name.
pub(super) struct Rename {
    old: Registration,
    new: String,
    /// Since when the new name is known to be published.
    published_at: Option<Instant>,
}

impl Rename {
    /// Goes on with the wait of the same rename among those of an `earlier` plan.
    pub(super) fn continue_from(&mut self, earlier: &[Self]) {
        self.published_at =
            earlier.iter().find(|it| it.new == self.new).and_then(|it| it.published_at);
    }
}

impl Connections {
    /// Carries out a plan that was made with `known`. Returns the renames that it began.
    pub(super) async fn apply(
        &self,
        steps: &[Step],
        known: &BTreeMap<String, Registration>,
    ) -> Result<Vec<Rename>, Fault> {
        let changes = steps.iter().filter(|it| it.action < Action::Skip);
        let writes: Vec<_> = changes.map(|step| self.apply_one(step, known)).collect();
        let done: Vec<_> = stream::iter(writes).buffer_unordered(AT_ONCE).collect().await;
        done.into_iter().filter_map(Result::transpose).collect()
    }

    async fn apply_one(
        &self,
        step: &Step,
        known: &BTreeMap<String, Registration>,
    ) -> Result<Option<Rename>, Fault> {
        if let Some(wanted) = &step.wanted {
            self.register(wanted, known.get(&wanted.name).filter(|it| !it.removed)).await?;
        }
        match (step.action, known.get(&step.name), &step.wanted) {
            (Action::Hide | Action::Remove, Some(old), _) => {
                self.remove(old, &step.reason).await.map(|()| None)
            }
            (Action::Rename, Some(old), Some(new)) => {
                Ok(Some(Rename { old: old.clone(), new: new.name.clone(), published_at: None }))
            }
            _ => Ok(None),
        }
    }

    async fn register(
        &self,
        wanted: &Registration,
        expected: Option<&Registration>,
    ) -> Result<(), Fault> {
        let found = self.records.find_registration(&wanted.name).await?;
        if found.value.as_ref().filter(|it| !it.removed) == expected && expected != Some(wanted) {
            self.records.put_registration(&found, wanted.clone()).await?;
        }
        Ok(())
    }

    /// Asks for the removal of a repository, unless its name is another one's by now.
    pub(super) async fn remove(&self, known: &Registration, reason: &str) -> Result<(), Fault> {
        let is_it = |it: &Registration| {
            !it.removed && it.connection == known.connection && it.host_id == known.host_id
        };
        loop {
            let found = self.records.find_registration(&known.name).await?;
            let Some(there) = found.value.clone().filter(is_it) else { return Ok(()) };
            if self
                .records
                .put_registration(&found, Registration { removed: true, ..there })
                .await?
                .is_some()
            {
                tracing::info!(
                    connection = known.connection,
                    repo = known.name,
                    reason,
                    "removing"
                );
                return Ok(());
            }
        }
    }

    /// Removes the old name once the new one is searchable. True when that is done.
    pub(super) async fn finish(
        &self,
        rename: &mut Rename,
        published: &PublishedOffsets,
    ) -> Result<bool, Fault> {
        let is_published = |mark: &StreamMark| {
            published.get(&ShardId(mark.shard)).is_some_and(|it| *it >= mark.position)
        };
        let checkpoint =
            self.cluster().get::<IngestCheckpoint>(&rename.new).await?.map(|it| it.value);
        if checkpoint.is_some_and(|it| {
            it.removed_at_ms == 0 && it.at_ms > 0 && it.marks.iter().all(is_published)
        }) {
            rename.published_at.get_or_insert_with(Instant::now);
        }
        let is_searchable = rename.published_at.is_some_and(|at| at.elapsed() >= LOADING);
        if is_searchable {
            self.remove(&rename.old, "renamed").await?;
        }
        Ok(is_searchable)
    }

    /// How far all shards of the served generation have published each partition.
    pub(super) async fn published(&self) -> Result<PublishedOffsets, Fault> {
        let all =
            self.cluster().get::<Generations>("all").await?.map(|it| it.value).unwrap_or_default();
        let served = all.switches.last().map_or(Generation::FIRST, |it| Generation(it.generation));
        let mut offsets = PublishedOffsets::new();
        for hint in self.cluster().of_generation(served).list::<Published>().await? {
            let Published { shard, position, .. } = hint.value;
            let least = offsets
                .entry(ShardId(shard.checked_rem(all.partitions).unwrap_or(shard)))
                .or_insert(position);
            *least = position.min(*least);
        }
        Ok(offsets)
    }
}
