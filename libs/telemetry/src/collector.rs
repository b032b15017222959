//! Determines the OTLP collector from the configuration, falling back to the standard `OTEL_`
//! variables.

use crate::{TelemetryConfig, TelemetryError};
use opentelemetry_otlp::tonic_types::transport::{Certificate, ClientTlsConfig, Identity};
use std::fs;

/// The connection settings for an OTLP collector.
#[derive(Debug, PartialEq, Eq)]
pub(crate) struct Collector {
    /// Collector URL, as in `https://collector:4317`.
    pub(crate) endpoint: String,
    /// PEM file of trusted CA certificates. If empty, the system's CAs are used.
    ca_file: String,
    /// PEM files of the client certificate and key, if the collector requires them.
    identity: Option<(String, String)>,
}

/// Reads an environment variable.
#[allow(clippy::disallowed_methods)] // standard OpenTelemetry variables; the SDK reads the rest
pub(crate) fn variable(name: &str) -> Option<String> {
    std::env::var(name).ok().map(|value| value.trim().to_owned()).filter(|value| !value.is_empty())
}

impl Collector {
    /// Returns the collector to export to, or `None` if none is configured.
    pub(crate) fn find(
        config: &TelemetryConfig,
        variable: impl Fn(&str) -> Option<String>,
    ) -> Option<Self> {
        let of_traces = |name: &str| {
            let special = variable(&format!("OTEL_EXPORTER_OTLP_TRACES_{name}"));
            special.or_else(|| variable(&format!("OTEL_EXPORTER_OTLP_{name}")))
        };
        let is_off = |name: &str, off: &str| {
            variable(name).is_some_and(|value| value.eq_ignore_ascii_case(off))
        };
        let given = |text: &String| Some(text.clone()).filter(|text| !text.is_empty());
        let endpoint = given(&config.otlp_endpoint).or_else(|| {
            let is_off =
                is_off("OTEL_SDK_DISABLED", "true") || is_off("OTEL_TRACES_EXPORTER", "none");
            of_traces("ENDPOINT").filter(|_| !is_off)
        })?;
        let ca_file = given(&config.ca_file).or_else(|| of_traces("CERTIFICATE"));
        Some(Self {
            endpoint,
            ca_file: ca_file.unwrap_or_default(),
            identity: of_traces("CLIENT_CERTIFICATE").zip(of_traces("CLIENT_KEY")),
        })
    }

    /// Returns the TLS settings, or `None` if the endpoint does not use HTTPS.
    pub(crate) fn tls(&self) -> Result<Option<ClientTlsConfig>, TelemetryError> {
        if !self.endpoint.starts_with("https://") {
            return Ok(None);
        }
        let read = |file: &String| {
            fs::read(file).map_err(|error| self.unusable(format!("{file}: {error}")))
        };
        let mut tls = match self.ca_file.is_empty() {
            true => ClientTlsConfig::new().with_native_roots(),
            false => {
                ClientTlsConfig::new().ca_certificate(Certificate::from_pem(read(&self.ca_file)?))
            }
        };
        if let Some((certificate, key)) = &self.identity {
            tls = tls.identity(Identity::from_pem(read(certificate)?, read(key)?));
        }
        Ok(Some(tls))
    }

    pub(crate) fn unusable(&self, reason: impl ToString) -> TelemetryError {
        TelemetryError::Otlp { endpoint: self.endpoint.clone(), reason: reason.to_string() }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn found(endpoint: &str, variables: &[(&str, &str)]) -> Option<Collector> {
        let config = TelemetryConfig { otlp_endpoint: endpoint.to_owned(), ..Default::default() };
        Collector::find(&config, |name| {
            let found = variables.iter().find(|(known, _)| *known == name);
            found.map(|(_, value)| (*value).to_owned())
        })
    }

    #[test]
    fn the_usual_variables_count_where_the_configuration_says_nothing() {
        let endpoint = |found: Option<Collector>| found.map(|collector| collector.endpoint);
        let all = ("OTEL_EXPORTER_OTLP_ENDPOINT", "http://all:4317");
        let traces = ("OTEL_EXPORTER_OTLP_TRACES_ENDPOINT", "http://traces:4317");
        assert_eq!(found("", &[]), None);
        assert_eq!(endpoint(found("", &[all])).as_deref(), Some("http://all:4317"));
        assert_eq!(endpoint(found("", &[all, traces])).as_deref(), Some("http://traces:4317"));
        assert_eq!(endpoint(found("http://own:4317", &[all])).as_deref(), Some("http://own:4317"));
        assert_eq!(found("", &[all, ("OTEL_SDK_DISABLED", "TRUE")]), None);
        assert_eq!(found("", &[all, ("OTEL_TRACES_EXPORTER", "none")]), None);
        let secure = found("https://own:4317", &[("OTEL_EXPORTER_OTLP_CERTIFICATE", "/ca.pem")]);
        assert_eq!(secure.unwrap().ca_file, "/ca.pem");
    }
}
