//! A Kafka client for everything except consuming records.

use super::config::{KafkaConfig, partition_number};
use super::native;
use super::native::leader_epoch;
use super::native::topic_id::{self, Description};
use super::tokens::TokenSource;
use super::{blocking, drop_in_background, errors};
use crate::LogError;
use ax_model::ShardId;
use rdkafka::client::OAuthToken;
use rdkafka::config::{FromClientConfigAndContext, RDKafkaLogLevel};
use rdkafka::consumer::ConsumerContext;
use rdkafka::error::{KafkaError, KafkaResult, RDKafkaErrorCode};
use rdkafka::message::{DeliveryResult, Message};
use rdkafka::producer::{BaseRecord, Producer as _, ProducerContext, ThreadedProducer};
use rdkafka::{ClientConfig, ClientContext};
use std::error::Error;
use std::sync::{
    Arc, Mutex, PoisonError,
    atomic::{AtomicBool, Ordering},
};
use std::time::{Duration, Instant};
use tokio::sync::{OwnedSemaphorePermit, oneshot};

/// Minimum timeout for the second request in [`Client::ask`], even if the first was slow.
const MIN_TIMEOUT: Duration = Duration::from_secs(1);

/// Client callbacks. Forwards librdkafka's logs and errors to our log. These cover failures that
/// librdkafka retries itself. If it gives up, the caller gets the error and decides its severity.
pub(super) struct Context {
    tokens: Option<TokenSource>,
    /// True if the last [`Client::ask`] got a response and no connection has failed since.
    is_answered: AtomicBool,
}

impl ClientContext for Context {
    const ENABLE_REFRESH_OAUTH_TOKEN: bool = true;

    fn generate_oauth_token(&self, _: Option<&str>) -> Result<OAuthToken, Box<dyn Error>> {
        let tokens = self.tokens.as_ref().ok_or("`changes.token_url` is not set")?;
        Ok(tokens.current()?)
    }

    fn log(&self, level: RDKafkaLogLevel, facility: &str, line: &str) {
        match level {
            RDKafkaLogLevel::Info | RDKafkaLogLevel::Debug => tracing::debug!(facility, line),
            _ => tracing::info!(facility, line),
        }
    }

    fn error(&self, error: KafkaError, reason: &str) {
        if error.rdkafka_error_code() == Some(RDKafkaErrorCode::PartitionEOF) {
            return; // not an error: readers subscribe to this event
        }
        self.is_answered.store(false, Ordering::Relaxed);
        tracing::info!(%error, reason, "the Kafka client reported an error");
    }
}

impl Context {
    /// Creates the context for a client with this configuration.
    pub(super) fn of(config: &KafkaConfig) -> Self {
        Self { tokens: config.tokens.clone(), is_answered: AtomicBool::new(false) }
    }
}

/// Sets a client's initial OAuth token, if it needs one, so that it can connect before it is
/// polled.
pub(super) fn authorize(
    config: &KafkaConfig,
    client: &rdkafka::client::Client<Context>,
) -> KafkaResult<()> {
    match config.tokens.as_ref().map(TokenSource::current) {
        Some(Ok(token)) => native::oauth::set_token(client, token),
        // The token is being refreshed in the background, so this error is transient.
        Some(Err(_)) => Err(KafkaError::Global(RDKafkaErrorCode::Authentication)),
        None => Ok(()),
    }
}

impl ConsumerContext for Context {}

/// State of an in-flight record: the caller's channel, and a memory permit released on delivery.
pub(super) struct Waiting {
    pub done: oneshot::Sender<Result<i64, KafkaError>>,
    pub _budget: OwnedSemaphorePermit,
}

impl ProducerContext for Context {
    type DeliveryOpaque = Box<Waiting>;

    fn delivery(&self, result: &DeliveryResult<'_>, waiting: Box<Waiting>) {
        let result = match result {
            Ok(message) => Ok(message.offset()),
            Err((error, _)) => Err(error.clone()),
        };
        // Sending only fails if the caller is no longer waiting.
        let _ = waiting.done.send(result);
    }
}

/// A client for either appends or metadata requests. Both kinds wrap a producer, because the
/// library polls producers on a background thread.
pub(super) struct Client {
    producer: Option<ThreadedProducer<Context>>,
    bootstrapped_at: Mutex<Instant>,
}

impl Client {
    /// Creates a client for appends. It connects in the background.
    pub fn producing(config: &KafkaConfig) -> Result<Self, LogError> {
        Self::new(config, &config.producing())
    }

    /// Creates a client for metadata requests.
    pub fn asking(config: &KafkaConfig) -> Result<Self, LogError> {
        Self::new(config, &config.asking())
    }

    fn new(config: &KafkaConfig, properties: &ClientConfig) -> Result<Self, LogError> {
        let failed = |error| errors::request_error(config, &error);
        let producer = ThreadedProducer::from_config_and_context(properties, Context::of(config));
        let producer = producer.map_err(failed)?;
        authorize(config, producer.client()).map_err(failed)?;
        Ok(Self { producer: Some(producer), bootstrapped_at: Mutex::new(Instant::now()) })
    }

