//! Records in the audit log which caller's request sent code to a model.

use crate::{AuditEntry, AuditLog, Caller, Gate};
use ax_search::root::{EmbeddingAudit, EmbeddingRequest, Visibility};
use futures::future::BoxFuture;
use serde_json::json;
use std::sync::Arc;

struct CallerAudit {
    gate: Arc<Gate>,
    entry: AuditEntry,
}

impl Gate {
    /// Returns the log for calls to models, which are recorded even if auditing is otherwise off.
    pub fn model_audit_log(&self) -> &AuditLog {
        if self.audit.is_on() { &self.audit } else { &AuditLog::Ordinary }
    }

    /// Gives `caller` a visibility whose embedding requests are recorded under the caller's name.
    pub(super) fn with_visibility(
        self: &Arc<Self>,
        caller: Caller,
        visibility: Visibility,
    ) -> Caller {
        let audit = CallerAudit { gate: self.clone(), entry: caller.audit_entry() };
        Caller { visibility: visibility.audited_by(Arc::new(audit)), ..caller }
    }
}

impl EmbeddingAudit for CallerAudit {
    fn record(&self, request: EmbeddingRequest<'_>) -> BoxFuture<'_, ()> {
        let EmbeddingRequest { request_id, model, question, files } = request;
        Box::pin(self.gate.model_audit_log().write(AuditEntry {
            action: "model embeddings".to_owned(),
            outcome: "requested",
            details: json!({ "model": model, "question": question, "files": files }),
            request_id: request_id.to_owned(),
            ..self.entry.clone()
        }))
    }
}
