//! Classifies librdkafka errors and converts them to `LogError`.

use super::KafkaConfig;
use crate::LogError;
use rdkafka::error::{KafkaError, RDKafkaErrorCode as Code};

/// Converts the error from a request about the topic.
pub(super) fn request_error(config: &KafkaConfig, error: &KafkaError) -> LogError {
    if is_absent(error) {
        return absent(config);
    }
    match error {
        KafkaError::ClientConfig(..) | KafkaError::ClientCreation(_) => {
            LogError::Misconfigured(error.to_string())
        }
        error if error.rdkafka_error_code().is_some_and(is_forbidden) => {
            LogError::Forbidden(error.to_string())
        }
        error => LogError::Unavailable(error.to_string()),
    }
}

/// Checks whether the code means that the principal lacks a permission.
pub(super) fn is_forbidden(code: Code) -> bool {
    matches!(code, Code::TopicAuthorizationFailed | Code::ClusterAuthorizationFailed)
}

/// Converts the error from appending a record of `num_bytes` that passed our own size check.
pub(super) fn append_error(config: &KafkaConfig, error: &KafkaError, num_bytes: usize) -> LogError {
    match error.rdkafka_error_code() {
        Some(Code::MessageSizeTooLarge | Code::InvalidMessageSize) => {
            LogError::TooLarge { num_bytes, max_bytes: config.max_record_bytes }
        }
        _ => request_error(config, error),
    }
}

/// Builds the error for a missing topic. It is retryable, because the topic may be created later.
pub(super) fn absent(config: &KafkaConfig) -> LogError {
    LogError::Unavailable(format!("the topic `{}` does not exist", config.topic))
}

/// Checks whether the error means that the topic, topic ID or partition is unknown.
pub(super) fn is_absent(error: &KafkaError) -> bool {
    matches!(
        error.rdkafka_error_code(),
        Some(
            Code::UnknownTopic
                | Code::UnknownTopicOrPartition
                | Code::UnknownPartition
                | Code::UnknownTopicId
        )
    )
}

/// Checks whether a partition is temporarily without a leader, for example after topic creation or
/// a broker restart. Such requests should be retried shortly.
pub(super) fn is_passing(error: &KafkaError) -> bool {
    matches!(
        error.rdkafka_error_code(),
        Some(
            Code::NotLeaderForPartition
                | Code::LeaderNotAvailable
                | Code::OffsetNotAvailable
                | Code::FencedLeaderEpoch
                | Code::UnknownLeaderEpoch
                | Code::UnknownTopicOrPartition
        )
    )
}

/// Checks whether the error means that the requested offset does not exist.
pub(super) fn is_out_of_range(error: &KafkaError) -> bool {
    matches!(
        error.rdkafka_error_code(),
        Some(Code::AutoOffsetReset | Code::OffsetOutOfRange | Code::LogTruncation)
    )
}

/// Checks whether the error is about the consumer group. librdkafka looks up the group coordinator
/// even though no reader joins the group.
pub(super) fn is_of_group(error: &KafkaError) -> bool {
    error.rdkafka_error_code() == Some(Code::GroupAuthorizationFailed)
}

/// Checks whether the partition itself is unreadable, for example because of a missing permission
/// or a corrupt record. This covers all errors except connection and leadership errors. librdkafka
/// reports these once and then retries silently, and would skip a corrupt record.
pub(super) fn is_lasting(error: &KafkaError) -> bool {
    let is_of_connections = matches!(
        error.rdkafka_error_code(),
        None | Some(
            Code::AllBrokersDown
                | Code::Authentication
                | Code::BrokerTransportFailure
                | Code::NetworkException
                | Code::OperationTimedOut
                | Code::RequestTimedOut
                | Code::Resolve
                | Code::SSL
        )
    );
    !is_of_connections && !is_passing(error)
}

/// Checks whether the error is fatal, so that the client must be replaced.
pub(super) fn is_fatal(error: &KafkaError) -> bool {
    matches!(error, KafkaError::MessageConsumptionFatal(_))
        || error.rdkafka_error_code() == Some(Code::Fatal)
}
