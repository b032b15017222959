//! Mirrors of remotes. Each is a bare repository in the data directory.

use super::{
    Access, MirrorStamp,
    connect::{self, Failure, Received, Wanted},
    fetch_lock::FetchLock,
    repack::repack_if_due,
};
use crate::{SourceError, error::explain, source::tree_store::init_bare};
use ax_model::{ContentHash, RepoName, without_secrets};
use gix::{
    ObjectId,
    bstr::BString,
    protocol::handshake::Ref,
    refs::{
        FullName, Target,
        transaction::{Change, LogChange, PreviousValue, RefEdit, RefLog},
    },
};
use std::{
    collections::BTreeSet,
    path::{Path, PathBuf},
    sync::{Arc, atomic::AtomicBool},
};

/// A remote and its mirror. The next fetch recovers from a crash: git writes objects before refs,
/// and a fetch first deletes stale lock files.
pub struct Mirror {
    path: PathBuf,
    url: Box<gix::Url>,
    shown: String,
    wanted: Wanted,
}

impl Mirror {
    /// Opens the mirror of `source`, or creates an empty one. The directory name is a hash of the
    /// name and source, so a repository that is re-registered with another source never sees the
    /// old objects. The hash excludes the password, so that changing it does not trigger a new
    /// clone.
    pub fn open(
        data_dir: &Path,
        name: &RepoName,
        source: &str,
        url: Box<gix::Url>,
    ) -> Result<Self, SourceError> {
        let path = Self::folder(data_dir, name, source);
        if !path.join("HEAD").is_file() {
            init_bare(&path, gix::hash::Kind::Sha1)?; // recreated if the remote uses another hash
        }
        if MirrorStamp::read(&path).name.is_empty() {
            // The name lets a process find the mirror of a repository that was removed while it was down.
            _ = MirrorStamp { name: name.to_string(), version: 0 }.write(&path);
        }
        let wanted = Wanted { is_registered: true, ..Wanted::default() };
        Ok(Self { path, url, shown: without_secrets(source), wanted })
    }

    /// Marks this as a submodule's mirror. `is_foreign` means that the submodule is on a different
    /// server from its parent.
    pub fn for_submodule(self, is_foreign: bool) -> Self {
        Self { wanted: Wanted { is_foreign, ..Wanted::default() }, ..self }
    }

    /// Returns the directory that contains the mirror of a source.
    pub fn folder(data_dir: &Path, name: &RepoName, source: &str) -> PathBuf {
        let source = without_secrets(source);
        let hash = ContentHash::of(format!("{name}\0{source}").as_bytes()).to_string();
        data_dir.join("mirrors").join(format!("{}.git", &hash[..32]))
    }

    /// Returns true if nothing has been fetched yet. The next fetch is then a clone, which uses
    /// memory in proportion to the number of objects.
    pub fn is_fresh(data_dir: &Path, name: &RepoName, source: &str) -> bool {
        !Self::folder(data_dir, name, source).join("packed-refs").exists()
    }

    /// Returns the path of the bare repository.
    pub fn path(&self) -> &Path {
        &self.path
    }

    /// Fetches all branches and tags, prunes deleted ones, and updates `HEAD` to match the remote. Never
    /// prompts on the terminal. Repacks the mirror if that is due. Returns true if the mirror was
    /// recreated because the remote uses a different hash algorithm, in which case the caller must
    /// reopen it. Blocking.
    pub fn fetch(&self, access: &Access, stop: &Arc<AtomicBool>) -> Result<bool, SourceError> {
        let wanted = self.wanted;
        let mut _lock = self.lock()?;
        let mut repo = self.open_for_network()?;
        let mut received = self.receive(&repo, access, wanted, stop)?;
        let is_new = if let Received::OtherNames(hash) = received {
            init_bare(&self.path, hash)?;
            _lock = self.lock()?; // the directory was replaced
            repo = self.open_for_network()?;
            received = self.receive(&repo, access, wanted, stop)?;
            true
        } else {
            false
        };
        let Received::Refs { refs, has_received } = received else {
            let reason = "the remote changed its hash algorithm during the fetch".to_owned();
            return Err(SourceError::Unreachable { url: self.shown.clone(), reason });
        };
        follow(&repo, &refs).map_err(|error| SourceError::Disk(explain(&error)))?;
        repack_if_due(&repo, has_received, stop);
        Ok(is_new)
    }

