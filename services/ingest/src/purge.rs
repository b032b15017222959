//! Ingest's part of a purge: deletes local copies of the repository, and checks whether the source
//! still has the content.

use crate::{
    IngestError, IngestHandle,
    folders::{delete_folder, disk_error},
};
use ax_content::purged_blobs::parse_ids;
use ax_git::source::{Mirror, Submodules};
use ax_model::{CodedError, RepoName, without_secrets};
use ax_proto::cluster::{PurgeOrder, Registration};
use ax_telemetry::blocking;
use std::{
    collections::BTreeSet,
    io::ErrorKind,
    path::{Path, PathBuf},
};

/// Deletes the mirror of the purged repository, and any mirrors that have no registration. If this
/// process holds the repository, clones it again. Returns a warning for the operator if the source
/// still has purged content.
pub async fn clean(
    ingest: &IngestHandle,
    data_dir: &Path,
    order: PurgeOrder,
) -> Result<Vec<String>, CodedError> {
    let repository = order.repository.as_str();
    // List the mirrors before reading the registrations, so that a new mirror cannot look
    // abandoned.
    let mut abandoned = list_mirrors(data_dir).await.map_err(|error| error.fault())?;
    let mut registrations = ingest.read_registrations().await.map_err(|error| error.fault())?;
    registrations.retain(|name, registration| !(registration.removed && name == repository));
    for Registration { name, source, .. } in registrations.values() {
        let Ok(name) = RepoName::new(name.as_str()) else { continue };
        let mirror = Mirror::folder(data_dir, &name, source);
        abandoned.remove(&mirror.with_extension("new"));
        abandoned.remove(&mirror);
        abandoned.remove(&Submodules::folder(data_dir, &name, source));
    }
    for folder in abandoned {
        delete_folder(&folder).await.map_err(|error| error.fault())?;
    }
    let Some(registration) = registrations.remove(repository) else { return Ok(Vec::new()) };
    ingest.discard_copies(repository).await.map_err(|error| error.fault())?;
    let data_dir = data_dir.to_owned();
    Ok(Vec::from_iter(blocking(move || check_source(&data_dir, &registration, &order)).await?))
}

pub(crate) async fn list_mirrors(data_dir: &Path) -> Result<BTreeSet<PathBuf>, IngestError> {
    let mut folders = BTreeSet::new();
    for parent in ["mirrors", "submodules"].map(|name| data_dir.join(name)) {
        let failed = |error| disk_error(&parent, &error);
        let mut entries = match tokio::fs::read_dir(&parent).await {
            Err(error) if error.kind() == ErrorKind::NotFound => continue,
            entries => entries.map_err(failed)?,
        };
        while let Some(entry) = entries.next_entry().await.map_err(failed)? {
            if entry.file_type().await.map_err(failed)?.is_dir() {
                folders.insert(entry.path());
            }
        }
    }
    Ok(folders)
}

/// Searches for purged content in a local repository, or in the new mirror of a remote. Blocking.
fn check_source(
    data_dir: &Path,
    registration: &Registration,
    order: &PurgeOrder,
) -> Option<String> {
    let repo = ax_git_service::open(data_dir, &registration.name, &registration.source)?;
    let source = without_secrets(&registration.source);
    let mut blobs = parse_ids(order.blobs.iter()).into_iter();
    let found = match blobs.find(|blob| blob.kind() == repo.object_hash() && repo.has_object(blob))
    {
        Some(blob) => format!("the blob {blob}"),
        None => match ax_git_service::find_path(&repo, &order.paths) {
            Ok(commit) => format!("a purged path in commit {}", commit?),
            Err(fault) => {
                return Some(format!(
                    "The source {source} could not be checked: {}.",
                    fault.message
                ));
            }
        },
    };
    Some(format!(
        "The source {source} still has {found}. If the source is a remote, ingest's mirror has \
         it too. Remove it from the source's history, run `git gc --prune=now`, and purge again."
    ))
}
