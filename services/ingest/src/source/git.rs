//! Reads a git repository on this machine from its refs and its object database.

use super::{BranchTip, GitFolders, SourceLocation};
use crate::{IngestError, error::explain};
use gix::{
    ObjectId,
    bstr::ByteSlice,
    objs::{CommitRefIter, Kind},
    odb::store::init::Slots,
    refs::TargetRef,
};
use std::{
    path::{Path, PathBuf},
    time::SystemTime,
};

/// Memory of each reading thread for the bases of deltas, in bytes.
const DELTA_CACHE_BYTES: usize = 16 << 20;
/// Branch name for a detached HEAD in a repository without branches. Continuous integration makes such clones, and
/// their index must not be empty.
const DETACHED: &str = "HEAD";

/// Most packs of an open repository: the present ones and some more. The library's own limit for repositories that are
/// not trusted is 32 packs. Each repository that is not repacked for a while has more.
pub(super) const SLOTS: Slots = Slots::AsNeededByDiskState { multiplier: 2.0, minimum: 512 };

/// An open repository.
pub struct GitRepo {
    repo: gix::ThreadSafeRepository,
    place: String,
    folders: GitFolders,
}

/// The branches with their commits, and the time of the configuration, which has facts of the repository. Equal values
/// mean that nothing has changed.
#[derive(Debug, Clone, PartialEq, Eq, Default)]
pub struct Refs {
    /// The branch that HEAD names, even before its first commit; empty when HEAD is detached.
    pub default_branch: String,
    /// Branch and commit, sorted by name.
    pub heads: Vec<(String, ObjectId)>,
    /// When its configuration was written.
    pub configured_at: Option<SystemTime>,
    /// A branch is a symbolic ref. Its target need not be a branch.
    pub has_aliases: bool,
}

impl GitRepo {
    /// True when `path` looks like a repository, bare or with a work tree.
    pub fn looks_like_one(path: &Path) -> bool {
        path.join(".git").exists() || (path.join("HEAD").is_file() && path.join("objects").is_dir())
    }

    /// Opens a repository. Only its own configuration is read. Replacement objects are ignored: they are for people who
    /// rewrite history, and would not match their ids.
    pub fn open(path: &Path, place: &str) -> Result<Self, IngestError> {
        let options = gix::open::Options::isolated()
            .config_overrides(["core.useReplaceRefs=false"])
            .object_store_slots(SLOTS);
        let repo = gix::ThreadSafeRepository::open_opts(path, options).map_err(|error| {
            if path.exists() {
                IngestError::Corrupt(explain(&error))
            } else {
                IngestError::Vanished { place: place.to_owned(), reason: explain(&error) }
            }
        })?;
        let folders = GitFolders::new(path, &repo.to_thread_local());
        Ok(Self { repo, place: place.to_owned(), folders })
    }

    /// The path or URL that it stands for, without secrets.
    pub fn place(&self) -> &str {
        &self.place
    }

    /// Where a bare clone comes from. It has no folder for its submodules, which are found from there.
    pub fn origin(&self) -> Option<gix::Url> {
        let repo = self.repo.to_thread_local();
        let url = repo.config_snapshot().string("remote.origin.url")?.to_string();
        match SourceLocation::parse(&url).ok()? {
            SourceLocation::Remote(url) if repo.is_bare() => Some(*url),
            _ => None,
        }
    }

    /// The folders with its branches.
    pub fn folders(&self) -> &GitFolders {
        &self.folders
    }

    /// A handle for another thread.
    pub fn handle(&self) -> gix::ThreadSafeRepository {
        self.repo.clone()
    }

    /// The file of its own configuration.
    pub fn config_path(&self) -> PathBuf {
        self.repo.to_thread_local().common_dir().join("config")
    }