    /// Fetches a commit. If it is not on any branch, requests it by ID, which most servers allow.
    /// Blocking.
    pub fn fetch_commit(
        &self,
        access: &Access,
        commit: ObjectId,
        stop: &Arc<AtomicBool>,
    ) -> Result<(), SourceError> {
        self.fetch(access, stop)?;
        let _lock = self.lock()?;
        let repo = self.open_for_network()?;
        if commit.kind() != repo.object_hash() || repo.find_header(commit).is_ok() {
            return Ok(());
        }
        let wanted = Wanted { commit: Some(commit), ..self.wanted };
        self.receive(&repo, access, wanted, stop).map(drop)
    }

    fn lock(&self) -> Result<FetchLock, SourceError> {
        let lock = FetchLock::acquire(&self.path)
            .map_err(|error| SourceError::Disk(format!("{}: {error}", self.path.display())))?;
        lock.ok_or_else(|| SourceError::Unreachable {
            url: self.shown.clone(),
            reason: "the previous fetch is still running".to_owned(),
        })
    }

    fn receive(
        &self,
        repo: &gix::Repository,
        access: &Access,
        wanted: Wanted,
        stop: &Arc<AtomicBool>,
    ) -> Result<Received, SourceError> {
        match connect::receive(repo, &self.url, access, wanted, stop) {
            Ok(Received::Held(reason)) => Err(SourceError::Unconfirmed(reason)),
            Ok(Received::Limited(retry_after)) => {
                Err(SourceError::Limited { url: self.shown.clone(), retry_after })
            }
            received => received.map_err(|failure| self.failed(failure)),
        }
    }

    /// Opens the mirror with the user's git configuration, for credential helpers, proxies and ssh
    /// keys.
    fn open_for_network(&self) -> Result<gix::Repository, SourceError> {
        let options = gix::open::Options::default()
            .open_path_as_is(true)
            .config_overrides(["gitoxide.credentials.terminalPrompt=false"]);
        gix::open_opts(&self.path, options).map_err(|error| SourceError::Disk(explain(&error)))
    }

    fn failed(&self, failure: Failure) -> SourceError {
        let (url, reason) = (self.shown.clone(), without_secrets(&failure.reason));
        match failure.is_refusal {
            true => SourceError::Refused { url, reason },
            false => SourceError::Unreachable { url, reason },
        }
    }
}

/// Prunes branches and tags that the remote no longer has, and updates `HEAD` to match the remote.
fn follow(repo: &gix::Repository, remote_refs: &[Ref]) -> gix::Result<()> {
    let there: BTreeSet<BString> =
        remote_refs.iter().map(|known| known.unpack().0.to_owned()).collect();
    let mut edits = Vec::new();
    let references = repo.references()?;
    for reference in references.local_branches()?.chain(references.tags()?) {
        let name = reference?.name().to_owned();
        if !there.contains(name.as_bstr()) {
            edits.push(RefEdit::new(name, delete()));
        }
    }
    let head = remote_refs.iter().find_map(|known| match known {
        Ref::Symbolic { full_ref_name, target, .. } | Ref::Unborn { full_ref_name, target }
            if full_ref_name == "HEAD" =>
        {
            Some(target.clone())
        }
        _ => None,
    });
    if let Some(target) = head.and_then(|target| FullName::try_from(target).ok())
        && let Ok(name) = FullName::try_from("HEAD")
    {
        edits.push(RefEdit::new(name, point_to(target)));
    }
    if !edits.is_empty() {
        repo.edit_references(edits)?;
    }
    Ok(())
}

fn delete() -> Change {
    Change::Delete { expected: PreviousValue::Any, log: RefLog::AndReference }
}

fn point_to(target: FullName) -> Change {
    Change::Update {
        log: LogChange::default(),
        expected: PreviousValue::Any,
        new: Target::Symbolic(target),
    }
}
