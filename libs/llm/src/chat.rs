//! One streamed turn of a conversation, in either protocol.

use crate::{
    ChatApi, Models, anthropic,
    http::{Counted, MAX_RESPONSE_BYTES, failed, send, with_bearer},
    openai,
};
use ax_common::sse::SseParser;
use ax_model::CodedError;
use serde_json::{Value, json};
use std::collections::BTreeMap;
use tokio::sync::mpsc::UnboundedSender;

const RETRIES: u32 = 2;
/// A low estimate for code, so that a budget is rarely exceeded.
const BYTES_PER_TOKEN: usize = 3;
/// A high estimate, to stop an endpoint that ignores the limit on output.
const MAX_BYTES_PER_TOKEN: u64 = 8;

/// The conversation so far.
#[derive(Debug, Default)]
pub struct Chat {
    /// The system prompt.
    pub system: String,
    /// The messages, oldest first.
    pub messages: Vec<Message>,
    /// The tools that the model may call.
    pub tools: Vec<ToolSpec>,
}

/// A message in a conversation.
#[derive(Debug)]
pub enum Message {
    /// The user's text.
    User(String),
    /// The model's text, and its tool calls with their results.
    ToolUse(String, Vec<(ToolCall, String)>),
}

/// The description of a tool.
#[derive(Debug, Clone)]
pub struct ToolSpec {
    /// Its name.
    pub name: String,
    /// Its purpose.
    pub description: String,
    /// The JSON Schema of its arguments.
    pub schema: Value,
}

/// A model's request to call a tool.
#[derive(Debug, Clone, Default)]
pub struct ToolCall {
    /// The ID that the result must refer to.
    pub id: String,
    /// The tool's name.
    pub name: String,
    /// The arguments, which should be JSON.
    pub arguments: String,
}

/// A model's turn.
#[derive(Debug, Default)]
pub struct Reply {
    /// All of its text.
    pub text: String,
    /// Its tool calls, by their position in the reply.
    pub calls: BTreeMap<u64, ToolCall>,
    /// The number of input tokens, estimated if the endpoint does not report it.
    pub input_tokens: u64,
    /// The number of output tokens, estimated in the same way.
    pub output_tokens: u64,
    /// Whether it ended at the limit on output.
    pub is_truncated: bool,
    pub(crate) is_finished: bool,
}

impl Chat {
    /// Estimates the number of input tokens.
    pub fn num_tokens(&self) -> u64 {
        (openai::body(self, "", 0).to_string().len() / BYTES_PER_TOKEN) as u64
    }
}

impl ToolCall {
    /// Returns the arguments as an object, which is empty if they are invalid.
    pub fn object(&self) -> Value {
        serde_json::from_str(&self.arguments).ok().filter(Value::is_object).unwrap_or(json!({}))
    }
}

impl Reply {
    fn num_bytes(&self) -> usize {
        self.text.len() + self.calls.values().map(|call| 1 + call.arguments.len()).sum::<usize>()
    }
}

impl Models {
    /// Requests the next turn, and sends its text to `pieces` as it arrives. It has no time limit.
    pub async fn chat(
        &self,
        chat: &Chat,
        max_output: u64,
        pieces: UnboundedSender<String>,
    ) -> Result<Reply, CodedError> {
        let mut reply =
            Counted::start("chat").finish(self.read_reply(chat, max_output, pieces).await)?;
        if reply.input_tokens == 0 {
            reply.input_tokens = chat.num_tokens();
        }
        if reply.output_tokens == 0 {
            reply.output_tokens = (reply.num_bytes() / BYTES_PER_TOKEN) as u64;
        }
        metrics::counter!("ax_query_model_tokens_total")
            .increment(reply.input_tokens + reply.output_tokens);
        Ok(reply)
    }

    async fn read_reply(
        &self,
        chat: &Chat,
        max_output: u64,
        pieces: UnboundedSender<String>,
    ) -> Result<Reply, CodedError> {
        let mut response = send(self.chat_request(chat, max_output).await?, RETRIES).await?;
        let (mut reply, mut parser, mut num_bytes) = (Reply::default(), SseParser::default(), 0);
        while num_bytes < MAX_RESPONSE_BYTES
            && let Ok(Some(chunk)) = response.chunk().await
        {
            num_bytes += chunk.len();
            for event in parser
                .push(&chunk)
                .iter()
                .filter(|event| !matches!(event.data.trim(), "[DONE]" | ""))
            {
                let known = reply.text.len();
                self.apply(&event.data, &mut reply)?;
                pieces.send(reply.text[known..].to_owned()).ok(); // the caller may not need them
                if reply.num_bytes() as u64 > max_output * MAX_BYTES_PER_TOKEN {
                    return Ok(Reply { is_truncated: true, ..reply });
                }
            }
        }
        if reply.is_finished {
            Ok(reply)
        } else {
            Err(failed("ended its response before the answer was complete"))
        }
    }

    async fn chat_request(
        &self,
        chat: &Chat,
        max_output: u64,
    ) -> Result<reqwest::RequestBuilder, CodedError> {
        let crate::ModelSettings { chat_url: url, chat_key: key, chat_model: model, .. } =
            &self.settings;
        Ok(match self.settings.chat_api {
            ChatApi::OpenAi => with_bearer(self.post(url, "chat/completions").await?, key)
                .json(&openai::body(chat, model, max_output)),
            ChatApi::Anthropic => self
                .post(url, "messages")
                .await?
                .header("x-api-key", key)
                .header("anthropic-version", anthropic::VERSION)
                .json(&anthropic::body(chat, model, max_output)),
        })
    }

    fn apply(&self, data: &str, reply: &mut Reply) -> Result<(), CodedError> {
        let Some(event) =
            serde_json::from_str::<Value>(data).ok().filter(|it| it["error"].is_null())
        else {
            tracing::warn!(event = format!("{data:.500}"), "a model's response failed");
            return Err(failed("failed in the middle of its response"));
        };
        match self.settings.chat_api {
            ChatApi::OpenAi => openai::apply(&event, reply),
            ChatApi::Anthropic => anthropic::apply(&event, reply),
        }
        Ok(())
    }
}

pub(crate) fn text(value: &Value) -> &str {
    value.as_str().unwrap_or_default()
}

/// Reads a count. The bound keeps sums of counts from overflowing.
pub(crate) fn count(value: &Value) -> u64 {
    value.as_u64().unwrap_or_default().min(u32::MAX.into())
}
