//! The client's side of OAuth 2.0's code flow (RFC 6749) with PKCE (RFC 7636), for providers and code hosts alike.
//!
//! Rejected: the crates `oauth2` and `openidconnect`. The second verifies with an RSA crate that has an open advisory, and
//! GitHub's errors, which have status 200, need code of our own with either.

use crate::settings::secure_url;
use aws_lc_rs::digest::{SHA256, digest};
use ax_model::{Code, Fault, now_ms};
use base64::{Engine as _, engine::general_purpose::URL_SAFE_NO_PAD};
use percent_encoding::{AsciiSet, NON_ALPHANUMERIC, utf8_percent_encode};
use reqwest::{Certificate, RequestBuilder, Url, header::ACCEPT, redirect::Policy};
use serde::{Deserialize, Serialize};
use serde_json::Value;
use std::time::Duration;

const TIMEOUT: Duration = Duration::from_secs(10);
const MAX_BODY_BYTES: usize = 2 << 20;
/// A cookie has room for 4,096 bytes.
const MAX_NEXT_BYTES: usize = 2000;
const RESERVED: &AsciiSet = &NON_ALPHANUMERIC.remove(b'-').remove(b'_').remove(b'.').remove(b'~');

/// What has to be remembered while a browser is away.
#[derive(Serialize, Deserialize)]
pub struct Flow {
    /// Whom it is with, and for whom.
    pub(super) purpose: String,
    pub(super) state: String,
    pub(super) nonce: String,
    verifier: String,
    /// The path to come back to.
    pub next: String,
    pub(super) began_at_ms: i64,
}

impl Flow {
    pub(super) fn new(purpose: String, next: &str) -> Self {
        let [state, nonce, verifier] =
            [(); 3].map(|()| URL_SAFE_NO_PAD.encode(rand::random::<[u8; 32]>()));
        let is_path = next.starts_with('/')
            && next.len() <= MAX_NEXT_BYTES
            && next.bytes().all(|it| it.is_ascii_graphic());
        let next = if is_path { next } else { "/" }.to_owned();
        Self { purpose, state, nonce, verifier, next, began_at_ms: now_ms() }
    }
}

/// Our registration with one server.
pub(super) struct Client {
    pub http: reqwest::Client,
    pub id: String,
    redirect_uri: String,
}

/// How we show a token endpoint who we are.
pub(super) struct Secret<'a> {
    /// Empty for a public client.
    pub text: &'a str,
    /// In the form, and not in `Authorization`.
    pub is_posted: bool,
}

impl Client {
    pub fn new(id: &str, redirect_uri: String, authorities: &[Certificate]) -> Result<Self, Fault> {
        let http = reqwest::Client::builder()
            .user_agent(concat!("AutomatosX/", env!("CARGO_PKG_VERSION")))
            .redirect(Policy::none())
            .timeout(TIMEOUT)
            .tls_certs_merge(authorities.to_vec());
        Ok(Self {
            http: http.build().map_err(unreachable)?,
            id: id.trim().to_owned(),
            redirect_uri,
        })
    }

    /// Where to send the browser.
    pub fn authorization_url(
        &self,
        endpoint: &str,
        scope: &str,
        flow: &Flow,
    ) -> Result<String, Fault> {
        let challenge = URL_SAFE_NO_PAD.encode(digest(&SHA256, flow.verifier.as_bytes()));
        let mut url = endpoint_of(endpoint)?;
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

    /// The tokens for the code that the browser brought back.
    pub async fn redeem(
        &self,
        endpoint: &str,
        secret: Secret<'_>,
        code: &str,
        flow: &Flow,
    ) -> Result<Value, Fault> {
        let form = vec![
            ("grant_type", "authorization_code"),
            ("code", code),
            ("code_verifier", &flow.verifier),
        ];
        self.tokens(endpoint, secret, form).await
    }

    /// New tokens. The old ones are void afterwards.
    pub async fn refresh(
        &self,
        endpoint: &str,
        secret: Secret<'_>,
        token: &str,
    ) -> Result<Value, Fault> {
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
    ) -> Result<Value, Fault> {
        let (mut request, text) = (self.http.post(endpoint_of(endpoint)?), secret.text.trim());
        let is_refresh = form.contains(&("grant_type", "refresh_token"));
        form.push(("redirect_uri", &self.redirect_uri));
        if secret.is_posted || text.is_empty() {
            form.push(("client_id", &self.id));
            form.extend((!text.is_empty()).then_some(("client_secret", text)));
        } else {
            let encoded = |text| utf8_percent_encode(text, RESERVED).to_string();
            request = request.basic_auth(encoded(&self.id), Some(encoded(text)));
        }
        // Gitea's word for a refresh token that was used, or that it cannot read.
        json_unless(request.form(&form), is_refresh.then_some("unauthorized_client")).await
    }
}

pub(super) fn endpoint_of(text: &str) -> Result<Url, Fault> {
    secure_url(text).ok_or_else(|| failed("it names an endpoint without TLS, or lacks one"))
}

/// The object that a server answers with. No fault has any of its text but the code of an error: it may repeat secrets.
pub(super) async fn json_of(request: RequestBuilder) -> Result<Value, Fault> {
    json_unless(request, None).await
}

/// The same, where the error `refused` is a refusal, too.
async fn json_unless(request: RequestBuilder, refused: Option<&str>) -> Result<Value, Fault> {
    let mut response =
        request.header(ACCEPT, "application/json").send().await.map_err(unreachable)?;
    let mut body = Vec::new();
    while let Some(chunk) = response.chunk().await.map_err(unreachable)? {
        body.extend_from_slice(&chunk);
        if body.len() > MAX_BODY_BYTES {
            return Err(failed(format!("an answer is over {MAX_BODY_BYTES} bytes")));
        }
    }
    let (answer, status) =
        (serde_json::from_slice::<Value>(&body).unwrap_or_default(), response.status());
    match answer["error"].as_str() {
        Some(error @ ("invalid_grant" | "bad_verification_code" | "bad_refresh_token")) => {
            Err(refusal(error))
        }
        Some(error) if refused == Some(error) => Err(refusal(error)),
        Some(error) => Err(failed(format!("it answers `{}`", code_of(error)))
            .hint("check the client's id, secret and redirect URI")),
        None if status.is_success() && answer.is_object() => Ok(answer),
        None => Err(failed(format!(
            "{} answers {status} without what was asked",
            response.url().path()
        ))),
    }
}

/// The fault for the code of an error that ends a sign-in.
pub(super) fn refusal(error: &str) -> Fault {
    Fault::new(
        Code::SignInRefused,
        format!("the provider refuses the sign-in: `{}`", code_of(error)),
    )
}

fn code_of(error: &str) -> &str {
    let is_code =
        error.len() <= 40 && error.bytes().all(|it| it.is_ascii_lowercase() || it == b'_');
    if is_code { error } else { "an unknown error" }
}

pub(super) fn failed(why: impl std::fmt::Display) -> Fault {
    Fault::new(Code::ProviderFailed, format!("the provider cannot be used: {why}"))
}

fn unreachable(error: reqwest::Error) -> Fault {
    let error = error.without_url();
    let causes = std::iter::successors(Some(&error as &dyn std::error::Error), |it| it.source());
    failed(causes.last().unwrap_or(&error))
}
