//! Starts steps when claims and mirrors change, and deletes the mirrors and records that are obsolete.

use crate::{
    IngestError, IngestHandle,
    cluster::ClusterRecords,
    folders::delete_folder,
    ports::Records as _,
    purge::list_mirrors,
    replicas::{CLAIMS, Replicas, is_running},
};
use ax_cluster::{Cursor, MirrorCopy, Registration};
use ax_git::source::{Mirror, MirrorStamp, SourceLocation, Submodules};
use ax_model::RepoName;
use ax_telemetry::try_blocking;
use std::{path::Path, time::Duration};

/// Minimum interval between sweeps.
const SWEEP_EVERY: Duration = Duration::from_secs(10);
/// Additional interval for each repository.
const SWEEP_EACH: Duration = Duration::from_millis(2);

/// Runs until dropped.
pub(super) async fn run(records: &ClusterRecords, ingest: &IngestHandle, data_dir: &Path) {
    let Some(replicas) = records.replicas() else { return };
    metrics::counter!("ax_ingest_standby_fetches_total").increment(0);
    let sweeping = async {
        loop {
            tokio::time::sleep(SWEEP_EVERY + SWEEP_EACH * ingest.num_registered() as u32).await;
            if replicas.is_live()
                && let Err(error) = sweep_disk(records, replicas, ingest, data_dir)
                    .await
                    .and(sweep_records(records, replicas, ingest).await)
            {
                tracing::warn!(%error, "cannot delete obsolete mirrors; will retry");
            }
        }
    };
    tokio::select! {
        () = follow(replicas, ingest) => {}
        () = sweeping => {}
    }
}

/// Checks a repository of another process as soon as its claim is free, or its owner has fetched.
async fn follow(replicas: &Replicas, ingest: &IngestHandle) {
    let (mut copies, mut holders) = (replicas.copies.clone(), replicas.holders.clone());
    let (mut members, mut cursors) = (replicas.members.clone(), <[Cursor; 2]>::default());
    let all = || ingest.matching_names(|_| true);
    let is_free = |name: &String| !replicas.holders.rows().contains_key(&format!("{CLAIMS}{name}"));
    loop {
        let mut names: Vec<String> = tokio::select! {
            () = copies.changed() => {
                let (rows, ids) = copies.changes(&mut cursors[0]);
                let ids = ids.unwrap_or_else(|| rows.keys().cloned().collect());
                let changed = ids.iter().filter_map(|id| rows.get(id));
                let others = changed.filter(|copy| copy.disk != replicas.own.disk);
                others.map(|copy| copy.name.clone()).collect()
            }
            () = holders.changed() => {
                let name = |id: &String| Some(id.strip_prefix(CLAIMS)?.to_owned());
                let ids = holders.changes(&mut cursors[1]).1;
                let names = ids.map_or_else(all, |ids| ids.iter().filter_map(name).collect());
                names.into_iter().filter(is_free).collect()
            }
            // A free repository may have been left to a process that has now gone.
            () = members.changed() => all().into_iter().filter(is_free).collect(),
        };
        names.retain(|name| !ingest.holds(name));
        ingest.recheck(names);
    }
}

/// Deletes the mirrors of removed repositories and of replaced sources, and repeats failed announcements.
async fn sweep_disk(
    records: &ClusterRecords,
    replicas: &Replicas,
    ingest: &IngestHandle,
    data_dir: &Path,
) -> Result<(), IngestError> {
    // List the mirrors before reading the registrations, so that a new mirror cannot look obsolete.
    let folders = list_mirrors(data_dir).await?;
    let reading = try_blocking(move || {
        Ok::<Vec<_>, IngestError>(
            folders.into_iter().map(|folder| (MirrorStamp::read(&folder), folder)).collect(),
        )
    });
    let (mirrors, registrations) = (reading.await?, records.registrations().await?);
    for (MirrorStamp { name, version }, folder) in mirrors {
        let Ok(repo) = RepoName::new(name.as_str()) else { continue };
        let is_obsolete = match registrations.get(&name) {
            Some(registration) => Mirror::folder(data_dir, &repo, &registration.source) != folder,
            None => records.is_removed(&name).await?,
        };
        if is_obsolete {
            delete_folder(&Submodules::folder_of_mirror(data_dir, &folder)).await?;
            delete_folder(&folder).await?;
        } else if is_idle_owner(ingest, &name)
            && replicas.newest(&name).is_none_or(|newest| newest.version != version)
        {
            ingest.recheck([name]);
        }
    }
    Ok(())
}

/// A failing repository is left to its own retries.
fn is_idle_owner(ingest: &IngestHandle, name: &str) -> bool {
    ingest
        .progress()
        .borrow()
        .get(name)
        .is_some_and(|progress| progress.phase == crate::Phase::Done.as_str())
}

/// Deletes the records of removed repositories and lost disks, and counts the missing standbys.
async fn sweep_records(
    records: &ClusterRecords,
    replicas: &Replicas,
    ingest: &IngestHandle,
) -> Result<(), IngestError> {
    let (rows, running, registrations) =
        (replicas.copies.rows(), replicas.running(), records.registrations().await?);
    // Until a running process has reached its version, a lost disk's record stops older mirrors from answering.
    let has_equal = |copy: &MirrorCopy| {
        let copies = replicas.copies.of_repository(&copy.name);
        copies.iter().any(|other| {
            other.disk != copy.disk
                && other.version >= copy.version
                && is_running(&running, &other.disk)
        })
    };
    let owned =
        rows.values().filter(|copy| copy.disk == replicas.own.disk && ingest.holds(&copy.name));
    let num_missing = owned.filter(|copy| running.len() > 1 && !has_equal(copy)).count();
    metrics::gauge!("ax_ingest_missing_standbys").set(num_missing as f64);
    for copy in rows.values() {
        let is_remote = match registrations.get(&copy.name) {
            Some(Registration { source, .. }) => {
                matches!(SourceLocation::parse(source), Ok(SourceLocation::Remote(_)))
            }
            // The watch may not have delivered a new registration yet.
            None => !records.is_removed(&copy.name).await?,
        };
        if !is_remote || replicas.is_lost(copy, &running) && has_equal(copy) {
            replicas.forget(copy).await?;
        }
    }
    Ok(())
}
