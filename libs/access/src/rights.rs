//! The permissions of a caller: the allowed operations and the readable repositories.

use crate::{Digest, Rule, Scope};
use ax_proto::access::Person;
use bytes::Bytes;
use std::sync::Arc;

/// The permissions of one caller. [`crate::Catalogue::readable`] compiles them into a readable set.
#[derive(Debug, Clone)]
pub struct Rights {
    /// The operations that the caller may perform.
    pub scope: Scope,
    /// Whether all repositories are readable, regardless of `rules` and `hosts`. `within` still
    /// applies.
    pub(crate) reads_all: bool,
    pub(crate) rules: Vec<Arc<Rule>>,
    pub(crate) hosts: Vec<HostRights>,
    /// Globs that restrict access to matching repositories. Empty means no restriction.
    pub(crate) within: Vec<String>,
}

/// The repositories that a linked account may read on its code host.
#[derive(Debug, Clone, Default)]
pub struct HostRights {
    /// The code host, in the form that prefixes the host ids of its repositories.
    pub server: String,
    /// Space-separated ids of the repositories on that host.
    pub repositories: Bytes,
    /// The digest of `repositories`, if they are in the object store. They are then empty until they are loaded.
    pub stored: Option<Digest>,
    /// Ids to exclude, because a webhook indicated that access may have been revoked.
    pub withheld: Vec<String>,
}

impl Rights {
    /// Returns a user's permissions: the union of all applicable rules and linked accounts.
    pub fn for_person(person: &Person, rules: &[Arc<Rule>], hosts: Vec<HostRights>) -> Self {
        let rules: Vec<_> = rules.iter().filter(|it| it.is_for(Some(person))).cloned().collect();
        let scope = rules.iter().map(|it| it.role).max().unwrap_or(Scope::Search);
        let reads_all = scope == Scope::Admin || rules.iter().any(|it| it.selects_everything());
        Self { scope, reads_all, rules, hosts, within: Vec::new() }
    }

    /// Returns the permissions of a service key: the repositories that match its globs or, if it
    /// has none, those granted to `everybody`.
    pub fn for_service(scope: Scope, repositories: &[String], rules: &[Arc<Rule>]) -> Self {
        let rules: Vec<_> = rules.iter().filter(|it| it.is_for(None)).cloned().collect();
        let reads_all = scope == Scope::Admin
            || !repositories.is_empty()
            || rules.iter().any(|it| it.selects_everything());
        Self { scope, reads_all, rules, hosts: Vec::new(), within: repositories.to_vec() }
    }

    /// Restricts the permissions to the scope and globs of a key.
    pub fn narrowed(self, scope: Scope, repositories: &[String]) -> Self {
        Self { scope: self.scope.min(scope), within: repositories.to_vec(), ..self }
    }

    /// Returns the permissions for adding, removing and listing registrations, or `None` if the
    /// caller's scope adds nothing to read access.
    pub fn managed(&self) -> Option<Self> {
        (self.scope >= Scope::Ingest).then(|| Self { reads_all: true, ..self.clone() })
    }

    /// Returns the globs that the caller's key is restricted to.
    pub fn within(&self) -> &[String] {
        &self.within
    }

    /// Checks whether the caller may read every repository, including any added later.
    pub fn is_unlimited(&self) -> bool {
        self.reads_all && self.within.is_empty()
    }

    /// Returns a hash that is equal for callers who get the same read access from the same rules.
    pub fn digest(&self) -> Digest {
        self.hash(true)
    }

    /// Like [`Self::digest`], but may be revealed to the caller. The ids that are withheld from a stored list
    /// include repositories that the account cannot read, so they are left out.
    pub fn public_digest(&self) -> Digest {
        self.hash(false)
    }

    /// Returns the linked accounts, so that their stored lists can be loaded.
    pub fn hosts_mut(&mut self) -> &mut [HostRights] {
        &mut self.hosts
    }

    fn hash(&self, with_all_withheld: bool) -> Digest {
        let mut hasher = blake3::Hasher::new();
        hasher.update(format!("{:?}", (self.reads_all, &self.within, self.rules.len())).as_bytes());
        for rule in &self.rules {
            hasher.update(&rule.digest);
        }
        for HostRights { server, repositories, stored, withheld } in &self.hosts {
            let withheld = if with_all_withheld || stored.is_none() { &withheld[..] } else { &[] };
            let repositories = stored.as_ref().map_or(&repositories[..], |digest| digest);
            hasher.update(format!("{:?}", (server, withheld, repositories.len())).as_bytes());
            hasher.update(repositories);
        }
        hasher.finalize().into()
    }
}
