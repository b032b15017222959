//! Restores a snapshot, either as a new generation of a running cluster or into the store of a new
//! cluster.
//!
//! Neither mode changes or deletes data that is being served. The manifests keep their stream
//! positions, so indexers resume from there. They rebuild a shard if its stream no longer exists or
//! has expired deletions that the shard still needs.

use crate::{
    Backups, Progress, at_time, copy,
    errors::taken,
    named, scip,
    settings::{self, write_all},
    take::{not_retained_error, read_shape},
};
use ax_cluster::{
    Connection, GenerationEntry, GenerationState as State, Generations, IngestCheckpoint,
    Registration, Shape,
    jobs::{Outcome, Restore},
    replication::{Replicator, read_all},
};
use ax_common::time;
use ax_model::{Code, CodedError, Generation, ShardId, Sharding, now_ms};
use ax_store::{Snapshot, Store};
use std::collections::BTreeMap;

/// Maximum number of repositories listed in a summary.
const NAMED: usize = 20;

impl Backups {
    /// Restores a snapshot as a new generation, which is not served yet. Unless the generation is
    /// frozen, repositories removed since the snapshot are registered again, because catching up
    /// would otherwise remove them.
    pub async fn restore_in_place(
        &self,
        wanted: &Restore,
        job: &str,
        records: &Replicator,
        progress: &Progress,
    ) -> Result<Outcome, CodedError> {
        let (from, snapshot) = self.find(wanted).await?;
        let partitions = snapshot.sharding.partitions;
        if read_shape(&self.store).await?.is_none_or(|shape| shape.id != snapshot.cluster) {
            let message = "the snapshot belongs to a different cluster";
            return Err(
                CodedError::new(Code::RestoreRefused, message).hint("restore it with --into")
            );
        }
        let store = self.store_for_restore(partitions).await?;
        let add = |all: &mut Generations| {
            all.add(GenerationEntry {
                job: job.to_owned(),
                store: store.clone(),
                ..generation_entry(&snapshot, State::Restoring)
            })
        };
        let generation = Generations::update(&self.store, partitions, add).await?.generation;
        tell_nodes(records).await;
        let all = Generations::read(&self.store, partitions).await?;
        if all.servable(generation).is_err() {
            let seeded = seed(&from, &snapshot, (&self.store, generation), progress).await;
            let state = if seeded.is_ok() { restored_state(wanted) } else { State::Dropped };
            let ended = Generations::update(&self.store, partitions, |all| {
                all.set_state(generation, &[State::Restoring], state, now_ms())
            })
            .await;
            tell_nodes(records).await;
            seeded.and(ended)?;
        }
        let mut summary = format!(
            "restored the index as of {} into generation {generation}",
            time::format(snapshot.at_ms)
        );
        let again = register_again(
            records,
            if wanted.frozen { Vec::new() } else { snapshot.registrations.clone() },
        )
        .await?;
        if !again.is_empty() {
            let names = again[..again.len().min(NAMED)].join(", ");
            summary += &format!(
                "; re-registered repositories that were removed after the snapshot ({}): {names}",
                again.len()
            );
        }
        // This follows the registrations, or the leader would remove the uploads again.
        if let Some(note) = scip::restore(&from, &snapshot, &self.store).await? {
            summary += &format!("\n{note}");
        }
        Ok(Outcome { summary, snapshot: snapshot.name, generation: generation.0, purge: None })
    }

