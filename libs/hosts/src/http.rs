//! Requests to one origin, one at a time, within its rate limit.

use crate::HostError;
use ax_model::{Code, now_ms};
use reqwest::{
    Certificate, Method, StatusCode, Url,
    header::{self, HeaderMap, HeaderValue},
    redirect::Policy,
};
use serde_json::Value;
use std::time::{Duration, SystemTime};
use tokio::sync::Mutex;

const TIMEOUT: Duration = Duration::from_secs(60);
/// Azure DevOps and Gerrit send everything at once, at about 1 KB a repository.
const MAX_BODY_BYTES: usize = 64 << 20;
/// Most redirects and waits of one request.
const MAX_TRIES: usize = 6;
/// A rate limit up to this is waited for within a listing. A longer one ends it.
const SHORT_WAIT: Duration = Duration::from_secs(10);
/// Seconds to wait when a host does not say, and at most.
const WAIT_SECONDS: [u64; 2] = [60, 2 * 3600];

pub(crate) struct Http {
    client: Mutex<reqwest::Client>,
    api: Url,
}

#[derive(Default)]
pub(crate) struct Request<'a> {
    pub method: Method,
    pub authorization: Option<String>,
    pub etag: Option<&'a str>,
    pub body: Option<&'a Value>,
    /// An answer counts also without the organisations whose single sign-on the token lacks.
    pub may_lack_organisations: bool,
}

pub(crate) struct Answer {
    pub status: StatusCode,
    headers: HeaderMap,
    body: Vec<u8>,
}

impl Http {
    pub fn new(api: &str, authorities: Vec<Certificate>) -> Result<Self, HostError> {
        let client = reqwest::Client::builder()
            .user_agent(concat!("AutomatosX/", env!("CARGO_PKG_VERSION")))
            .redirect(Policy::none())
            .timeout(TIMEOUT)
            .tls_certs_merge(authorities);
        let api =
            Url::parse(&format!("{api}/")).map_err(|error| HostError::failed(error.to_string()))?;
        Ok(Self { client: Mutex::new(client.build().map_err(unreachable)?), api })
    }

    /// The same, whose requests do not wait for those of this one.
    pub async fn another(&self) -> Self {
        Self { client: Mutex::new(self.client.lock().await.clone()), api: self.api.clone() }
    }

    /// An address below the API.
    pub fn url(&self, path: &str) -> Result<Url, HostError> {
        self.follow(&self.api, path)
    }

    /// The address of a link, unless it leads to another origin.
    pub fn follow(&self, from: &Url, link: &str) -> Result<Url, HostError> {
        let url = from.join(link).ok().filter(|url| url.origin() == self.api.origin());
        url.ok_or_else(|| {
            HostError::failed(format!(
                "{} leads to another server, which is not asked; is `url` the host's own address?",
                from.path()
            ))
        })
    }

    /// The answer to a request, if that is a success or "not modified".
    pub async fn send(&self, url: &Url, request: Request<'_>) -> Result<Answer, HostError> {
        let (client, mut url) = (self.client.lock().await, url.clone());
        for tries_left in (0..MAX_TRIES).rev() {
            let answer = send_once(&client, &url, &request).await?;
            // Before all else: GitHub's rate limit has the status of a refusal.
            match (answer.rate_limit(), answer.header("location")) {
                (Some(wait), _) if wait <= SHORT_WAIT && tries_left > 0 => {
                    tokio::time::sleep(wait).await
                }
                (Some(wait), _) => {
                    let message =
                        format!("the host's rate limit allows no request for {} s", wait.as_secs());
                    return Err(HostError {
                        wait: Some(wait),
                        ..HostError::new(Code::HostLimited, message)
                    });
                }
                (None, Some(location)) if answer.status.is_redirection() => {
                    url = self.follow(&url, location)?
                }
                (None, _) => return answer.checked(&url, &request),
            }
        }
        Err(HostError::failed("the host redirects in circles"))
    }
}

impl Answer {
    pub fn header(&self, name: &str) -> Option<&str> {
        self.headers.get(name)?.to_str().ok()
    }

    /// The body; `null` when it is no JSON. Gerrit puts a line before it.
    pub fn json(&self) -> Value {
        serde_json::from_slice(self.body.strip_prefix(b")]}'").unwrap_or(&self.body))
            .unwrap_or_default()
    }

