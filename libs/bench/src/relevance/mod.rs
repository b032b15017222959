//! Evaluates the ranking of search results.
//!
//! A [`JudgedSet`] holds queries with known correct results, either loaded from a file or generated
//! from a corpus ([`generate`]). [`Measure`] and [`Results`] score what a search returns for them.
//! Parameter sweeps ([`sweep`]), signal ablation ([`ablation`]) and comparisons with earlier
//! results ([`baseline`]) build on these.
//!
//! Functions are pure: they use no files or clock, and all randomness is seeded. This module does
//! not depend on the search engine.

pub mod ablation;
pub mod baseline;
mod bootstrap;
mod figures;
pub mod generate;
mod judged;
mod measure;
pub(crate) mod results;
mod set_format;
pub mod sweep;
pub mod table;

pub use bootstrap::{Estimate, mean};
pub use figures::{Row, figures};
pub use judged::{Expected, FileId, Half, Judged, JudgedSet};
pub use measure::{DEPTH, Measure, Scores, ranks, scores};
pub use results::{QueryResult, Results, paired};
pub use set_format::{parse, print};
