//! Removes a repository.
//!
//! Each known path is deleted by its own change, and then the repository as a whole is deleted. The
//! repository deletion alone would suffice for a consumer that tails the stream, but the stream is
//! compacted. If the name is registered again, the new repository record replaces the deletion in
//! the home shard. A shard rebuilt from the stream would then show the old paths.
//!
//! Before the first deletion, an intent with an empty state is written to the checkpoint. If the
//! repository is registered again during the removal, its deleted paths are therefore re-emitted.
//!
//! The checkpoint is retained for a while, with the watermarks of the deletions. If the stream
//! loses the deletions, they are re-emitted.

use super::{
    control::Control,
    deps::Deps,
    report::{Outcome, SyncReport},
    takeover::Takeover,
};
use crate::{
    IngestConfig, IngestError, branches, checkpoint,
    emit::{self, Appender, Job, RecordMaker},
    plan::{Known, Written},
};
use ax_git::{
    progress::Phase,
    source::{Mirror, Source, SourceLocation, Submodules, directory::DirectorySource},
    state::RepositoryState,
};
use ax_model::{BranchHistory, RepoName, now_ms};
use ax_proto::cluster::Registration;
use ax_telemetry::blocking;
use std::{path::PathBuf, sync::Arc};

/// Emits the deletions, writes the checkpoint, and deletes the registration and the mirror, in that
/// order.
pub async fn remove(
    deps: &Deps,
    config: &IngestConfig,
    control: &Control,
    name: &RepoName,
    registration: &Registration,
) -> Result<SyncReport, IngestError> {
    let mut stored = deps.records.load(name).await?;
    let log_id = deps.log.log_id().await?;
    let known = checkpoint::read(stored.as_ref().map(|stored| &stored.value), &log_id);
    // A larger spread includes the shards of all smaller ones.
    let own_spread = deps.effective_spread(config, registration);
    let spread = known.spreads().into_iter().fold(own_spread, u32::max);
    let nowhere = RepositoryState { spread, ..RepositoryState::default() };
    let before = stored.as_ref().map(|stored| &stored.value);
    let takeover = Takeover::of(deps.records.holder(), before, now_ms());
    let as_of = known.most_additions();
    if let Some(stored) = &mut stored {
        let nothing = Written { state: nowhere.clone(), as_of };
        let intent = checkpoint::with_pending(name, &log_id, Some(stored.value.clone()), &nothing);
        stored.revision = deps.records.save(takeover.sign(intent), Some(stored.revision)).await?;
    }
    let holds_claim = control.holds_claim.clone();
    let mut appender = Appender::new(deps.log.clone(), holds_claim, deps.generation, config);
    let records = record_maker(deps, control, name, &known, (spread, takeover.number));
    if !registration.connection.is_empty() {
        // The repository may now be private. Hide it first, because deleting its paths can be slow.
        appender.append(records.wipe()).await?;
    }
    let mut appender = appender.with_backpressure(control.capacity.import_share().backpressure);
    let files_emitted =
        delete_paths(deps, config, control, registration, known, &records, &mut appender).await?;
    if let Some(history) = stored.as_ref().and_then(|stored| stored.value.history.as_ref()) {
        super::history::delete_commits(config, registration, history, &records, &mut appender)
            .await?;
    }
    appender.append([records.wipe(), records.leave()].concat()).await?;
    if let Some(stored) = stored {
        let watermarks = appender.watermarks().confirmed(&*deps.log).await?;
        let target = (&nowhere, &BranchHistory::rewritten(as_of.saturating_add(1)));
        let done =
            checkpoint::removed(name, &log_id, target, (&appender.token(), &watermarks), now_ms());
        deps.records.save(takeover.sign(done), Some(stored.revision)).await?;
    }
    // Delete the registration after the checkpoint is saved, so that a crash retries the removal.
    deps.records.forget(name).await?;
    _ = drop_folders(config, name, &registration.source).await; // The removal is complete regardless.
    let token = appender.token();
    control.progress.enter(Phase::Done, &token.to_string());
    Ok(SyncReport { files_emitted, ..SyncReport::new(Outcome::Removed, token) })
}

fn record_maker(
    deps: &Deps,
    control: &Control,
    name: &RepoName,
    known: &Known,
    (spread, takeover): (u32, u64),
) -> RecordMaker {
    let now_ms = now_ms();
    let old_spreads = known.states().map(|state| state.spread).collect();
    RecordMaker {
        repo: name.clone(),
        router: deps.router,
        spread,
        old_spreads,
        committed_at_ms: now_ms,
        emitted_at_ms: now_ms,
        takeover,
        traceparents: control.traceparents(),
    }
}

/// Deletes every path in all known states, provided that their trees are still readable.
async fn delete_paths(
    deps: &Deps,
    config: &IngestConfig,
    control: &Control,
    registration: &Registration,
    known: Known,
    records: &RecordMaker,
    appender: &mut Appender,
) -> Result<u64, IngestError> {
    let written = |state: &RepositoryState| Written { state: state.clone(), as_of: 0 };
    let olds: Vec<Written> = known.states().map(written).collect();
    let (config, name) = (config.clone(), records.repo.clone());
    let source = registration.source.clone();
    let opened = blocking({
        let config = config.clone();
        move || {
            Source::open(&config.source_config(), &name, &source).ok().map(|source| source.trees())
        }
    });
    let Some(trees) = opened.await?.filter(|_| !olds.is_empty()) else { return Ok(0) };
    let nowhere = RepositoryState { spread: records.spread, ..RepositoryState::default() };
    let (branches, roots) = branches::roots(&nowhere, &olds, &known.history);
    let job = Arc::new(Job {
        git_dir: trees.to_thread_local().git_dir().to_owned(),
        trees,
        files: None,
        roots,
        branches,
        as_of: 0, // unused, because deletions have no branch addition count
        everything: false,
        sizes: None,
        notebooks: false,
        recount: true, // the totals are not needed
        old_limits: Default::default(),
        unreadable: Default::default(),
        purged: Default::default(),
        records: records.clone(),
        blobs: deps.blobs.clone(),
        config,
        stop: control.stop.clone(),
    });
    let counting = job.clone();
    let num_paths = blocking(move || counting.count(u64::MAX, None).ok()).await?;
    let Some(num_paths) = num_paths else { return Ok(0) }; // the trees are missing
    control.progress.expect(num_paths.all);
    let Control { capacity, progress, .. } = control;
    Ok(emit::run(job, num_paths, appender, capacity.import_share().memory, progress)
        .await?
        .emitted())
}

/// Deletes the mirror or listing, and any submodule data. Logs failures and returns the last one.
pub(super) async fn drop_folders(
    config: &IngestConfig,
    name: &RepoName,
    source: &str,
) -> Result<(), IngestError> {
    let submodules = Submodules::folder(&config.data_dir, name, source);
    let mut result = Ok(());
    for folder in folder(config, name, source).into_iter().chain([submodules]) {
        result = crate::folders::delete_folder(&folder).await.and(result);
    }
    result
}

fn folder(config: &IngestConfig, name: &RepoName, source: &str) -> Option<PathBuf> {
    Some(match SourceLocation::parse(source).ok()? {
        SourceLocation::Remote(_) => Mirror::folder(&config.data_dir, name, source),
        SourceLocation::Local(path) => DirectorySource::folder(&config.data_dir, name, &path),
    })
}
