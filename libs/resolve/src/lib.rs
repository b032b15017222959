//! Resolves names in source code at query time, without a build, in the order that a compiler
//! would. A [`Resolver`] serves one request. It reads files and indexed definitions through a
//! [`Lookup`], and does no IO of its own. When a name is [unresolved](Resolution::Unresolved), the
//! caller falls back to name matches, which [`rank_name_matches`] filters and orders.

mod cache;
mod eval;
mod hover;
mod lookup;
mod lower;
#[cfg(feature = "test-support")]
mod memory;
mod model;
mod modules;
mod name_match;
mod outcome;
mod resolver;
mod session;
mod value;
mod words;

pub use cache::ModelCache;
pub use lookup::{Candidate, FileId, Lookup, Position};
#[cfg(feature = "test-support")]
pub use memory::MemoryLookup;
pub use name_match::{are_related, rank_name_matches};
pub use outcome::{Hover, Occurrence, Resolution, Target, Verdict};
pub use resolver::Resolver;
