//! Requests to the API, with errors that a person can act on.

use super::{logins, out::visible};
use crate::config;
use ax_model::{Code, Fault};
use reqwest::header::{self, HeaderMap, HeaderValue};
use serde_json::Value;
use std::time::Duration;

/// Longest address that servers and libraries take, ours among them.
const MAX_URL_BYTES: usize = 65_534;

/// Why a request failed, ready to be shown.
#[derive(Debug, thiserror::Error)]
pub enum ApiError {
    /// No connection, or it broke.
    #[error(
        "cannot reach {server}: {reason}\nIs the server running? Start one with `ax serve --repo .`, or name another with --server."
    )]
    Unreachable {
        /// The server asked.
        server: String,
        /// What went wrong.
        reason: String,
    },
    /// The server took the connection and did not answer: its process is stopped, or has no processor time.
    #[error(
        "{server} has not answered for {} s\nIs its process stopped, or its machine overloaded?",
        timeout.as_secs()
    )]
    Silent {
        /// The server asked.
        server: String,
        /// How long nothing came.
        timeout: Duration,
    },
    /// What the command waits for will not happen.
    #[error("{0}")]
    GivenUp(String),
    /// The server refused, with a typed fault.
    #[error("{0}")]
    Refused(Box<Refusal>),
    /// No request can be made.
    #[error("no request can be made: {0}")]
    Unusable(String),
    /// The answer is not what this version expects.
    #[error("the server's answer cannot be read: {0}")]
    Unreadable(String),
}

impl ApiError {
    /// Whether the server refused with this code.
    pub fn is(&self, code: Code) -> bool {
        matches!(self, Self::Refused(refusal) if refusal.code == code.as_str())
    }
}

impl From<Fault> for ApiError {
    fn from(Fault { code, message, span, hint, .. }: Fault) -> Self {
        Self::Refused(Box::new(Refusal { code: code.to_string(), message, span, hint }))
    }
}

/// A fault as the API gives it.
#[derive(Debug, serde::Deserialize)]
pub struct Refusal {
    /// Stable code.
    pub code: String,
    /// What is wrong.
    pub message: String,
    /// Byte span in the field.
    #[serde(default)]
    pub span: Option<(usize, usize)>,
    /// What to do.
    #[serde(default)]
    pub hint: String,
}

impl std::fmt::Display for Refusal {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        write!(f, "{}: {}", self.code, visible(&self.message))?;
        if !self.hint.is_empty() {
            write!(f, "\n{}", visible(&self.hint))?;
        }
        Ok(())
    }
}

/// Longest silence of a server. A query may take 300 s, but the stream that the client reads has a sign of
/// life every 15 s. Other requests take 10 s at most.
const MAX_SILENCE: Duration = Duration::from_secs(20);

/// How often a request waits for the rate limit.
const MAX_WAITS: usize = 3;

/// A client of one server.
pub struct Api {
    base: String,
    http: reqwest::Client,
    timeout: Duration,
}

impl Api {
    /// A client of the server at `base`.
    pub fn new(base: &str) -> Result<Self, ApiError> {
        Self::with_timeout(base, MAX_SILENCE)
    }

    /// A client that gives up after another silence than usual.
    pub fn with_timeout(base: &str, timeout: Duration) -> Result<Self, ApiError> {
        Self::with_headers(base, timeout, credentials(base))
    }

    /// A client that shows this key, and no other.
    pub fn with_key(base: &str, key: &str) -> Result<Self, ApiError> {
        Self::with_headers(base, MAX_SILENCE, bearer(key))
    }

    fn with_headers(base: &str, timeout: Duration, headers: HeaderMap) -> Result<Self, ApiError> {
        let base = base.trim_end_matches('/').to_owned();
        let client = || {
            reqwest::Client::builder()
                .connect_timeout(Duration::from_secs(3))
                .read_timeout(timeout)
                .default_headers(headers.clone())
        };
        // Where a system has no authorities to trust, as in some images, plain HTTP still works.
        let http = client().build().or_else(|error| match base.starts_with("http://") {
            true => client().tls_certs_only([]).build(),
            false => Err(error),
        });
        let http = http.map_err(|error| ApiError::Unusable(innermost(&error)))?;
        Ok(Self { base, http, timeout })
    }

    /// `GET` with query parameters, as JSON.
    pub async fn get(&self, path: &str, query: &[(&str, String)]) -> Result<Value, ApiError> {
        self.json(self.http.get(self.url(path, query)?)).await
    }

    /// A search in one generation, whether that is served or not.
    pub async fn search_in(
        &self,
        generation: u32,
        query: &[(&str, String)],
    ) -> Result<Value, ApiError> {
        let request = self.http.get(self.url("/api/v1/search", query)?);
        self.json(request.header(ax_query_node::GENERATION_HEADER, generation)).await
    }

    /// `POST` of a JSON body, as JSON.
    pub async fn post(&self, path: &str, body: &Value) -> Result<Value, ApiError> {
        self.json(self.http.post(self.url(path, &[])?).json(body)).await
    }

    /// A message to `/mcp`, which wants to be told that both forms of answers are taken.
    pub async fn mcp(&self, message: &Value) -> Result<Value, ApiError> {
        let request = self.http.post(self.url("/mcp", &[])?).json(message);
        self.json(request.header(header::ACCEPT, "application/json, text/event-stream")).await
    }

