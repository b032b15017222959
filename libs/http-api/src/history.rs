//! File history. The index holds only the current state of each branch, so history is read from the
//! git repositories.

use async_trait::async_trait;
use ax_model::CodedError;
use ax_proto::search::{HistoryRequest, HistoryResponse};

/// Reads earlier file versions, commit logs and blame. Searches do not depend on it.
#[async_trait]
pub trait History: Send + Sync + 'static {
    /// Handles a history request. Fails with `AX-A015` if that history is not available.
    async fn ask(&self, request: HistoryRequest) -> Result<HistoryResponse, CodedError>;
}
