//! Finds pushes to local git repositories that still wait for their first check after a restart.
//!
//! The OS reports changes only after a repository's first check, and thousands of checks take a
//! while. Until then, this module repeatedly kicks the waiting repositories whose branches were
//! modified last. That only changes the order of the checks, so missing a push here is harmless.

use super::{CheckRequest, IngestService, LANES, Shared};
use crate::IngestError;
use ax_git::source::SourceLocation;
use ax_proto::cluster::Registration;
use ax_telemetry::try_blocking;
use std::{
    collections::BTreeMap,
    path::{Path, PathBuf},
    sync::Arc,
    time::{Duration, Instant, SystemTime},
};
use tokio::sync::mpsc;

/// Minimum pause between two passes.
const PAUSE: Duration = Duration::from_millis(250);
/// Maximum pause. The first pass reads from a cold disk, and can take many seconds.
const MAX_PAUSE: Duration = Duration::from_secs(2);
/// Within those limits, the pause is this many times as long as the previous pass.
const PAUSE_PER_PASS: u32 = 9;
/// Number of repositories to kick in each pass.
const KICKS_PER_PASS: usize = 8;
/// For this long after the start, a claim may still belong to the previous process. This is a few
/// times the default lease TTL.
const STALE_CLAIMS_FOR: Duration = Duration::from_secs(10);

impl IngestService {
    /// Starts the background task, unless the local lane has room for all first checks at once.
    pub(super) fn look_for_recent_pushes(
        &self,
        registrations: &BTreeMap<String, Registration>,
        kicks: mpsc::Sender<CheckRequest>,
    ) {
        let mut unchecked = BTreeMap::new();
        for (name, registration) in registrations {
            if let Some(path) = self.path_to_probe(registration) {
                unchecked.insert(name.clone(), path);
            }
        }
        if unchecked.len() > LANES.local {
            *self.shared.unchecked.lock() = unchecked;
            tokio::spawn(kick_until_checked(self.shared.clone(), kicks));
        }
    }

    /// Treats a repository as unchecked again if the previous process may have held its claim. With
    /// thousands of repositories, the next attempt to claim it can be a minute away.
    pub(super) fn keep_unchecked(&self, name: &str, now: Duration) {
        if now < STALE_CLAIMS_FOR
            && let Some(slot) = self.slots.get(name)
            && let Some(path) = self.path_to_probe(&slot.registration)
        {
            self.shared.unchecked.lock().insert(name.to_owned(), path);
        }
    }

    /// Returns the path of a local repository, unless it is removed or known to need an import.
    fn path_to_probe(&self, registration: &Registration) -> Option<PathBuf> {
        let Ok(SourceLocation::Local(path)) = SourceLocation::parse(&registration.source) else {
            return None;
        };
        // Listing thousands of checkpoints can time out, and then every repository looks new.
        let needs_import = self.imported.is_some() && self.is_new(registration);
        (!registration.removed && !needs_import).then_some(path)
    }
}

/// Runs until every repository has started its first check, or the service has stopped.
async fn kick_until_checked(shared: Arc<Shared>, kicks: mpsc::Sender<CheckRequest>) {
    while !kicks.is_closed() {
        let started = Instant::now();
        let waiting = Vec::from_iter(shared.unchecked.lock().clone());
        if waiting.is_empty() {
            return;
        }
        let pass = try_blocking(move || Ok::<_, IngestError>(newest(waiting, KICKS_PER_PASS)));
        for name in pass.await.unwrap_or_default() {
            // If the queue is full, the next pass tries again.
            _ = kicks.try_send(CheckRequest { name, cause: None, discard: None });
        }
        tokio::time::sleep((started.elapsed() * PAUSE_PER_PASS).clamp(PAUSE, MAX_PAUSE)).await;
    }
}

/// Returns the `limit` repositories whose branches were modified last, newest first. Blocking.
fn newest(repositories: Vec<(String, PathBuf)>, limit: usize) -> Vec<String> {
    let mut dated: Vec<(SystemTime, String)> = repositories
        .into_iter()
        .filter_map(|(name, path)| Some((branches_modified_at(&path)?, name)))
        .collect();
    dated.sort_unstable();
    dated.into_iter().rev().take(limit).map(|(_, name)| name).collect()
}

/// Git updates a branch by renaming a file, which modifies the directory that contains it.
fn branches_modified_at(path: &Path) -> Option<SystemTime> {
    let modified_at = |heads: &str| path.join(heads).metadata().ok()?.modified().ok();
    modified_at("refs/heads").or_else(|| modified_at(".git/refs/heads"))
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::{
        Deps, IngestConfig,
        memory::{MemoryBlobs, MemoryRecords},
        registration_diff::RegistrationDiff,
    };
    use ax_changes::embedded::{EmbeddedConfig, EmbeddedLog};
    use ax_model::{Generation, Router};

    const NUM_REPOSITORIES: usize = LANES.local + 1;

    /// Returns a service that has applied its registrations, but could not list the checkpoints.
    async fn restarted_service(root: &Path) -> IngestService {
        let log = EmbeddedLog::open(EmbeddedConfig::new(root.join("log"), 1)).await.unwrap();
        let deps = Deps {
            log: Arc::new(log),
            blobs: Arc::new(MemoryBlobs::default()),
            records: Arc::new(MemoryRecords::default()),
            router: Router::new(1),
            generation: Generation::FIRST,
        };
        let config = IngestConfig { data_dir: root.join("data"), ..IngestConfig::default() };
        let (mut service, _) = IngestService::new(deps, config);
        let mut registrations = BTreeMap::new();
        for number in 0..NUM_REPOSITORIES {
            let name = format!("repo-{number}");
            let source = root.join(&name).display().to_string();
            registrations.insert(name.clone(), Registration { name, source, ..Default::default() });
        }
        service.apply(RegistrationDiff::new(&BTreeMap::new(), &registrations, &[]));
        service
    }

    #[tokio::test]
    async fn pushes_are_found_although_the_checkpoints_could_not_be_listed() {
        let root = tempfile::tempdir().unwrap();
        let service = restarted_service(root.path()).await;
        assert_eq!(service.shared.unchecked.lock().len(), NUM_REPOSITORIES);
    }

    #[tokio::test]
    async fn refused_claim_leaves_a_repository_unchecked_only_soon_after_the_start() {
        let root = tempfile::tempdir().unwrap();
        let service = restarted_service(root.path()).await;
        service.shared.unchecked.lock().clear();
        service.keep_unchecked("repo-1", Duration::ZERO);
        service.keep_unchecked("repo-2", STALE_CLAIMS_FOR);
        let names: Vec<String> = service.shared.unchecked.lock().keys().cloned().collect();
        assert_eq!(names, ["repo-1"]);
    }

    #[test]
    fn repositories_with_the_newest_branches_come_first() {
        let root = tempfile::tempdir().unwrap();
        let mut repositories = Vec::new();
        for (name, below, seconds) in [
            ("bare", "refs/heads", 200),
            ("old", "refs/heads", 100),
            ("plain", "src", 400),
            ("worktree", ".git/refs/heads", 300),
        ] {
            let path = root.path().join(name);
            std::fs::create_dir_all(path.join(below)).unwrap();
            let at = SystemTime::UNIX_EPOCH + Duration::from_secs(seconds);
            std::fs::File::open(path.join(below)).unwrap().set_modified(at).unwrap();
            repositories.push((name.to_owned(), path));
        }
        assert_eq!(newest(repositories, 2), ["worktree", "bare"]);
    }
}
