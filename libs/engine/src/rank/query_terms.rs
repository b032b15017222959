//! The words of a query and the weight of each of its identifiers.

use super::{Terms, name_match::Words, terms::Identifiers};
use crate::rank::file_role::role;

/// Weight factor for identifiers that only narrow the search: keywords and the repository name.
const BESIDE: f32 = 0.15;

/// Query words that turn off the penalty for each file role.
const ROLES: [(u8, &[&str]); 3] = [
    (role::TEST, &["test", "tests", "spec", "fixture", "mock"]),
    (role::EXAMPLE, &["example", "examples", "sample", "samples", "demo"]),
    (role::PROSE, &["doc", "docs", "documentation", "readme", "guide", "changelog"]),
];

/// A query, prepared for comparison with symbol, file and repository names.
pub(super) struct QueryTerms<'a> {
    pub(super) terms: &'a Terms,
    pub(super) words: Words<'a>,
    /// Each identifier's share of the maximum BM25F score.
    shares: Vec<f32>,
    pub(super) keywords: Identifiers,
    /// The file roles that the query mentions, as a bit mask.
    pub(super) roles: u8,
}

impl<'a> QueryTerms<'a> {
    pub(super) fn new(terms: &'a Terms, shares: &[f32]) -> Self {
        let words = Words::of(terms);
        let roles = ROLES
            .iter()
            .filter(|it| words.has_identifier_within(it.1))
            .fold(0, |all, it| all | it.0);
        // Give every identifier some weight, even one that is too long to be indexed.
        let shares = shares.iter().map(|share| share.max(0.01)).collect();
        Self { terms, words, shares, keywords: terms.keywords(), roles }
    }

    /// Returns the weighted fraction of the query that the identifiers in `some` make up. `own`
    /// holds the identifiers that name the file's repository.
    pub(super) fn share(&self, some: Identifiers, own: Identifiers) -> f32 {
        let (mut sum, mut all) = (0.0, f32::MIN_POSITIVE);
        for (i, share) in self.shares.iter().enumerate() {
            let weight = if (self.keywords | own) >> i & 1 == 1 { BESIDE * share } else { *share };
            all += weight;
            sum += if some >> i & 1 == 1 { weight } else { 0.0 };
        }
        sum / all
    }

    /// Returns the identifiers that match the last segment of a repository's name. Returns an empty
    /// set if that would leave only keywords in the query.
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
