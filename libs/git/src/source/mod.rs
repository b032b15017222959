//! Repository sources: local git repositories, git remotes and plain directories.

pub(crate) mod config;
pub mod directory;
mod folders;
mod git;
mod git_config_facts;
mod heads;
mod location;
mod refs;
pub mod reftable;
mod remote;
mod selection;
mod submodules;
pub mod tags;
mod tracking;
mod tree_store;

pub use folders::GitFolders;
pub use git::{GitRepo, head_commit, thread_handle};
pub use heads::{BranchTip, Chosen, choose, compile as compile_branches};
pub use location::SourceLocation;
pub use refs::Refs;
pub use remote::{Access, HostAccount, Mirror, MirrorStamp, ReadLock};
pub use selection::PathSelection;
pub use submodules::{MissingSubmodule, Submodules};

use crate::{
    SourceConfig, SourceError,
    progress::Progress,
    state::{BranchAt, Limits, RepositoryState, Totals},
    watcher::Renewal,
};
use ax_model::{PartialFacts, RepoName, without_secrets};
use ax_proto::cluster::SourceNotes;
use directory::DirectorySource;
use selection::{Notes, Selection};
use std::{
    path::Path,
    sync::{Arc, atomic::AtomicBool},
};
use submodules::MergedTrees;

const NO_COMMITS: &str =
    "the git repository has no commits, and only committed files are indexed; commit the files";
const NO_BRANCH_SELECTED: &str =
    "no branch is selected; run `ax repos show` to list the branches, and choose with `--branch`";

/// An open repository source.
pub enum Source {
    /// A local git repository, or the mirror of a remote.
    Git(GitSource),
    /// A plain directory that is not a git repository.
    Directory(DirectorySource),
}

/// A git repository.
pub struct GitSource {
    repo: GitRepo,
    /// Whether `repo` has already served a snapshot.
    is_used: bool,
    /// The mirror and connection settings, if the source is a remote.
    mirror: Option<Box<(Mirror, Access)>>,
    submodules: Box<Submodules>,
    selection: Box<Selection>,
}

/// A consistent state of a source, ready to be emitted.
pub struct Snapshot {
    /// The state that the stream should contain.
    pub target: RepositoryState,
    /// The branch that `HEAD` points to. Empty for a plain directory.
    pub default_branch: String,
    /// Branches that are not indexed.
    pub left_out: Vec<String>,
    /// See [`Chosen::over_limit`].
    pub over_limit: Vec<gix::ObjectId>,
    /// Time of the newest commit on each branch of `target`, in milliseconds since 1970.
    pub committed_at_ms: Vec<i64>,
    /// Totals for a plain directory, without the contents of deferred files. For git, the totals
    /// are computed during the emission.
    pub totals: Option<Totals>,
    /// Repository that contains the trees.
    pub trees: gix::ThreadSafeRepository,
    /// The source repository. Differs from `trees` if that also contains generated trees.
    pub repo: gix::ThreadSafeRepository,
    /// Description of the submodules that could not be fetched, or empty if there are none.
    pub lack: String,
    /// Local directories where a missing submodule may appear.
    pub missing: Vec<MissingSubmodule>,
    /// The paths that were left out, and warnings.
    pub notes: SourceNotes,
    /// The files of a plain directory. For git, the contents are in `trees`.
    pub files: Option<Arc<directory::LiveFiles>>,
    /// The names of all tags, whether or not they are indexed.
    pub tags: ax_proto::cluster::TagHashes,
}

impl Source {
    /// Opens a source, without contacting the remote. Blocking.
    pub fn open(config: &SourceConfig, name: &RepoName, source: &str) -> Result<Self, SourceError> {
        match SourceLocation::parse(source)? {
            SourceLocation::Remote(url) => {
                let submodules =
                    Box::new(Submodules::new(config, name, source, Some(*url.clone())));
                let mirror = Mirror::open(&config.data_dir, name, source, url)?;
                let repo = GitRepo::open_for_snapshot(mirror.path(), &without_secrets(source))?;
                let mirror = Some(Box::new((mirror, config.access.clone())));
                let selection = Box::new(Selection::new(&config.paths));
                Ok(Self::Git(GitSource { repo, is_used: false, mirror, submodules, selection }))
            }
            SourceLocation::Local(path) => Self::open_local(config, name, &path),
        }
    }

