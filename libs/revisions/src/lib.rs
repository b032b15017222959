//! The features that read git history on behalf of a caller: logs, diffs and blame
//! ([`RepoHistory`]), trends, and monitor previews. `ax-git-service` answers their requests.

mod monitor_preview;
mod monitor_warnings;
mod reader;
mod trend;

pub use monitor_preview::MonitorQueries;
pub use reader::{DiffQuery, RepoHistory, earlier_file};
pub use trend::Trends;
