//! Creates the topic if it does not exist, and checks its settings if it does.

use super::client::{Client, Context, authorize};
use super::config::KafkaConfig;
use super::native::topic_id::Description;
use super::{PAUSE, drop_in_background, errors};
use crate::LogError;
use rdkafka::admin::{
    AdminClient, AdminOptions, AlterConfig, ConfigResource, ConfigSource, NewTopic,
    ResourceSpecifier, TopicReplication,
};
use rdkafka::config::FromClientConfigAndContext;
use rdkafka::error::RDKafkaErrorCode;
use std::collections::BTreeMap;
use std::sync::Arc;
use std::time::{Duration, Instant};

/// Ensures that the topic exists and matches `config`.
pub(super) async fn ensure(config: &KafkaConfig, client: &Arc<Client>) -> Result<(), LogError> {
    let admin = admin(config)?;
    let outcome = ensure_by(&admin, config, client).await;
    drop_in_background(admin);
    outcome
}

fn admin(config: &KafkaConfig) -> Result<AdminClient<Context>, LogError> {
    let failed = |error| errors::request_error(config, &error);
    let admin = AdminClient::from_config_and_context(&config.asking(), Context::of(config));
    let admin = admin.map_err(failed)?;
    authorize(config, admin.inner()).map_err(failed)?;
    Ok(admin)
}

async fn ensure_by(
    admin: &AdminClient<Context>,
    config: &KafkaConfig,
    client: &Arc<Client>,
) -> Result<(), LogError> {
    let found = match client.describe(config).await? {
        Some(found) => found,
        None => {
            create(admin, config, client).await?;
            wait_for(config, client).await?
        }
    };
    check_size(config, &found)?;
    check_settings(admin, config).await
}

async fn create(
    admin: &AdminClient<Context>,
    config: &KafkaConfig,
    client: &Arc<Client>,
) -> Result<(), LogError> {
    let brokers = client.brokers(config).await?;
    let copies = copies(config.replication, brokers.len());
    let in_sync = match brokers.first() {
        Some(broker) if copies >= ENOUGH_COPIES => in_sync_by_default(admin, config, *broker).await,
        _ => None,
    };
    if copies >= ENOUGH_COPIES && in_sync.is_none() {
        tracing::warn!(
            "cannot read the brokers' default `min.insync.replicas`; setting it to 2 for the \
             topic, even if the default is higher"
        );
    }
    let settings = settings(config, least_in_sync(copies, in_sync));
    let replication = TopicReplication::Fixed(i32::from(copies));
    let partitions = i32::try_from(config.partitions).unwrap_or(i32::MAX);
    let mut topic = NewTopic::new(&config.topic, partitions, replication);
    for (name, value) in &settings {
        topic = topic.set(name, value);
    }
    let created = admin.create_topics([&topic], &options(config)).await;
    let created = created.map_err(|error| errors::request_error(config, &error))?;
    match created.into_iter().next() {
        // Topic creation is atomic: if several processes race, one creates it and the others use
        // it.
        None | Some(Ok(_)) | Some(Err((_, RDKafkaErrorCode::TopicAlreadyExists))) => Ok(()),
        Some(Err((topic, code))) => {
            let reason = format!("the topic `{topic}` cannot be created: {code}");
            Err(match errors::is_forbidden(code) {
                true => LogError::Forbidden(reason),
                false => LogError::Unavailable(reason),
            })
        }
    }
}

/// The replication factor needed to stay available while one broker is down, and to lose no data if
/// one disk fails.
pub(super) const ENOUGH_COPIES: u16 = 3;

/// Returns the configured replication factor. The default is three, or the broker count if lower.
fn copies(configured: Option<u16>, num_brokers: usize) -> u16 {
    let copies = configured.unwrap_or_else(|| {
        u16::try_from(num_brokers).unwrap_or(ENOUGH_COPIES).clamp(1, ENOUGH_COPIES)
    });
    // `copies::check` warns about a single replica.
    if (2..ENOUGH_COPIES).contains(&copies) && usize::from(copies) < num_brokers {
        tracing::warn!(
            copies,
            num_brokers,
            "the change stream has a low replication factor, so a broker disk failure can lose \
             changes; set `changes.replication = 0` to use three replicas"
        );
    }
    copies
}

/// Returns `min.insync.replicas` for `copies` replicas, or `None` to use the brokers' default,
/// `by_default`. A known default is only lowered for a single replica, where there is no choice.
fn least_in_sync(copies: u16, by_default: Option<u16>) -> Option<u16> {
    match copies {
        1 => Some(1),
        ENOUGH_COPIES.. if by_default.is_none_or(|least| least < 2) => Some(2),
        _ => None,
    }
}

