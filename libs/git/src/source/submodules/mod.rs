//! Makes the contents of submodules appear at their paths in the parent repository.
//!
//! A tree only records a submodule's commit, whose objects are in another repository. Ingest
//! therefore writes a *joined* tree, in which the submodule's tree replaces that commit. Joined
//! trees are stored in a small bare repository in the data directory, which borrows all other
//! objects from the parent and its submodules, like `git clone --shared`. The rest of ingest sees
//! an ordinary repository, in which adding, updating or removing a submodule is just a tree diff.
//!
//! | parent | submodules are read from |
//! |---|---|
//! | a local repository | `.git/modules`, or their own `.git` in the worktree |
//! | a remote, or a bare clone of one | a mirror of their URL, fetched if it lacks the commit |
//!
//! If a submodule cannot be read, its commit stays in the tree, and it is listed as a skipped file
//! until it becomes readable.
//!
//! After a crash, the trees are written again. If the directory is lost, the whole repository is
//! re-emitted.

mod address;
mod missing;
mod modules;

pub use missing::MissingSubmodule;

use super::{
    Access, Mirror,
    git::{GitRepo, commit_tree},
    remote::is_same_server,
    tree_store::TreeStore,
};
use crate::{SourceError, state::BranchAt};
use ax_common::Backoff;
use ax_model::{RepoName, without_secrets};
use gix::ObjectId;
use modules::{Module, graft, is_whole, modules};
use std::{
    collections::{BTreeMap, BTreeSet, HashMap},
    ffi::OsStr,
    os::unix::ffi::OsStrExt,
    path::{Path, PathBuf},
    sync::{
        Arc,
        atomic::{AtomicBool, Ordering},
        mpsc::{self, RecvTimeoutError},
    },
    time::{Duration, Instant},
};

/// Maximum nesting depth of submodules.
const MAX_DEPTH: usize = 8;
/// Retry delay after a mirror fails to fetch a commit. It doubles each time, up to
/// [`LONGEST_PAUSE`].
const FIRST_PAUSE: Duration = Duration::from_secs(30);
/// Maximum delay between attempts to fetch a missing commit.
const LONGEST_PAUSE: Duration = Duration::from_secs(3600);

/// How often to check whether a fetch should be cancelled.
const CHECK_EVERY: Duration = Duration::from_millis(200);

/// Reads the submodules of one repository.
pub struct Submodules {
    folder: PathBuf,
    name: RepoName,
    /// The parent's URL and the connection settings, or `None` if submodules are not fetched.
    remote: Option<(gix::Url, Access)>,
    /// Total time budget for fetching submodules, so that they cannot hold up the parent for long.
    fetch_for: Duration,
    is_enabled: bool,
    /// Hosts to allow in addition to the parent's host.
    hosts: Vec<String>,
    /// Backoff state by mirror directory and missing commit. Other commits are fetched immediately.
    pauses: HashMap<(PathBuf, ObjectId), Pause>,
    /// Object directories that the latest joined trees depend on.
    lenders: BTreeSet<PathBuf>,
}

/// The reason that a mirror lacks a commit, and when to retry.
struct Pause {
    until: Instant,
    backoff: Backoff,
    reason: String,
}

/// The trees of a repository, joined with those of its submodules.
pub struct MergedTrees {
    /// Repository that contains all the trees.
    pub trees: gix::ThreadSafeRepository,
    /// Submodules that could not be fetched, with the reasons.
    pub failures: BTreeMap<String, String>,
    /// Local directories where a missing submodule may appear.
    pub missing: Vec<MissingSubmodule>,
}

impl MergedTrees {
    /// Returns the result for a repository without submodules.
    pub fn nothing(trees: gix::ThreadSafeRepository) -> Self {
        Self { trees, failures: BTreeMap::new(), missing: Vec::new() }
    }

    /// Returns a human-readable description of the missing submodules, or an empty string.
    pub fn lack(&self) -> String {
        let Some((path, reason)) = self.failures.first_key_value() else { return String::new() };
        match self.failures.len() {
            1 => format!("the submodule {path} is missing: {reason}"),
            count => format!("{count} submodules are missing, including {path}: {reason}"),
        }
    }
}

/// A repository that may contain submodules: either the registered one, or a submodule.
struct Owner {
    repo: gix::Repository,
    /// The repository's URL, if its submodules are fetched.
    url: Option<gix::Url>,
}

