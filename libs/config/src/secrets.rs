//! Identifies and redacts secret settings.

use crate::Config;
use toml::{Table, Value};

/// Placeholder for a redacted secret.
const HIDDEN: &str = "(hidden)";

/// Returns the values of all keys whose names suggest a secret.
pub fn all(config: &Config) -> Vec<String> {
    let mut tables = Vec::from_iter(Table::try_from(config));
    let mut secrets = Vec::new();
    while let Some(table) = tables.pop() {
        for entry in table {
            match entry {
                (_, Value::Table(inner)) => tables.push(inner),
                (key, Value::String(text)) if is_secret(&key) => secrets.push(text),
                _ => {}
            }
        }
    }
    secrets
}

/// Redacts the values of keys whose names suggest a secret, and strips credentials from URLs in all
/// other values. This errs on the side of redacting, because the table can contain arbitrary
/// librdkafka properties, including ones added in the future.
pub fn without_secrets(table: Table) -> Table {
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

/// Checks whether `key` holds a secret. The path of a secret file is not itself a secret.
pub(super) fn is_secret(key: &str) -> bool {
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

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn secrets_are_redacted() {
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
    fn other_settings_are_not_redacted() {
        let mut config = Config::default();
        config.ingest.credentials_file = "/etc/ax/credentials".to_owned();
        config.changes.kafka.insert("ssl.key.location".to_owned(), "/etc/ax/key".to_owned());
        config.changes.kafka.insert("security.protocol".to_owned(), "ssl".to_owned());
        let table = Table::try_from(config).unwrap();
        assert_eq!(without_secrets(table.clone()), table, "empty secrets should not be redacted");
    }
}
