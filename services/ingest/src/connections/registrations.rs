//! Applies a plan to the registrations. Any registration that was modified concurrently is left to
//! the next listing.

use super::Connections;
use crate::PublishedOffsets;
use ax_hosts::plan::{Action, Step};
use ax_model::{CodedError, Generation, ShardId};
use ax_proto::cluster::{Generations, IngestCheckpoint, Published, Registration, StreamMark};
use futures::{StreamExt, stream};
use std::{collections::BTreeMap, mem::discriminant, time::Duration};
use tokio::time::Instant;

/// Number of registrations written concurrently.
const AT_ONCE: usize = 16;
/// Minimum delay after a publish, to give query nodes time to load it.
const LOADING: Duration = Duration::from_secs(2);

/// The second half of a step, deferred until some changes are published.
pub(super) struct Pending {
    /// Repository whose changes must be published first.
    name: String,
    then: Then,
    /// When the changes were first seen to be published.
    published_at: Option<Instant>,
}

enum Then {
    /// Removes the old name of a renamed repository, once it has been imported under the new name.
    Remove(Registration),
    /// Registers a repository under a reused name, once the previous repository's files are gone.
    /// Permissions are based on names, so users of the new repository could otherwise find those
    /// files.
    Register(Registration),
}

impl Pending {
    fn new(name: &str, then: Then) -> Self {
        Self { name: name.to_owned(), then, published_at: None }
    }

    /// Checks whether this step would register the repository with this ID.
    pub(super) fn registers(&self, host_id: &str) -> bool {
        matches!(&self.then, Then::Register(wanted) if wanted.host_id == host_id)
    }

    /// Carries over the wait of the matching step in an `earlier` plan.
    pub(super) fn continue_from(&mut self, earlier: &[Self]) {
        let is_same =
            |it: &&Self| it.name == self.name && discriminant(&it.then) == discriminant(&self.then);
        self.published_at = earlier.iter().find(is_same).and_then(|it| it.published_at);
    }
}

impl Connections {
    /// Applies a plan that was computed from `known`. Returns the deferred steps.
    pub(super) async fn apply(
        &self,
        steps: &[Step],
        known: &BTreeMap<String, Registration>,
    ) -> Result<Vec<Pending>, CodedError> {
        let changes = steps.iter().filter(|it| it.action < Action::Skip);
        let writes: Vec<_> = changes.map(|step| self.apply_one(step, known)).collect();
        let done: Vec<_> = stream::iter(writes).buffer_unordered(AT_ONCE).collect().await;
        done.into_iter().filter_map(Result::transpose).collect()
    }

    async fn apply_one(
        &self,
        step: &Step,
        known: &BTreeMap<String, Registration>,
    ) -> Result<Option<Pending>, CodedError> {
        let old = known.get(&step.name);
        let stays_public = step.wanted.as_ref().is_some_and(is_public);
        if let (Action::Hold | Action::Wait | Action::Rename, Some(old)) = (step.action, old)
            && is_public(old)
            && !stays_public
            && self.config.has_permissions
        {
            self.register(&Registration { in_doubt: true, ..old.clone() }, Some(old)).await?;
        }
        if let Some(wanted) = &step.wanted {
            let there = known.get(&wanted.name);
            if self.clear_name(wanted, there).await? {
                let new =
                    Registration { facts: None, spread: 0, poll_seconds: 0, ..wanted.clone() };
                return Ok(Some(Pending::new(&wanted.name, Then::Register(new))));
            }
            self.register(wanted, there.filter(|it| !it.removed)).await?;
        }
        match (step.action, old, &step.wanted) {
            (Action::Hide | Action::Remove, Some(old), _) => {
                self.remove(old, &step.reason).await.map(|()| None)
            }
            (Action::Rename, Some(old), Some(new)) => {
                Ok(Some(Pending::new(&new.name, Then::Remove(old.clone()))))
            }
            _ => Ok(None),
        }
    }

    /// Removes any other repository registered under the name of `wanted`. Returns true if another
    /// repository's files may still be searchable under that name.
    async fn clear_name(
        &self,
        wanted: &Registration,
        there: Option<&Registration>,
    ) -> Result<bool, CodedError> {
        match there {
            _ if !self.config.has_permissions => Ok(false),
            // Plain lists use names as IDs, so their IDs cannot distinguish repositories.
            Some(there)
                if there.host_id == wanted.host_id
                    || there.host_id == there.name
                    || wanted.host_id == wanted.name =>
            {
                Ok(false)
            }
            Some(there) => {
                self.remove(there, "another repository now has this name").await.map(|()| true)
            }
            None => Ok(self
                .cluster()
                .get::<IngestCheckpoint>(&wanted.name)
                .await?
                .is_some_and(|it| it.value.removed_at_ms > 0)),
        }
    }

    pub(super) async fn register(
        &self,
        wanted: &Registration,
        expected: Option<&Registration>,
    ) -> Result<(), CodedError> {
        // A conflict is not always a competing edit: a finished removal deletes its registration.
        loop {
            let found = self.records.find_registration(&wanted.name).await?;
            let is_as_expected = found.value.as_ref().filter(|it| !it.removed) == expected;
            if !is_as_expected
                || expected == Some(wanted)
                || self.records.put_registration(&found, wanted.clone()).await?.is_some()
            {
                return Ok(());
            }
        }
    }

