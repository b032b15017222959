//! A connection to the cluster, for everything but reading.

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

/// Least time for the second question of [`Client::ask`], even if the first one took almost all of it.
const MIN_TIMEOUT: Duration = Duration::from_secs(1);

/// Passes the library's log lines and errors on to our log. They are about failures that it retries by itself. Those
/// that it gives up are returned to the caller, who decides how bad they are.
pub(super) struct Context {
    tokens: Option<TokenSource>,
    /// The brokers answered the last question of [`Client::ask`], and no connection has failed since.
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
            return; // readers ask to be told of it
        }
        self.is_answered.store(false, Ordering::Relaxed);
        tracing::info!(%error, reason, "the Kafka client reports a problem");
    }
}

impl Context {
    /// For a client of this configuration.
    pub(super) fn of(config: &KafkaConfig) -> Self {
        Self { tokens: config.tokens.clone(), is_answered: AtomicBool::new(false) }
    }
}

/// Gives a client its first token, if it needs one, so that it does not wait until it is polled.
pub(super) fn authorize(
    config: &KafkaConfig,
    client: &rdkafka::client::Client<Context>,
) -> KafkaResult<()> {
    match config.tokens.as_ref().map(TokenSource::current) {
        Some(Ok(token)) => native::oauth::set_token(client, token),
        // It is fetched again meanwhile, so this passes.
        Some(Err(_)) => Err(KafkaError::Global(RDKafkaErrorCode::Authentication)),
        None => Ok(()),
    }
}

impl ConsumerContext for Context {}

/// What belongs to a record on its way: the caller's channel, and its share of the budget, released on delivery.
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
        // It fails when the caller has gone away.
        let _ = waiting.done.send(result);
    }
}

/// A connection for appends, or for questions. Both use a producer, since the library serves producers by a thread of
/// their own.
pub(super) struct Client {
    producer: Option<ThreadedProducer<Context>>,
    bootstrapped_at: Mutex<Instant>,
}

impl Client {
    /// One to append with; it connects in the background.
    pub fn producing(config: &KafkaConfig) -> Result<Self, LogError> {
        Self::new(config, &config.producing())
    }

    /// One to ask with.
    pub fn asking(config: &KafkaConfig) -> Result<Self, LogError> {
        Self::new(config, &config.asking())
    }

    fn new(config: &KafkaConfig, properties: &ClientConfig) -> Result<Self, LogError> {
        let failed = |error| errors::of_request(config, &error);
        let producer = ThreadedProducer::from_config_and_context(properties, Context::of(config));
        let producer = producer.map_err(failed)?;
        authorize(config, producer.client()).map_err(failed)?;
        Ok(Self { producer: Some(producer), bootstrapped_at: Mutex::new(Instant::now()) })
    }

    /// For a client that gets no answers, and may have [lost its brokers](native::bootstrap).
    pub fn bootstrap_again(&self, config: &KafkaConfig) {
        let mut last = self.bootstrapped_at.lock().unwrap_or_else(PoisonError::into_inner);
        if last.elapsed() >= config.request_timeout {
            *last = Instant::now();
            native::bootstrap::add_servers(self.producer().client(), &config.bootstrap);
        }
    }

    /// Puts a record into the queue, after those put there before.
    pub fn send(&self, record: BaseRecord<'_, [u8], [u8], Box<Waiting>>) -> KafkaResult<()> {
        self.producer().send(record).map_err(|(error, _)| error)
    }

    /// True when the library says that this producer is of no more use.
    pub fn is_broken(&self) -> bool {
        self.producer().client().fatal_error().is_some()
    }

    /// First position and the one after the last.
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

    /// Numbers of the brokers.
    pub async fn brokers(self: &Arc<Self>, config: &KafkaConfig) -> Result<Vec<i32>, LogError> {
        let (client, timeout) = (self.clone(), config.request_timeout);
        let ask = move || client.producer().client().fetch_metadata(None, timeout);
        let found = blocking(ask).await.map_err(|error| errors::of_request(config, &error))?;
        Ok(found.brokers().iter().map(|broker| broker.id()).collect())
    }

    /// Copies of the partition that has the fewest, and the number of brokers.
    pub async fn fewest_copies(
        self: &Arc<Self>,
        config: &KafkaConfig,
    ) -> Result<(usize, usize), LogError> {
        let client = self.clone();
        let (topic, timeout) = (config.topic.clone(), config.request_timeout);
        let ask = move || client.producer().client().fetch_metadata(Some(&topic), timeout);
        let found = blocking(ask).await.map_err(|error| errors::of_request(config, &error))?;
        let partitions = found.topics().iter().flat_map(|topic| topic.partitions());
        let fewest = partitions.map(|partition| partition.replicas().len()).min();
        Ok((fewest.unwrap_or(0), found.brokers().len()))
    }

    /// Epoch of a partition's leader now.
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
                // The library asked with outdated metadata, and would do so for minutes.
                client.producer().client().fetch_metadata(Some(&topic), timeout)?;
            }
            answer
        };
        blocking(ask).await.map(|(_, epoch)| epoch)
    }

    /// Id and size of the topic; `None` when there is no such topic.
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
            Err(error) => Err(errors::of_request(config, &error)),
        }
    }

    /// Asks a question that the library treats as an administrator's.
    ///
    /// While such a question waits for a broker, the library connects again as soon as a connection is refused,
    /// thousands of times a second. For ordinary questions it waits between two attempts. So once the brokers are away,
    /// an ordinary question must be answered first.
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
        self.producer.as_ref().expect("it is taken only when the client is dropped")
    }
}

impl Drop for Client {
    fn drop(&mut self) {
        drop_in_background(self.producer.take());
    }
}
