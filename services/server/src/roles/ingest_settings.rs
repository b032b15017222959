//! Converts the configuration to the settings of the ingest service.

use ax_config::Config;
use ax_ingest::{Access, IngestConfig, WebhookSecrets};
use std::{path::PathBuf, time::Duration};

/// Builds the ingest settings from the configuration.
pub fn settings(config: &Config) -> IngestConfig {
    let section = &config.ingest;
    let secrets = match section.webhook_secret.as_str() {
        "" => Vec::new(),
        secret => vec![secret.to_owned()],
    };
    IngestConfig {
        data_dir: super::backends::ingest_folder(config),
        exclude: vec![absolute(&config.cluster.data)],
        max_file_bytes: section.max_file_bytes,
        default_spread: section.spread,
        allows_history: section.history,
        max_branches: section.max_branches as usize,
        // Anyone with push access could expose a private repository by adding it as a submodule.
        submodules: section.submodules
            && (config.access.submodules || !config.access_settings().is_required()),
        submodule_hosts: section.submodule_hosts.clone(),
        local_poll: Duration::from_millis(section.poll_local_ms),
        remote_poll: match section.poll_remote_seconds {
            0 => IngestConfig::default().remote_poll,
            seconds => Duration::from_secs(seconds),
        },
        is_remote_poll_fixed: section.poll_remote_seconds > 0,
        max_concurrent: section.concurrency as usize,
        fetch_timeout: Duration::from_secs(section.fetch_seconds),
        access: Access {
            ssh_command: section.ssh_command.clone(),
            ca_file: optional_path(&section.ca_file),
            credentials_file: optional_path(&section.credentials_file),
            idle_timeout: Duration::from_secs(section.silence_seconds),
            connection: None,
        },
        webhooks: WebhookSecrets(secrets),
        ..IngestConfig::default()
    }
}

/// Converts `text` to a path, or returns `None` if it is empty.
pub(crate) fn optional_path(text: &str) -> Option<PathBuf> {
    Some(PathBuf::from(text)).filter(|_| !text.is_empty())
}

fn absolute(path: &std::path::Path) -> PathBuf {
    std::path::absolute(path).unwrap_or_else(|_| path.to_owned())
}
