//! `/api/v1/ask`, and the tools that its model calls.

use crate::{CallerContext, HttpError, RequestId, request_body::parse_json_body};
use ax_api::ask::AskEvent;
use ax_ask::{Answer, Assistant, ToolFuture, Tools};
use ax_llm::ToolSpec;
use ax_search::root::Root;
use axum::{
    Extension,
    extract::Request,
    response::{
        IntoResponse, Response, Sse,
        sse::{Event, KeepAlive},
    },
};
use futures::StreamExt;
use serde_json::Value;

/// The read-only tools. They are defined in a crate that depends on this one.
pub trait Toolbox: Send + Sync {
    /// Describes the tools.
    fn specs(&self) -> Vec<ToolSpec>;
    /// Calls a tool, and returns its output or its error message.
    fn call<'a>(
        &'a self,
        caller: &'a CallerContext,
        name: &'a str,
        arguments: Value,
    ) -> ToolFuture<'a>;
}

/// A new field in [`AskEvent::Done`] would break the patterns of Rust clients, so it is added here.
#[derive(serde::Serialize)]
struct CoveredEvent {
    #[serde(flatten)]
    event: AskEvent,
    #[serde(skip_serializing_if = "Option::is_none")]
    coverage: Option<ax_api::coverage::Coverage>,
}

pub(crate) async fn route(
    call: CallerContext,
    Extension(id): Extension<RequestId>,
    request: Request,
) -> Result<Response, HttpError> {
    let request = parse_json_body(request, r#"{"question": "where do we retry?"}"#).await?;
    Ok(event_stream(call.assistant(id).answer(request).await?))
}

/// Sends an answer as server-sent events.
pub fn event_stream(answer: Answer) -> Response {
    let Answer { events, root } = answer;
    let events = Sse::new(events.map(move |event| {
        let coverage = matches!(event, AskEvent::Done { .. }).then(|| root.coverage());
        Event::default().json_data(CoveredEvent { event, coverage })
    }));
    ([("x-accel-buffering", "no")], events.keep_alive(KeepAlive::default())).into_response()
}

impl CallerContext {
    /// Returns the chat model, acting for this caller.
    pub fn assistant(&self, id: RequestId) -> Assistant {
        Assistant {
            root: self.root.clone(),
            tools: Box::new(self.clone()),
            gate: self.gate.clone(),
            caller: self.caller.clone(),
            request_id: id.0,
        }
    }
}

impl Tools for CallerContext {
    fn specs(&self) -> Vec<ToolSpec> {
        self.tools.specs()
    }

    fn call<'a>(&'a self, root: &'a Root, name: &'a str, arguments: Value) -> ToolFuture<'a> {
        Box::pin(
            async move { self.tools.call(&self.with_root(root.clone()), name, arguments).await },
        )
    }
}