    /// Re-adds the bootstrap servers, at most once per request timeout. Call this when requests get
    /// no response, because the client may have [lost its brokers](native::bootstrap).
    pub fn bootstrap_again(&self, config: &KafkaConfig) {
        let mut last = self.bootstrapped_at.lock().unwrap_or_else(PoisonError::into_inner);
        if last.elapsed() >= config.request_timeout {
            *last = Instant::now();
            native::bootstrap::add_servers(self.producer().client(), &config.bootstrap);
        }
    }

    /// Enqueues a record after all previously enqueued records.
    pub fn send(&self, record: BaseRecord<'_, [u8], [u8], Box<Waiting>>) -> KafkaResult<()> {
        self.producer().send(record).map_err(|(error, _)| error)
    }

    /// Checks whether the producer has hit a fatal error.
    pub fn is_broken(&self) -> bool {
        self.producer().client().fatal_error().is_some()
    }

    /// Fetches the partition's first offset and the offset after its last record.
    pub async fn watermarks(
        self: &Arc<Self>,
        config: &KafkaConfig,
        partition: ShardId,
    ) -> KafkaResult<(i64, i64)> {
        let client = self.clone();
        let number = partition_number(partition);
        let (topic, timeout) = (config.topic.clone(), config.request_timeout);
        blocking(move || client.producer().client().fetch_watermarks(&topic, number, timeout)).await
    }

    /// Fetches the broker IDs.
    pub async fn brokers(self: &Arc<Self>, config: &KafkaConfig) -> Result<Vec<i32>, LogError> {
        let (client, timeout) = (self.clone(), config.request_timeout);
        let ask = move || client.producer().client().fetch_metadata(None, timeout);
        let found = blocking(ask).await.map_err(|error| errors::request_error(config, &error))?;
        Ok(found.brokers().iter().map(|broker| broker.id()).collect())
    }

    /// Fetches the lowest replica count of any partition, and the number of brokers.
    pub async fn fewest_copies(
        self: &Arc<Self>,
        config: &KafkaConfig,
    ) -> Result<(usize, usize), LogError> {
        let client = self.clone();
        let (topic, timeout) = (config.topic.clone(), config.request_timeout);
        let ask = move || client.producer().client().fetch_metadata(Some(&topic), timeout);
        let found = blocking(ask).await.map_err(|error| errors::request_error(config, &error))?;
        let partitions = found.topics().iter().flat_map(|topic| topic.partitions());
        let fewest = partitions.map(|partition| partition.replicas().len()).min();
        Ok((fewest.unwrap_or(0), found.brokers().len()))
    }

    /// Fetches the partition's current leader epoch.
    pub async fn leader_epoch(
        self: &Arc<Self>,
        config: &KafkaConfig,
        partition: ShardId,
    ) -> KafkaResult<Option<u32>> {
        let client = self.clone();
        let number = partition_number(partition);
        let (topic, timeout) = (config.topic.clone(), config.request_timeout);
        let ask = move || {
            let answer = client.ask(&topic, timeout, |client, timeout| {
                leader_epoch::current(client, (&topic, number), timeout)
            });
            if answer.as_ref().is_err_and(errors::is_passing) {
                // Refresh the metadata, or librdkafka would use the stale copy for minutes.
                client.producer().client().fetch_metadata(Some(&topic), timeout)?;
            }
            answer
        };
        blocking(ask).await.map(|(_, epoch)| epoch)
    }

    /// Fetches the topic's ID and partition count. Returns `None` if the topic does not exist.
    pub async fn describe(
        self: &Arc<Self>,
        config: &KafkaConfig,
    ) -> Result<Option<Description>, LogError> {
        let client = self.clone();
        let (topic, timeout) = (config.topic.clone(), config.request_timeout);
        let ask = move || {
            client
                .ask(&topic, timeout, |client, timeout| topic_id::describe(client, &topic, timeout))
        };
        match blocking(ask).await {
            Ok(description) => Ok(Some(description)),
            Err(error) if errors::is_absent(&error) => Ok(None),
            Err(error) => Err(errors::request_error(config, &error)),
        }
    }

    /// Sends a request through librdkafka's admin API.
    ///
    /// While an admin request waits for a broker, librdkafka retries refused connections without
    /// backoff, thousands of times a second. Ordinary requests do back off. So after a connection
    /// failure, an ordinary metadata request must succeed first.
    fn ask<T>(
        &self,
        topic: &str,
        timeout: Duration,
        question: impl FnOnce(&rdkafka::client::Client<Context>, Duration) -> KafkaResult<T>,
    ) -> KafkaResult<T> {
        let (began, client) = (Instant::now(), self.producer().client());
        if !client.context().is_answered.load(Ordering::Relaxed) {
            client.fetch_metadata(Some(topic), timeout)?;
        }
        let left = timeout.saturating_sub(began.elapsed()).max(MIN_TIMEOUT);
        let answer = question(client, left);
        let is_answered = answer.as_ref().map_or_else(errors::is_absent, |_| true);
        client.context().is_answered.store(is_answered, Ordering::Relaxed);
        answer
    }

    fn producer(&self) -> &ThreadedProducer<Context> {
        self.producer.as_ref().expect("the producer is only taken when the client is dropped")
    }
}

impl Drop for Client {
    fn drop(&mut self) {
        drop_in_background(self.producer.take());
    }
}