/// Fetches the brokers' default `min.insync.replicas`. Returns `None` if it cannot be read.
async fn in_sync_by_default(
    admin: &AdminClient<Context>,
    config: &KafkaConfig,
    broker: i32,
) -> Option<u16> {
    let found =
        admin.describe_configs(&[ResourceSpecifier::Broker(broker)], &options(config)).await;
    let found = found.ok()?.into_iter().next()?.ok()?;
    setting(&found, "min.insync.replicas").parse().ok()
}

/// Returns the settings for a new topic. An existing topic may have different settings, as long as
/// [`check_settings`] accepts them.
fn settings(config: &KafkaConfig, in_sync: Option<u16>) -> Vec<(&'static str, String)> {
    let day_ms = 24 * 3600 * 1000;
    let mut settings = vec![
        ("cleanup.policy", "compact".into()),
        ("delete.retention.ms", config.tombstone_retention.as_millis().to_string()),
        ("max.message.bytes", config.max_message_bytes().to_string()),
        // The active segment is never compacted, so roll it daily, and before it gets too large to
        // clean in one pass.
        ("segment.ms", day_ms.to_string()),
        ("segment.bytes", (256_u32 << 20).to_string()),
        ("min.cleanable.dirty.ratio", "0.3".into()),
        // The brokers keep the producer's compression.
        ("compression.type", "producer".into()),
        // Timestamp records with the brokers' clock, so that lag does not depend on producer
        // clocks.
        ("message.timestamp.type", "LogAppendTime".into()),
        ("unclean.leader.election.enable", "false".into()),
    ];
    settings.extend(in_sync.map(|least| ("min.insync.replicas", least.to_string())));
    settings
}

async fn wait_for(config: &KafkaConfig, client: &Arc<Client>) -> Result<Description, LogError> {
    let deadline = Instant::now() + config.request_timeout;
    loop {
        if let Some(found) = client.describe(config).await? {
            return Ok(found);
        }
        if Instant::now() >= deadline {
            return Err(errors::absent(config));
        }
        tokio::time::sleep(PAUSE).await;
    }
}

fn check_size(config: &KafkaConfig, found: &Description) -> Result<(), LogError> {
    let wanted = config.partitions as usize;
    if found.partitions > wanted {
        // Partitions were added externally. They stay unused, because Kafka cannot remove them.
        tracing::warn!(
            topic = config.topic,
            found = found.partitions,
            wanted,
            "the topic has extra partitions, which will not be used"
        );
    }
    if found.partitions >= wanted {
        return Ok(());
    }
    Err(LogError::Misconfigured(format!(
        "the topic `{}` has {} partitions, not {}",
        config.topic, found.partitions, config.partitions
    )))
}

async fn check_settings(
    admin: &AdminClient<Context>,
    config: &KafkaConfig,
) -> Result<(), LogError> {
    let Some(found) = read_settings(admin, config).await? else {
        tracing::warn!(topic = config.topic, "the topic's settings cannot be checked");
        return Ok(());
    };
    problem(config, &found).map_or(Ok(()), |problem| Err(LogError::Misconfigured(problem)))
}

/// Fetches the topic's current tombstone retention, which an operator may have changed. Falls back
/// to the configured value if we lack permission to read the topic's settings.
pub(super) async fn tombstone_retention(config: &KafkaConfig) -> Result<Duration, LogError> {
    let found = number_now(config, "delete.retention.ms").await?;
    Ok(found.map_or(config.tombstone_retention, Duration::from_millis))
}

/// Fetches the topic's `min.insync.replicas`. Returns `None` if we lack permission to read it.
pub(super) async fn in_sync(config: &KafkaConfig) -> Result<Option<u64>, LogError> {
    number_now(config, "min.insync.replicas").await
}

/// Fetches the topic-level configuration overrides, excluding broker defaults.
pub(super) async fn overrides(config: &KafkaConfig) -> Result<BTreeMap<String, String>, LogError> {
    let admin = admin(config)?;
    let settings = read_settings(&admin, config).await;
    drop_in_background(admin);
    let hidden = || LogError::Forbidden(format!("DESCRIBE_CONFIGS on `{}`", config.topic));
    let entries = settings?.ok_or_else(hidden)?.entries.into_iter();
    let own = entries.filter(|entry| entry.source == ConfigSource::DynamicTopic);
    Ok(own.filter_map(|entry| Some((entry.name, entry.value?))).collect())
}

