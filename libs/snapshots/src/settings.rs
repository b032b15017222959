//! The part of a snapshot that controls what is indexed and who may read it: plugins, grants, keys,
//! users, repository sets, connections and the snapshot schedule.
//!
//! A snapshot never contains a code host's token. A connection that had one is restored as paused,
//! because a listing without the token would omit the private repositories and cause them to be
//! removed.

use crate::schedule;
use ax_cluster::{
    Connection, SnapshotField, SnapshotVisitor,
    jobs::Schedule,
    monitors::Monitor,
    replication::{Replicated, read_all, write_to},
    visit_snapshot_fields,
};
use ax_model::{Code, CodedError};
use ax_proto::cluster::SnapshotSettings;
use ax_store::Store;
use bytes::Bytes;
use futures::{TryStreamExt, stream};
use prost::Message;
use sha2::{Digest, Sha256};

/// Maximum size of a plugin component to copy. This is higher than the limit for publishing.
const MAX_COMPONENT_BYTES: u64 = 256 << 20;
/// Number of concurrent record writes.
const AT_ONCE: usize = 32;

/// Reads the current settings of the cluster in `store`.
pub(crate) async fn read(store: &Store) -> Result<SnapshotSettings, CodedError> {
    let catalogue_number = store.newest_catalogue().await?;
    let catalogue = match catalogue_number {
        0 => Bytes::new(),
        number => store.catalogue(number).await?.ok_or_else(|| lost("the plugin catalogue"))?,
    };
    let mut connections = read_all::<Connection>(store, u64::MAX).await?;
    connections.retain(|connection| !connection.removed && !connection.declared);
    let mut connections_with_token = Vec::new();
    for Connection { name, settings, .. } in &mut connections {
        if settings.as_mut().is_some_and(|given| !std::mem::take(&mut given.token).is_empty()) {
            connections_with_token.push(name.clone());
        }
    }
    let components = referenced_components(store, &catalogue).await?;
    let mut records = SaveRecords { store, settings: SnapshotSettings::default() };
    visit_snapshot_fields(&mut records).await?;
    Ok(SnapshotSettings {
        catalogue_number,
        catalogue,
        components,
        connections: encode(&connections),
        connections_with_token,
        schedule: schedule::read(store).await?.unwrap_or_default().encode_to_vec().into(),
        scip_uploads: encode(&crate::scip::read(store).await?),
        ..records.settings
    })
}

/// Returns the digests of the components that a catalogue references. A component is stored before
/// such a catalogue, so listing them after reading the catalogue finds them all.
async fn referenced_components(store: &Store, catalogue: &[u8]) -> Result<Vec<String>, CodedError> {
    let mut components = store.component_digests().await?;
    let named = String::from_utf8_lossy(catalogue);
    components.retain(|digest| named.contains(digest));
    Ok(components)
}

/// Copies the plugin catalogues that `to` lacks, with their components.
pub(crate) async fn follow_plugins(from: &Store, to: &Store) -> Result<(), CodedError> {
    let (newest, copied) = (from.newest_catalogue().await?, to.newest_catalogue().await?);
    // A process that has read a catalogue only looks for the next number.
    let first = if copied == 0 { newest.max(1) } else { copied + 1 };
    for number in first..=newest {
        let catalogue =
            from.catalogue(number).await?.ok_or_else(|| lost("the plugin catalogue"))?;
        copy_components(from, &referenced_components(from, &catalogue).await?, to).await?;
        to.create_catalogue(number, catalogue).await?;
    }
    Ok(())
}

/// Copies the plugin components that are missing from `to`.
pub(crate) async fn copy_components(
    from: &Store,
    digests: &[String],
    to: &Store,
) -> Result<(), CodedError> {
    let present = to.component_digests().await?;
    for digest in digests.iter().filter(|digest| !present.contains(digest)) {
        to.put_component(digest, read_component(from, digest).await?).await?;
    }
    Ok(())
}

/// Fails if a plugin's component is missing or damaged.
pub(crate) async fn verify(store: &Store, settings: &SnapshotSettings) -> Result<(), CodedError> {
    for digest in &settings.components {
        read_component(store, digest).await?;
    }
    Ok(())
}

