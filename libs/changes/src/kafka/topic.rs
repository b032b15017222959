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

/// Makes sure that the topic is there and is what `config` says.
pub(super) async fn ensure(config: &KafkaConfig, client: &Arc<Client>) -> Result<(), LogError> {
    let admin = admin(config)?;
    let outcome = ensure_by(&admin, config, client).await;
    drop_in_background(admin);
    outcome
}

fn admin(config: &KafkaConfig) -> Result<AdminClient<Context>, LogError> {
    let failed = |error| errors::of_request(config, &error);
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
            "the brokers do not tell their default for `min.insync.replicas`: the topic gets 2, also where it is more"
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
    let created = created.map_err(|error| errors::of_request(config, &error))?;
    match created.into_iter().next() {
        // Creation is atomic in the cluster: of several processes one creates, the others find it.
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

/// With so many copies, the stream goes on while one broker is away, and loses nothing with the disk of one.
pub(super) const ENOUGH_COPIES: u16 = 3;

/// How many copies of each partition to ask for: as configured; otherwise enough, or as many as there are brokers.
fn copies(configured: Option<u16>, num_brokers: usize) -> u16 {
    let copies = configured.unwrap_or_else(|| {
        u16::try_from(num_brokers).unwrap_or(ENOUGH_COPIES).clamp(1, ENOUGH_COPIES)
    });
    // `copies::check` warns of a single one.
    if (2..ENOUGH_COPIES).contains(&copies) && usize::from(copies) < num_brokers {
        tracing::warn!(
            copies,
            num_brokers,
            "the change stream gets few copies: a broker that loses its disk takes changes with it; \
             `changes.replication = 0` takes three"
        );
    }
    copies
}

/// `min.insync.replicas` for so many copies. `by_default` is what the brokers would take, and `None` leaves it to them.
/// It is only lowered for a single copy, where there is no choice.
fn least_in_sync(copies: u16, by_default: Option<u16>) -> Option<u16> {
    match copies {
        1 => Some(1),
        ENOUGH_COPIES.. if by_default.is_none_or(|least| least < 2) => Some(2),
        _ => None,
    }
}

/// The brokers' default for `min.insync.replicas`; `None` when they do not let us read it.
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

/// The settings that the topic is created with. A topic that somebody else created may have others, unless
/// [`check_settings`] refuses them.
fn settings(config: &KafkaConfig, in_sync: Option<u16>) -> Vec<(&'static str, String)> {
    let day_ms = 24 * 3600 * 1000;
    let mut settings = vec![
        ("cleanup.policy", "compact".into()),
        ("delete.retention.ms", config.tombstone_retention.as_millis().to_string()),
        ("max.message.bytes", config.max_message_bytes().to_string()),
        // The active segment is never compacted. So a new one begins each day, and before it is too large to be cleaned
        // in one go.
        ("segment.ms", day_ms.to_string()),
        ("segment.bytes", (256_u32 << 20).to_string()),
        ("min.cleanable.dirty.ratio", "0.3".into()),
        // The brokers keep the producer's compression.
        ("compression.type", "producer".into()),
        // The time of a record is by the brokers' clock, so that the lag does not depend on the producers' clocks.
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
        // Somebody added partitions. Nobody appends to them, and a topic cannot lose any.
        tracing::warn!(
            topic = config.topic,
            found = found.partitions,
            wanted,
            "partitions left alone"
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

/// How long the topic keeps tombstones now, since an operator may have changed that. When the cluster hides its
/// settings from us, the value that we would create it with.
pub(super) async fn tombstone_retention(config: &KafkaConfig) -> Result<Duration, LogError> {
    let found = number_now(config, "delete.retention.ms").await?;
    Ok(found.map_or(config.tombstone_retention, Duration::from_millis))
}

/// How many brokers must have an append before it is acknowledged; `None` when the cluster hides it from us.
pub(super) async fn in_sync(config: &KafkaConfig) -> Result<Option<u64>, LogError> {
    number_now(config, "min.insync.replicas").await
}

/// The settings that are set on the topic itself, without the brokers' defaults.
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
    altered.map_err(|error| errors::of_request(config, &error))?;
    // The library's wrapper drops the error of a refused change.
    let deadline = Instant::now() + config.request_timeout;
    while overrides(config).await? != *settings {
        if Instant::now() >= deadline {
            return Err(LogError::Forbidden(format!("ALTER_CONFIGS on `{}`", config.topic)));
        }
        tokio::time::sleep(PAUSE * 5).await;
    }
    Ok(())
}

/// One of the topic's settings.
async fn number_now(config: &KafkaConfig, name: &str) -> Result<Option<u64>, LogError> {
    let admin = admin(config)?;
    let settings = read_settings(&admin, config).await;
    drop_in_background(admin);
    Ok(settings?.and_then(|found| setting(&found, name).parse().ok()))
}

/// The topic's settings; `None` when the cluster hides them from us, which does not mean that it refuses our work.
async fn read_settings(
    admin: &AdminClient<Context>,
    config: &KafkaConfig,
) -> Result<Option<ConfigResource>, LogError> {
    let topic = [ResourceSpecifier::Topic(&config.topic)];
    let found = admin.describe_configs(&topic, &options(config)).await;
    let found = found.map_err(|error| errors::of_request(config, &error))?;
    match found.into_iter().next() {
        // The library's wrapper returns an empty list for settings that we may not read.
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

/// The setting of the topic by which changes would be lost, if there is one.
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
        return Some(format!("the topic `{topic}` has max.message.bytes {limit}, below {needed}"));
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

    /// What broke: a stream with the brokers' own replication was created with one copy in sync, even against a
    /// default of two.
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
