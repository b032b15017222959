//! A common representation for comparing the documents in git, the change stream, the segments and
//! the API.

use anyhow::ensure;
use std::collections::{BTreeMap, BTreeSet};

/// Maximum number of differences that an error lists.
const SHOWN: usize = 12;

/// A file of a repository.
#[derive(Debug, Clone, PartialEq, Eq, PartialOrd, Ord)]
pub struct Key {
    /// Repository.
    pub repo: String,
    /// Path.
    pub path: String,
}

/// A path's blob IDs in hex, each with the branches that contain it.
pub type Versions = BTreeMap<String, BTreeSet<String>>;

/// Every path with its versions.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub struct Documents {
    /// The versions by repository and path. Every path has at least one version.
    pub files: BTreeMap<Key, Versions>,
}

impl Documents {
    /// Adds a version. Fails on a duplicate blob, because the map would otherwise hide a duplicate
    /// in the index.
    pub fn add(
        &mut self,
        key: Key,
        blob: String,
        branches: impl IntoIterator<Item = String>,
    ) -> anyhow::Result<()> {
        let named = format!("{}:{} {blob}", key.repo, key.path);
        let versions = self.files.entry(key).or_default();
        let twice = versions.insert(blob, branches.into_iter().collect()).is_some();
        ensure!(!twice, "{named} is there twice");
        Ok(())
    }

    /// Adds all of `other`, which must have no path in common with these.
    pub fn merge(&mut self, other: Self) -> anyhow::Result<()> {
        for (key, versions) in other.files {
            let named = format!("{}:{}", key.repo, key.path);
            ensure!(self.files.insert(key, versions).is_none(), "{named} is in two places");
        }
        Ok(())
    }

    /// Fails with a list of differences unless `found` equals `self`.
    pub fn expect(&self, what: &str, found: &Self) -> anyhow::Result<()> {
        let keys: BTreeSet<&Key> = self.files.keys().chain(found.files.keys()).collect();
        let differ = |key: &&&Key| self.files.get(*key) != found.files.get(*key);
        let differences: Vec<&Key> = keys.iter().filter(differ).copied().collect();
        let shown: Vec<String> =
            differences.iter().take(SHOWN).map(|key| self.difference(key, found)).collect();
        ensure!(
            differences.is_empty(),
            "{what}: {} of {} paths differ\n{}",
            differences.len(),
            keys.len(),
            shown.join("\n")
        );
        Ok(())
    }

    fn difference(&self, key: &Key, found: &Self) -> String {
        let show =
            |versions: Option<&Versions>| versions.map_or("nothing".into(), |v| format!("{v:?}"));
        let (wanted, got) = (show(self.files.get(key)), show(found.files.get(key)));
        format!("  {}:{} should be {wanted}, is {got}", key.repo, key.path)
    }
}
