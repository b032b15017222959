//! The version of the rules for extracting definitions, comments and strings.

/// The version of the output of [`outline`](crate::outline). Segments store it, and definitions are
/// only copied from segments with the same version. Increment it whenever a change to a grammar, a
/// query or the code alters the output; `tests/all/rules.rs` fails if you forget.
pub const RULES_VERSION: u32 = 5;