    fn open_local(
        config: &SourceConfig,
        name: &RepoName,
        path: &Path,
    ) -> Result<Self, SourceError> {
        let place = path.display().to_string();
        let kind = std::fs::metadata(path).map_err(|error| SourceError::Vanished {
            place: place.clone(),
            reason: error.to_string(),
        })?;
        if ax_common::git::is_repository(path) {
            let repo = GitRepo::open_for_snapshot(path, &place)?;
            let submodules = Box::new(Submodules::new(config, name, &place, repo.origin()));
            let selection = Box::new(Selection::new(&config.paths));
            let git = GitSource { repo, is_used: false, mirror: None, submodules, selection };
            return Ok(Self::Git(git));
        }
        if !kind.is_dir() {
            return Err(SourceError::NotARepository(place));
        }
        Ok(Self::Directory(DirectorySource::open(config, name, path)?))
    }

    /// Fetches a remote, reads the refs or scans the files, and returns the current state. Blocking.
    pub fn snapshot(
        &mut self,
        options: &SnapshotOptions<'_>,
        stop: &Arc<AtomicBool>,
        progress: &Progress,
    ) -> Result<Snapshot, SourceError> {
        match self {
            Self::Git(git) => git.snapshot(options, stop),
            Self::Directory(directory) => directory.snapshot(options, stop, progress),
        }
    }

    /// Returns the repository that contains the trees of the last snapshot.
    pub fn trees(&self) -> gix::ThreadSafeRepository {
        match self {
            Self::Git(git) => git.submodules.trees().unwrap_or_else(|| git.repo.handle()),
            Self::Directory(directory) => directory.trees(),
        }
    }

    /// Deletes generated trees that are unreachable from `roots`, and returns the count. Blocking.
    pub fn collect(&self, roots: &[gix::ObjectId]) -> Result<u64, SourceError> {
        match self {
            Self::Git(git) => git.submodules.collect(roots),
            Self::Directory(directory) => directory.collect(roots),
        }
    }

    /// Reads the current refs without fetching. If they are unchanged, so is the source. Returns
    /// `None` if only a snapshot can detect changes. Blocking, but cheap.
    pub fn refs(&self) -> Result<Option<Refs>, SourceError> {
        match self {
            Self::Git(GitSource { repo, mirror: None, .. }) => repo.refs().map(Some),
            _ => Ok(None),
        }
    }

    /// Watches the files that a change would modify. Remotes cannot be watched.
    pub fn watch(&self, renewal: &mut Renewal<'_>) {
        match self {
            Self::Git(GitSource { repo, mirror: None, .. }) => repo.folders().watch(renewal),
            Self::Git(_) => renewal.give_up(),
            Self::Directory(directory) => directory.watch(renewal),
        }
    }

    /// Returns the directories that reveal changes while the source is closed, or `None` if the
    /// source must be open to detect changes.
    pub fn folders(&self) -> Option<&GitFolders> {
        match self {
            Self::Git(GitSource { repo, mirror: None, .. }) => Some(repo.folders()),
            _ => None,
        }
    }
}

/// Settings for a snapshot.
#[derive(Debug, Clone, Copy)]
pub struct SnapshotOptions<'a> {
    /// Glob patterns for branches and [`tags`]. Without a branch pattern, all branches are selected.
    pub patterns: &'a [String],
    /// Maximum number of branches, and separately of tags.
    pub max_branches: usize,
    /// Number of shards to spread the repository over.
    pub spread: u32,
    /// Settings that determine which texts are omitted.
    pub limits: Limits,
    /// Metadata from the registration, which overrides the repository's git configuration.
    pub facts: PartialFacts,
    /// Whether the scan of a plain directory leaves new and changed files for the emission to read.
    /// Such files are emitted even if the stream already has their contents.
    pub defer_reads: bool,
    /// Whether to read the mirror of a remote as it is.
    pub skips_fetch: bool,
}