    /// The target of `Link` with the relation `next` (RFC 8288).
    pub fn next_link(&self) -> Option<String> {
        let values = self.headers.get_all(header::LINK).iter().filter_map(|it| it.to_str().ok());
        let mut links = values.flat_map(|it| it.split('<')).filter_map(|it| it.split_once('>'));
        let is_next = |parameter: &str| {
            let relations = parameter.trim().strip_prefix("rel=").unwrap_or_default();
            relations.trim_matches('"').split(' ').any(|it| it == "next")
        };
        links
            .find(|(_, parameters)| parameters.split([';', ',']).any(is_next))
            .map(|it| it.0.to_owned())
    }

    fn rate_limit(&self) -> Option<Duration> {
        if !matches!(self.status.as_u16(), 403 | 429 | 503) {
            return None;
        }
        let either = |name: &str| self.header(&format!("x-{name}")).or(self.header(name));
        let is_used_up = either("ratelimit-remaining") == Some("0");
        let reset =
            either("ratelimit-reset").filter(|_| is_used_up).and_then(|it| it.parse::<u64>().ok());
        let until_reset = reset.and_then(|at| at.checked_sub(now_ms().cast_unsigned() / 1000));
        let is_limit = is_used_up
            || self.status == StatusCode::TOO_MANY_REQUESTS
            || String::from_utf8_lossy(&self.body).to_lowercase().contains("rate limit");
        let seconds = self.retry_after().or(until_reset).or(is_limit.then_some(WAIT_SECONDS[0]))?;
        Some(Duration::from_secs(seconds.clamp(1, WAIT_SECONDS[1])))
    }

    fn retry_after(&self) -> Option<u64> {
        let given = self.header("retry-after")?;
        let until =
            |at: SystemTime| at.duration_since(SystemTime::now()).unwrap_or_default().as_secs() + 1;
        given.parse().ok().or_else(|| httpdate::parse_http_date(given).ok().map(until))
    }

    fn checked(self, url: &Url, request: &Request<'_>) -> Result<Self, HostError> {
        let is_partial = !request.may_lack_organisations
            && self.header("x-github-sso").is_some_and(|it| it.starts_with("partial-results"));
        let (code, meaning) = match self.status.as_u16() {
            _ if is_partial => {
                (Code::HostRefused, "the token lacks the single sign-on of an organisation")
            }
            200 | 201 | 304 => return Ok(self),
            // Azure DevOps sends its page for signing in with 203.
            203 | 401 => (Code::HostRefused, "the token is missing, wrong or expired"),
            403 => (Code::HostRefused, "the token lacks a right"),
            404 => (Code::UnknownOwner, "there is no such owner, or the token may not see it"),
            _ => (Code::HostFailed, "the host failed"),
        };
        Err(HostError::new(
            code,
            format!("{meaning} ({} for {})", self.status.as_u16(), url.path()),
        ))
    }
}

async fn send_once(
    client: &reqwest::Client,
    url: &Url,
    request: &Request<'_>,
) -> Result<Answer, HostError> {
    let mut builder = client
        .request(request.method.clone(), url.clone())
        .header(header::ACCEPT, "application/json");
    if let Some(authorization) = &request.authorization {
        let mut value = HeaderValue::from_str(authorization)
            .map_err(|_| HostError::new(Code::HostRefused, "the token is more than one line"))?;
        value.set_sensitive(true);
        builder = builder.header(header::AUTHORIZATION, value);
    }
    if let Some(etag) = request.etag {
        builder = builder.header(header::IF_NONE_MATCH, etag);
    }
    if let Some(body) = request.body {
        builder = builder.json(body);
    }
    let (mut response, mut body) = (builder.send().await.map_err(unreachable)?, Vec::new());
    while let Some(chunk) = response.chunk().await.map_err(unreachable)? {
        body.extend_from_slice(&chunk);
        if body.len() > MAX_BODY_BYTES {
            return Err(HostError::failed(format!("an answer is over {MAX_BODY_BYTES} bytes")));
        }
    }
    Ok(Answer { status: response.status(), headers: response.headers().clone(), body })
}

fn unreachable(error: reqwest::Error) -> HostError {
    let error = error.without_url();
    let mut cause: &dyn std::error::Error = &error;
    while let Some(deeper) = cause.source() {
        cause = deeper;
    }
    HostError::failed(format!("the host cannot be reached: {cause}"))
}