    /// `DELETE`, as JSON.
    pub async fn delete(&self, path: &str) -> Result<Value, ApiError> {
        self.json(self.http.delete(self.url(path, &[])?)).await
    }

    /// `GET` of a stream.
    pub async fn stream(
        &self,
        path: &str,
        query: &[(&str, String)],
    ) -> Result<reqwest::Response, ApiError> {
        self.send(self.http.get(self.url(path, query)?)).await
    }

    /// The address of a request. One that is too long for any server is refused here, with an error that says so.
    fn url(&self, path: &str, query: &[(&str, String)]) -> Result<String, ApiError> {
        let encode = |text: &str| {
            percent_encoding::utf8_percent_encode(text, percent_encoding::NON_ALPHANUMERIC)
                .to_string()
        };
        let pairs: Vec<_> =
            query.iter().map(|(name, value)| format!("{name}={}", encode(value))).collect();
        let mark = if pairs.is_empty() { "" } else { "?" };
        let url = format!("{}{path}{mark}{}", self.base, pairs.join("&"));
        if url.len() > MAX_URL_BYTES {
            return Err(too_large(format!(
                "the request's address has {} bytes; the most is {MAX_URL_BYTES}",
                url.len()
            )));
        }
        Ok(url)
    }

    async fn json(&self, request: reqwest::RequestBuilder) -> Result<Value, ApiError> {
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

    async fn send(&self, request: reqwest::RequestBuilder) -> Result<reqwest::Response, ApiError> {
        let response =
            self.send_within_rate(request).await.map_err(|error| self.connection_error(&error))?;
        if response.status().is_success() {
            return Ok(response);
        }
        let status = response.status();
        let body = response.bytes().await.unwrap_or_default();
        Err(match serde_json::from_slice::<Refusal>(&body) {
            Ok(refusal) => ApiError::Refused(Box::new(refusal)),
            // The listener itself refuses these, without a body.
            Err(_) if [413, 414, 431].contains(&status.as_u16()) => {
                too_large(format!("the server answered {status}"))
            }
            Err(_) => ApiError::Refused(Box::new(Refusal {
                code: Code::Internal.to_string(),
                message: format!("the server answered {status}"),
                span: None,
                hint: String::new(),
            })),
        })
    }

    /// Waits when the server's rate limit asks for it: a request that was refused so has done nothing.
    async fn send_within_rate(
        &self,
        request: reqwest::RequestBuilder,
    ) -> reqwest::Result<reqwest::Response> {
        for copy in (0..MAX_WAITS).map_while(|_| request.try_clone()) {
            let response = copy.send().await?;
            let seconds = response
                .headers()
                .get(header::RETRY_AFTER)
                .and_then(|it| it.to_str().ok()?.parse().ok());
            match seconds.map(Duration::from_secs) {
                Some(wait) if response.status() == 429 && wait < self.timeout / 4 => {
                    tokio::time::sleep(wait).await
                }
                _ => return Ok(response),
            }
        }
        request.send().await
    }

    /// The error of a connection that broke, or on which nothing came.
    pub fn connection_error(&self, error: &reqwest::Error) -> ApiError {
        if error.is_timeout() && !error.is_connect() {
            return ApiError::Silent {
                server: ax_model::without_secrets(&self.base),
                timeout: self.timeout,
            };
        }
        ApiError::Unreachable {
            server: ax_model::without_secrets(&self.base),
            reason: innermost(error),
        }
    }
}

/// The innermost error says what happened; the outer ones repeat the URL.
fn innermost(error: &dyn std::error::Error) -> String {
    let mut reason = error;
    while let Some(cause) = reason.source() {
        reason = cause;
    }
    reason.to_string()
}

/// What each request to a server has: `AX_TOKEN`, or else the key of `ax login`.
pub fn credentials(server: &str) -> HeaderMap {
    let token = config::token().and_then(|token| token.into_string().ok());
    token.or_else(|| logins::key_of(server)).map(|token| bearer(&token)).unwrap_or_default()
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
        hint: "shorten the query, or split it into several".to_owned(),
    }))
}

/// A name as one segment of a URL's path.
pub fn segment(name: &str) -> String {
    percent_encoding::utf8_percent_encode(name, percent_encoding::NON_ALPHANUMERIC).to_string()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn an_address_that_is_too_long_is_no_missing_server() {
        let api = Api::new("http://127.0.0.1:7080").unwrap();
        let url = |num_bytes: usize| api.url("/api/v1/search", &[("q", "x".repeat(num_bytes))]);
        assert!(url(60_000).is_ok());
        let error = url(10 << 20).unwrap_err().to_string();
        assert!(error.starts_with("AX-A006: ") && error.contains("shorten"), "{error}");
    }

    /// A stopped process: the kernel takes the connection, and nobody ever answers.
    #[tokio::test]
    async fn a_server_that_says_nothing_is_given_up() {
        let silent = tokio::net::TcpListener::bind("127.0.0.1:0").await.unwrap();
        let base = format!("http://{}", silent.local_addr().unwrap());
        let api = Api::with_timeout(&base, Duration::from_millis(50)).unwrap();
        let error = api.get("/api/v1/status", &[]).await.unwrap_err();
        assert!(matches!(error, ApiError::Silent { .. }), "{error}");
        let error = api.stream("/api/v1/search/stream", &[]).await.unwrap_err();
        assert!(error.to_string().contains("has not answered"), "{error}");
    }
}
