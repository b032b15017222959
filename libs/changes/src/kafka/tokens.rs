//! Fetches OAUTHBEARER tokens from an identity provider, using the client credentials grant.
//!
//! librdkafka requests tokens on threads that must not block, so tokens are fetched in advance and
//! shared by all clients. librdkafka's built-in fetcher is not used, because it needs libcurl.

use crate::LogError;
use parking_lot::Mutex;
use rdkafka::client::OAuthToken;
use serde::Deserialize;
use std::fmt;
use std::path::PathBuf;
use std::sync::{Arc, Weak};
use std::time::{Duration, SystemTime, UNIX_EPOCH};

/// Timeout for a token request.
const FETCH_WITHIN: Duration = Duration::from_secs(10);
/// Token lifetime assumed after a failed renewal, which determines the retry delay.
const RETRY_AFTER: Duration = Duration::from_secs(5);
/// Token lifetime assumed if the server does not specify one.
const USUAL_LIFE: Duration = Duration::from_secs(300);
/// Maximum token lifetime, regardless of the server's `expires_in`.
const LONGEST_LIFE: Duration = Duration::from_secs(86_400);

/// The token endpoint and client credentials.
#[derive(Clone, PartialEq, Eq)]
pub struct TokenConfig {
    /// URL of the token endpoint.
    pub url: String,
    /// OAuth client ID.
    pub client: String,
    /// OAuth client secret.
    pub secret: String,
    /// OAuth scope to request. May be empty.
    pub scope: String,
    /// File of CA certificates to trust in addition to the system's.
    pub ca_file: Option<PathBuf>,
}

impl fmt::Debug for TokenConfig {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("TokenConfig").field("url", &self.url).finish_non_exhaustive()
    }
}

/// Holds the latest token. A background task renews it until the last clone is dropped.
#[derive(Debug, Clone)]
pub struct TokenSource(Arc<Shared>);

impl PartialEq for TokenSource {
    fn eq(&self, other: &Self) -> bool {
        self.0.config == other.0.config
    }
}

impl Eq for TokenSource {}

#[derive(Debug)]
struct Shared {
    config: TokenConfig,
    http: reqwest::Client,
    last: Mutex<Option<Token>>,
}

#[derive(Debug, Clone)]
struct Token {
    text: String,
    ends: SystemTime,
}

/// A token response. See RFC 6749, section 5.1.
#[derive(Deserialize)]
struct Answer {
    access_token: String,
    expires_in: Option<u64>,
}

impl TokenSource {
    /// Creates a token source without fetching a token.
    ///
    /// # Errors
    /// [`LogError::Misconfigured`] if the CA file cannot be read.
    pub fn new(config: TokenConfig) -> Result<Self, LogError> {
        let http = client(&config)?;
        Ok(Self(Arc::new(Shared { config, http, last: Mutex::default() })))
    }

    /// Fetches the first token, and starts the renewal task.
    pub(super) async fn start(&self) -> Result<(), LogError> {
        let life = self.0.renew().await?;
        tokio::spawn(keep(Arc::downgrade(&self.0), life));
        Ok(())
    }

    /// Returns the latest token, or an error if it has expired.
    pub(super) fn current(&self) -> Result<OAuthToken, LogError> {
        let last = self.0.last.lock().clone();
        let token = last.filter(|token| token.ends > SystemTime::now());
        let token = token
            .ok_or_else(|| LogError::Unavailable("the OAuth token for Kafka has expired".into()))?;
        let since_epoch = token.ends.duration_since(UNIX_EPOCH).unwrap_or_default();
        Ok(OAuthToken {
            token: token.text,
            principal_name: self.0.config.client.clone(),
            lifetime_ms: i64::try_from(since_epoch.as_millis()).unwrap_or(i64::MAX),
        })
    }
}

impl Shared {
    /// Fetches a token, and returns its lifetime.
    async fn renew(&self) -> Result<Duration, LogError> {
        let TokenConfig { url, client, secret, scope, .. } = &self.config;
        let mut form = vec![("grant_type", "client_credentials")];
        form.extend((!scope.is_empty()).then_some(("scope", scope.as_str())));
        let failed = |reason: String| {
            LogError::Unavailable(format!("cannot fetch a token from {url}: {reason}"))
        };
        let request = self.http.post(url).basic_auth(client, Some(secret)).form(&form);
        let answer = request.send().await.map_err(|error| failed(ax_outgoing::reason(&error)))?;
        let status = answer.status();
        let body = answer.bytes().await.map_err(|error| failed(ax_outgoing::reason(&error)))?;
        if matches!(status.as_u16(), 400 | 401 | 403 | 404) {
            let said = String::from_utf8_lossy(&body[..body.len().min(200)]).into_owned();
            return Err(LogError::Misconfigured(format!(
                "{url} rejected the token request: {status}: {said}"
            )));
        }
        let token: Answer = serde_json::from_slice(&body).map_err(|error| {
            failed(format!("invalid token response (status {status}): {error}"))
        })?;
        let life = token.expires_in.map_or(USUAL_LIFE, Duration::from_secs).min(LONGEST_LIFE);
        let ends = SystemTime::now() + life;
        *self.last.lock() = Some(Token { text: token.access_token, ends });
        Ok(life)
    }
}

/// Renews the token at 75% of its lifetime, before the clients request a new one at 80%.
async fn keep(shared: Weak<Shared>, mut life: Duration) {
    loop {
        tokio::time::sleep((life * 3 / 4).max(Duration::from_secs(1))).await;
        let Some(shared) = shared.upgrade() else { return };
        life = shared.renew().await.unwrap_or_else(|error| {
            tracing::warn!(%error, "failed to renew the OAuth token for Kafka; retrying");
            RETRY_AFTER
        });
    }
}

fn client(config: &TokenConfig) -> Result<reqwest::Client, LogError> {
    let authorities = config.ca_file.as_deref().map(ax_outgoing::read_authorities).transpose();
    let authorities = authorities.map_err(|error| LogError::Misconfigured(error.to_string()))?;
    ax_outgoing::client(|builder| {
        let builder = builder.redirect(Default::default()).timeout(FETCH_WITHIN);
        builder.tls_certs_merge(authorities.iter().flatten().cloned())
    })
    .map_err(|error| LogError::Misconfigured(ax_outgoing::reason(&error)))
}
