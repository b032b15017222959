//! Validates the ranges and combinations of settings that their types cannot enforce.

use crate::{
    Config, address,
    value_checks::{bad, check_allowed, within},
};
use ax_model::CodedError;
use ax_store::{Backend, StoreError};

/// Validates the configuration. The error names the invalid key.
pub fn validate(config: &Config) -> Result<(), CodedError> {
    within("cluster.shards", config.cluster.shards.into(), 1, 4096)?;
    within("cluster.lease_ttl_ms", config.cluster.lease_ttl_ms, 500, 600_000)?;
    within("query.replicas", config.query.replicas.into(), 1, 16)?;
    within("query.timeout_ms", config.query.timeout_ms, 1, 600_000)?;
    within("query.max_requests", config.query.max_requests.into(), 1, 65_536)?;
    within("query.max_queued", config.query.max_queued.into(), 0, 1 << 20)?;
    within("query.reader_timeout_ms", config.query.reader_timeout_ms, 100, 3_600_000)?;
    within("query.answer_bytes", config.query.answer_bytes, 16 << 20, 1 << 40)?;
    within("query.keep_alive_seconds", config.query.keep_alive_seconds, 1, 86_400)?;
    within("query.drain_ms", config.query.drain_ms, 0, 3_600_000)?;
    if config.query.cache_bytes != 0 {
        within("query.cache_bytes", config.query.cache_bytes, 64 << 20, u64::MAX)?;
    }
    within("query.result_cache_bytes", config.query.result_cache_bytes, 0, 1 << 40)?;
    within("query.result_cache_seconds", config.query.result_cache_seconds, 1, 86_400)?;
    within("query.poll_ms", config.query.poll_ms, 50, 3_600_000)?;
    within("query.ingest_grace_seconds", config.query.ingest_grace_seconds, 0, 86_400)?;
    within("query.scrub_seconds", config.query.scrub_seconds, 0, 30 * 86_400)?;
    within("query_log.max_bytes", config.query_log.max_bytes, 64 << 10, 1 << 40)?;
    within("query_log.keep", config.query_log.keep.into(), 0, 1000)?;
    let scrub = config.query.scrub_bytes_per_second;
    within("query.scrub_bytes_per_second", scrub, 1 << 20, 16 << 30)?;
    let interval = config.standby.interval_seconds;
    within("standby.interval_seconds", interval, 1, 20)?;
    // A copy can be two intervals old when everything works.
    within("standby.max_age_seconds", config.standby.max_age_seconds, 4 * interval, 7 * 86_400)?;
    // Below a minute, clock skew relative to the store could cancel out the grace period.
    within("store.orphan_grace_seconds", config.store.orphan_grace_seconds, 60, 30 * 86_400)?;
    within("store.compression_level", config.store.compression_level.into(), 1, 19)?;
    within("store.keep_seconds", config.store.keep_seconds, 0, 30 * 86_400)?;
    within("store.retention_seconds", config.store.retention_seconds, 0, 90 * 86_400)?;
    if config.coordination.history_seconds > 0 {
        within(
            "coordination.history_seconds",
            config.coordination.history_seconds,
            60,
            30 * 86_400,
        )?;
    }
    within("store.connect_ms", config.store.connect_ms, 10, 60_000)?;
    within("store.request_seconds", config.store.request_seconds, 1, 600)?;
    // Retries reuse the original signature, which some services accept for only five minutes.
    within("store.retry_seconds", config.store.retry_seconds, 1, 300)?;
    let least = config.store.request_seconds;
    within("store.completion_seconds", config.store.completion_seconds, least, 6 * 3600)?;
    within("coordinator.collect_seconds", config.coordinator.collect_seconds, 1, 86_400)?;
    // An import that takes longer than two of these intervals has to start again.
    let every = config.coordinator.collect_blobs_seconds;
    within("coordinator.collect_blobs_seconds", every, 86_400, 365 * 86_400)?;
    crate::connections::validate(config)?;
    crate::plugins::validate(&config.plugins)?;
    within("ingest.max_file_bytes", config.ingest.max_file_bytes, 1024, 256 << 20)?;
    within("ingest.max_branches", config.ingest.max_branches.into(), 1, 1024)?;
    within("ingest.spread", config.ingest.spread.into(), 1, 4096)?;
    within("ingest.concurrency", config.ingest.concurrency.into(), 1, 64)?;
    within("ingest.poll_local_ms", config.ingest.poll_local_ms, 50, 3_600_000)?;
    within("ingest.poll_remote_seconds", config.ingest.poll_remote_seconds, 0, 86_400)?;
    within("ingest.silence_seconds", config.ingest.silence_seconds, 1, 3600)?;
    within("ingest.fetch_seconds", config.ingest.fetch_seconds, 1, 7 * 86_400)?;
    within(
        "indexer.max_segment_text_bytes",
        config.indexer.max_segment_text_bytes,
        1 << 20,
        1 << 30,
    )?;
    within("indexer.check_store_seconds", config.indexer.check_store_seconds, 0, 86_400)?;
    within("indexer.symbols_within_ms", config.indexer.symbols_within_ms, 0, 3_600_000)?;
    for (key, address) in listeners(config) {
        address::normalize(key, address)?;
    }
    if !config.ingest.history_listen.is_empty() {
        address::normalize("ingest.history_listen", &config.ingest.history_listen)?;
    }
    if !config.query.metrics_listen.is_empty() {
        address::normalize("query.metrics_listen", &config.query.metrics_listen)?;
    }
    backends(config)
}

