//! An HTTP client for one origin. It sends one request at a time and respects rate limits.

use crate::{HostError, Meter};
use ax_model::{Code, now_ms};
use ax_outgoing::{BodyError, parse_retry_after};
use reqwest::{
    Certificate, Method, StatusCode, Url,
    header::{self, HeaderMap, HeaderValue},
};
use serde_json::Value;
use std::{sync::Arc, time::Duration};
use tokio::sync::Mutex;

const TIMEOUT: Duration = Duration::from_secs(60);
/// Maximum response size. Azure DevOps and Gerrit return all repositories at once, at about 1 KB
/// each.
const MAX_BODY_BYTES: usize = 64 << 20;
/// Maximum attempts per request, including redirects and rate limit retries.
const MAX_TRIES: usize = 6;
/// Maximum rate limit delay to wait out during a listing. A longer delay aborts the listing.
const SHORT_WAIT: Duration = Duration::from_secs(10);
/// Default and maximum rate limit delay, in seconds.
const WAIT_SECONDS: [u64; 2] = [60, 2 * 3600];

pub(crate) struct Http {
    client: Mutex<reqwest::Client>,
    api: Url,
    /// Shared with everything else that sends requests to the host.
    pub meter: Option<Arc<Meter>>,
}

#[derive(Default)]
pub(crate) struct Request<'a> {
    pub method: Method,
    pub authorization: Option<String>,
    pub etag: Option<&'a str>,
    pub body: Option<&'a Value>,
    /// Accept results that omit organisations for which the token lacks SSO authorisation.
    pub may_lack_organisations: bool,
}

pub(crate) struct Answer {
    pub status: StatusCode,
    headers: HeaderMap,
    body: Vec<u8>,
}

impl Http {
    pub fn new(api: &str, authorities: Vec<Certificate>) -> Result<Self, HostError> {
        let client = ax_outgoing::client(|builder| {
            builder.timeout(TIMEOUT).tls_certs_merge(authorities.clone())
        });
        let api =
            Url::parse(&format!("{api}/")).map_err(|error| HostError::failed(error.to_string()))?;
        Ok(Self { client: Mutex::new(client.map_err(unreachable)?), api, meter: None })
    }

    /// Returns a copy of this client with its own request queue.
    pub async fn another(&self) -> Self {
        Self {
            client: Mutex::new(self.client.lock().await.clone()),
            api: self.api.clone(),
            meter: self.meter.clone(),
        }
    }

    /// Resolves `path` against the API's base URL.
    pub fn url(&self, path: &str) -> Result<Url, HostError> {
        self.follow(&self.api, path)
    }

    /// Resolves a link relative to `from`. Fails if it points to a different origin.
    pub fn follow(&self, from: &Url, link: &str) -> Result<Url, HostError> {
        let url = from.join(link).ok().filter(|url| url.origin() == self.api.origin());
        url.ok_or_else(|| {
            HostError::failed(format!(
                "refusing to follow a link from {} to another server; check that `url` is the \
                 host's canonical address",
                from.path()
            ))
        })
    }

    /// Sends a request. Fails unless the final response is a success or 304 Not Modified.
    pub async fn send(&self, url: &Url, request: Request<'_>) -> Result<Answer, HostError> {
        let (client, mut url) = (self.client.lock().await, url.clone());
        for tries_left in (0..MAX_TRIES).rev() {
            let answer = self.send_metered(&client, &url, &request).await?;
            // Check for a rate limit first, because GitHub reports it as 403 Forbidden.
            match (answer.rate_limit(), answer.header("location")) {
                (Some(wait), _) if wait <= SHORT_WAIT && tries_left > 0 => {
                    tokio::time::sleep(wait).await
                }
                (Some(wait), _) => return Err(limited(wait)),
                (None, Some(location)) if answer.status.is_redirection() => {
                    url = self.follow(&url, location)?
                }
                (None, _) => return answer.checked(&url, &request),
            }
        }
        Err(HostError::failed("the host returned too many redirects"))
    }

    /// Sends one request unless the host is paused. A 429 or `Retry-After` starts a pause.
    async fn send_metered(
        &self,
        client: &reqwest::Client,
        url: &Url,
        request: &Request<'_>,
    ) -> Result<Answer, HostError> {
        let Some(meter) = &self.meter else { return send_once(client, url, request).await };
        match meter.remaining_pause() {
            Some(wait) if wait > SHORT_WAIT => return Err(limited(wait)),
            Some(wait) => tokio::time::sleep(wait).await,
            None => {}
        }
        meter.count_request();
        let answer = send_once(client, url, request).await?;
        // Other limits, such as GitHub's hourly quota for a token, do not apply to git.
        let is_for_host =
            answer.status == StatusCode::TOO_MANY_REQUESTS || answer.retry_after().is_some();
        if is_for_host && let Some(wait) = answer.rate_limit() {
            meter.pause_for(wait);
        }
        Ok(answer)
    }
}

impl Answer {
    pub fn header(&self, name: &str) -> Option<&str> {
        self.headers.get(name)?.to_str().ok()
    }

