//! Selects the branches to index. Does no I/O.

use super::SnapshotOptions;
use crate::SourceError;
use gix::ObjectId;
use globset::{Glob, GlobSet, GlobSetBuilder};
use std::cmp::Reverse;

/// A branch with its commit and tree.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct BranchTip {
    /// Name without `refs/heads/`.
    pub name: String,
    /// Commit ID.
    pub commit: ObjectId,
    /// Root tree of the commit.
    pub tree: ObjectId,
    /// Committer time, in milliseconds since 1970.
    pub committed_at_ms: i64,
}

/// The branches to index and the branches to omit.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Chosen {
    /// Selected branches: the default branch first, then by most recent commit.
    pub taken: Vec<BranchTip>,
    /// Sorted names of the omitted branches.
    pub left_out: Vec<String>,
    /// The commits of the branches that only the limit excludes, newest first.
    pub over_limit: Vec<ObjectId>,
}

/// Selects branches up to the limit: the default branch first, then by most recent commit. If there
/// are patterns, only matching branches are considered.
pub fn choose(
    mut tips: Vec<BranchTip>,
    default_branch: &str,
    options: &SnapshotOptions<'_>,
) -> Result<Chosen, SourceError> {
    let patterns = compile(options.patterns)?;
    tips.sort_by(|a, b| {
        let rank = |tip: &BranchTip| (tip.name != default_branch, Reverse(tip.committed_at_ms));
        rank(a).cmp(&rank(b)).then_with(|| a.name.cmp(&b.name))
    });
    let matches = |tip: &BranchTip| options.patterns.is_empty() || patterns.is_match(&tip.name);
    let (mut taken, not): (Vec<_>, Vec<_>) = tips.into_iter().partition(matches);
    let over = taken.split_off(taken.len().min(options.max_branches));
    let over_limit = over.iter().map(|tip| tip.commit).collect();
    let mut left_out: Vec<String> = not.into_iter().chain(over).map(|tip| tip.name).collect();
    left_out.sort();
    Ok(Chosen { taken, left_out, over_limit })
}

/// Compiles the branch glob patterns.
pub fn compile(patterns: &[String]) -> Result<GlobSet, SourceError> {
    let bad = |error: globset::Error| SourceError::BadRegistration(format!("branches: {error}"));
    let mut set = GlobSetBuilder::new();
    for pattern in patterns {
        set.add(Glob::new(pattern).map_err(bad)?);
    }
    set.build().map_err(bad)
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::state::Limits;

    fn tips(of: &[(&str, i64)]) -> Vec<BranchTip> {
        let id = ObjectId::null(gix::hash::Kind::Sha1);
        let tip = |(name, at): &(&str, i64)| BranchTip {
            name: (*name).into(),
            commit: id,
            tree: id,
            committed_at_ms: *at,
        };
        of.iter().map(tip).collect()
    }

    fn check(patterns: &[&str], max_branches: usize, taken: &[&str], left_out: &[&str]) {
        let all = tips(&[("old", 1), ("main", 2), ("release/2", 5), ("release/1", 5), ("x", 9)]);
        let patterns: Vec<String> = patterns.iter().map(|p| (*p).to_owned()).collect();
        let limits = Limits::default();
        let options = SnapshotOptions {
            patterns: &patterns,
            max_branches,
            spread: 1,
            limits,
            facts: Default::default(),
            defer_reads: false,
            skips_fetch: false,
        };
        let chosen = choose(all, "main", &options).unwrap();
        let names: Vec<_> = chosen.taken.iter().map(|tip| tip.name.as_str()).collect();
        assert_eq!(
            (names.as_slice(), chosen.left_out.as_slice()),
            (taken, &left_out.map_strings()[..])
        );
    }

    trait MapStrings {
        fn map_strings(&self) -> Vec<String>;
    }

    impl MapStrings for &[&str] {
        fn map_strings(&self) -> Vec<String> {
            self.iter().map(|text| (*text).to_owned()).collect()
        }
    }

    #[test]
    fn the_default_branch_first_then_the_newest() {
        check(&[], 9, &["main", "x", "release/1", "release/2", "old"], &[]);
        check(&[], 2, &["main", "x"], &["old", "release/1", "release/2"]);
        check(&["release/*"], 9, &["release/1", "release/2"], &["main", "old", "x"]);
        check(&["none"], 9, &[], &["main", "old", "release/1", "release/2", "x"]);
    }

    #[test]
    fn a_bad_pattern_is_said() {
        let (patterns, limits) = (&["[".to_owned()], Limits::default());
        let options = SnapshotOptions {
            patterns,
            max_branches: 1,
            spread: 1,
            limits,
            facts: Default::default(),
            defer_reads: false,
            skips_fetch: false,
        };
        assert!(choose(Vec::new(), "main", &options).is_err());
    }
}