/// Restores the plugins, unless `to` already has a catalogue. Returns a note for each damaged component. Such a component must not
/// prevent the recovery, and if it is a filter, ingest waits for it.
pub(crate) async fn restore_plugins(
    from: &Store,
    settings: &SnapshotSettings,
    to: &Store,
) -> Result<Vec<String>, CodedError> {
    let mut notes = Vec::new();
    if settings.catalogue_number > 0 && to.newest_catalogue().await? == 0 {
        for digest in &settings.components {
            match read_component(from, digest).await {
                Err(fault) if fault.code == Code::PluginUnavailable => {
                    notes.push(format!(
                        "{}. Run `ax plugin` to see whether it is in use.",
                        fault.message
                    ));
                }
                component => to.put_component(digest, component?).await?,
            }
        }
        to.create_catalogue(settings.catalogue_number, settings.catalogue.clone()).await?;
    }
    Ok(notes)
}

/// Restores the records that have their own field, such as grants, keys and monitors.
pub(crate) async fn restore_records(
    settings: &SnapshotSettings,
    to: &Store,
) -> Result<(), CodedError> {
    visit_snapshot_fields(&mut RestoreRecords { store: to, settings: settings.clone() }).await
}

/// Checks whether there are any monitors that have not been removed.
pub(crate) fn has_monitors(settings: &SnapshotSettings) -> Result<bool, CodedError> {
    Ok(decode::<Monitor>(&settings.monitors)?.iter().any(|monitor| !monitor.removed))
}

/// Restores the connections without their tokens.
pub(crate) async fn restore_connections(
    settings: &SnapshotSettings,
    to: &Store,
) -> Result<(), CodedError> {
    let mut connections = decode::<Connection>(&settings.connections)?;
    for connection in &mut connections {
        if let Some(restored) = &mut connection.settings {
            restored.paused |= settings.connections_with_token.contains(&connection.name);
        }
    }
    write_all(to, connections).await
}

/// Restores the snapshot schedule. Returns false if there is none.
pub(crate) async fn restore_schedule(
    settings: &SnapshotSettings,
    to: &Store,
) -> Result<bool, CodedError> {
    let restored = Schedule::decode(settings.schedule.clone()).map_err(undecodable)?;
    if restored.every_seconds > 0 {
        schedule::write(to, &restored).await?;
    }
    Ok(restored.every_seconds > 0)
}

/// Writes records to the store of a new cluster. Fails if another record has the same name and number.
pub(crate) async fn write_all<R: Replicated>(
    store: &Store,
    records: Vec<R>,
) -> Result<(), CodedError> {
    let write = |record| async move {
        if write_to(store, R::KIND, &record).await? { Ok(()) } else { Err(crate::errors::taken()) }
    };
    stream::iter(records.into_iter().map(Ok)).try_for_each_concurrent(AT_ONCE, write).await
}

struct SaveRecords<'a> {
    store: &'a Store,
    settings: SnapshotSettings,
}

impl SnapshotVisitor for SaveRecords<'_> {
    async fn visit<R: Replicated>(
        &mut self,
        field: SnapshotField,
        redact: Option<fn(&mut R)>,
    ) -> Result<(), CodedError> {
        let mut records = read_all::<R>(self.store, u64::MAX).await?;
        if let Some(redact) = redact {
            records.iter_mut().for_each(redact);
        }
        *field(&mut self.settings) = encode(&records);
        Ok(())
    }
}

struct RestoreRecords<'a> {
    store: &'a Store,
    settings: SnapshotSettings,
}

impl SnapshotVisitor for RestoreRecords<'_> {
    async fn visit<R: Replicated>(
        &mut self,
        field: SnapshotField,
        _: Option<fn(&mut R)>,
    ) -> Result<(), CodedError> {
        write_all(self.store, decode::<R>(field(&mut self.settings))?).await
    }
}

async fn read_component(store: &Store, digest: &str) -> Result<Bytes, CodedError> {
    let found = store.component(digest, MAX_COMPONENT_BYTES).await?;
    let intact = found.filter(|bytes| hex::encode(Sha256::digest(bytes)) == digest);
    intact.ok_or_else(|| lost(&format!("plugins/components/{digest}.wasm")))
}

fn encode<R: Message>(records: &[R]) -> Vec<Bytes> {
    records.iter().map(|record| record.encode_to_vec().into()).collect()
}

fn decode<R: Message + Default>(encoded: &[Bytes]) -> Result<Vec<R>, CodedError> {
    encoded.iter().map(|bytes| R::decode(bytes.clone()).map_err(undecodable)).collect()
}

fn undecodable(error: prost::DecodeError) -> CodedError {
    CodedError::new(
        Code::ManifestCorrupt,
        format!("the snapshot's settings cannot be decoded: {error}"),
    )
}

fn lost(object: &str) -> CodedError {
    CodedError::new(Code::PluginUnavailable, format!("{object} is missing or damaged in the store"))
        .hint("copy it from another backup; if the plugin is not installed, delete the object and take a new snapshot")
}
