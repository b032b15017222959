//! What a query asks for: its words, and how much each of its identifiers weighs.

use super::{
    Terms,
    cover::{Identifiers, Words},
};
use crate::path::role;

/// The factor for an identifier that says where to look and not for what: a keyword, or the repository's name.
const BESIDE: f32 = 0.15;

/// The words by which a query asks for files of a role.
const ROLES: [(u8, &[&str]); 3] = [
    (role::TEST, &["test", "tests", "spec", "fixture", "mock"]),
    (role::EXAMPLE, &["example", "examples", "sample", "samples", "demo"]),
    (role::PROSE, &["doc", "docs", "documentation", "readme", "guide", "changelog"]),
];

/// A query, as signals compare it with names.
pub(super) struct Asked<'a> {
    pub(super) terms: &'a Terms,
    pub(super) words: Words<'a>,
    /// The share of each identifier in the best possible fit.
    shares: Vec<f32>,
    pub(super) keywords: Identifiers,
    /// The roles that it asks for.
    pub(super) roles: u8,
}

impl<'a> Asked<'a> {
    pub(super) fn new(terms: &'a Terms, shares: &[f32]) -> Self {
        let words = Words::of(terms);
        let roles = ROLES.iter().filter(|it| words.has_one_of(it.1)).fold(0, |all, it| all | it.0);
        // one that no file has counts, too: its name may be too long for the index
        let shares = shares.iter().map(|share| share.max(0.01)).collect();
        Self { terms, words, shares, keywords: terms.keywords(), roles }
    }

    /// The share of the query that `some` are, for a file whose repository is named by `own`.
    pub(super) fn share(&self, some: Identifiers, own: Identifiers) -> f32 {
        let (mut sum, mut all) = (0.0, f32::MIN_POSITIVE);
        for (i, share) in self.shares.iter().enumerate() {
            let weight = if (self.keywords | own) >> i & 1 == 1 { BESIDE * share } else { *share };
            all += weight;
            sum += if some >> i & 1 == 1 { weight } else { 0.0 };
        }
        sum / all
    }

    /// The identifiers that name a repository, by the last segment of its name. None if the query has no others.
    pub(super) fn naming(&self, repository: &str) -> Identifiers {
        let others = self.shares.len().saturating_sub(self.keywords.count_ones() as usize);
        if others < 2 {
            return 0;
        }
        let name = repository.rsplit('/').next().unwrap_or(repository);
        let own = self.words.cover(name.as_bytes()).identifiers & !self.keywords;
        if own.count_ones() as usize == others { 0 } else { own }
    }
}
