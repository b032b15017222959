//! A CODEOWNERS rule with a regex, as Gitea has them.

use regex::bytes::{Regex, RegexBuilder};
use std::sync::OnceLock;

/// The limit on a compiled regex, and on its cache.
const MAX_REGEX_BYTES: usize = 32 << 10;

#[derive(Debug, Clone)]
pub(super) struct RegexRule {
    pattern: String,
    is_negated: bool,
    /// Compiled on first use, because most repositories of a query have no matching file.
    compiled: OnceLock<Option<Regex>>,
}

impl RegexRule {
    pub(super) fn new(pattern: &str, is_negated: bool) -> Self {
        Self { pattern: pattern.to_owned(), is_negated, compiled: OnceLock::new() }
    }

    /// An invalid or oversized regex applies to no path, even if it is negated.
    pub(super) fn applies_to(&self, path: &str) -> bool {
        let compile = || {
            // In Go, classes such as `\w` are ASCII. Their Unicode forms would exceed the limit.
            RegexBuilder::new(&self.pattern)
                .unicode(!self.pattern.is_ascii())
                .size_limit(MAX_REGEX_BYTES)
                .dfa_size_limit(MAX_REGEX_BYTES)
                .build()
                .ok()
        };
        let regex = self.compiled.get_or_init(compile).as_ref();
        regex.is_some_and(|regex| regex.is_match(path.as_bytes()) != self.is_negated)
    }
}

impl PartialEq for RegexRule {
    fn eq(&self, other: &Self) -> bool {
        self.pattern == other.pattern && self.is_negated == other.is_negated
    }
}

impl Eq for RegexRule {}
