//! Answers questions with a chat model. `docs/guides/ask.md` is the user guide.
//!
//! The model can only call the read-only MCP tools, as the caller, and without the excluded
//! repositories. Its output is passed on as text. The only links are those of checked citations.

mod citation_syntax;
mod citations;
mod conversation;

use ax_api::ask::{AskEvent, AskRequest};
use ax_auth::{AuditEntry, Caller, Gate};
use ax_llm::ToolSpec;
use ax_model::{Code, CodedError};
use ax_search::root::Root;
use conversation::Conversation;
use futures::StreamExt;
use serde_json::{Value, json};
use std::{sync::Arc, time::Duration};
use tokio::sync::mpsc;
use tokio_stream::wrappers::UnboundedReceiverStream;

const MAX_QUESTION_BYTES: usize = 4_000;
const MAX_SUMMARY_CHARS: usize = 2_000;

/// The events of an answer. Dropping the stream stops the model. The token budget bounds its length.
pub struct Answer {
    /// The events.
    pub events: UnboundedReceiverStream<AskEvent>,
    /// The handle through which the tools read.
    pub root: Root,
}

/// The output of a tool, or its error message. With `async_trait` instead, proving that the tools'
/// futures are `Send` takes most of their compile time.
pub type ToolFuture<'a> = futures::future::BoxFuture<'a, Result<String, String>>;

/// The read-only tools that the model may call.
pub trait Tools: Send + Sync {
    /// Describes the tools.
    fn specs(&self) -> Vec<ToolSpec>;
    /// Calls a tool, which must read only through `root`.
    fn call<'a>(&'a self, root: &'a Root, name: &'a str, arguments: Value) -> ToolFuture<'a>;
}

/// The chat model, acting for one request.
pub struct Assistant {
    /// The caller's handle.
    pub root: Root,
    /// The tools.
    pub tools: Box<dyn Tools>,
    /// Provides the audit log.
    pub gate: Arc<Gate>,
    /// The caller, for the audit log.
    pub caller: Arc<Caller>,
    /// The request's ID, for the audit log.
    pub request_id: String,
}

enum Task {
    Answer(AskRequest),
    /// Summarise this report and diff, without tools.
    Summarise(String),
}

impl Assistant {
    /// Starts to answer a question.
    pub async fn answer(self, request: AskRequest) -> Result<Answer, CodedError> {
        let problem = match request.question.trim().len() {
            0 if request.path.is_empty() => "the question is empty".to_owned(),
            ..=MAX_QUESTION_BYTES => {
                return self.start(request.repo.clone(), Task::Answer(request)).await;
            }
            len => format!("the question is {len} bytes long; the limit is {MAX_QUESTION_BYTES}"),
        };
        Err(CodedError::new(Code::BadRequest, problem).in_field("question"))
    }

    /// Summarises the report and diff of a change in `repo`. Fails with a message for the user.
    pub async fn summarise(self, repo: String, change: String) -> Result<String, String> {
        let answer =
            self.start(repo, Task::Summarise(change)).await.map_err(|fault| fault.message)?;
        let mut events: Vec<_> = answer.events.collect().await;
        if let Some(AskEvent::Error { text, .. }) = events.pop() {
            return Err(text);
        }
        Ok(format!(
            "{:.MAX_SUMMARY_CHARS$}",
            events.iter().map(AskEvent::answer_text).collect::<String>().trim()
        ))
    }

    async fn start(mut self, repo: String, task: Task) -> Result<Answer, CodedError> {
        let models = self.root.models().clone();
        let unavailable = |reason: String| {
            CodedError::new(Code::NoModel, reason)
                .hint("search with type:question, which needs no model")
        };
        if !models.can_chat() {
            return Err(unavailable(
                "no chat model is configured; an operator can set `models.chat_url`".to_owned(),
            ));
        } else if !repo.is_empty() && !models.allows(&repo) && self.root.may_read(&repo) {
            return Err(unavailable(format!(
                "`models.exclude` does not allow sending {repo} to a model"
            )));
        }
        let busy = || {
            CodedError::new(Code::Overloaded, "too many answers are in progress")
                .hint("try again in a minute")
        };
        let slot = models.chat_slot().ok_or_else(busy)?;
        self.root = self.root.for_models().await?;
        let (events, answer) = mpsc::unbounded_channel();
        let root = self.root.clone();
        tokio::spawn(async move {
            let last = self.run_audited(&task, self.audit_entry(&task, repo), &events).await;
            drop(slot);
            let notices = self.root.coverage().notices().join("; ");
            if !notices.is_empty()
                && matches!((&task, &last), (Task::Answer(_), AskEvent::Done { .. }))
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
        &self,
        task: &Task,
        entry: AuditEntry,
        events: &mpsc::UnboundedSender<AskEvent>,
    ) -> AskEvent {
        let log = self.gate.model_audit_log();
        log.write(entry.clone()).await;
        let (mut conversation, seconds) =
            (Conversation::new(self, events), self.root.models().settings.answer_timeout_seconds);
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

    fn audit_entry(&self, task: &Task, repo: String) -> AuditEntry {
        let (action, question) = match task {
            Task::Answer(request) => ("model answer", Some(request.question.trim())),
            Task::Summarise(_) => ("model summary", None),
        };
        AuditEntry {
            action: action.to_owned(),
            target: format!("{repo:.512}"),
            outcome: "begun",
            details: json!({ "model": self.root.models().settings.chat_model, "question": question }),
            request_id: self.request_id.clone(),
            ..self.caller.audit_entry()
        }
    }
}
