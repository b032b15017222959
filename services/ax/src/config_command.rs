//! `ax config` and `ax version`.

use crate::{
    client::out::{fail, line, refuse},
    config::{self, Config},
    roles::{RoleArgs, protection},
};
use ax_model::{Code, Fault};
use clap::{Args, Subcommand};
use std::{path::Path, process::ExitCode};
use toml::{Table, Value};

/// Arguments of `ax config`.
#[derive(Debug, Args)]
pub struct ConfigArgs {
    /// What to do.
    #[command(subcommand)]
    pub action: ConfigAction,
}

/// What to do with the configuration.
#[derive(Debug, Subcommand)]
pub enum ConfigAction {
    /// Check a configuration and say what is wrong with it.
    Check(RoleArgs),
    /// Print the whole configuration, defaults filled in, secrets hidden.
    Show(RoleArgs),
}

/// What stands in the place of a secret.
const HIDDEN: &str = "(hidden)";

/// Runs `ax config`.
pub fn run(args: &ConfigArgs) -> ExitCode {
    let (args, show) = match &args.action {
        ConfigAction::Check(args) => (args, false),
        ConfigAction::Show(args) => (args, true),
    };
    let config = match config::load(args.config.as_deref(), config::variables()) {
        Ok(config) => config,
        Err(fault) => return refuse(&fault),
    };
    if !show {
        return match check_more(&config) {
            Ok(()) => {
                line("the configuration is valid");
                ExitCode::SUCCESS
            }
            Err(fault) => refuse(&fault),
        };
    }
    let shown = Table::try_from(config).map(without_secrets);
    match shown.and_then(|table| toml::to_string(&table)) {
        Ok(text) => {
            line(text.trim_end());
            ExitCode::SUCCESS
        }
        Err(error) => fail(error),
    }
}

fn check_more(config: &Config) -> Result<(), Fault> {
    check_filter(config)?;
    check_certificates(config)?;
    check_ranking(&config.query.ranking_file)
}

/// Checks the filter of the log. Only here, since a process that runs must not stay down for a misspelt level.
fn check_filter(config: &Config) -> Result<(), Fault> {
    config.telemetry.check_filter().map_err(|error| {
        Fault::new(Code::ConfigBadValue, format!("telemetry: {error}"))
            .in_field("telemetry.log_filter")
    })
}

/// Checks the certificates as a query node would, if they are on this machine.
fn check_certificates(config: &Config) -> Result<(), Fault> {
    let files = [&config.query.certificate_file, &config.cluster.certificate_file];
    match files.iter().any(|file| Path::new(file).exists()) {
        true => protection::certificates(config).map(drop),
        false => Ok(()),
    }
}

/// Checks the ranking's parameters as a query node would, if their file is on this machine.
fn check_ranking(file: &str) -> Result<(), Fault> {
    match Path::new(file) {
        path if file.is_empty() || !path.exists() => Ok(()),
        path => ax_query_node::ranking::check(path),
    }
}

/// The table with the value of every key that reads like a secret's hidden, and without the user names
/// and passwords of URLs elsewhere. Settings of the Kafka library pass through here, and nobody has a
/// list of those to come: rather one hidden too many.
fn without_secrets(table: Table) -> Table {
    let shown = |(key, value): (String, Value)| {
        let value = if is_secret(&key) && !value.is_table() { hidden(value) } else { shown(value) };
        (key, value)
    };
    table.into_iter().map(shown).collect()
}

fn hidden(value: Value) -> Value {
    match value {
        Value::String(text) if text.is_empty() => Value::String(text),
        _ => Value::String(HIDDEN.to_owned()),
    }
}

fn shown(value: Value) -> Value {
    match value {
        Value::Table(table) => Value::Table(without_secrets(table)),
        Value::Array(items) => Value::Array(items.into_iter().map(shown).collect()),
        Value::String(text) => Value::String(ax_model::without_secrets(&text)),
        other => other,
    }
}

/// True for what holds a secret itself; where a file with one lies is none.
fn is_secret(key: &str) -> bool {
    const MARKS: [&str; 9] = [
        "password",
        "passphrase",
        "secret",
        "token",
        "key",
        "pem",
        "credential",
        "jaas",
        "oauthbearer.config",
    ];
    let key = key.to_ascii_lowercase();
    let is_place =
        ["_file", ".location", "url", "scope", "kms_key"].iter().any(|end| key.ends_with(end));
    !is_place && MARKS.iter().any(|mark| key.contains(mark))
}

/// Prints the version.
pub fn version() -> ExitCode {
    line(concat!("ax ", env!("CARGO_PKG_VERSION")));
    ExitCode::SUCCESS
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn no_secret_is_shown() {
        let mut config = Config::default();
        let secret = || "sekret".to_owned();
        config.store.access_key = secret();
        config.store.secret_key = secret();
        config.ingest.webhook_secret = secret();
        config.coordination.endpoints = vec!["http://root:sekret@10.0.0.1:2379".to_owned()];
        for key in [
            "sasl.password",
            "ssl.key.pem",
            "ssl.key.password",
            "ssl.keystore.password",
            "ssl.certificate.pem",
            "sasl.oauthbearer.client.secret",
            "sasl.oauthbearer.config",
            "SASL.Password",
            "some.api.token",
        ] {
            config.changes.kafka.insert(key.to_owned(), secret());
        }
        let shown = without_secrets(Table::try_from(config).unwrap()).to_string();
        assert!(!shown.contains("sekret"), "{shown}");
        assert!(shown.contains("http://10.0.0.1:2379"), "{shown}");
    }

    #[test]
    fn what_is_no_secret_is_shown() {
        let mut config = Config::default();
        config.ingest.credentials_file = "/etc/ax/credentials".to_owned();
        config.changes.kafka.insert("ssl.key.location".to_owned(), "/etc/ax/key".to_owned());
        config.changes.kafka.insert("security.protocol".to_owned(), "ssl".to_owned());
        let table = Table::try_from(config).unwrap();
        assert_eq!(without_secrets(table.clone()), table, "an empty secret is nothing to hide");
    }
}
