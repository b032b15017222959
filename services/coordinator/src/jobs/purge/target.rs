//! Determines which file versions a purge erases. This module does no I/O.

use ax_api::purge::{MAX_PURGED, is_within, purged_blobs};
use ax_cluster::{PurgeStart, PurgedContent, PurgedPath, jobs::Purge};
use ax_model::{BlobId, Code, CodedError, DocKey, RepoName};
use std::collections::{BTreeMap, BTreeSet};

/// Number of purges whose heads a registration retains. For older ones, only commit dates decide.
const MAX_STARTS: usize = 16;

/// The content to erase.
#[derive(Debug, Clone)]
pub(super) struct Target {
    pub repo: RepoName,
    wanted: Purge,
    /// Hex ids of the blobs found at each requested path.
    found: BTreeMap<String, BTreeSet<String>>,
    /// Hex ids of all requested and discovered blobs.
    pub blobs: BTreeSet<String>,
    /// A version at a purged path matches only if its `as_of` is below this. Later versions were
    /// pushed after the purge began.
    pub before: u32,
    /// The same boundary for the versions that ingest reads from git.
    pub start: PurgeStart,
    /// Once set, no more blobs are added. Ingest would not withhold them, so a live segment could
    /// retain them indefinitely.
    pub is_final: bool,
}

impl Target {
    /// Creates a target. `earlier` holds the results of previous purges, which may have erased the
    /// only evidence that a blob was at a path.
    pub fn new(wanted: &Purge, earlier: Option<&PurgedContent>) -> Result<Self, CodedError> {
        let repo = RepoName::new(wanted.repository.as_str());
        let mut target = Self {
            repo: repo.map_err(|error| CodedError::new(Code::BadRequest, error.to_string()))?,
            wanted: wanted.clone(),
            found: wanted.paths.iter().map(|path| (path.clone(), BTreeSet::new())).collect(),
            blobs: wanted.blobs.iter().cloned().collect(),
            before: u32::MAX,
            start: PurgeStart::default(),
            is_final: false,
        };
        for PurgedPath { path, blobs, .. } in earlier.iter().flat_map(|earlier| &earlier.paths) {
            blobs.iter().try_for_each(|blob| target.learn(path, blob))?;
        }
        Ok(target)
    }

    /// Adds a blob if it is at a purged path. The blob is then also erased at other paths, and
    /// withheld after a revert.
    pub fn learn(&mut self, path: &str, blob: &str) -> Result<(), CodedError> {
        if !self.is_final
            && let Some((_, found)) = self.found.iter_mut().find(|entry| is_within(path, entry.0))
        {
            found.insert(blob.to_owned());
            self.blobs.insert(blob.to_owned());
        }
        if self.blobs.len() > MAX_PURGED { Err(too_many()) } else { Ok(()) }
    }

    /// Adds the paths and blobs to the purged content of a registration.
    pub fn add_to(&self, mut purged: PurgedContent) -> Result<PurgedContent, CodedError> {
        let own = self.found.clone().into_iter();
        let mut paths: BTreeMap<_, _> =
            own.map(|(path, blobs)| (path, (self.start.at_ms, blobs))).collect();
        for PurgedPath { path, blobs, at_ms } in purged.paths {
            let (latest_ms, all) = paths.entry(path).or_default();
            *latest_ms = (*latest_ms).max(if at_ms == 0 { purged.at_ms } else { at_ms });
            all.extend(blobs);
        }
        let entry =
            |(path, (at_ms, blobs))| PurgedPath { path, blobs: Vec::from_iter(blobs), at_ms };
        purged.paths = paths.into_iter().map(entry).collect();
        purged.starts.push(self.start.clone());
        purged.starts.dedup();
        purged.starts.retain(|start| purged.paths.iter().any(|path| path.at_ms == start.at_ms));
        purged.starts.drain(..purged.starts.len().saturating_sub(MAX_STARTS));
        purged.blobs.extend(self.wanted.blobs.iter().cloned());
        purged.blobs.sort();
        purged.blobs.dedup();
        let size = purged.paths.len() + purged_blobs(&purged).count();
        if size > MAX_PURGED { Err(too_many()) } else { Ok(purged) }
    }

