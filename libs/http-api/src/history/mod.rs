//! Git history. The index holds only the current state of each branch, so history is read from the
//! git repositories.

pub(crate) mod routes;
pub(crate) mod trend;

pub use trend::read_trend;