    /// Parses the body as JSON, skipping Gerrit's XSSI prefix. Returns `null` if it is invalid.
    pub fn json(&self) -> Value {
        serde_json::from_slice(self.body.strip_prefix(b")]}'").unwrap_or(&self.body))
            .unwrap_or_default()
    }

    /// Returns the target of the `Link` header's `next` relation (RFC 8288).
    pub fn next_link(&self) -> Option<String> {
        let values =
            self.headers.get_all(header::LINK).iter().filter_map(|value| value.to_str().ok());
        let mut links =
            values.flat_map(|value| value.split('<')).filter_map(|link| link.split_once('>'));
        let is_next = |parameter: &str| {
            let relations = parameter.trim().strip_prefix("rel=").unwrap_or_default();
            relations.trim_matches('"').split(' ').any(|relation| relation == "next")
        };
        links
            .find(|(_, parameters)| parameters.split([';', ',']).any(is_next))
            .map(|(target, _)| target.to_owned())
    }

    fn rate_limit(&self) -> Option<Duration> {
        if !matches!(self.status.as_u16(), 403 | 429 | 503) {
            return None;
        }
        let either = |name: &str| self.header(&format!("x-{name}")).or(self.header(name));
        let is_used_up = either("ratelimit-remaining") == Some("0");
        let reset = either("ratelimit-reset")
            .filter(|_| is_used_up)
            .and_then(|value| value.parse::<u64>().ok());
        let until_reset = reset.and_then(|at| at.checked_sub(now_ms().cast_unsigned() / 1000));
        let is_limit = is_used_up
            || self.status == StatusCode::TOO_MANY_REQUESTS
            || String::from_utf8_lossy(&self.body).to_lowercase().contains("rate limit");
        let seconds = self.retry_after().or(until_reset).or(is_limit.then_some(WAIT_SECONDS[0]))?;
        Some(Duration::from_secs(seconds.clamp(1, WAIT_SECONDS[1])))
    }

    fn retry_after(&self) -> Option<u64> {
        ax_outgoing::retry_after(&self.headers).map(|wait| wait.as_secs())
    }

    fn checked(self, url: &Url, request: &Request<'_>) -> Result<Self, HostError> {
        let is_partial = !request.may_lack_organisations
            && self
                .header("x-github-sso")
                .is_some_and(|value| value.starts_with("partial-results"));
        let (code, meaning) = match self.status.as_u16() {
            _ if is_partial => (
                Code::HostRefused,
                "the token is not authorised for an organisation's single sign-on",
            ),
            200 | 201 | 204 | 304 => return Ok(self),
            // Azure DevOps returns its sign-in page with status 203.
            203 | 401 => (Code::HostRefused, "the token is missing, invalid or expired"),
            403 => (Code::HostRefused, "the token lacks a required permission"),
            404 => (Code::UnknownOwner, "the owner does not exist, or the token cannot access it"),
            _ => (Code::HostFailed, "the host returned an error"),
        };
        Err(HostError::new(
            code,
            format!("{meaning} ({} for {})", self.status.as_u16(), url.path()),
        ))
    }
}

/// Returns how long to pause after a rate-limited response, given its `Retry-After` header.
pub fn rate_limit_wait(retry_after: Option<&str>) -> Duration {
    let seconds =
        retry_after.and_then(parse_retry_after).map_or(WAIT_SECONDS[0], |wait| wait.as_secs());
    Duration::from_secs(seconds.clamp(1, WAIT_SECONDS[1]))
}

fn limited(wait: Duration) -> HostError {
    let message =
        format!("the host's rate limit was reached; requests resume in {} s", wait.as_secs());
    HostError { wait: Some(wait), ..HostError::new(Code::HostLimited, message) }
}

async fn send_once(
    client: &reqwest::Client,
    url: &Url,
    request: &Request<'_>,
) -> Result<Answer, HostError> {
    let mut builder = client
        .request(request.method.clone(), url.clone())
        .header(header::ACCEPT, "application/json")
        // Without this, Azure DevOps redirects a bad token to its sign-in page on another origin,
        // instead of returning 401. Other hosts ignore the header.
        .header("x-tfs-fedauthredirect", "Suppress");
    if let Some(authorization) = &request.authorization {
        let mut value = HeaderValue::from_str(authorization).map_err(|_| {
            HostError::new(
                Code::HostRefused,
                "the token contains a line break or another invalid character",
            )
        })?;
        value.set_sensitive(true);
        builder = builder.header(header::AUTHORIZATION, value);
    }
    if let Some(etag) = request.etag {
        builder = builder.header(header::IF_NONE_MATCH, etag);
    }
    if let Some(body) = request.body {
        builder = builder.json(body);
    }
    let mut response = builder.send().await.map_err(unreachable)?;
    let body = ax_outgoing::read_body(&mut response, MAX_BODY_BYTES).await;
    let body = body.map_err(|error| match error {
        BodyError::Connection(error) => unreachable(error),
        BodyError::TooLarge(_) => HostError::failed(error.to_string()),
    })?;
    Ok(Answer { status: response.status(), headers: response.headers().clone(), body })
}

fn unreachable(error: reqwest::Error) -> HostError {
    HostError::failed(format!("the host cannot be reached: {}", ax_outgoing::reason(&error)))
}
