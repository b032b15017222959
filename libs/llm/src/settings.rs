//! The `[models]` section of the configuration.

use ax_model::{Code, CodedError};
use ax_query::Matcher;
use serde::{Deserialize, Serialize};

/// The endpoints of models. By default there are none, and no code leaves the cluster.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
#[serde(default, deny_unknown_fields)]
pub struct ModelSettings {
    /// The base URL of an OpenAI-compatible embeddings API.
    pub embeddings_url: String,
    /// The name of the embedding model.
    pub embeddings_model: String,
    /// The API key for embeddings.
    pub embeddings_key: String,
    /// A file that contains the API key for embeddings.
    pub embeddings_key_file: String,
    /// How long a search waits for embeddings.
    pub embeddings_timeout_ms: u64,
    /// The base URL of a chat API.
    pub chat_url: String,
    /// The protocol of the chat API.
    pub chat_api: ChatApi,
    /// The name of the chat model.
    pub chat_model: String,
    /// The API key for chat.
    pub chat_key: String,
    /// A file that contains the API key for chat.
    pub chat_key_file: String,
    /// The maximum number of input and output tokens in all requests for one answer.
    pub answer_budget: u64,
    /// The time limit for one answer.
    pub answer_timeout_seconds: u64,
    /// The maximum number of answers, and of embedding requests, that a node runs at once.
    pub max_concurrent: u32,
    /// Globs for the repositories whose content is never sent to a model.
    pub exclude: Vec<String>,
}

/// The protocol of a chat endpoint.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "lowercase")]
pub enum ChatApi {
    /// Chat Completions.
    OpenAi,
    /// Messages.
    Anthropic,
}

impl Default for ModelSettings {
    fn default() -> Self {
        Self {
            embeddings_url: String::new(),
            embeddings_model: String::new(),
            embeddings_key: String::new(),
            embeddings_key_file: String::new(),
            embeddings_timeout_ms: 2_000,
            chat_url: String::new(),
            chat_api: ChatApi::OpenAi,
            chat_model: String::new(),
            chat_key: String::new(),
            chat_key_file: String::new(),
            answer_budget: 100_000,
            answer_timeout_seconds: 120,
            max_concurrent: 8,
            exclude: Vec::new(),
        }
    }
}

impl ModelSettings {
    /// Checks the values, without contacting an endpoint.
    pub fn validate(&self) -> Result<(), CodedError> {
        let require = |is_valid: bool, key: &str, rule: &str| {
            let fault =
                CodedError::new(Code::ConfigBadValue, format!("`models.{key}` must {rule}"));
            if is_valid { Ok(()) } else { Err(fault.in_field(format!("models.{key}"))) }
        };
        for (kind, url, model) in [
            ("embeddings", &self.embeddings_url, &self.embeddings_model),
            ("chat", &self.chat_url, &self.chat_model),
        ] {
            let is_http =
                reqwest::Url::parse(url).is_ok_and(|url| matches!(url.scheme(), "http" | "https"));
            require(
                url.is_empty() || is_http,
                &format!("{kind}_url"),
                "be a URL such as https://llm.example.com/v1",
            )?;
            require(
                url.is_empty() || !model.is_empty(),
                &format!("{kind}_model"),
                "be set if the URL is set",
            )?;
        }
        for (key, value, min, max) in [
            ("embeddings_timeout_ms", self.embeddings_timeout_ms, 1, 60_000),
            ("answer_budget", self.answer_budget, 2_000, 10_000_000),
            ("answer_timeout_seconds", self.answer_timeout_seconds, 1, 3_600),
            ("max_concurrent", self.max_concurrent.into(), 1, 1_000),
        ] {
            require(
                (min..=max).contains(&value),
                key,
                &format!("be from {min} to {max}, but is {value}"),
            )?;
        }
        require(
            self.exclude.is_empty() || Matcher::any_glob(&self.exclude).is_some(),
            "exclude",
            "contain only valid globs",
        )
    }
}
