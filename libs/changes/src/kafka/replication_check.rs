//! Warns when the topic is under-replicated.

use super::client::Client;
use super::config::KafkaConfig;
use super::topic;
use crate::LogError;
use std::sync::Arc;

/// Returns the lowest replica count of any partition, and a warning if the topic could be
/// replicated more safely. Warns even if [`KafkaConfig::replication`] requests that few replicas,
/// because brokers may have been added since it was set.
pub(super) async fn check(
    config: &KafkaConfig,
    client: &Arc<Client>,
) -> Result<(usize, Option<String>), LogError> {
    let (copies, num_brokers) = client.fewest_copies(config).await?;
    Ok((copies, warning(config, copies, num_brokers).await?))
}

async fn warning(
    config: &KafkaConfig,
    copies: usize,
    num_brokers: usize,
) -> Result<Option<String>, LogError> {
    if copies >= usize::from(topic::ENOUGH_COPIES) && topic::in_sync(config).await? == Some(1) {
        return Ok(Some(format!(
            "changes are acknowledged once a single broker has them, so they can be lost if that \
             broker fails. Set `min.insync.replicas` to 2 for topic `{}` with `kafka-configs.sh` \
             (docs/guides/kafka.md)",
            config.topic
        )));
    }
    let risk = match copies {
        1 if num_brokers > 1 => "a single disk failure will lose data",
        2 if num_brokers > 2 => "while one of them is down, a single disk failure will lose data",
        _ => return Ok(None),
    };
    Ok(Some(format!(
        "changes are stored on only {copies} of {num_brokers} brokers: {risk}. Increase the \
         replication factor of topic `{}` with `kafka-reassign-partitions.sh` (docs/guides/kafka.md)",
        config.topic
    )))
}
