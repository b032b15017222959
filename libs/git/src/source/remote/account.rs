//! Links a fetch to the code host connection that registered the repository.

use gix::sec::identity::Account;
use std::fmt::Debug;

/// Supplies each fetch with the connection's current token, and verifies the repository's identity.
pub trait HostAccount: Debug + Send + Sync {
    /// Returns the name of the connection.
    fn name(&self) -> &str;

    /// Returns false for Gerrit and plain lists, which identify repositories only by name.
    fn has_host_id(&self) -> bool;

    /// Verifies the registration with the code host, and returns the reason on failure. Blocking.
    fn confirm(&self, lost_anonymous_access: bool) -> Result<(), String>;

    /// Records that git has served the repository without credentials. Blocking.
    fn note_anonymous_access(&self);

    /// Returns the account for `url`, or `None` if `url` is not on the connection's server.
    /// Blocking.
    fn get(&self, url: &gix::Url) -> Result<Option<Account>, String>;
}

impl PartialEq for dyn HostAccount {
    fn eq(&self, other: &Self) -> bool {
        self.name() == other.name()
    }
}

impl Eq for dyn HostAccount {}
