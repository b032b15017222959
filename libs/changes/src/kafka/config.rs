//! Kafka topic and client settings.

use super::native::leader_epoch::PartitionPosition;
use super::tokens::TokenSource;
use crate::LogError;
use ax_model::{Offset, ShardId};
use rdkafka::ClientConfig;
use std::collections::BTreeMap;
use std::time::Duration;

/// Prefetch limit per reader, in KiB. It is small because an indexer has many readers.
const READ_AHEAD_KIB: usize = 16 << 10;
/// Allowance for Kafka's per-record overhead.
const RECORD_OVERHEAD_BYTES: usize = 64 << 10;

/// Client properties that this crate controls, and their aliases. [`KafkaConfig::extra`] must not
/// set them, because they would be ignored.
const RESERVED: &[&str] = &[
    "acks",
    "allow.auto.create.topics",
    "auto.offset.reset",
    "bootstrap.servers",
    "check.crcs",
    "delivery.timeout.ms",
    "enable.auto.commit",
    "enable.auto.offset.store",
    "enable.idempotence",
    "enable.partition.eof",
    "fetch.max.bytes",
    "fetch.message.max.bytes",
    "group.id",
    "group.instance.id",
    "isolation.level",
    "max.in.flight",
    "max.in.flight.requests.per.connection",
    "max.partition.fetch.bytes",
    "message.max.bytes",
    "message.timeout.ms",
    "metadata.broker.list",
    "receive.message.max.bytes",
    "request.required.acks",
    "transactional.id",
];

/// Returns the first of `keys` that is not allowed in [`KafkaConfig::extra`].
pub fn reserved_key<'a>(keys: impl IntoIterator<Item = &'a String>) -> Option<&'a String> {
    keys.into_iter().find(|key| RESERVED.contains(&key.as_str()))
}

/// Connection settings, and the settings used to create the topic.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct KafkaConfig {
    /// Bootstrap brokers, as a comma-separated list of `host:port`.
    pub bootstrap: String,
    /// Topic name.
    pub topic: String,
    /// Number of partitions, which is the number of shards.
    pub partitions: u32,
    /// Replication factor for a new topic. `None` means three, or the broker count if lower.
    pub replication: Option<u16>,
    /// Maximum record size, including key, value and headers.
    pub max_record_bytes: usize,
    /// Tombstone retention period for a new topic.
    pub tombstone_retention: Duration,
    /// Timeout for metadata and admin requests.
    pub request_timeout: Duration,
    /// Timeout for an append to become durable, including retries. Must exceed `request_timeout`.
    pub delivery_timeout: Duration,
    /// Maximum bytes of in-flight records. Further callers wait.
    pub queue_bytes: usize,
    /// Additional librdkafka properties, for example for TLS and SASL.
    pub extra: BTreeMap<String, String>,
    /// Source of OAuth tokens, used if `extra` selects the OAUTHBEARER mechanism.
    pub tokens: Option<TokenSource>,
}

impl KafkaConfig {
    /// Creates the default configuration: up to three replicas, records up to 4 MiB, a week of
    /// tombstone retention, a 5 s request timeout, a 30 s delivery timeout and 32 MiB in flight.
    pub fn new(bootstrap: impl Into<String>, topic: impl Into<String>, partitions: u32) -> Self {
        Self {
            bootstrap: bootstrap.into(),
            topic: topic.into(),
            partitions,
            replication: None,
            max_record_bytes: 4 << 20,
            tombstone_retention: Duration::from_secs(7 * 24 * 3600),
            request_timeout: Duration::from_secs(5),
            delivery_timeout: Duration::from_secs(30),
            queue_bytes: 32 << 20,
            extra: BTreeMap::new(),
            tokens: None,
        }
    }

    /// Validates the configuration.
    pub(super) fn check(&self) -> Result<(), LogError> {
        let problem = if self.partitions == 0 || i32::try_from(self.partitions).is_err() {
            Some("`partitions` must be at least 1 and fit in 31 bits".to_owned())
        } else if self.topic.is_empty() || self.topic.contains('\0') {
            Some("`topic` must not be empty or contain a NUL character".to_owned())
        } else if self.max_record_bytes > self.queue_bytes || self.queue_bytes > 1 << 30 {
            Some("`queue_bytes` must be between the maximum record size and 1 GiB".to_owned())
        } else if self.delivery_timeout <= self.request_timeout {
            Some("`delivery_timeout` must be longer than `request_timeout`".to_owned())
        } else {
            reserved_key(self.extra.keys())
                .map(|key| format!("`changes.kafka` must not set the reserved property `{key}`"))
        };
        problem.map_or(Ok(()), |problem| Err(LogError::Misconfigured(problem)))
    }

    /// Returns the topic's `max.message.bytes`.
    pub(super) fn max_message_bytes(&self) -> usize {
        self.max_record_bytes + RECORD_OVERHEAD_BYTES
    }

    /// Returns the properties for the metadata and admin client. Appends use a separate client,
    /// because requests on one connection queue up, and readers must not wait for slow appends.
    pub(super) fn asking(&self) -> ClientConfig {
        self.client(&[], &[])
    }

    /// Returns the properties for the producer.
    pub(super) fn producing(&self) -> ClientConfig {
        let usual = [("compression.type", "zstd"), ("linger.ms", "5")];
        let fixed = [
            ("enable.idempotence", "true".to_owned()),
            ("acks", "all".to_owned()),
            // With several requests in flight, a broker may reject one batch and accept the next,
            // if the partition is so new that it accepts any sequence number. librdkafka then
            // treats the rejected batch as delivered ("implicitly acked").
            ("max.in.flight", "1".to_owned()),
            ("message.timeout.ms", self.delivery_timeout.as_millis().to_string()),
        ];
        self.client(&usual, &fixed)
    }