    /// Restores a snapshot into the store at `url`, for use by a new cluster. The `Shape` record is
    /// written last, and the restore can be retried until then.
    pub async fn restore_into(
        &self,
        wanted: &Restore,
        url: &str,
        progress: &Progress,
    ) -> Result<Outcome, CodedError> {
        let (from, snapshot) = self.find(wanted).await?;
        let to = self.store.other(url)?;
        if read_shape(&to).await?.is_some() {
            return Err(taken());
        }
        let Sharding { generation, partitions, .. } = snapshot.sharding;
        seed(&from, &snapshot, (&to, generation), progress).await?;
        if generation != Generation::FIRST {
            for shard in Sharding::first(partitions).all() {
                to.shard(Generation::FIRST, shard).close().await?;
            }
        }
        restore_repositories(&from, &snapshot, wanted, &to).await?;
        let mut notes = restore_settings(&from, &snapshot, wanted, &to).await?;
        notes.extend(scip::restore(&from, &snapshot, &to).await?);
        let restored =
            Generations::only(partitions, generation_entry(&snapshot, restored_state(wanted)));
        Generations::update(&to, partitions, |all| {
            all.clone_from(&restored);
            Ok(())
        })
        .await?;
        let id = uuid::Uuid::new_v4().to_string();
        write_all(&to, vec![Shape { id, generation: Generation::FIRST.0, shards: partitions }])
            .await?;
        let summary = format!(
            "restored the index as of {} into {url}\n\
             standalone server: run `ax serve` with your usual configuration; if this store is \
             DIR/store, pass `--data DIR`, and otherwise set `store.url` to it\n\
             cluster: start it with this `store.url`, `cluster.shards = {partitions}` and an empty \
             coordination store",
            time::format(snapshot.at_ms)
        );
        let summary = [summary].into_iter().chain(notes).collect::<Vec<_>>().join("\n");
        Ok(Outcome { summary, snapshot: snapshot.name, generation: generation.0, purge: None })
    }

    /// Returns the URL of the served generation's store. Falls back to the cluster's own store if
    /// that store has no readable manifest, which may be the reason for the restore.
    async fn store_for_restore(&self, partitions: u32) -> Result<String, CodedError> {
        let all = Generations::read(&self.store, partitions).await?;
        let (url, shard) =
            (all.served_store(), self.store.shard(all.served().generation, ShardId(0)));
        let is_usable = url.is_empty() || matches!(shard.head().await, Ok(Some(_)));
        Ok(if is_usable { url } else { String::new() })
    }

    async fn find(&self, wanted: &Restore) -> Result<(Store, Snapshot), CodedError> {
        let from = if wanted.from.is_empty() {
            self.store.clone()
        } else {
            self.store.other(&wanted.from)?
        };
        if !wanted.name.is_empty() {
            let snapshot = named(&from, &wanted.name).await?;
            return Ok((from, snapshot));
        }
        let snapshot = at_time(&from, wanted.at_ms).await?;
        // An archive can outlive its segments if it is retained for a snapshot.
        if copy::is_whole(&from, &snapshot).await? {
            Ok((from, snapshot))
        } else {
            Err(not_retained_error(wanted.at_ms))
        }
    }
}

/// Notifies nodes that the generations have changed. Errors are ignored so that they cannot leave a
/// restore half done. This only saves time: nodes also read the generations from the object store,
/// and the leader reconciles them automatically.
async fn tell_nodes(records: &Replicator) {
    _ = records.reconcile_generations().await;
}

/// Copies all segments, and then creates each shard's first manifest.
async fn seed(
    from: &Store,
    snapshot: &Snapshot,
    (to, generation): (&Store, Generation),
    progress: &Progress,
) -> Result<(), CodedError> {
    copy::copy_segments(from, snapshot, (to, generation), progress).await?;
    for manifest in &snapshot.manifests {
        if !to.shard(generation, manifest.shard).seed(manifest, now_ms()).await? {
            return Err(taken());
        }
    }
    Ok(())
}

/// Writes the registrations and checkpoints. Unless the restore is frozen, this includes
/// repositories registered in `from` after the snapshot.
///
/// The changes appended to the stream after the snapshot are unknown, and the blobs that they
/// reference are not copied. Each checkpoint is therefore marked so that its repository is
/// re-emitted.
async fn restore_repositories(
    from: &Store,
    snapshot: &Snapshot,
    wanted: &Restore,
    to: &Store,
) -> Result<(), CodedError> {
    let mut registrations = snapshot.registrations.clone();
    if !wanted.frozen && is_source_store(from, snapshot).await? {
        registrations.extend(
            read_all::<Registration>(from, u64::MAX)
                .await?
                .into_iter()
                .filter(|registration| !registration.removed),
        );
    }
    let by_name: BTreeMap<_, _> = registrations
        .into_iter()
        .map(|registration| (registration.name.clone(), registration))
        .collect();
    let checkpoints: Vec<_> = snapshot
        .checkpoints
        .iter()
        .map(|checkpoint| IngestCheckpoint { lost: true, ..checkpoint.clone() })
        .collect();
    write_all(to, checkpoints).await?;
    write_all(to, by_name.into_values().collect()).await
}

