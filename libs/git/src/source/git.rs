//! Reads the refs and object database of a local git repository.

use super::{BranchTip, GitFolders, SourceLocation, reftable, tags, tracking};
use crate::{
    SourceError,
    error::explain,
    source::refs::{DETACHED, Refs, tip},
};
use gix::{
    ObjectId,
    bstr::ByteSlice,
    objs::{CommitRefIter, Kind},
    odb::store::init::Slots,
    refs::TargetRef,
};
use std::path::{Path, PathBuf};

/// Size of each reader thread's delta base cache, in bytes.
const DELTA_CACHE_BYTES: usize = 16 << 20;

/// Maximum number of packs in an open repository: the current number plus headroom. gix limits
/// untrusted repositories to 32 packs, which any repository exceeds unless it is repacked
/// regularly.
pub(super) const SLOTS: Slots = Slots::AsNeededByDiskState { multiplier: 2.0, minimum: 512 };
/// Like [`SLOTS`], for a repository that is reopened for each snapshot. Closing a repository takes
/// time proportional to its slots times the threads of the process. With 512 slots, that is most
/// of the cost of checking a small repository. `git gc --auto` repacks at 50 packs.
const SNAPSHOT_SLOTS: Slots = Slots::AsNeededByDiskState { multiplier: 2.0, minimum: 64 };

/// An open repository.
pub struct GitRepo {
    repo: gix::ThreadSafeRepository,
    place: String,
    folders: GitFolders,
}

impl GitRepo {
    /// Opens a repository, reading only its own configuration. Replacement objects are ignored,
    /// because they rewrite history and would not match their IDs.
    pub fn open(path: &Path, place: &str) -> Result<Self, SourceError> {
        Self::open_with_slots(path, place, SLOTS)
    }

    /// Like [`Self::open`], but cheaper to close, and with less room for new packs.
    pub fn open_for_snapshot(path: &Path, place: &str) -> Result<Self, SourceError> {
        Self::open_with_slots(path, place, SNAPSHOT_SLOTS)
    }

    fn open_with_slots(path: &Path, place: &str, slots: Slots) -> Result<Self, SourceError> {
        let options = gix::open::Options::isolated()
            .config_overrides(["core.useReplaceRefs=false"])
            .object_store_slots(slots);
        let repo = gix::ThreadSafeRepository::open_opts(path, options).map_err(|error| {
            if path.exists() {
                SourceError::Corrupt(explain(&error))
            } else {
                SourceError::Vanished { place: place.to_owned(), reason: explain(&error) }
            }
        })?;
        let folders = GitFolders::new(path, &repo.to_thread_local());
        Ok(Self { repo, place: place.to_owned(), folders })
    }

    /// Returns the path or URL of the source, without secrets.
    pub fn place(&self) -> &str {
        &self.place
    }

    /// Returns the origin URL of a bare clone. A bare clone has no submodule checkouts, so its
    /// submodules are resolved from this URL.
    pub fn origin(&self) -> Option<gix::Url> {
        let repo = self.repo.to_thread_local();
        let url = repo.config_snapshot().string("remote.origin.url")?.to_string();
        match SourceLocation::parse(&url).ok()? {
            SourceLocation::Remote(url) if repo.is_bare() => Some(*url),
            _ => None,
        }
    }

    /// Returns the directories that store the branches.
    pub fn folders(&self) -> &GitFolders {
        &self.folders
    }

    /// Returns a handle that can be sent to another thread.
    pub fn handle(&self) -> gix::ThreadSafeRepository {
        self.repo.clone()
    }

    /// Returns the path of the repository's configuration file.
    pub fn config_path(&self) -> PathBuf {
        self.repo.to_thread_local().common_dir().join("config")
    }

    /// Opens the repository at `path` again, with the same settings.
    pub(super) fn reopened(&self, path: &Path) -> Result<Self, SourceError> {
        Self::open_for_snapshot(path, &self.place)
    }

    /// Reads the current branches and tags.
    pub fn refs(&self) -> Result<Refs, SourceError> {
        let mut refs = self.branches()?;
        refs.tags = tags::read(&self.repo.to_thread_local())?;
        Ok(refs)
    }