fn listeners(config: &Config) -> [(&'static str, &str); 5] {
    [
        ("ingest.listen", &config.ingest.listen),
        ("indexer.listen", &config.indexer.listen),
        ("coordinator.listen", &config.coordinator.listen),
        ("query.listen", &config.query.listen),
        ("query.grpc_listen", &config.query.grpc_listen),
    ]
}

fn backends(config: &Config) -> Result<(), CodedError> {
    store_url(&config.store.url)?;
    check_allowed("store.compression", &config.store.compression, &["zstd", "none"])?;
    check_allowed("changes.backend", &config.changes.backend, &["embedded", "kafka"])?;
    check_allowed(
        "coordination.backend",
        &config.coordination.backend,
        &["embedded", "etcd", "quorum"],
    )?;
    config.coordination.check_quorum()?;
    if config.changes.backend == "kafka" && config.changes.bootstrap.is_empty() {
        return Err(bad("changes.bootstrap", "Kafka requires at least one broker".to_owned()));
    }
    identity(config)?;
    access(config)?;
    config.monitors.validate()?;
    config.models.validate()?;
    if let Some(key) = ax_changes::kafka::reserved_key(config.changes.kafka.keys()) {
        return Err(bad("changes.kafka", format!("`{key}` is reserved and cannot be overridden")));
    }
    if config.coordination.backend == "etcd" && config.coordination.endpoints.is_empty() {
        return Err(bad(
            "coordination.endpoints",
            "etcd requires at least one endpoint".to_owned(),
        ));
    }
    Ok(())
}

fn access(config: &Config) -> Result<(), CodedError> {
    let (access, settings) = (&config.access, config.access_settings());
    within("access.session_seconds", access.session_seconds.into(), 60, 90 * 86_400)?;
    within("access.owner_days", access.owner_days.into(), 1, 366)?;
    within("access.max_age_seconds", access.max_age_seconds.into(), 2, 7 * 86_400)?;
    within("access.host_idle_seconds", access.host_idle_seconds.into(), 1, 31_536_000)?;
    within("access.host_sync_seconds", access.host_sync_seconds.into(), 1, 43_200)?;
    // The upper limit is half the retention time of permission changes reported by webhooks.
    let least = 2 * u64::from(access.host_sync_seconds);
    within("access.host_max_age_seconds", access.host_max_age_seconds.into(), least, 86_400)?;
    // Every user receives data encrypted with this token, and could brute-force a short one
    // offline.
    if settings.is_required() && config.cluster.admin_token.trim().len() < 20 {
        let fault = bad(
            "cluster.admin_token",
            "the token is too short; sign-in requires at least 20 random characters".to_owned(),
        );
        return Err(fault.hint("see docs/guides/tls.md#changes for how to generate a token"));
    }
    settings.check()
}

/// Validates credentials and certificates, including settings that must be set together.
fn identity(config: &Config) -> Result<(), CodedError> {
    let (cluster, changes, query) = (&config.cluster, &config.changes, &config.query);
    let coordination = &config.coordination;
    ax_access::Keys::new(&config.keys)?;
    if !config.keys.is_empty() && cluster.admin_token.is_empty() {
        return Err(bad(
            "keys",
            "API keys require `cluster.admin_token`; without it, anyone can make changes"
                .to_owned(),
        ));
    }
    if !cluster.admin_token.is_empty() && cluster.admin_token.trim().is_empty() {
        return Err(bad("cluster.admin_token", "the token contains only whitespace".to_owned()));
    }
    for (section, certificate, key) in [
        ("cluster", &cluster.certificate_file, &cluster.key_file),
        ("changes", &changes.certificate_file, &changes.key_file),
        ("coordination", &coordination.certificate_file, &coordination.key_file),
        ("query", &query.certificate_file, &query.key_file),
    ] {
        needs(section, ("certificate_file", certificate), ("key_file", key))?;
        needs(section, ("key_file", key), ("certificate_file", certificate))?;
    }
    needs(
        "cluster",
        ("ca_file", &cluster.ca_file),
        ("certificate_file", &cluster.certificate_file),
    )?;
    needs(
        "cluster",
        ("certificate_file", &cluster.certificate_file),
        ("ca_file", &cluster.ca_file),
    )?;
    let has_mtls_url = query.history_urls.iter().any(|url| url.starts_with("mtls:"));
    if (has_mtls_url || !config.ingest.history_listen.is_empty())
        && cluster.certificate_file.is_empty()
    {
        let reason = "must be set for `ingest.history_listen` or an `mtls://` history URL";
        return Err(bad("cluster.certificate_file", reason.to_owned()));
    }
    let known = ["", "plain", "scram-sha-256", "scram-sha-512", "oauthbearer"];
    check_allowed("changes.sasl", &changes.sasl, &known)?;
    needs("changes", ("sasl", &changes.sasl), ("username", &changes.username))?;
    if changes.sasl == "oauthbearer" {
        needs("changes", ("sasl", &changes.sasl), ("token_url", &changes.token_url))?;
    }
    Ok(())
}

/// Fails if `key` is set but `other`, which it depends on, is empty.
fn needs(
    section: &str,
    (key, value): (&str, &str),
    (other, given): (&str, &str),
) -> Result<(), CodedError> {
    match value.is_empty() || !given.is_empty() {
        true => Ok(()),
        false => Err(bad(
            &format!("{section}.{other}"),
            format!("must be set when `{section}.{key}` is set"),
        )),
    }
}

/// Rejects a URL that no store backend supports. An empty URL means a local directory.
fn store_url(url: &str) -> Result<(), CodedError> {
    if url.is_empty() {
        return Ok(());
    }
    match url.parse::<Backend>() {
        Ok(_) => Ok(()),
        Err(StoreError::Config { message, .. }) => Err(bad("store.url", message)),
        Err(error) => Err(bad("store.url", error.to_string())),
    }
}
