//! The past of files. The index has only what branches show now; the rest is where the repositories are.

use async_trait::async_trait;
use ax_model::Fault;
use ax_proto::search::{HistoryRequest, HistoryResponse};

/// Reads earlier texts, logs and blames. Searches never need it.
#[async_trait]
pub trait History: Send + Sync + 'static {
    /// Answers one question. `AX-A015` when that is not at hand.
    async fn ask(&self, request: HistoryRequest) -> Result<HistoryResponse, Fault>;
}