    /// Requests the removal of a repository, unless its name now belongs to another repository.
    pub(super) async fn remove(
        &self,
        known: &Registration,
        reason: &str,
    ) -> Result<(), CodedError> {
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

    /// Runs a deferred step if it is due. Returns true once the step is done.
    pub(super) async fn finish(
        &self,
        pending: &mut Pending,
        published: &PublishedOffsets,
    ) -> Result<bool, CodedError> {
        let is_published = |mark: &StreamMark| {
            published.get(&ShardId(mark.shard)).is_some_and(|it| *it >= mark.position)
        };
        let checkpoint =
            self.cluster().get::<IngestCheckpoint>(&pending.name).await?.map(|it| it.value);
        let is_due = match pending.then {
            Then::Remove(_) => checkpoint.is_some_and(|it| {
                it.removed_at_ms == 0 && it.at_ms > 0 && it.marks.iter().all(is_published)
            }),
            Then::Register(_) => {
                // Offsets in a lost stream will never be reached.
                let log_id = self
                    .config
                    .log
                    .log_id()
                    .await
                    .map_err(|error| CodedError::new(error.code(), error.to_string()))?;
                checkpoint.is_none_or(|it| {
                    it.removed_at_ms > 0
                        && (it.log_id != log_id || it.marks.iter().all(is_published))
                }) && self.records.find_registration(&pending.name).await?.value.is_none()
            }
        };
        if !is_due || pending.published_at.get_or_insert_with(Instant::now).elapsed() < LOADING {
            return Ok(false);
        }
        match &pending.then {
            Then::Remove(old) => self.remove(old, "renamed").await?,
            Then::Register(wanted) => self.register(wanted, None).await?,
        }
        Ok(true)
    }

    /// Returns, for each partition, the lowest offset published by the serving generation's shards.
    pub(super) async fn published(&self) -> Result<PublishedOffsets, CodedError> {
        let all =
            self.cluster().get::<Generations>("all").await?.map(|it| it.value).unwrap_or_default();
        let served = all.switches.last().map_or(Generation::FIRST, |it| Generation(it.generation));
        let mut offsets = PublishedOffsets::new();
        for hint in self.cluster().for_generation(served).list::<Published>().await? {
            let Published { shard, position, .. } = hint.value;
            let least = offsets
                .entry(ShardId(shard.checked_rem(all.partitions).unwrap_or(shard)))
                .or_insert(position);
            *least = position.min(*least);
        }
        Ok(offsets)
    }
}

fn is_public(registration: &Registration) -> bool {
    ax_cluster::registered_facts(registration).public == Some(true)
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::connections::ConnectionsConfig;
    use ax_changes::embedded::{self, EmbeddedLog};
    use ax_cluster::{Cluster, replication::Replicator};
    use ax_coordination::{
        Expect,
        embedded::{EmbeddedConfig, EmbeddedStore},
    };
    use ax_store::{Store, StoreConfig};
    use std::{path::Path, sync::Arc};

    async fn connections(dir: &Path) -> Connections {
        let coordination = EmbeddedStore::open(EmbeddedConfig::new(dir.join("raft"))).await;
        let store = Store::open(&StoreConfig::directory(dir.join("store"))).unwrap();
        let log = EmbeddedLog::open(embedded::EmbeddedConfig::new(dir.join("log"), 1)).await;
        let config = ConnectionsConfig {
            declared: BTreeMap::new(),
            ca_file: None,
            webhook_secret: String::new(),
            has_permissions: false,
            log: Arc::new(log.unwrap()),
            holder: "ingest".into(),
            lease_ttl: Duration::from_secs(600),
        };
        let records = Replicator::new(Cluster::new(Arc::new(coordination.unwrap())), store);
        let (clients, abandoned, coverage, pacing) = Default::default();
        let started = std::time::Instant::now();
        Connections { records, config, clients, abandoned, coverage, pacing, started }
    }

    #[tokio::test]
    async fn registration_is_written_although_a_removal_ends_at_the_same_time() {
        let dir = tempfile::tempdir().unwrap();
        let connections = connections(dir.path()).await;
        let cluster = connections.cluster();
        let wanted = Registration { name: "repo".into(), ..Registration::default() };
        let removed = Registration { removed: true, ..wanted.clone() };
        cluster.put(&removed, Expect::Absent, None).await.unwrap();
        let revision = cluster.get::<Registration>("repo").await.unwrap().unwrap().revision;

        // The first poll sends the read. The store has answered it once it has answered a later one.
        let registering = async { connections.register(&wanted, None).await.unwrap() };
        let mut registering = std::pin::pin!(futures::future::maybe_done(registering));
        _ = futures::poll!(&mut registering);
        cluster.get::<Registration>("repo").await.unwrap();
        cluster.delete::<Registration>("repo", Expect::At(revision)).await.unwrap();
        registering.await;
        let stored = cluster.get::<Registration>("repo").await.unwrap();
        assert!(stored.is_some_and(|stored| !stored.value.removed));
    }
}