impl GitSource {
    /// Makes room for new packs, of which an open repository can hold only a limited number. If
    /// reopening fails, the previous handle either still works, or reports the problem when used.
    fn reopen(&mut self) {
        let path = match self.mirror.as_deref() {
            Some((mirror, _)) => mirror.path(),
            None => Path::new(self.repo.place()),
        };
        if let Ok(repo) = self.repo.reopened(path) {
            self.repo = repo;
        }
    }

    /// Selects the branches, and then the tags. Tag patterns do not restrict the branches.
    fn select(
        &self,
        refs: &mut Refs,
        options: &SnapshotOptions<'_>,
    ) -> Result<Chosen, SourceError> {
        let mut patterns = options.patterns.to_vec();
        patterns.retain(|pattern| !tags::is_pattern(pattern));
        let of_origin = tracking::select(refs, &patterns)?;
        let (tips, others) = self.repo.tips(refs)?;
        let for_branches = SnapshotOptions { patterns: &patterns, ..*options };
        let mut chosen = choose(tips, &refs.default_branch, &for_branches)?;
        let tags = tags::select(&self.repo.handle().to_thread_local(), refs, options)?;
        chosen.taken.extend(tags);
        chosen.left_out.extend(others.into_iter().chain(of_origin));
        Ok(chosen)
    }

    fn snapshot(
        &mut self,
        options: &SnapshotOptions<'_>,
        stop: &Arc<AtomicBool>,
    ) -> Result<Snapshot, SourceError> {
        if let Some((mirror, access)) = self.mirror.as_deref()
            && !options.skips_fetch
            && mirror.fetch(access, stop)?
        {
            self.repo = self.repo.reopened(mirror.path())?;
        } else if self.is_used {
            self.reopen();
        }
        self.is_used = true;
        let own = match self.mirror {
            Some(_) => PartialFacts::default(), // ingest owns a mirror's configuration
            None => git_config_facts::from_git_config(&self.repo.config_path()),
        };
        let mut refs = self.repo.refs()?;
        let Chosen { taken, left_out, over_limit } = self.select(&mut refs, options)?;
        let now_ms = ax_model::now_ms();
        let mut branches = Vec::with_capacity(taken.len());
        let mut committed_at_ms = Vec::with_capacity(taken.len());
        for tip in taken {
            committed_at_ms.push(tip.committed_at_ms.min(now_ms)); // some clocks run ahead
            branches.push(BranchAt {
                name: tip.name,
                commit: tip.commit.to_string(),
                tree: tip.tree,
            });
        }
        let repo = self.repo.handle();
        let local = repo.to_thread_local();
        let has_rules = self.selection.has_globs()
            || branches.iter().any(|branch| selection::has_ignore_file(&local, branch.tree));
        let joined = self.submodules.join(&repo, &mut branches, has_rules, stop)?;
        let joined = joined.unwrap_or_else(|| MergedTrees::nothing(repo.clone()));
        let mut notes = Notes::default();
        if has_rules {
            let store = joined.trees.to_thread_local();
            selection::prune(&store, &self.selection, &mut branches, &mut notes, stop)?;
        }
        if branches.is_empty() {
            let warning = if left_out.is_empty() { NO_COMMITS } else { NO_BRANCH_SELECTED };
            notes.warn(warning.to_owned());
        }
        let empty_tree = gix::ObjectId::empty_tree(local.object_hash());
        let notes = notes.finish(branches.iter().all(|branch| branch.tree == empty_tree));
        Ok(Snapshot {
            target: RepositoryState {
                branches,
                spread: options.spread,
                limits: options.limits,
                facts: options.facts.or(own).with_defaults(),
            },
            tags: tags::hashes(&refs),
            default_branch: refs.default_branch,
            left_out,
            over_limit,
            committed_at_ms,
            totals: None,
            lack: joined.lack(),
            trees: joined.trees,
            repo,
            missing: joined.missing,
            notes,
            files: None,
        })
    }
}