impl Submodules {
    /// Creates a submodule reader for the repository `name`. Submodules are fetched if `remote` is
    /// set.
    pub fn new(
        config: &crate::SourceConfig,
        name: &RepoName,
        source: &str,
        remote: Option<gix::Url>,
    ) -> Self {
        Self {
            folder: Self::folder(&config.data_dir, name, source),
            name: name.clone(),
            remote: remote.map(|url| (url, config.access.clone())),
            fetch_for: config.fetch_timeout / 2,
            is_enabled: config.submodules,
            hosts: config.submodule_hosts.clone(),
            pauses: HashMap::new(),
            lenders: BTreeSet::new(),
        }
    }

    /// Returns the directory that holds all submodule data for a source.
    pub fn folder(data_dir: &Path, name: &RepoName, source: &str) -> PathBuf {
        Self::folder_of_mirror(data_dir, &Mirror::folder(data_dir, name, source))
    }

    /// Like [`Self::folder`], for the source of a mirror.
    pub fn folder_of_mirror(data_dir: &Path, mirror: &Path) -> PathBuf {
        data_dir.join("submodules").join(mirror.file_stem().unwrap_or_default())
    }

    fn joined(&self) -> PathBuf {
        self.folder.join("trees.git")
    }

    /// Returns the repository of previously joined trees, or `None` if there is none. Blocking.
    pub fn trees(&self) -> Option<gix::ThreadSafeRepository> {
        let path = self.joined();
        path.join("HEAD")
            .is_file()
            .then(|| GitRepo::open(&path, "").ok())?
            .map(|repo| repo.handle())
    }

    /// Replaces the trees of `branches` with joined trees. Returns `None` if the repository has
    /// never had submodules. If `needs_store` is set, returns the repository of joined trees in any
    /// case, so that the caller can write its own trees there. Blocking.
    pub fn join(
        &mut self,
        parent: &gix::ThreadSafeRepository,
        branches: &mut [BranchAt],
        needs_store: bool,
        stop: &Arc<AtomicBool>,
    ) -> Result<Option<MergedTrees>, SourceError> {
        let parent = parent.to_thread_local();
        let has_modules = |branch: &BranchAt| !modules(&parent, branch.tree).is_empty();
        let is_needed = self.is_enabled && branches.iter().any(has_modules);
        if !is_needed && !needs_store && !self.joined().join("HEAD").is_file() {
            return Ok(None);
        }
        let tree_store = TreeStore::open(&self.joined(), parent.object_hash())?;
        self.lenders = object_dirs(&parent);
        let (failures, missing) = if is_needed {
            let owner =
                Owner { repo: parent, url: self.remote.as_ref().map(|(url, _)| url.clone()) };
            let mut joining = TreeMerger {
                of: self,
                to: tree_store.handle().to_thread_local(),
                stop,
                since: Instant::now(),
                known: HashMap::new(),
                failures: BTreeMap::new(),
                missing: Vec::new(),
            };
            for branch in branches {
                branch.tree = joining.tree(&owner, branch.tree, 0)?;
            }
            (joining.failures, joining.missing)
        } else {
            Default::default()
        };
        // Retain the alternates that earlier trees need until those trees are garbage-collected.
        tree_store.borrow_from(&self.lenders, true)?;
        let trees = TreeStore::open(&self.joined(), tree_store.hash())?.handle();
        Ok(Some(MergedTrees { trees, failures, missing }))
    }

    /// Deletes joined trees that are unreachable from `roots`, and mirrors that the latest trees do
    /// not use. Returns the number of deleted trees. Blocking.
    pub fn collect(&self, roots: &[ObjectId]) -> Result<u64, SourceError> {
        let Some(trees) = self.trees().filter(|_| !self.lenders.is_empty()) else { return Ok(0) };
        let tree_store = TreeStore::open(&self.joined(), trees.to_thread_local().object_hash())?;
        let num_deleted = tree_store.collect(roots)?;
        let _ = std::fs::remove_dir_all(self.folder.join("whole")); // markers in use are recreated
        tree_store.borrow_from(&self.lenders, false)?;
        for mirror in std::fs::read_dir(self.folder.join("mirrors")).into_iter().flatten().flatten()
        {
            let objects = absolute(&mirror.path().join("objects"));
            let is_awaited = self.pauses.keys().any(|(path, _)| *path == mirror.path());
            if !self.lenders.contains(&objects) && !is_awaited {
                std::fs::remove_dir_all(mirror.path())
                    .map_err(|error| SourceError::Disk(error.to_string()))?;
            }
        }
        Ok(num_deleted)
    }