/// Restores the settings, and returns notes for the operator. If `from` is the cluster's own store, its current settings are
/// used, so that a key that was revoked after the snapshot stays revoked.
async fn restore_settings(
    from: &Store,
    snapshot: &Snapshot,
    wanted: &Restore,
    to: &Store,
) -> Result<Vec<String>, CodedError> {
    let is_own = is_source_store(from, snapshot).await?;
    let current = if is_own { Some(settings::read(from).await?) } else { None };
    let Some(restored) = current.as_ref().or(snapshot.settings.as_ref()) else {
        return Ok(vec![
            "This snapshot was taken by an older release, so it has no plugins, grants, keys, \
             connections or schedule. Add them again. If the cluster had filters, ingest waits \
             until you install them."
                .to_owned(),
        ]);
    };
    let mut notes = Vec::new();
    for plugins in current.iter().chain(&snapshot.settings) {
        notes.extend(settings::restore_plugins(from, plugins, to).await?);
    }
    settings::restore_records(restored, to).await?;
    if !is_own && (!restored.grants.is_empty() || !restored.keys.is_empty()) {
        notes.push(
            "Grants and keys were restored from the snapshot. Repeat any later revocations."
                .to_owned(),
        );
    }
    if settings::has_monitors(restored)? {
        notes.push(
            "All monitors are paused. Their secrets, webhook URLs and earlier events were not \
             restored. Their owners must save them again, for example with `ax monitors add --replace`."
                .to_owned(),
        );
    }
    if is_own && !wanted.frozen {
        let mut connections = read_all::<Connection>(from, u64::MAX).await?;
        connections.retain(|connection| !connection.removed && !connection.declared);
        write_all(to, connections).await?;
    } else {
        settings::restore_connections(restored, to).await?;
        notes.extend(restored.connections_with_token.iter().map(|name| {
            format!("The connection {name} is paused, because it has no token. Run `ax connections show {name}`, and then \
                 `ax connections add {name} --replace` with the token and all of the settings shown, including the exclusions.")
        }));
    }
    if !wanted.frozen && settings::restore_schedule(restored, to).await? {
        notes.push(
            "Scheduled snapshots are still enabled. If this is a test restore, run `ax snapshot \
             schedule --off`."
                .to_owned(),
        );
    }
    Ok(notes)
}

async fn is_source_store(store: &Store, snapshot: &Snapshot) -> Result<bool, CodedError> {
    Ok(read_shape(store).await?.is_some_and(|shape| shape.id == snapshot.cluster))
}

async fn register_again(
    records: &Replicator,
    registrations: Vec<Registration>,
) -> Result<Vec<String>, CodedError> {
    let mut names = Vec::new();
    for mut registration in registrations.into_iter().filter(|registration| !registration.removed) {
        // Retry on conflict, for example with a removal that has just finished.
        loop {
            let found = records.find_registration(&registration.name).await?;
            if found.value.as_ref().is_some_and(|now| !now.removed) {
                break;
            }
            // Detach it from a removed connection, which would otherwise remove it again.
            if !registration.connection.is_empty()
                && let Some(owner) =
                    records.cluster().get::<Connection>(&registration.connection).await?
                && owner.value.removed
            {
                registration.connection.clear();
            }
            if let Some(written) = records.put_registration(&found, registration.clone()).await? {
                names.push(written.name);
                break;
            }
        }
    }
    Ok(names)
}

fn generation_entry(snapshot: &Snapshot, state: State) -> GenerationEntry {
    GenerationEntry {
        generation: snapshot.sharding.generation.0,
        shards: snapshot.sharding.shards,
        state: state.into(),
        since_ms: now_ms(),
        restored_as_of_ms: snapshot.at_ms,
        schema: snapshot.schema.clone(),
        ..GenerationEntry::default()
    }
}

fn restored_state(wanted: &Restore) -> State {
    if wanted.frozen { State::Frozen } else { State::Following }
}
