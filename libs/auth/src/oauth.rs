//! A client for the OAuth 2.0 authorisation code flow (RFC 6749) with PKCE (RFC 7636), used for
//! both identity providers and code hosts.
//!
//! The `oauth2` and `openidconnect` crates are not used. `openidconnect` depends on an RSA crate
//! with an open security advisory, and both would need custom code for GitHub's errors, which have
//! status 200.

use crate::settings::secure_url;
use aws_lc_rs::digest::{SHA256, digest};
use ax_model::{Code, CodedError, now_ms};
use ax_outgoing::{BodyError, Retry};
use base64::{Engine as _, engine::general_purpose::URL_SAFE_NO_PAD};
use percent_encoding::{AsciiSet, NON_ALPHANUMERIC, utf8_percent_encode};
use reqwest::{
    Certificate, RequestBuilder, StatusCode, Url,
    header::{ACCEPT, CONTENT_TYPE},
};
use serde::{Deserialize, Serialize};
use serde_json::Value;
use std::time::Duration;

const TIMEOUT: Duration = Duration::from_secs(10);
const MAX_BODY_BYTES: usize = 2 << 20;
/// Maximum length of the return path, which must fit in a cookie of 4,096 bytes.
const MAX_NEXT_BYTES: usize = 2000;
const RESERVED: &AsciiSet = &NON_ALPHANUMERIC.remove(b'-').remove(b'_').remove(b'.').remove(b'~');

/// The state of an OAuth flow, stored in an encrypted cookie while the browser is at the provider.
#[derive(Serialize, Deserialize)]
pub struct Flow {
    /// The purpose of the flow: a sign-in, or linking a specific user to a specific code host.
    pub(super) purpose: String,
    pub(super) state: String,
    pub(super) nonce: String,
    verifier: String,
    /// The path to redirect to when the flow completes.
    pub next: String,
    pub(super) began_at_ms: i64,
    /// Whether this is the second attempt at a sign-in, which does not request the `groups` scope.
    #[serde(default)]
    pub(super) omits_groups_scope: bool,
}

impl Flow {
    pub(super) fn new(purpose: String, next: &str) -> Self {
        let [state, nonce, verifier] =
            [(); 3].map(|()| URL_SAFE_NO_PAD.encode(rand::random::<[u8; 32]>()));
        let is_path = next.starts_with('/')
            && next.len() <= MAX_NEXT_BYTES
            && next.bytes().all(|byte| byte.is_ascii_graphic());
        let next = if is_path { next } else { "/" }.to_owned();
        Self {
            purpose,
            state,
            nonce,
            verifier,
            next,
            began_at_ms: now_ms(),
            omits_groups_scope: false,
        }
    }
}

/// An OAuth client that is registered with one authorisation server.
pub(super) struct Client {
    pub http: reqwest::Client,
    pub id: String,
    redirect_uri: String,
}

/// The client secret, and the method of sending it to the token endpoint.
pub(super) struct Secret<'a> {
    /// The secret. Empty for a public client.
    pub text: &'a str,
    /// Whether to send the secret in the form body instead of the `Authorization` header.
    pub is_posted: bool,
}

impl Client {
    /// Creates a client that trusts `authorities` in addition to the system's CAs.
    pub fn new(
        id: &str,
        redirect_uri: String,
        authorities: &[Certificate],
    ) -> Result<Self, CodedError> {
        let http = ax_outgoing::client(|builder| {
            builder.timeout(TIMEOUT).tls_certs_merge(authorities.to_vec())
        });
        Ok(Self { http: http.map_err(unreachable)?, id: id.trim().to_owned(), redirect_uri })
    }

    /// Returns the URL to redirect the browser to.
    pub fn authorization_url(
        &self,
        endpoint: &str,
        scope: &str,
        flow: &Flow,
    ) -> Result<String, CodedError> {
        let challenge = URL_SAFE_NO_PAD.encode(digest(&SHA256, flow.verifier.as_bytes()));
        let mut url = parse_endpoint(endpoint)?;
        url.query_pairs_mut().extend_pairs([
            ("response_type", "code"),
            ("client_id", &self.id),
            ("redirect_uri", &self.redirect_uri),
            ("scope", scope),
            ("state", &flow.state),
            ("nonce", &flow.nonce),
            ("code_challenge", &challenge),
            ("code_challenge_method", "S256"),
        ]);
        Ok(url.into())
    }

    /// Exchanges an authorisation code for tokens.
    pub async fn redeem(
        &self,
        endpoint: &str,
        secret: Secret<'_>,
        code: &str,
        flow: &Flow,
    ) -> Result<Value, CodedError> {
        let form = vec![
            ("grant_type", "authorization_code"),
            ("code", code),
            ("code_verifier", &flow.verifier),
        ];
        self.tokens(endpoint, secret, form).await
    }