    /// The branches now.
    pub fn refs(&self) -> Result<Refs, IngestError> {
        let repo = self.repo.to_thread_local();
        // While a repository is being deleted, it must not pass for one without branches.
        let needed = [(repo.git_dir(), "HEAD"), (repo.common_dir(), "refs")];
        if let Some((_, name)) = needed.iter().find(|(folder, name)| !folder.join(name).exists()) {
            let reason = format!("its {name} is gone");
            return Err(IngestError::Vanished { place: self.place.clone(), reason });
        }
        let corrupt = |error: gix::Error| IngestError::Corrupt(explain(&error));
        // Without this, the library reads packed refs again only when their file has a later time. A second write
        // within the same tick of the clock does not change the time.
        let is_packed = repo.common_dir().join("packed-refs").exists();
        let refreshed = repo.refs.force_refresh_packed_buffer();
        if is_packed {
            refreshed.map_err(|error| IngestError::Corrupt(error.to_string()))?;
        }
        let head = repo.head().map_err(corrupt)?;
        let default_branch = head.referent_name().map(short_name).unwrap_or_default();
        let (mut heads, mut has_aliases) = (Vec::new(), false);
        let references = repo.references().map_err(corrupt)?;
        for reference in references.local_branches().map_err(corrupt)? {
            let reference = reference.map_err(|error| IngestError::Corrupt(error.to_string()))?;
            let name = short_name(reference.name());
            has_aliases |= matches!(reference.target(), TargetRef::Symbolic(_));
            let commit = match reference.target() {
                TargetRef::Object(id) => id.to_owned(),
                TargetRef::Symbolic(_) => match reference.into_fully_peeled_id() {
                    Ok(id) => id.detach(),
                    Err(error) => {
                        // In git, too, a symbolic ref without a target is no branch.
                        tracing::debug!(name, reason = explain(&error), "a dangling branch");
                        continue;
                    }
                },
            };
            heads.push((name, commit));
        }
        if heads.is_empty() && head.is_detached() {
            heads.extend(head.id().map(|id| (DETACHED.to_owned(), id.detach())));
        }
        heads.sort();
        let config = std::fs::metadata(repo.common_dir().join("config"));
        let configured_at = config.and_then(|file| file.modified()).ok();
        Ok(Refs { default_branch, heads, configured_at, has_aliases })
    }

    /// The tree and the time of each branch's commit, and the names of branches that refer to something else than a
    /// commit.
    pub fn tips(&self, refs: &Refs) -> Result<(Vec<BranchTip>, Vec<String>), IngestError> {
        let repo = self.repo.to_thread_local();
        let (mut tips, mut others) = (Vec::new(), Vec::new());
        for (name, id) in &refs.heads {
            match repo.find_header(*id) {
                Ok(header) if header.kind() != Kind::Commit => others.push(name.clone()),
                _ => tips.push(tip(&repo, name, *id)?),
            }
        }
        Ok((tips, others))
    }
}

/// A handle for one thread, with a cache for delta bases, since neighbours in a pack share them.
pub(crate) fn thread_handle(repo: &gix::ThreadSafeRepository) -> gix::Repository {
    let mut repo = repo.to_thread_local();
    repo.objects.set_pack_cache(|| {
        Box::new(gix::odb::pack::cache::lru::StaticLinkedList::<64>::new(DELTA_CACHE_BYTES))
    });
    repo
}

/// The tree of a commit, if both are there.
pub(super) fn tree_of(repo: &gix::Repository, commit: ObjectId) -> Option<ObjectId> {
    let data = crate::snapshot::read_verified(repo, commit, Kind::Commit).ok()?;
    let tree = CommitRefIter::from_bytes(&data, repo.object_hash()).tree_id().ok()?;
    repo.find_header(tree).ok().map(|_| tree)
}

fn short_name(name: &gix::refs::FullNameRef) -> String {
    let full = name.as_bstr();
    let short = full.strip_prefix(b"refs/heads/").unwrap_or(full);
    crate::snapshot::key_path(short.as_bstr()) // branch names are bytes, too
}

fn tip(repo: &gix::Repository, name: &str, commit: ObjectId) -> Result<BranchTip, IngestError> {
    let corrupt = |reason: String| IngestError::Corrupt(format!("branch {name}: {reason}"));
    let data = crate::snapshot::read_verified(repo, commit, Kind::Commit)
        .map_err(|error| corrupt(error.to_string()))?;
    // Parses only the needed fields, since old tools wrote names and times that no parser accepts.
    let parsed = || CommitRefIter::from_bytes(&data, repo.object_hash());
    let tree = parsed().tree_id().map_err(|error| corrupt(format!("commit {commit}: {error}")))?;
    let seconds = parsed().committer().map(|by| by.seconds()).unwrap_or_default();
    Ok(BranchTip {
        name: name.to_owned(),
        commit,
        tree,
        committed_at_ms: seconds.saturating_mul(1000).max(0),
    })
}
