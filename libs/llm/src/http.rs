//! Sends requests to an endpoint. Errors for users contain neither its URL nor its response.

use crate::Models;
use ax_model::{Code, CodedError};
use ax_outgoing::Retry;
use reqwest::{RequestBuilder, Response, Url};
use std::time::Duration;

pub(crate) const MAX_RESPONSE_BYTES: usize = 16 << 20;

impl Models {
    /// Starts a POST request to `route`, such as `embeddings`.
    pub(crate) async fn post(&self, base: &str, route: &str) -> Result<RequestBuilder, CodedError> {
        let build = || async { ax_outgoing::client(|builder| builder) };
        let client = self.client.get_or_try_init(build).await.map_err(unreachable)?;
        Ok(client.post(route_url(base, route).ok_or_else(|| failed("has an invalid URL"))?))
    }
}

/// Accepts a host, a base URL or the route's full URL, because providers document all three.
fn route_url(base: &str, route: &str) -> Option<Url> {
    let mut url = Url::parse(base).ok()?;
    let path = match url.path().trim_end_matches('/') {
        "" => format!("/v1/{route}"),
        path if path.ends_with(route) => path.to_owned(),
        path => format!("{path}/{route}"),
    };
    url.set_path(&path);
    Some(url)
}

pub(crate) fn with_bearer(request: RequestBuilder, key: &str) -> RequestBuilder {
    if key.is_empty() { request } else { request.bearer_auth(key) }
}

/// Sends a request, and repeats it up to `retries` times while the endpoint is overloaded.
pub(crate) async fn send(request: RequestBuilder, retries: u32) -> Result<Response, CodedError> {
    let retry = Retry {
        times: retries,
        statuses: &[429, 503, 529],
        default_wait: Some(Duration::from_secs(1)),
        max_wait: Duration::from_secs(10),
    };
    let mut response = retry.send(request).await.map_err(|error| {
        if error.is_builder() { failed("has an invalid key") } else { unreachable(error) }
    })?;
    let status = response.status();
    if status.is_success() {
        return Ok(response);
    }
    let body = response.chunk().await.ok().flatten().unwrap_or_default();
    let body = format!("{:.500}", String::from_utf8_lossy(&body));
    tracing::warn!(%status, body, "a model's endpoint returned an error");
    Err(failed(&format!("returned HTTP {status}")))
}

fn unreachable(error: reqwest::Error) -> CodedError {
    tracing::warn!(error = ax_outgoing::reason(&error), "cannot reach a model's endpoint");
    failed("is unreachable")
}

pub(crate) fn failed(problem: &str) -> CodedError {
    CodedError::new(Code::ModelFailed, format!("the model's endpoint {problem}"))
        .hint("try again, or ask an operator to check the query node's log")
}

/// Counts a request when it is dropped, so that timeouts are included.
pub(crate) struct Counted {
    kind: &'static str,
    outcome: &'static str,
}

impl Counted {
    pub fn start(kind: &'static str) -> Self {
        Self { kind, outcome: "abandoned" }
    }

    pub fn finish<T>(mut self, result: Result<T, CodedError>) -> Result<T, CodedError> {
        self.outcome = if result.is_ok() { "done" } else { "failed" };
        result
    }
}

impl Drop for Counted {
    fn drop(&mut self) {
        metrics::counter!("ax_query_model_requests_total", "kind" => self.kind, "outcome" => self.outcome).increment(1);
    }
}

#[cfg(test)]
mod tests {
    #[test]
    fn url_may_be_a_host_a_base_or_the_route() {
        for path in ["", "/", "/v1", "/v1/", "/v1/embeddings"] {
            let url = super::route_url(&format!("http://a.test{path}?v=2"), "embeddings").unwrap();
            assert_eq!(url.as_str(), "http://a.test/v1/embeddings?v=2");
        }
    }
}
