//! Converts the `[changes]` section to Kafka client settings.

use ax_changes::{
    LogError,
    kafka::{KafkaConfig, TokenConfig, TokenSource},
};
use ax_config::ChangesConfig;
use std::collections::BTreeMap;

/// Builds the Kafka client settings for a cluster with `shards` shards.
pub fn config(section: &ChangesConfig, shards: u32) -> Result<KafkaConfig, LogError> {
    let mut kafka = KafkaConfig::new(&section.bootstrap, &section.topic, shards);
    kafka.replication = u16::try_from(section.replication).ok().filter(|n| *n > 0);
    kafka.extra = identity(section);
    kafka.extra.extend(section.kafka.clone()); // explicit properties take precedence
    kafka.tokens = (section.sasl == "oauthbearer")
        .then(|| {
            TokenSource::new(TokenConfig {
                url: section.token_url.clone(),
                client: section.username.clone(),
                secret: section.password.clone(),
                scope: section.token_scope.clone(),
                ca_file: (!section.ca_file.is_empty()).then(|| section.ca_file.clone().into()),
            })
        })
        .transpose()?;
    Ok(kafka)
}

/// Returns the librdkafka properties for TLS and SASL.
fn identity(section: &ChangesConfig) -> BTreeMap<String, String> {
    let files = [&section.ca_file, &section.certificate_file];
    let has_tls = section.tls || files.iter().any(|file| !file.is_empty());
    let protocol = match (has_tls, section.sasl.as_str()) {
        (false, "") => return BTreeMap::new(),
        (true, "") => "ssl",
        (false, _) => "sasl_plaintext",
        (true, _) => "sasl_ssl",
    };
    // The location of the CA bundle varies by system. Without `probe`, librdkafka would check only
    // its built-in path.
    let authorities = if section.ca_file.is_empty() { "probe" } else { &section.ca_file };
    let mechanism = section.sasl.to_uppercase();
    let is_user = !mechanism.is_empty() && mechanism != "OAUTHBEARER";
    let settings = [
        ("security.protocol", protocol, true),
        ("ssl.ca.location", authorities, has_tls),
        ("ssl.certificate.location", &section.certificate_file, has_tls),
        ("ssl.key.location", &section.key_file, has_tls),
        ("sasl.mechanism", &mechanism, true),
        ("sasl.username", &section.username, is_user),
        ("sasl.password", &section.password, is_user),
    ];
    let given = settings.into_iter().filter(|(_, value, applies)| *applies && !value.is_empty());
    given.map(|(key, value, _)| (key.to_owned(), value.to_owned())).collect()
}

#[cfg(test)]
mod tests {
    use super::*;

    fn shown(section: &ChangesConfig) -> String {
        let settings = identity(section);
        settings.iter().map(|(key, value)| format!("{key}={value}")).collect::<Vec<_>>().join(" ")
    }

    #[test]
    fn settings_map_to_librdkafka_properties() {
        let plain = ChangesConfig::default();
        assert_eq!(shown(&plain), "");
        let tls = ChangesConfig { tls: true, ..plain.clone() };
        assert_eq!(shown(&tls), "security.protocol=ssl ssl.ca.location=probe");
        let scram = ChangesConfig {
            ca_file: "/ca.pem".to_owned(),
            sasl: "scram-sha-512".to_owned(),
            username: "ax".to_owned(),
            password: "pw".to_owned(),
            ..plain.clone()
        };
        assert_eq!(
            shown(&scram),
            "sasl.mechanism=SCRAM-SHA-512 sasl.password=pw sasl.username=ax security.protocol=sasl_ssl \
             ssl.ca.location=/ca.pem"
        );
        let token = ChangesConfig { sasl: "oauthbearer".to_owned(), ..scram };
        assert_eq!(
            shown(&token),
            "sasl.mechanism=OAUTHBEARER security.protocol=sasl_ssl ssl.ca.location=/ca.pem"
        );
    }
}
