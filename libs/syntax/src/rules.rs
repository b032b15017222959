//! The version of the rules by which definitions, comments and strings are found.

/// The version of the results of [`outline`](crate::outline). Segments store it, and definitions are copied only from
/// segments with the same version. Raise it if a change of a grammar, a query or the code changes the results;
/// `tests/all/rules.rs` fails if that is forgotten.
pub const RULES_VERSION: u32 = 3;
