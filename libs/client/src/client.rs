//! The HTTP client, which turns failed requests into actionable errors.

use crate::{ApiError, Refusal, logins};
use ax_api::Method;
use ax_model::Code;
use ax_outgoing::{Retry, proxy_note, reason};
use reqwest::header::{self, HeaderMap, HeaderValue};
use serde_json::Value;
use std::time::Duration;

/// Maximum URL length that common servers and libraries accept, including ours.
const MAX_URL_BYTES: usize = 65_534;

/// Default read timeout. A query can run for 300 s, but its stream sends a keep-alive every 15 s.
/// Other requests take at most 10 s.
const MAX_SILENCE: Duration = Duration::from_secs(20);

/// An HTTP API client for one server.
pub struct Client {
    base: String,
    http: reqwest::Client,
    timeout: Duration,
}

impl Client {
    /// Creates a client for the server at `base`. It authenticates with `AX_TOKEN` if that is set,
    /// and otherwise with the key saved by `ax login`.
    pub fn new(base: &str) -> Result<Self, ApiError> {
        Self::with_timeout(base, MAX_SILENCE)
    }

    /// Creates a client with a custom read timeout.
    pub fn with_timeout(base: &str, timeout: Duration) -> Result<Self, ApiError> {
        Self::with_headers(base, timeout, credentials(base))
    }

    /// Creates a client that authenticates with `key`, ignoring `AX_TOKEN` and saved keys.
    pub fn with_key(base: &str, key: &str) -> Result<Self, ApiError> {
        Self::with_headers(base, MAX_SILENCE, bearer(key))
    }

    fn with_headers(base: &str, timeout: Duration, headers: HeaderMap) -> Result<Self, ApiError> {
        let base = base.trim_end_matches('/').to_owned();
        // Reading the system's certificates takes longer than a search of a local server.
        let is_local = reqwest::Url::parse(&base)
            .is_ok_and(|url| url.scheme() == "http" && ax_outgoing::is_loopback(&url));
        let http = ax_outgoing::client(|builder| {
            let builder = if is_local { builder.tls_certs_only([]) } else { builder };
            builder
                .redirect(Default::default())
                .connect_timeout(Duration::from_secs(3))
                .read_timeout(timeout)
                .default_headers(headers.clone())
        });
        let http = http.map_err(|error| ApiError::Unusable(reason(&error)))?;
        Ok(Self { base, http, timeout })
    }

    pub(crate) fn start(
        &self,
        method: Method,
        path: &str,
        query: &[(&str, String)],
    ) -> Result<reqwest::RequestBuilder, ApiError> {
        let url = self.url(path, query)?;
        Ok(match method {
            Method::Get => self.http.get(url),
            Method::Post => self.http.post(url),
            Method::Delete => self.http.delete(url),
        })
    }

    /// Builds a request URL. Rejects an overlong URL here, to give a clear error.
    fn url(&self, path: &str, query: &[(&str, String)]) -> Result<String, ApiError> {
        let pairs: Vec<_> =
            query.iter().map(|(name, value)| format!("{name}={}", encode(value))).collect();
        let mark = if pairs.is_empty() { "" } else { "?" };
        let url = format!("{}{path}{mark}{}", self.base, pairs.join("&"));
        if url.len() > MAX_URL_BYTES {
            return Err(too_large(format!(
                "the request URL is {} bytes long; the limit is {MAX_URL_BYTES}",
                url.len()
            )));
        }
        Ok(url)
    }

    pub(crate) async fn json(&self, request: reqwest::RequestBuilder) -> Result<Value, ApiError> {
        let body = self
            .send(request)
            .await?
            .bytes()
            .await
            .map_err(|error| self.connection_error(&error))?;
        if body.is_empty() {
            return Ok(Value::Null);
        }
        serde_json::from_slice(&body).map_err(|error| ApiError::Unreadable(error.to_string()))
    }

