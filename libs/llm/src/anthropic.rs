//! The wire format of Anthropic's Messages API.

use crate::{
    Chat, Message, Reply,
    conversation::{count, text},
};
use serde_json::{Value, json};

pub(crate) const VERSION: &str = "2023-06-01";

pub(crate) fn body(chat: &Chat, model: &str, max_output: u64) -> Value {
    let mut messages = Vec::new();
    for message in &chat.messages {
        match message {
            Message::User(text) => messages.push(json!({ "role": "user", "content": text })),
            Message::ToolUse(text, results) => {
                // The API rejects a text block that is blank.
                let text =
                    (!text.trim().is_empty()).then(|| json!({ "type": "text", "text": text }));
                let (mut uses, mut outputs) = (Vec::from_iter(text), Vec::new());
                for (call, result) in results {
                    let (id, name, input) = (&call.id, &call.name, call.object());
                    uses.push(
                        json!({ "type": "tool_use", "id": id, "name": name, "input": input }),
                    );
                    outputs.push(
                        json!({ "type": "tool_result", "tool_use_id": id, "content": result }),
                    );
                }
                messages.push(json!({ "role": "assistant", "content": uses }));
                messages.push(json!({ "role": "user", "content": outputs }));
            }
        }
    }
    let mut body = json!({
        "model": model,
        "system": chat.system,
        "messages": messages,
        "max_tokens": max_output,
        "stream": true,
    });
    if !chat.tools.is_empty() {
        let tools = chat.tools.iter().map(|tool| json!({ "name": tool.name, "description": tool.description, "input_schema": tool.schema }));
        body["tools"] = tools.collect();
    }
    body
}

/// Adds one event of the stream to the reply.
pub(crate) fn apply(event: &Value, reply: &mut Reply) {
    let (index, block, delta) = (count(&event["index"]), &event["content_block"], &event["delta"]);
    match text(&event["type"]) {
        "message_start" => {
            let kinds = ["input_tokens", "cache_read_input_tokens", "cache_creation_input_tokens"];
            reply.input_tokens =
                kinds.iter().map(|kind| count(&event["message"]["usage"][kind])).sum();
        }
        "content_block_start" if block["type"] == "tool_use" => {
            let call = reply.calls.entry(index).or_default();
            (call.id, call.name) = (text(&block["id"]).into(), text(&block["name"]).into());
        }
        "content_block_delta" => match reply.calls.get_mut(&index) {
            Some(call) if delta["type"] == "input_json_delta" => {
                call.arguments += text(&delta["partial_json"])
            }
            _ => reply.text += text(&delta["text"]),
        },
        "message_delta" => {
            reply.output_tokens = count(&event["usage"]["output_tokens"]);
            reply.is_truncated |= !matches!(
                text(&delta["stop_reason"]),
                "" | "end_turn" | "tool_use" | "stop_sequence"
            );
        }
        "message_stop" => reply.is_finished = true,
        _ => {}
    }
}
