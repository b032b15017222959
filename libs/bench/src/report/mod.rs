//! Renders the results of the `perf` and `relevance` modules as HTML reports. Each page is
//! self-contained, has no scripts, and follows the system's light or dark theme.

mod comparison;
mod page;
mod plot;
pub mod relevance;
mod run;
mod server;
mod stylesheet;

pub use comparison::comparison;
pub use run::run;