    pub(crate) async fn send(
        &self,
        request: reqwest::RequestBuilder,
    ) -> Result<reqwest::Response, ApiError> {
        let retry = Retry { max_wait: self.timeout / 4, ..Retry::RATE_LIMITS };
        let response = retry.send(request).await.map_err(|error| self.connection_error(&error))?;
        if response.status().is_success() {
            return Ok(response);
        }
        let (status, proxy) = (response.status(), proxy_note(response.url()));
        let body = response.bytes().await.unwrap_or_default();
        Err(match serde_json::from_slice::<Refusal>(&body) {
            Ok(refusal) => ApiError::Refused(Box::new(refusal)),
            // The HTTP listener rejects these requests itself, without a JSON body.
            Err(_) if [413, 414, 431].contains(&status.as_u16()) => {
                too_large(format!("the server returned {status}"))
            }
            Err(_) => ApiError::Refused(Box::new(Refusal {
                code: Code::Internal.to_string(),
                message: format!("the server returned {status}{proxy}"),
                span: None,
                hint: String::new(),
            })),
        })
    }

    /// Converts a connection failure or read timeout into an `ApiError`.
    pub fn connection_error(&self, error: &reqwest::Error) -> ApiError {
        if error.is_timeout() && !error.is_connect() {
            return ApiError::ReadTimeout {
                server: ax_model::without_secrets(&self.base),
                timeout: self.timeout,
            };
        }
        ApiError::Unreachable {
            server: ax_model::without_secrets(&self.base),
            reason: reason(error),
        }
    }
}

/// Returns the authorisation header for a server, from `AX_TOKEN` or the key saved by `ax login`.
pub fn credentials(server: &str) -> HeaderMap {
    let token = logins::token().and_then(|token| token.into_string().ok());
    token.or_else(|| logins::saved_key(server)).map(|token| bearer(&token)).unwrap_or_default()
}

fn bearer(token: &str) -> HeaderMap {
    let value = HeaderValue::try_from(format!("Bearer {}", token.trim())).ok();
    let value = value.map(|mut value| {
        value.set_sensitive(true);
        (header::AUTHORIZATION, value)
    });
    value.into_iter().collect()
}

fn too_large(message: String) -> ApiError {
    ApiError::Refused(Box::new(Refusal {
        code: Code::TooLarge.to_string(),
        message,
        span: None,
        hint: "shorten the query, or split it into several queries".to_owned(),
    }))
}

/// Replaces the parameters in the path of an endpoint with their values.
pub(crate) fn fill_path(template: &str, values: &[&str]) -> String {
    let mut values = values.iter();
    let segments = template.split('/').map(|segment| {
        let value = if segment.starts_with('{') { values.next() } else { None };
        value.map_or_else(|| segment.to_owned(), |value| encode(value))
    });
    segments.collect::<Vec<_>>().join("/")
}

fn encode(text: &str) -> String {
    percent_encoding::utf8_percent_encode(text, percent_encoding::NON_ALPHANUMERIC).to_string()
}

#[cfg(test)]
mod tests {
    use super::*;
    use ax_api::endpoints::{GET_STATUS, SEARCH_STREAM};

    #[test]
    fn path_parameters_are_encoded_as_single_segments() {
        let path = fill_path("/connections/{connection}/tasks/{task}", &["a/b?c", "{x}"]);
        assert_eq!(path, "/connections/a%2Fb%3Fc/tasks/%7Bx%7D");
    }

    #[test]
    fn overlong_url_is_reported_as_too_large() {
        let api = Client::new("http://127.0.0.1:7080").unwrap();
        let url = |num_bytes: usize| api.url("/api/v1/search", &[("q", "x".repeat(num_bytes))]);
        assert!(url(60_000).is_ok());
        let error = url(10 << 20).unwrap_err().to_string();
        assert!(error.starts_with("AX-A006: ") && error.contains("shorten"), "{error}");
    }

    /// Simulates a suspended process: the kernel accepts the connection, but no response arrives.
    #[tokio::test]
    async fn unresponsive_server_times_out() {
        let silent = tokio::net::TcpListener::bind("127.0.0.1:0").await.unwrap();
        let base = format!("http://{}", silent.local_addr().unwrap());
        let api = Client::with_timeout(&base, Duration::from_millis(50)).unwrap();
        let error = api.call(GET_STATUS, []).send().await.unwrap_err();
        assert!(matches!(error, ApiError::ReadTimeout { .. }), "{error}");
        let error = api.call(SEARCH_STREAM, []).stream().await.unwrap_err();
        assert!(error.to_string().contains("has not responded"), "{error}");
    }
}