    /// Checks that all trees of a submodule's commit are readable, because a corrupt submodule
    /// would stall its parent. Success is cached on disk, because the check is as slow as an
    /// import's walk.
    fn is_whole(&self, repo: &gix::Repository, commit: ObjectId, tree: ObjectId) -> bool {
        let notes = self.folder.join("whole");
        let note = notes.join(commit.to_string());
        if note.exists() {
            return true;
        }
        let is_whole = is_whole(repo, tree);
        if is_whole
            && let Err(error) =
                std::fs::create_dir_all(&notes).and_then(|()| std::fs::write(&note, ""))
        {
            tracing::debug!(%error, "cannot cache the submodule's integrity check");
        }
        is_whole
    }

    /// Ensures that a mirror has a commit, and returns the reason on failure.
    fn fetch(
        &mut self,
        mirror: &Mirror,
        access: &Access,
        commit: ObjectId,
        stop: &Arc<AtomicBool>,
    ) -> Result<(), String> {
        let (now, key) = (Instant::now(), (mirror.path().to_owned(), commit));
        let pause = self.pauses.get(&key);
        if let Some(Pause { reason, .. }) = pause.filter(|pause| now < pause.until) {
            return Err(reason.clone());
        }
        let Err(error) = mirror.fetch_commit(access, commit, stop) else {
            self.pauses.remove(&key);
            return Ok(());
        };
        let mut backoff =
            pause.map_or(Backoff::new(FIRST_PAUSE, LONGEST_PAUSE), |pause| pause.backoff);
        let reason = error.to_string();
        let pause = Pause { until: now + backoff.next_delay(), backoff, reason: reason.clone() };
        self.pauses.insert(key, pause);
        Err(reason)
    }
}

/// State for joining the trees of all branches.
struct TreeMerger<'a> {
    of: &'a mut Submodules,
    /// Repository that the joined trees are written to.
    to: gix::Repository,
    stop: &'a Arc<AtomicBool>,
    since: Instant,
    /// Cache of joined trees, by submodule directory and commit.
    known: HashMap<(PathBuf, ObjectId), ObjectId>,
    failures: BTreeMap<String, String>,
    missing: Vec<MissingSubmodule>,
}

