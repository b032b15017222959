//! Requests to the API, with errors that a person can act on.

use crate::{ApiError, Refusal, Request, logins};
use ax_api::{Endpoint, Method};
use ax_model::Code;
use reqwest::header::{self, HeaderMap, HeaderValue};
use serde_json::Value;
use std::time::Duration;

/// Longest address that servers and libraries take, ours among them.
const MAX_URL_BYTES: usize = 65_534;

/// Longest silence of a server. A query may take 300 s, but the stream that the client reads has a sign of
/// life every 15 s. Other requests take 10 s at most.
const MAX_SILENCE: Duration = Duration::from_secs(20);

/// How often a request waits for the rate limit.
const MAX_WAITS: usize = 3;

/// A client of one server.
pub struct Client {
    base: String,
    http: reqwest::Client,
    timeout: Duration,
}

impl Client {
    /// Creates a client of the server at `base`. It authenticates with `AX_TOKEN`, or else with the
    /// key that `ax login` has saved.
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

    /// Starts a request to an endpoint. `path` has the values of the endpoint's path parameters.
    pub fn call<Body, Response, const N: usize>(
        &self,
        endpoint: Endpoint<Body, Response, N>,
        path: [&str; N],
    ) -> Request<'_, Body, Response> {
        Request::new(self, endpoint.method, fill_path(endpoint.path, &path))
    }

    /// Starts a request to a path that is not part of the versioned API, such as `/debug/heap`.
    pub fn call_path<Body, Response>(
        &self,
        method: Method,
        path: &str,
    ) -> Request<'_, Body, Response> {
        Request::new(self, method, path.to_owned())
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

    /// The address of a request. One that is too long for any server is refused here, with an error that says so.
    fn url(&self, path: &str, query: &[(&str, String)]) -> Result<String, ApiError> {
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
    let token = logins::token().and_then(|token| token.into_string().ok());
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

/// Replaces the parameters in the path of an endpoint with their values.
fn fill_path(template: &str, values: &[&str]) -> String {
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
    fn an_address_that_is_too_long_is_no_missing_server() {
        let api = Client::new("http://127.0.0.1:7080").unwrap();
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
        let api = Client::with_timeout(&base, Duration::from_millis(50)).unwrap();
        let error = api.call(GET_STATUS, []).send().await.unwrap_err();
        assert!(matches!(error, ApiError::Silent { .. }), "{error}");
        let error = api.call(SEARCH_STREAM, []).stream().await.unwrap_err();
        assert!(error.to_string().contains("has not answered"), "{error}");
    }
}
