//! The configuration files of a cluster.

use super::{BUCKET, Settings};
use ax_changes::kafka::KafkaConfig;
use ax_harness::{Etcd, S3};

/// The configuration that all roles share. Environment variables supply the settings of each
/// process.
pub(super) fn roles(settings: &Settings, etcd: &Etcd, kafka: &KafkaConfig, s3: &S3) -> String {
    format!(
        r#"
[cluster]
shards = {shards}
lease_ttl_ms = {lease_ttl_ms}

[changes]
backend = "kafka"
bootstrap = "{bootstrap}"
topic = "{topic}"

[coordination]
backend = "etcd"
endpoints = ["{etcd}"]

[store]
url = "s3://{BUCKET}"
endpoint = "{s3}"
region = "{region}"
access_key = "{access_key}"
secret_key = "{secret_key}"
keep_seconds = {keep_seconds}

[ingest]
poll_local_ms = 100
concurrency = 4

[query]
# Under load, the default of 10 s could make a result partial.
timeout_ms = 60000

[coordinator]
collect_seconds = 2

[telemetry]
log_format = "text"
log_filter = "info,ax_indexer=debug,ax_ingest=debug"
"#,
        shards = settings.shards,
        lease_ttl_ms = settings.lease_ttl.as_millis(),
        keep_seconds = settings.keep.as_secs(),
        bootstrap = kafka.bootstrap,
        topic = kafka.topic,
        etcd = etcd.endpoint(),
        s3 = s3.endpoint(),
        region = s3.region(),
        access_key = s3.access_key(),
        secret_key = s3.secret_key(),
    )
}
