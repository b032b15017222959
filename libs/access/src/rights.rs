//! All that decides what a caller may do and read.

use crate::{Digest, Rule, Scope};
use ax_proto::access::Person;
use bytes::Bytes;
use std::sync::Arc;

/// The rights of one caller. [`crate::Catalogue::readable`] compiles them.
#[derive(Debug, Clone)]
pub struct Rights {
    /// What the caller may do.
    pub scope: Scope,
    /// Whatever the rules and hosts say.
    pub(crate) reads_all: bool,
    pub(crate) rules: Vec<Arc<Rule>>,
    pub(crate) hosts: Vec<HostRights>,
    /// Globs outside of which nothing counts; empty for no such limit.
    pub(crate) within: Vec<String>,
}

/// What a code host lets an account read.
#[derive(Debug, Clone, Default)]
pub struct HostRights {
    /// The host, as the ids of its repositories begin.
    pub server: String,
    /// Ids there, with spaces between them.
    pub repositories: Bytes,
    /// Those of them that a webhook has put in doubt.
    pub withheld: Vec<String>,
}

impl Rights {
    /// The sum of the rules that are for a person, and of their accounts.
    pub fn of_person(person: &Person, rules: &[Arc<Rule>], hosts: Vec<HostRights>) -> Self {
        let rules: Vec<_> = rules.iter().filter(|it| it.is_for(Some(person))).cloned().collect();
        let scope = rules.iter().map(|it| it.role).max().unwrap_or(Scope::Search);
        let reads_all = scope == Scope::Admin || rules.iter().any(|it| it.selects_everything());
        Self { scope, reads_all, rules, hosts, within: Vec::new() }
    }

    /// Those of a key without an owner: the repositories that it names, or else what everybody may read.
    pub fn of_service(scope: Scope, repositories: &[String], rules: &[Arc<Rule>]) -> Self {
        let rules: Vec<_> = rules.iter().filter(|it| it.is_for(None)).cloned().collect();
        let reads_all = scope == Scope::Admin
            || !repositories.is_empty()
            || rules.iter().any(|it| it.selects_everything());
        Self { scope, reads_all, rules, hosts: Vec::new(), within: repositories.to_vec() }
    }

    /// What is left of them for a key of this scope and these globs.
    pub fn narrowed(self, scope: Scope, repositories: &[String]) -> Self {
        Self { scope: self.scope.min(scope), within: repositories.to_vec(), ..self }
    }

    /// The repositories that the caller may add, remove and list as registrations; `None` if no more than it reads.
    pub fn managed(&self) -> Option<Self> {
        (self.scope >= Scope::Ingest).then(|| Self { reads_all: true, ..self.clone() })
    }

    /// The globs of a key.
    pub fn within(&self) -> &[String] {
        &self.within
    }

    /// Whether no repository is hidden from the caller, whichever there are.
    pub fn is_unlimited(&self) -> bool {
        self.reads_all && self.within.is_empty()
    }

    /// Equal for callers who read the same by the same rules.
    pub fn digest(&self) -> Digest {
        let mut hasher = blake3::Hasher::new();
        hasher.update(format!("{:?}", (self.reads_all, &self.within, self.rules.len())).as_bytes());
        for rule in &self.rules {
            hasher.update(&rule.digest);
        }
        for HostRights { server, repositories, withheld } in &self.hosts {
            hasher.update(format!("{:?}", (server, withheld, repositories.len())).as_bytes());
            hasher.update(repositories);
        }
        hasher.finalize().into()
    }
}
