//! One streamed turn of a conversation, in either protocol.

use crate::{
    Chat, ChatApi, Models, Reply, anthropic,
    http::{Counted, MAX_RESPONSE_BYTES, failed, send, with_bearer},
    openai,
};
use ax_common::sse::SseParser;
use ax_model::CodedError;
use serde_json::Value;
use tokio::sync::mpsc::UnboundedSender;

const RETRIES: u32 = 2;
/// A low estimate for code, so that a budget is rarely exceeded.
const BYTES_PER_TOKEN: usize = 3;
/// A high estimate, to stop an endpoint that ignores the limit on output.
const MAX_BYTES_PER_TOKEN: u64 = 8;

impl Chat {
    /// Estimates the number of input tokens.
    pub fn num_tokens(&self) -> u64 {
        (openai::body(self, "", 0).to_string().len() / BYTES_PER_TOKEN) as u64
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
            serde_json::from_str::<Value>(data).ok().filter(|event| event["error"].is_null())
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
