//! Answers questions with a chat model. `docs/guides/ask.md` is the user guide.
//!
//! The model can only call the read-only MCP tools, as the caller, and without the excluded
//! repositories. Its output is passed on as text. The only links are those of checked citations.

mod citation_syntax;
mod citations;
mod conversation;

use crate::{CallerContext, HttpError, RequestId, request_body::parse_json_body};
use ax_api::ask::{AskEvent, AskRequest};
use ax_auth::AuditEntry;
use ax_llm::ToolSpec;
use ax_model::{Code, CodedError};
use ax_search::root::Root;
use axum::{
    Extension,
    extract::Request,
    response::{
        IntoResponse, Response, Sse,
        sse::{Event, KeepAlive},
    },
};
use conversation::Conversation;
use futures::StreamExt;
use serde_json::{Value, json};
use std::time::Duration;
use tokio::sync::mpsc;
use tokio_stream::wrappers::UnboundedReceiverStream;

const MAX_QUESTION_BYTES: usize = 4_000;

/// The events of an answer. Dropping the stream stops the model. The token budget bounds its length.
pub struct Answer {
    /// The events.
    pub events: UnboundedReceiverStream<AskEvent>,
    /// The handle through which the tools read.
    root: Root,
}

/// The output of a tool, or its error message. With `async_trait` instead, proving that the tools'
/// futures are `Send` takes most of their compile time.
pub type ToolFuture<'a> = futures::future::BoxFuture<'a, Result<String, String>>;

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

pub(crate) enum Task {
    Answer(AskRequest),
    /// Summarise this report and diff, without tools.
    Summarise(String),
}

pub(crate) async fn route(
    call: CallerContext,
    Extension(id): Extension<RequestId>,
    request: Request,
) -> Result<Response, HttpError> {
    let request = parse_json_body(request, r#"{"question": "where do we retry?"}"#).await?;
    Ok(event_stream(answer(call, request, id).await?))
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

/// Starts to answer a question.
pub async fn answer(
    call: CallerContext,
    request: AskRequest,
    id: RequestId,
) -> Result<Answer, CodedError> {
    let problem = match request.question.trim().len() {
        0 if request.path.is_empty() => "the question is empty".to_owned(),
        ..=MAX_QUESTION_BYTES => {
            return start(call, request.repo.clone(), Task::Answer(request), id).await;
        }
        len => format!("the question is {len} bytes long; the limit is {MAX_QUESTION_BYTES}"),
    };
    Err(CodedError::new(Code::BadRequest, problem).in_field("question"))
}

pub(crate) async fn start(
    call: CallerContext,
    repo: String,
    task: Task,
    id: RequestId,
) -> Result<Answer, CodedError> {
    let models = call.root.models().clone();
    let unavailable = |reason: String| {
        CodedError::new(Code::NoModel, reason)
            .hint("search with type:question, which needs no model")
    };
    if !models.can_chat() {
        return Err(unavailable(
            "no chat model is configured; an operator can set `models.chat_url`".to_owned(),
        ));
    } else if !repo.is_empty() && !models.allows(&repo) && call.root.may_read(&repo) {
        return Err(unavailable(format!(
            "`models.exclude` does not allow sending {repo} to a model"
        )));
    }
    let busy = || {
        CodedError::new(Code::Overloaded, "too many answers are in progress")
            .hint("try again in a minute")
    };
    let (slot, call) = (models.chat_slot().ok_or_else(busy)?, call.for_models().await?);
    let (events, answer) = mpsc::unbounded_channel();
    let root = call.root.clone();
    tokio::spawn(async move {
        let last = run_audited(&call, &task, audit_entry(&call, &task, repo, id), &events).await;
        drop(slot);
        let notices = call.root.coverage().notices().join("; ");
        if !notices.is_empty() && matches!((&task, &last), (Task::Answer(_), AskEvent::Done { .. }))
        {
            events
                .send(AskEvent::Text {
                    text: format!("\n\nThe answer may be incomplete: {notices}."),
                })
                .ok();
        }
        events.send(last).ok();
    });
    Ok(Answer { events: answer.into(), root })
}

/// Runs a conversation within its time limit, and returns its last event.
async fn run_audited(
    call: &CallerContext,
    task: &Task,
    entry: AuditEntry,
    events: &mpsc::UnboundedSender<AskEvent>,
) -> AskEvent {
    let log = call.gate.model_audit_log();
    log.write(entry.clone()).await;
    let (mut conversation, seconds) =
        (Conversation::new(call, events), call.root.models().settings.answer_timeout_seconds);
    let late =
        CodedError::new(Code::ModelFailed, format!("the answer took longer than {seconds} s"))
            .hint("ask a narrower question");
    let result = tokio::select! {
        result = tokio::time::timeout(Duration::from_secs(seconds), conversation.run(task)) => result.unwrap_or(Err(late)),
        () = events.closed() => Err(CodedError::new(Code::BadRequest, "the client disconnected")),
    };
    let Conversation { num_tokens, steps, .. } = conversation;
    let (outcome, code) =
        result.as_ref().map_or_else(|fault| ("failed", fault.code.as_str()), |_| ("done", ""));
    log.write(AuditEntry {
        outcome,
        code,
        details: json!({ "tokens": num_tokens, "tools": steps }),
        ..entry
    })
    .await;
    match result {
        Ok(truncated) => AskEvent::Done { num_tokens, truncated },
        Err(CodedError { message, hint, .. }) => {
            let text = if hint.is_empty() { message } else { format!("{message}; {hint}") };
            AskEvent::Error { code: code.to_owned(), text }
        }
    }
}

fn audit_entry(call: &CallerContext, task: &Task, repo: String, id: RequestId) -> AuditEntry {
    let (action, question) = match task {
        Task::Answer(request) => ("model answer", Some(request.question.trim())),
        Task::Summarise(_) => ("model summary", None),
    };
    AuditEntry {
        action: action.to_owned(),
        target: format!("{repo:.512}"),
        outcome: "begun",
        details: json!({ "model": call.root.models().settings.chat_model, "question": question }),
        request_id: id.0,
        ..call.caller.audit_entry()
    }
}