    fn branches(&self) -> Result<Refs, SourceError> {
        let repo = self.repo.to_thread_local();
        // A repository that is being deleted must not be mistaken for one with no branches.
        let needed = [(repo.git_dir(), "HEAD"), (repo.common_dir(), "refs")];
        if let Some((_, name)) = needed.iter().find(|(folder, name)| !folder.join(name).exists()) {
            let reason = format!("`{name}` is missing");
            return Err(SourceError::Vanished { place: self.place.clone(), reason });
        }
        let config = std::fs::metadata(repo.common_dir().join("config"));
        let configured_at = config.and_then(|file| file.modified()).ok();
        if reftable::is_used(repo.common_dir()) {
            let refs = reftable::branches(repo.git_dir())
                .map_err(|reason| SourceError::Reftable { place: self.place.clone(), reason })?;
            return Ok(Refs { configured_at, ..refs });
        }
        let corrupt = |error: gix::Error| SourceError::Corrupt(explain(&error));
        // Otherwise gix only reloads packed refs when the file's timestamp advances, and would miss
        // a second write in the same clock tick.
        let is_packed = repo.common_dir().join("packed-refs").exists();
        let refreshed = repo.refs.force_refresh_packed_buffer();
        if is_packed {
            refreshed.map_err(|error| SourceError::Corrupt(error.to_string()))?;
        }
        let head = repo.head().map_err(corrupt)?;
        let default_branch = head.referent_name().map(short_name).unwrap_or_default();
        let (mut heads, mut has_aliases) = (Vec::new(), false);
        let references = repo.references().map_err(corrupt)?;
        for reference in references.local_branches().map_err(corrupt)? {
            let reference = reference.map_err(|error| SourceError::Corrupt(error.to_string()))?;
            let name = short_name(reference.name());
            has_aliases |= matches!(reference.target(), TargetRef::Symbolic(_));
            let commit = match reference.target() {
                TargetRef::Object(id) => id.to_owned(),
                TargetRef::Symbolic(_) => match reference.into_fully_peeled_id() {
                    Ok(id) => id.detach(),
                    Err(error) => {
                        // git does not treat a dangling symbolic ref as a branch either.
                        tracing::debug!(
                            name,
                            reason = explain(&error),
                            "ignoring a dangling branch"
                        );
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
        let tracking = tracking::read(&repo);
        Ok(Refs { default_branch, heads, tracking, tags: Vec::new(), configured_at, has_aliases })
    }

    /// Returns the tree and commit time of each branch, and the names of branches that do not point
    /// to a commit.
    pub fn tips(&self, refs: &Refs) -> Result<(Vec<BranchTip>, Vec<String>), SourceError> {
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

/// Returns a thread-local handle with a delta base cache. Neighbouring objects in a pack share
/// bases.
pub fn thread_handle(repo: &gix::ThreadSafeRepository) -> gix::Repository {
    let mut repo = repo.to_thread_local();
    repo.objects.set_pack_cache(|| {
        Box::new(gix::odb::pack::cache::lru::StaticLinkedList::<64>::new(DELTA_CACHE_BYTES))
    });
    repo
}

/// Returns the commit that `HEAD` points to.
pub fn head_commit(repo: &gix::Repository) -> Option<ObjectId> {
    if !reftable::is_used(repo.common_dir()) {
        return repo.head_id().ok().map(gix::Id::detach);
    }
    let Refs { default_branch, heads, .. } = reftable::branches(repo.git_dir()).ok()?;
    heads.into_iter().find(|(name, _)| *name == default_branch).map(|(_, commit)| commit)
}

/// Returns the tree of a commit, if both objects exist.
pub(super) fn commit_tree(repo: &gix::Repository, commit: ObjectId) -> Option<ObjectId> {
    let data = crate::tree_diff::read_verified(repo, commit, Kind::Commit).ok()?;
    let tree = CommitRefIter::from_bytes(&data, repo.object_hash()).tree_id().ok()?;
    repo.find_header(tree).ok().map(|_| tree)
}

fn short_name(name: &gix::refs::FullNameRef) -> String {
    let full = name.as_bstr();
    let short = full.strip_prefix(b"refs/heads/").unwrap_or(full);
    crate::tree_diff::key_path(short.as_bstr()) // branch names are also arbitrary bytes
}
