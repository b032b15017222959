//! Limits on the cost of a query.

/// Limits on the size of a query's text and of its compiled form.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Limits {
    /// Maximum query length in bytes. Longer queries are rejected without being parsed.
    pub max_bytes: usize,
    /// Maximum nesting depth of parentheses and negations.
    pub max_depth: usize,
    /// Maximum total number of words, patterns and filters.
    pub max_atoms: usize,
    /// Maximum nesting depth of groups in one regex.
    pub max_regex_depth: u32,
    /// Maximum number of Unicode classes, such as `\w` and `\pL`, across all regexes.
    pub max_classes: usize,
    /// Maximum steps to translate bracketed classes across all regexes. Most steps are case
    /// folding.
    pub max_class_steps: usize,
    /// Maximum estimated number of NFA states for one regex.
    pub max_regex_states: usize,
    /// Maximum estimated number of NFA states across all patterns.
    pub max_states: usize,
}

impl Default for Limits {
    fn default() -> Self {
        Self {
            max_bytes: 64 << 10,
            max_depth: 100,
            max_atoms: 1_000,
            max_regex_depth: 100,
            max_classes: 1_000,
            max_class_steps: 12_000_000,
            // An NFA of about 4 MB, which takes 50 ms to compile.
            max_regex_states: 80_000,
            max_states: 160_000,
        }
    }
}
