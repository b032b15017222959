//! The wire format of OpenAI's Chat Completions API.

use crate::{
    Chat, Message, Reply,
    conversation::{count, text},
};
use serde_json::{Value, json};

pub(crate) fn body(chat: &Chat, model: &str, max_output: u64) -> Value {
    let mut messages = vec![json!({ "role": "system", "content": chat.system })];
    for message in &chat.messages {
        match message {
            Message::User(text) => messages.push(json!({ "role": "user", "content": text })),
            Message::ToolUse(text, results) => {
                let calls = results.iter().map(|(call, _)| {
                    let function =
                        json!({ "name": call.name, "arguments": call.object().to_string() });
                    json!({ "id": call.id, "type": "function", "function": function })
                });
                let calls: Value = calls.collect();
                messages.push(json!({ "role": "assistant", "content": text, "tool_calls": calls }));
                for (call, result) in results {
                    messages.push(
                        json!({ "role": "tool", "tool_call_id": call.id, "content": result }),
                    );
                }
            }
        }
    }
    let mut body = json!({
        "model": model,
        "messages": messages,
        "max_completion_tokens": max_output,
        "stream": true,
        "stream_options": { "include_usage": true },
    });
    if !chat.tools.is_empty() {
        let functions = chat.tools.iter().map(
            |tool| json!({ "name": tool.name, "description": tool.description, "parameters": tool.schema }),
        );
        body["tools"] =
            functions.map(|function| json!({ "type": "function", "function": function })).collect();
    }
    body
}

/// Adds one event of the stream to the reply.
pub(crate) fn apply(event: &Value, reply: &mut Reply) {
    let (choice, usage) = (&event["choices"][0], &event["usage"]);
    reply.text += text(&choice["delta"]["content"]);
    reply.text += text(&choice["delta"]["refusal"]);
    for part in choice["delta"]["tool_calls"].as_array().into_iter().flatten() {
        // Some servers send whole calls without an index.
        let index = part["index"].as_u64().unwrap_or(reply.calls.len() as u64);
        let call = reply.calls.entry(index).or_default();
        if call.name.is_empty() {
            (call.id, call.name) =
                (text(&part["id"]).into(), text(&part["function"]["name"]).into());
        }
        call.arguments += text(&part["function"]["arguments"]);
    }
    let reason = text(&choice["finish_reason"]);
    reply.is_finished |= !reason.is_empty();
    reply.is_truncated |= matches!(reason, "length" | "content_filter");
    reply.input_tokens = reply.input_tokens.max(count(&usage["prompt_tokens"]));
    reply.output_tokens = reply.output_tokens.max(count(&usage["completion_tokens"]));
}
