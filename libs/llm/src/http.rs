//! Sends requests to an endpoint. Errors for users contain neither its URL nor its response.

use crate::Models;
use ax_model::{Code, CodedError};
use reqwest::{Client, RequestBuilder, Response, Url, header::RETRY_AFTER, redirect::Policy};
use std::time::Duration;

pub(crate) const MAX_RESPONSE_BYTES: usize = 16 << 20;
const MAX_RETRY_DELAY: Duration = Duration::from_secs(10);

impl Models {
    /// Starts a POST request to `route`, such as `embeddings`.
    pub(crate) async fn post(&self, base: &str, route: &str) -> Result<RequestBuilder, CodedError> {
        // A redirect could send code to a host that the operator did not choose.
        let builder = Client::builder()
            .user_agent(concat!("AutomatosX/", env!("CARGO_PKG_VERSION")))
            .redirect(Policy::none());
        let client =
            self.client.get_or_try_init(|| async { builder.build() }).await.map_err(unreachable)?;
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
pub(crate) async fn send(
    request: RequestBuilder,
    mut retries: u32,
) -> Result<Response, CodedError> {
    loop {
        let attempt = request.try_clone().ok_or_else(|| failed("has an invalid key"))?;
        let mut response = attempt.send().await.map_err(unreachable)?;
        let status = response.status();
        if status.is_success() {
            return Ok(response);
        }
        let seconds =
            response.headers().get(RETRY_AFTER).and_then(|it| it.to_str().ok()?.parse().ok());
        let delay = Duration::from_secs(seconds.unwrap_or(1));
        if retries == 0 || delay > MAX_RETRY_DELAY || !matches!(status.as_u16(), 429 | 503 | 529) {
            let body = response.chunk().await.ok().flatten().unwrap_or_default();
            let body = format!("{:.500}", String::from_utf8_lossy(&body));
            tracing::warn!(%status, body, "a model's endpoint returned an error");
            return Err(failed(&format!("returned HTTP {status}")));
        }
        retries -= 1;
        tokio::time::sleep(delay).await;
    }
}

fn unreachable(error: reqwest::Error) -> CodedError {
    tracing::warn!(error = ?error.without_url(), "cannot reach a model's endpoint");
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
