//! Fetches the topic ID, which identifies the stream. Concurrent callers share one request.

use super::client::Client;
use super::config::KafkaConfig;
use super::errors;
use crate::LogError;
use std::sync::Arc;
use std::time::Instant;
use tokio::sync::Mutex;

/// The topic ID lookup shared by all readers. One response serves every caller that was waiting
/// when the request was sent. Errors are shared too, so that readers do not each wait in turn for
/// an unreachable broker.
pub(super) struct Identity {
    config: KafkaConfig,
    client: Arc<Client>,
    last: Mutex<Option<CachedAnswer>>,
}

struct CachedAnswer {
    asked_at: Instant,
    answer: Result<String, LogError>,
}

impl Identity {
    /// Creates a lookup that sends its requests through `client`.
    pub fn new(config: KafkaConfig, client: Arc<Client>) -> Self {
        Self { config, client, last: Mutex::new(None) }
    }

    /// Returns the topic ID from a request sent no earlier than `earliest`.
    pub async fn as_of(&self, earliest: Instant) -> Result<String, LogError> {
        let mut last = self.last.lock().await;
        if let Some(seen) = last.as_ref().filter(|seen| seen.asked_at >= earliest) {
            return seen.answer.clone();
        }
        let asked_at = Instant::now();
        let answer = self.ask().await;
        *last = Some(CachedAnswer { asked_at, answer: answer.clone() });
        answer
    }

    async fn ask(&self) -> Result<String, LogError> {
        let found = self.client.describe(&self.config).await;
        let found = found.inspect_err(|_| self.client.bootstrap_again(&self.config))?;
        let found = found.ok_or_else(|| errors::absent(&self.config))?;
        found.id.ok_or_else(|| {
            LogError::Misconfigured(
                "the brokers do not support topic IDs; Kafka 2.8 or later is required".into(),
            )
        })
    }
}