/// Replaces all [`overrides`], and checks that the brokers report the new ones.
pub(super) async fn set_overrides(
    config: &KafkaConfig,
    settings: &BTreeMap<String, String>,
) -> Result<(), LogError> {
    let topic = AlterConfig::new(ResourceSpecifier::Topic(&config.topic));
    let change = settings.iter().fold(topic, |change, (name, value)| change.set(name, value));
    let admin = admin(config)?;
    let altered = admin.alter_configs(&[change], &options(config)).await;
    drop_in_background(admin);
    altered.map_err(|error| errors::request_error(config, &error))?;
    // The rdkafka crate discards the error if the change is rejected, so read the settings back.
    let deadline = Instant::now() + config.request_timeout;
    while overrides(config).await? != *settings {
        if Instant::now() >= deadline {
            return Err(LogError::Forbidden(format!("ALTER_CONFIGS on `{}`", config.topic)));
        }
        tokio::time::sleep(PAUSE * 5).await;
    }
    Ok(())
}

/// Fetches the current value of a numeric topic setting.
async fn number_now(config: &KafkaConfig, name: &str) -> Result<Option<u64>, LogError> {
    let admin = admin(config)?;
    let settings = read_settings(&admin, config).await;
    drop_in_background(admin);
    Ok(settings?.and_then(|found| setting(&found, name).parse().ok()))
}

/// Fetches the topic's settings. Returns `None` if we lack permission to read them, in which case
/// producing and consuming may still work.
async fn read_settings(
    admin: &AdminClient<Context>,
    config: &KafkaConfig,
) -> Result<Option<ConfigResource>, LogError> {
    let topic = [ResourceSpecifier::Topic(&config.topic)];
    let found = admin.describe_configs(&topic, &options(config)).await;
    let found = found.map_err(|error| errors::request_error(config, &error))?;
    match found.into_iter().next() {
        // The rdkafka crate returns an empty list if we lack permission to read the settings.
        Some(Ok(found)) => Ok(Some(found).filter(|found| !found.entries.is_empty())),
        Some(Err(RDKafkaErrorCode::TopicAuthorizationFailed)) | None => Ok(None),
        Some(Err(code)) => Err(LogError::Unavailable(format!(
            "the settings of the topic `{}` cannot be read: {code}",
            config.topic
        ))),
    }
}

fn setting<'a>(found: &'a ConfigResource, name: &str) -> &'a str {
    let entry = found.entries.iter().find(|entry| entry.name == name);
    entry.and_then(|entry| entry.value.as_deref()).unwrap_or_default()
}

/// Describes the first topic setting that could cause changes to be lost, if any.
fn problem(config: &KafkaConfig, found: &ConfigResource) -> Option<String> {
    let value = |name| setting(found, name);
    let topic = &config.topic;
    let policy = value("cleanup.policy");
    if policy != "compact" {
        return Some(format!("the topic `{topic}` has cleanup.policy `{policy}`, not `compact`"));
    }
    let limit = value("max.message.bytes");
    let needed = config.max_message_bytes();
    if limit.parse::<usize>().is_ok_and(|limit| limit < needed) {
        return Some(format!(
            "the topic `{topic}` has max.message.bytes {limit}, but at least {needed} is required"
        ));
    }
    None
}

fn options(config: &KafkaConfig) -> AdminOptions {
    let timeout = Some(config.request_timeout);
    AdminOptions::new().request_timeout(timeout).operation_timeout(timeout)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn three_copies_where_there_are_brokers_for_them() {
        for (configured, num_brokers, wanted) in [
            (None, 1, 1),
            (None, 2, 2),
            (None, 3, 3),
            (None, 9, 3),
            (None, 0, 1),
            (Some(1), 5, 1),
            (Some(4), 5, 4),
        ] {
            assert_eq!(copies(configured, num_brokers), wanted, "{configured:?} of {num_brokers}");
        }
    }

    /// A new topic never requires fewer in-sync replicas than the brokers' default, as long as it
    /// has that many replicas.
    #[test]
    fn durability_is_never_lowered() {
        for (copies, by_default, wanted) in [
            (1, Some(2), Some(1)), // or nothing could be appended
            (2, Some(2), None),
            (2, None, None),
            (3, Some(1), Some(2)),
            (3, None, Some(2)),
            (3, Some(2), None),
            (5, Some(3), None),
        ] {
            assert_eq!(least_in_sync(copies, by_default), wanted, "{copies}, {by_default:?}");
        }
    }
}