    /// Returns the properties for a consumer of one partition.
    pub(super) fn reading(&self) -> ClientConfig {
        let max_bytes = self.max_message_bytes();
        let read_ahead = READ_AHEAD_KIB.to_string();
        let usual = [
            ("queued.max.messages.kbytes", read_ahead.as_str()),
            // Delay before fetching again after the queue was full. With the default of one second,
            // readers take nine times as long to catch up.
            ("fetch.queue.backoff.ms", "10"),
        ];
        let fixed = [
            // librdkafka needs a group ID to assign partitions, but no reader joins the group.
            ("group.id", "ax-readers".to_owned()),
            ("enable.auto.commit", "false".to_owned()),
            ("enable.auto.offset.store", "false".to_owned()),
            ("auto.offset.reset", "error".to_owned()),
            // The end-of-partition event confirms that a partition is readable even if it has no
            // new records.
            ("enable.partition.eof", "true".to_owned()),
            // A corrupt record must not corrupt the index. librdkafka skips this check by default.
            ("check.crcs", "true".to_owned()),
            ("isolation.level", "read_committed".to_owned()),
            ("fetch.message.max.bytes", max_bytes.to_string()),
            ("fetch.max.bytes", (2 * max_bytes).to_string()),
        ];
        self.client(&usual, &fixed)
    }

    /// Merges three layers of properties: our defaults, the operator's settings, and the fixed
    /// settings that operators cannot override ([`RESERVED`]).
    fn client(&self, usual: &[(&str, &str)], fixed: &[(&str, String)]) -> ClientConfig {
        let max_bytes = self.max_message_bytes();
        let mut client = ClientConfig::new();
        client
            .set("client.id", "ax")
            // Reconnect within a second of a broker recovering, however long the outage was.
            .set("reconnect.backoff.ms", "50")
            .set("reconnect.backoff.max.ms", "1000")
            .set("socket.keepalive.enable", "true");
        for (key, value) in usual {
            if !other_names(key).iter().any(|name| self.extra.contains_key(*name)) {
                client.set(*key, *value);
            }
        }
        for (key, value) in &self.extra {
            client.set(key, value);
        }
        client
            .set("bootstrap.servers", &self.bootstrap)
            .set("message.max.bytes", max_bytes.to_string())
            .set("receive.message.max.bytes", (4 * max_bytes + (1 << 20)).to_string())
            // Otherwise, if the topic were deleted, the client would make the broker recreate it
            // with default settings.
            .set("allow.auto.create.topics", "false");
        for (key, value) in fixed {
            client.set(*key, value);
        }
        client
    }

    /// Converts a position in a partition to the form that librdkafka uses.
    pub(super) fn place(
        &self,
        partition: ShardId,
        position: Offset,
        leader_epoch: Option<u32>,
    ) -> PartitionPosition<'_> {
        let position = i64::try_from(position.0).unwrap_or(i64::MAX);
        PartitionPosition {
            topic: &self.topic,
            partition: partition_number(partition),
            position,
            leader_epoch,
        }
    }
}

/// Returns the aliases of a property. librdkafka accepts any of them, and the last one set wins.
fn other_names(key: &str) -> &'static [&'static str] {
    match key {
        "compression.type" => &["compression.codec"],
        "linger.ms" => &["queue.buffering.max.ms"],
        _ => &[],
    }
}

/// Converts a partition ID already checked against [`KafkaConfig::partitions`] to an `i32`.
pub(super) fn partition_number(partition: ShardId) -> i32 {
    i32::try_from(partition.0)
        .expect("the partition is below the partition count, which fits in an i32")
}

#[cfg(test)]
mod tests {
    use super::*;

    fn with_extra(key: &str) -> KafkaConfig {
        let extra = [(key.to_owned(), "x".to_owned())].into();
        KafkaConfig { extra, ..KafkaConfig::new("localhost:9092", "topic", 4) }
    }

    #[test]
    fn what_correctness_rests_on_cannot_be_set() {
        assert!(with_extra("sasl.username").check().is_ok());
        for key in RESERVED {
            assert!(matches!(with_extra(key).check(), Err(LogError::Misconfigured(_))), "{key}");
        }
    }

    /// An operator's setting either takes effect or is rejected. It is never ignored.
    #[test]
    fn what_an_operator_sets_counts_or_is_refused() {
        let plain = KafkaConfig::new("localhost:9092", "topic", 4);
        for client in [plain.asking(), plain.producing(), plain.reading()] {
            for (key, _) in client.config_map() {
                let set = with_extra(key);
                let clients = [set.asking(), set.producing(), set.reading()];
                let counts = clients.iter().all(|client| client.get(key) == Some("x"));
                assert!(counts || set.check().is_err(), "{key}");
            }
        }
    }

    #[test]
    fn a_setting_counts_under_its_other_name_too() {
        let client = with_extra("compression.codec").producing();
        assert_eq!(
            (client.get("compression.codec"), client.get("compression.type")),
            (Some("x"), None)
        );
    }

    #[test]
    fn settings_that_cannot_work_are_refused() {
        let good = || KafkaConfig::new("localhost:9092", "topic", 4);
        assert!(good().check().is_ok());
        let queue_bytes = good().max_record_bytes - 1;
        for bad in [
            KafkaConfig { partitions: 0, ..good() },
            KafkaConfig { topic: String::new(), ..good() },
            KafkaConfig { delivery_timeout: good().request_timeout, ..good() },
            KafkaConfig { queue_bytes, ..good() },
        ] {
            assert!(matches!(bad.check(), Err(LogError::Misconfigured(_))), "{bad:?}");
        }
    }
}
