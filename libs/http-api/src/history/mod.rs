//! Git history. The index holds only the current state of each branch, so history is read from the
//! git repositories. The API, the web UI and MCP all read it through this module.

mod reader;
pub(crate) mod routes;
pub(crate) mod trend;

pub use reader::{DiffQuery, RepoHistory, earlier_file};
pub use trend::read_trend;

use ax_model::{Code, CodedError};

fn unavailable(reason: impl Into<String>) -> CodedError {
    CodedError::new(Code::NoHistory, reason.into())
}
