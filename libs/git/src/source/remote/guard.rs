//! Decides when a fetch needs confirmation from the code host: when the branches or tags have changed,
//! and when the host starts to require credentials.
//!
//! The check runs after the remote has advertised its branches, and before any object is requested.
//! Objects are requested by hash, so the mirror only receives commits that the remote had before
//! the confirmation.

use super::HostAccount;
use gix::{ObjectId, bstr::BString, protocol::handshake::Ref};
use std::{
    collections::BTreeMap,
    path::PathBuf,
    sync::atomic::{AtomicBool, Ordering},
};

/// Name of a marker file in the mirror, which exists if the last fetch needed no credentials.
const ANONYMOUS: &str = "fetched-anonymously";

/// Guards one fetch of a repository that a connection has registered.
pub(super) struct FetchGuard<'a> {
    connection: &'a dyn HostAccount,
    marker: PathBuf,
    needs_credentials: AtomicBool,
    /// Whether the connection has no token, so git sends no credentials unless challenged.
    is_anonymous: bool,
}

impl<'a> FetchGuard<'a> {
    pub fn new(connection: &'a dyn HostAccount, mirror: &gix::Repository) -> Self {
        let marker = mirror.git_dir().join(ANONYMOUS);
        Self { connection, marker, needs_credentials: AtomicBool::new(false), is_anonymous: false }
    }

    /// Skips confirmation while the remote serves the repository without credentials. Such commits
    /// are public whichever repository they belong to, and GitHub allows only 60 unauthenticated
    /// API requests an hour.
    pub fn anonymous(self, is_anonymous: bool) -> Self {
        Self { is_anonymous, ..self }
    }

    /// Records that the remote has responded with 401.
    pub fn note_challenge(&self) {
        self.needs_credentials.store(true, Ordering::Relaxed);
    }

    /// Returns an error with the reason if the advertised branches must not be fetched.
    pub fn check(&self, mirror: &gix::Repository, advertised: &[Ref]) -> Result<(), String> {
        let has_changed = local_refs(mirror) != Some(remote_refs(advertised));
        let is_public = self.is_anonymous && !self.needs_credentials.load(Ordering::Relaxed);
        if has_changed && !is_public || self.lost_anonymous_access() {
            self.connection.confirm(self.lost_anonymous_access())?;
        }
        if !self.needs_credentials.load(Ordering::Relaxed) {
            self.connection.note_anonymous_access();
        }
        self.update_marker();
        Ok(())
    }

    /// Runs the check after a failed fetch, because a repository that is now private may reject the
    /// token too.
    pub fn check_failed(&self) -> Result<(), String> {
        if self.lost_anonymous_access() {
            self.connection.confirm(true)?;
            self.update_marker();
        }
        Ok(())
    }

    fn lost_anonymous_access(&self) -> bool {
        self.needs_credentials.load(Ordering::Relaxed) && self.marker.exists()
    }

    /// Creates or deletes the marker, ignoring errors. The marker only helps ingest to detect a
    /// change sooner, and new commits are confirmed without it.
    fn update_marker(&self) {
        if self.needs_credentials.load(Ordering::Relaxed) {
            let _ = std::fs::remove_file(&self.marker);
        } else if !self.marker.exists() {
            let _ = std::fs::write(&self.marker, "");
        }
    }
}

fn remote_refs(advertised: &[Ref]) -> BTreeMap<BString, ObjectId> {
    let refs = advertised.iter().filter_map(|reference| {
        let (name, target, _) = reference.unpack();
        let is_fetched = name.starts_with(b"refs/heads/") || name.starts_with(b"refs/tags/");
        Some((name.to_owned(), target.filter(|_| is_fetched)?.to_owned()))
    });
    refs.collect()
}

/// Returns the mirror's branches and tags, or `None` if they cannot be read.
fn local_refs(mirror: &gix::Repository) -> Option<BTreeMap<BString, ObjectId>> {
    let references = mirror.references().ok()?;
    let refs = references.local_branches().ok()?.chain(references.tags().ok()?).map(|reference| {
        let reference = reference.ok()?;
        Some((reference.name().as_bstr().to_owned(), reference.try_id()?.detach()))
    });
    refs.collect()
}
