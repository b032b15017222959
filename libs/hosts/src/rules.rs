//! A connection's include and exclude rules. Names are case-insensitive, as they are on the hosts.

use crate::{
    api::{Repository, Scope},
    validation::bad,
};
use ax_model::{CodedError, RepoName};
use ax_proto::connections::{ConnectionSettings, Exclusions};
use globset::{GlobBuilder, GlobSet, GlobSetBuilder};

/// The only rule whose removals take effect immediately.
pub(crate) const PRIVATE: &str = "exclude.private";

pub(crate) struct Rules {
    /// The scopes to list, starting with owners that are included in full.
    pub sources: Vec<Source>,
    pub exclude: Exclusions,
    included: GlobSet,
    excluded: GlobSet,
    topics: Vec<String>,
}

pub(crate) struct Source {
    pub scope: Scope,
    /// Whether every repository in the scope is included, not just those that match a glob.
    pub is_whole: bool,
}

impl Rules {
    pub fn new(given: &ConnectionSettings) -> Result<Self, CodedError> {
        for (key, names) in [
            ("orgs", &given.orgs),
            ("groups", &given.groups),
            ("users", &given.users),
            ("repos", &given.repos),
        ] {
            if let Some(name) = names.iter().find(|name| RepoName::new(name.as_str()).is_err()) {
                return Err(bad(key, format!("{name:?} is not a valid owner or repository name")));
            }
        }
        let orgs = given.orgs.iter().chain(&given.groups).cloned().map(Scope::Org);
        let owners = orgs.chain(given.users.iter().cloned().map(Scope::User));
        let mut sources: Vec<_> = owners.map(|scope| Source { scope, is_whole: true }).collect();
        for scope in given.repos.iter().map(|glob| listing_scope(glob)) {
            if sources.iter().all(|known| known.scope.owner() != scope.owner()) {
                sources.push(Source { scope, is_whole: false });
            }
        }
        let exclude = given.exclude.clone().unwrap_or_default();
        Ok(Self {
            sources,
            included: compile("repos", &given.repos)?,
            excluded: compile("exclude.repos", &exclude.repos)?,
            topics: given.topics.clone(),
            exclude,
        })
    }

    /// Checks whether `path` belongs to an included owner or matches an include glob.
    pub fn covers(&self, path: &str) -> bool {
        self.included.is_match(path)
            || self.sources.iter().any(|source| source.is_whole && source.scope.contains(path))
    }

    /// Returns the rule that excludes a repository, if any. `is_whole` means that its owner is
    /// included in full.
    pub fn against(&self, repo: &Repository, is_whole: bool) -> Option<String> {
        let (exclude, facts) = (&self.exclude, repo.facts.with_defaults());
        let has = |topic: &&String| repo.topics.iter().any(|own| own.eq_ignore_ascii_case(topic));
        let rules = [
            (exclude.private && !facts.public, PRIVATE),
            (exclude.forks && facts.fork, "exclude.forks"),
            (exclude.archived && facts.archived, "exclude.archived"),
            // A limit of zero means no limit.
            ((1..repo.num_bytes).contains(&exclude.larger_than_bytes), "exclude.larger_than_bytes"),
            (repo.is_disabled, "disabled at the host"),
            (!is_whole && !self.included.is_match(&repo.path), "repos: no glob matches"),
            (
                !self.topics.is_empty() && !self.topics.iter().any(|topic| has(&topic)),
                "topics: it has none of them",
            ),
        ];
        let by_glob = || {
            let first = *self.excluded.matches(&repo.path).first()?;
            Some(format!("exclude.repos: {}", exclude.repos[first]))
        };
        let by_topic =
            || exclude.topics.iter().find(has).map(|topic| format!("exclude.topics: {topic}"));
        rules
            .iter()
            .find(|rule| rule.0)
            .map(|rule| rule.1.to_owned())
            .or_else(by_glob)
            .or_else(by_topic)
    }
}

/// Returns the scope whose listing contains every repository that `glob` can match.
fn listing_scope(glob: &str) -> Scope {
    let literal = glob.split(['*', '?', '[', '{']).next().unwrap_or_default();
    literal.rsplit_once('/').map_or(Scope::All, |(owner, _)| Scope::Org(owner.to_owned()))
}

pub(crate) fn compile(key: &str, globs: &[String]) -> Result<GlobSet, CodedError> {
    let mut set = GlobSetBuilder::new();
    for glob in globs {
        let glob = GlobBuilder::new(glob).literal_separator(true).case_insensitive(true).build();
        set.add(glob.map_err(|error| bad(key, error))?);
    }
    set.build().map_err(|error| bad(key, error))
}