    /// Checks whether a record with this key belongs to the repository.
    pub fn is_of_repository(&self, key: &[u8]) -> bool {
        key.starts_with(&DocKey::repo_prefix(&self.repo))
    }

    /// Checks whether a file version in the repository must be erased.
    pub fn matches(&self, path: &str, blob: &BlobId, as_of: u32) -> bool {
        // Any older commit may have lines of the content, so ingest emits the history again.
        self.wanted.everything
            || as_of < self.before && path.starts_with(ax_model::HISTORY_PREFIX)
            || as_of < self.before && self.found.keys().any(|target| is_within(path, target))
            || self.has_blob(blob)
    }

    /// Checks whether a file is at a purged path or has a purged blob, whose id is in hex.
    pub fn includes(&self, path: &str, blob: &str) -> bool {
        self.blobs.contains(blob) || self.found.keys().any(|target| is_within(path, target))
    }

    pub fn has_blob(&self, blob: &BlobId) -> bool {
        !self.blobs.is_empty() && self.blobs.contains(&blob.to_string())
    }
}

fn too_many() -> CodedError {
    let message = format!("a repository cannot have more than {MAX_PURGED} purged paths and blobs");
    CodedError::new(Code::BadRequest, message)
        .hint("Clean the source, purge the whole repository with --all, and add it again.")
}

#[cfg(test)]
mod tests {
    use super::*;

    fn for_path(path: &str, earlier: Option<&PurgedContent>) -> Target {
        let wanted =
            Purge { repository: "api".into(), paths: vec![path.into()], ..Purge::default() };
        Target::new(&wanted, earlier).unwrap()
    }

    #[test]
    fn a_later_version_of_a_path_stays_unless_its_blob_was_purged() {
        let (secret, clean) = (BlobId(vec![1; 20]), BlobId(vec![2; 20]));
        let mut target = Target { before: 7, ..for_path("keys", None) };
        target.learn("keys/a", &secret.to_string()).unwrap();
        target.learn("other", &clean.to_string()).unwrap();
        assert!(target.matches("keys/a", &clean, 6));
        assert!(!target.matches("keys/a", &clean, 7) && !target.matches("other", &clean, 6));
        assert!(target.matches("other", &secret, 9));
        assert!(target.is_of_repository(b"api\0x") && !target.is_of_repository(b"api2\0x"));
    }

    #[test]
    fn purge_moves_the_time_of_only_its_own_paths() {
        let paths = vec![PurgedPath { path: "a".into(), ..Default::default() }];
        let mut purged = PurgedContent { paths, at_ms: 10, ..Default::default() };
        for (path, at_ms) in [("b", 20), ("c", 30), ("b", 40), ("b", 40)] {
            let start = PurgeStart { at_ms, heads: Vec::new() };
            let target = Target { start, ..for_path(path, None) };
            purged = PurgedContent { at_ms, ..target.add_to(purged).unwrap() };
        }
        assert_eq!(Vec::from_iter(purged.paths.iter().map(|path| path.at_ms)), [10, 40, 30]);
        assert_eq!(Vec::from_iter(purged.starts.iter().map(|start| start.at_ms)), [30, 40]);
    }

    #[test]
    fn a_repeated_purge_knows_the_blobs_of_its_own_paths() {
        let mut first = for_path("keys/a", None);
        first.learn("keys/a", "01").unwrap();
        let purged = first.add_to(PurgedContent::default()).unwrap();
        let again = for_path("keys/a", Some(&purged));
        assert_eq!(again.add_to(purged.clone()), Ok(purged.clone()));
        assert_eq!(again.blobs, first.blobs);
        assert_eq!(for_path("keys", Some(&purged)).blobs, first.blobs);
        assert!(for_path("other", Some(&purged)).blobs.is_empty());
    }
}