    /// Exchanges a refresh token for new tokens, which invalidates the old ones.
    pub async fn refresh(
        &self,
        endpoint: &str,
        secret: Secret<'_>,
        token: &str,
    ) -> Result<Value, CodedError> {
        self.tokens(
            endpoint,
            secret,
            vec![("grant_type", "refresh_token"), ("refresh_token", token)],
        )
        .await
    }

    async fn tokens<'a>(
        &'a self,
        endpoint: &str,
        secret: Secret<'a>,
        mut form: Vec<(&str, &'a str)>,
    ) -> Result<Value, CodedError> {
        let (mut request, text) = (self.http.post(parse_endpoint(endpoint)?), secret.text.trim());
        let is_refresh = form.contains(&("grant_type", "refresh_token"));
        form.push(("redirect_uri", &self.redirect_uri));
        if secret.is_posted || text.is_empty() {
            form.push(("client_id", &self.id));
            form.extend((!text.is_empty()).then_some(("client_secret", text)));
        } else {
            let encoded = |text| utf8_percent_encode(text, RESERVED).to_string();
            request = request.basic_auth(encoded(&self.id), Some(encoded(text)));
        }
        // Gitea returns `unauthorized_client` for a refresh token that is already used or
        // malformed.
        let reply = fetch(request.form(&form)).await?;
        reply.json(is_refresh.then_some("unauthorized_client"))
    }
}

pub(super) fn parse_endpoint(text: &str) -> Result<Url, CodedError> {
    secure_url(text).ok_or_else(|| failed("an endpoint URL is missing or does not use TLS"))
}

/// Sends a request and returns the JSON object in the response.
pub(super) async fn fetch_json(request: RequestBuilder) -> Result<Value, CodedError> {
    fetch(request).await?.json(None)
}

/// Sends a request and reads the whole response.
pub(super) async fn fetch(request: RequestBuilder) -> Result<Reply, CodedError> {
    let request = request.header(ACCEPT, "application/json");
    let mut response = Retry::RATE_LIMITS.send(request).await.map_err(unreachable)?;
    let body = ax_outgoing::read_body(&mut response, MAX_BODY_BYTES).await;
    let body = body.map_err(|error| match error {
        BodyError::Connection(error) => unreachable(error),
        BodyError::TooLarge(limit) => failed(format!("the response is larger than {limit} bytes")),
    })?;
    let content_type = response.headers().get(CONTENT_TYPE).and_then(|value| value.to_str().ok());
    let is_jwt = content_type.unwrap_or_default().to_lowercase().starts_with("application/jwt");
    Ok(Reply { path: response.url().path().to_owned(), status: response.status(), is_jwt, body })
}

/// A response from a provider.
pub(super) struct Reply {
    path: String,
    status: StatusCode,
    is_jwt: bool,
    body: Vec<u8>,
}

impl Reply {
    /// Returns the body of a successful response that has the type `application/jwt`.
    pub fn jwt(&self) -> Option<&str> {
        let body = std::str::from_utf8(&self.body).ok()?;
        (self.is_jwt && self.status.is_success()).then_some(body.trim())
    }

    /// Returns the JSON object in the body. Errors include only the OAuth error code from the body,
    /// because the rest may echo secrets. The code `refused` also counts as a rejected sign-in.
    pub fn json(&self, refused: Option<&str>) -> Result<Value, CodedError> {
        let (answer, status) =
            (serde_json::from_slice::<Value>(&self.body).unwrap_or_default(), self.status);
        match answer["error"].as_str() {
            Some(error @ ("invalid_grant" | "bad_verification_code" | "bad_refresh_token")) => {
                Err(refusal(error))
            }
            Some(error) if refused == Some(error) => Err(refusal(error)),
            Some(error) => Err(failed(format!("it returned `{}`", sanitize_error_code(error)))
                .hint("check the client id, client secret and redirect URI")),
            None if status.is_success() && answer.is_object() => Ok(answer),
            None => Err(failed(format!(
                "{} returned an unexpected response with status {status}",
                self.path
            ))),
        }
    }
}

/// Converts an OAuth error code into the error for a rejected sign-in.
pub(super) fn refusal(error: &str) -> CodedError {
    CodedError::new(
        Code::SignInRefused,
        format!("the provider rejected the sign-in: `{}`", sanitize_error_code(error)),
    )
}

fn sanitize_error_code(error: &str) -> &str {
    let is_code =
        error.len() <= 40 && error.bytes().all(|byte| byte.is_ascii_lowercase() || byte == b'_');
    if is_code { error } else { "an unknown error" }
}

pub(super) fn failed(why: impl std::fmt::Display) -> CodedError {
    CodedError::new(Code::ProviderFailed, format!("cannot use the OAuth provider: {why}"))
}

fn unreachable(error: reqwest::Error) -> CodedError {
    failed(ax_outgoing::reason(&error))
}
