//! The parts of a conversation, which both protocols share.

use serde_json::{Value, json};
use std::collections::BTreeMap;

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

impl ToolCall {
    /// Returns the arguments as an object, which is empty if they are invalid.
    pub fn object(&self) -> Value {
        serde_json::from_str(&self.arguments).ok().filter(Value::is_object).unwrap_or(json!({}))
    }
}

pub(crate) fn text(value: &Value) -> &str {
    value.as_str().unwrap_or_default()
}

/// Reads a count. The bound keeps sums of counts from overflowing.
pub(crate) fn count(value: &Value) -> u64 {
    value.as_u64().unwrap_or_default().min(u32::MAX.into())
}