impl TreeMerger<'_> {
    /// Joins the root tree `tree` of `owner` with the trees of its submodules.
    fn tree(
        &mut self,
        owner: &Owner,
        tree: ObjectId,
        depth: usize,
    ) -> Result<ObjectId, SourceError> {
        let mut grafts = BTreeMap::new();
        let modules = if depth < MAX_DEPTH { modules(&owner.repo, tree) } else { Vec::new() };
        for module in modules {
            if let Some(found) = self.find(owner, &module) {
                grafts.insert(module.path, self.module(&found, module.commit, depth)?);
            }
        }
        if grafts.is_empty() { Ok(tree) } else { graft(&owner.repo, &self.to, tree, &grafts) }
    }

    /// Returns the joined tree for a submodule commit that is known to exist.
    fn module(
        &mut self,
        found: &Found,
        commit: ObjectId,
        depth: usize,
    ) -> Result<ObjectId, SourceError> {
        let key = (found.owner.repo.git_dir().to_owned(), commit);
        if let Some(known) = self.known.get(&key) {
            return Ok(*known);
        }
        self.of.lenders.extend(object_dirs(&found.owner.repo));
        let joined = self.tree(&found.owner, found.tree, depth + 1)?;
        self.known.insert(key, joined);
        Ok(joined)
    }

    /// Returns the submodule's repository, if it contains the commit.
    fn find(&mut self, owner: &Owner, module: &Module) -> Option<Found> {
        let Some(url) = &owner.url else { return self.find_here(&owner.repo, module) };
        match self.find_there(url, module) {
            Ok(found) => Some(found),
            Err(reason) => {
                let path = module.path.to_string();
                tracing::debug!(repo = %self.of.name, path, reason, "a submodule is missing");
                self.failures.insert(path, reason);
                None
            }
        }
    }

    fn find_here(&mut self, parent: &gix::Repository, module: &Module) -> Option<Found> {
        let below = |folder: &Path| folder.join("modules").join(&module.name);
        let mut places = vec![below(parent.git_dir()), below(parent.common_dir())];
        places.dedup();
        let path = Path::new(OsStr::from_bytes(&module.path));
        // Do not follow symlinks, which an untrusted user could have committed.
        let tree = parent.workdir().and_then(|tree| tree.canonicalize().ok());
        let is_there = |at: &PathBuf| at.canonicalize().is_ok_and(|real| real == *at);
        let own = tree.map(|tree| tree.join(path)).filter(is_there);
        places.extend(own.map(|own| own.join(".git")));
        for place in places {
            let missing = MissingSubmodule::new(place.clone()); // record the state before reading
            let repo = place.join("HEAD").is_file().then(|| GitRepo::open(&place, "").ok());
            let found = repo.flatten().and_then(|repo| self.found(&repo, None, module.commit));
            if found.is_some() {
                return found;
            }
            self.missing.push(missing);
        }
        None
    }

    fn find_there(&mut self, parent: &gix::Url, module: &Module) -> Result<Found, String> {
        let url = address::resolve(parent, &module.url)?;
        let own = self.of.remote.as_ref().map(|(own, _)| own);
        address::check_host(own, &url, &self.of.hosts)?;
        let (source, said) = (url.to_bstring().to_string(), |error: SourceError| error.to_string());
        let address = Box::new(url.clone());
        let mirror =
            Mirror::open(&self.of.folder, &self.of.name, &source, address).map_err(said)?;
        let mirror = mirror.for_submodule(own.is_none_or(|own| !is_same_server(own, &url)));
        let open = || GitRepo::open(mirror.path(), &without_secrets(&source)).map_err(said);
        if let Some(found) = self.found(&open()?, Some(&url), module.commit) {
            return Ok(found);
        }
        let left = self.of.fetch_for.saturating_sub(self.since.elapsed());
        if left.is_zero() {
            return Err("the fetch was postponed because other submodules took too long".to_owned());
        }
        let access = self.of.remote.as_ref().map(|(_, access)| access.clone()).unwrap_or_default();
        within(left, self.stop, |stop| self.of.fetch(&mirror, &access, module.commit, stop))?;
        let found = self.found(&open()?, Some(&url), module.commit);
        found.ok_or_else(|| {
            "it is corrupt, or uses a different hash algorithm from its parent".to_owned()
        })
    }

    fn found(&self, repo: &GitRepo, url: Option<&gix::Url>, commit: ObjectId) -> Option<Found> {
        let repo = repo.handle().to_thread_local();
        let tree = commit_tree(&repo, commit)?;
        let fits = repo.object_hash() == self.to.object_hash();
        if !fits || !self.of.is_whole(&repo, commit, tree) {
            return None;
        }
        Some(Found { owner: Owner { repo, url: url.cloned() }, tree })
    }
}

/// Runs `fetch` with a cancellation flag that is set after `limit`, or when `stop` is set. A parent
/// must not wait indefinitely for a slow submodule clone.
fn within<T>(limit: Duration, stop: &AtomicBool, fetch: impl FnOnce(&Arc<AtomicBool>) -> T) -> T {
    let (own_stop, deadline) = (Arc::<AtomicBool>::default(), Instant::now() + limit);
    let (running, ended) = mpsc::channel::<()>();
    std::thread::scope(|scope| {
        let own_stop = &own_stop;
        scope.spawn(move || {
            while ended.recv_timeout(CHECK_EVERY) == Err(RecvTimeoutError::Timeout) {
                let is_over = stop.load(Ordering::Relaxed) || Instant::now() > deadline;
                own_stop.fetch_or(is_over, Ordering::Relaxed);
            }
        });
        let fetched = fetch(own_stop);
        drop(running);
        fetched
    })
}

/// A submodule repository that contains the commit referenced by its parent.
struct Found {
    owner: Owner,
    /// Root tree of the commit.
    tree: ObjectId,
}

/// Returns a repository's object directories: its own and its alternates.
fn object_dirs(repo: &gix::Repository) -> BTreeSet<PathBuf> {
    let own = absolute(repo.objects.store_ref().path());
    // Resolve alternates here, because relative paths would otherwise use the wrong base directory.
    let others = gix::odb::alternate::resolve(own.clone(), Path::new("/")).unwrap_or_default();
    others.iter().map(|path| absolute(path)).chain([own]).collect()
}

fn absolute(path: &Path) -> PathBuf {
    std::path::absolute(path).unwrap_or_else(|_| path.to_owned())
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_fetch_that_takes_for_ever_is_stopped() {
        let wait = |stop: &Arc<AtomicBool>| {
            while !stop.load(Ordering::Relaxed) {
                std::thread::yield_now();
            }
        };
        within(Duration::ZERO, &AtomicBool::new(false), wait);
        within(Duration::from_secs(3600), &AtomicBool::new(true), wait);
    }
}
