//! The `owner:` filter, which selects files by their repository's CODEOWNERS file.
//!
//! A parsed filter has only the owner's name. [`owner_rules`] extracts that owner's rules from a
//! CODEOWNERS file, and [`Query::with_owner_rules`] attaches the rules to the query.

mod codeowners;
mod locations;
mod owned_paths;
mod regex_rule;

pub use codeowners::{omits_owner_rules, owner_rules};
pub use locations::{CODEOWNERS_PATHS, CodeownersLocation};

use crate::{Atom, Expr, PropertyFilter, Query, QueryError, QueryErrorKind, scanner::Scanner};
use owned_paths::OwnedPaths;
use std::{
    collections::HashMap,
    fmt::{self, Display, Formatter},
    sync::Arc,
};

/// The value that matches every owner.
const ANYONE: &str = "*";

/// An owner's paths, by repository name.
type PathsByRepository = HashMap<String, OwnedPaths>;

/// A condition on a file's code owners.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct OwnerFilter {
    /// The owner in lower case, or `*`.
    owner: String,
    paths: Arc<PathsByRepository>,
}

impl OwnerFilter {
    /// Checks whether the owner owns a file. Always false until the query has
    /// [its rules](Query::with_owner_rules).
    pub fn holds(&self, repo: &str, path: &[u8]) -> bool {
        self.paths.get(repo).is_some_and(|paths| paths.contains(&String::from_utf8_lossy(path)))
    }

    /// Checks whether the filter accepts `value`, which may be quoted.
    pub(crate) fn is_valid(value: &str) -> bool {
        is_value(value.trim_matches('"'))
    }

    /// Reads the value of the filter whose name begins at `start`.
    pub(crate) fn read(scanner: &mut Scanner<'_>, start: usize) -> Result<Self, QueryError> {
        let name = start..scanner.pos - 1;
        let value = if scanner.at_quote() { scanner.quoted()?.0 } else { scanner.word().text };
        if is_value(&value) {
            return Ok(Self { owner: value.to_ascii_lowercase(), paths: Arc::default() });
        }
        // On GitHub, `owner:acme` selects an organisation's repositories. If it were read as
        // `@acme`, it would silently match nothing.
        let hint = if value.is_empty() || value.contains('@') {
            "give one owner, as in owner:@acme/web".to_owned()
        } else {
            format!("write repo:{value}/; for an owner in CODEOWNERS, write owner:@{value}")
        };
        let message = "owner: accepts only @user, @group/team, an email address or *";
        Err(QueryError::new(QueryErrorKind::Unavailable, name, message).hint(hint))
    }
}

impl Display for OwnerFilter {
    fn fmt(&self, f: &mut Formatter<'_>) -> fmt::Result {
        write!(f, "owner:{}", self.owner)
    }
}

impl Query {
    /// Returns the distinct values of the query's `owner:` filters, in lower case.
    pub fn owners(&self) -> Vec<&str> {
        let mut owners = Vec::new();
        for (atom, _) in self.atoms() {
            if let Atom::Property(PropertyFilter::Owner(filter)) = atom {
                owners.push(filter.owner.as_str());
            }
        }
        owners.sort_unstable();
        owners.dedup();
        owners
    }

    /// Returns a copy of the query whose `owner:` filters apply the given rules. Each item is a
    /// repository name, one of [`Self::owners`], and the result of [`owner_rules`] for both.
    pub fn with_owner_rules(&self, rules: &[(&str, &str, &str)]) -> Self {
        let mut by_owner: HashMap<String, Arc<PathsByRepository>> = HashMap::new();
        for &(repo, owner, text) in rules {
            let paths = by_owner.entry(owner.to_owned()).or_default();
            Arc::make_mut(paths).insert(repo.to_owned(), OwnedPaths::parse(text));
        }
        let mut query = self.clone();
        attach(&mut query.expr, &by_owner);
        query
    }
}

/// Returns each owner in the CODEOWNERS file at `location`, with those of `paths` that it owns.
pub fn owners_of_paths<'a>(
    location: &str,
    text: &'a str,
    paths: &[&'a str],
) -> Vec<(&'a str, Vec<&'a str>)> {
    let mut owners: Vec<&str> = text
        .split_whitespace()
        .map(codeowners::without_strategy)
        .filter(|word| is_owner(word))
        .collect();
    owners.sort_by_cached_key(|owner| owner.to_ascii_lowercase());
    owners.dedup_by(|a, b| a.eq_ignore_ascii_case(b));
    let with_paths = |owner: &'a str| {
        let rules = OwnedPaths::parse(&owner_rules(location, text, &owner.to_ascii_lowercase()));
        let owned: Vec<_> = paths.iter().copied().filter(|path| rules.contains(path)).collect();
        (!owned.is_empty()).then_some((owner, owned))
    };
    owners.into_iter().filter_map(with_paths).collect()
}

fn attach(expr: &mut Expr, by_owner: &HashMap<String, Arc<PathsByRepository>>) {
    match expr {
        Expr::And(members) | Expr::Or(members) => {
            members.iter_mut().for_each(|member| attach(member, by_owner));
        }
        Expr::Not(inner) => attach(inner, by_owner),
        Expr::Atom(Atom::Property(PropertyFilter::Owner(filter))) => {
            filter.paths = by_owner.get(&filter.owner).cloned().unwrap_or_default();
        }
        Expr::Atom(_) => {}
    }
}

fn is_value(value: &str) -> bool {
    value == ANYONE || is_owner(value)
}

/// Checks whether a word has the form of a user, a team, a GitLab role or an email address.
fn is_owner(word: &str) -> bool {
    let is_allowed = |c: char| c.is_ascii_alphanumeric() || "@._-+'/".contains(c);
    word.contains('@')
        && word.chars().all(is_allowed)
        && !word.starts_with('/')
        && !word.ends_with(['@', '/'])
}
