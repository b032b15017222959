//! Reads a connection's secret, and exchanges a GitHub App's private key for installation tokens.

use crate::{
    HostError,
    http::{Http, Request},
};
use aws_lc_rs::{
    rand::SystemRandom,
    signature::{RSA_PKCS1_SHA256, RsaKeyPair},
};
use ax_model::{Code, decode_saved_text, now_ms};
use ax_proto::connections::ConnectionSettings;
use base64::{Engine as _, engine::general_purpose::URL_SAFE_NO_PAD};
use reqwest::Method;
use serde_json::json;
use std::time::Duration;
use tokio::{sync::Mutex, time::Instant};
use tokio_rustls::rustls::pki_types::{PrivateKeyDer, pem::PemObject as _};

/// Lifetime of an installation token, unless the host reports an earlier expiry.
const LIFETIME: Duration = Duration::from_secs(3600);
/// How long before expiry a token is renewed, so that it outlasts a fetch that has just started.
const MARGIN: Duration = Duration::from_secs(15 * 60);
/// How long a failure is cached, so that thousands of fetches do not each retry the request.
const RETRY_AFTER: Duration = Duration::from_secs(10);

/// Reads the current secret from the settings or the token file.
pub(crate) async fn secret(given: &ConnectionSettings) -> Result<Option<String>, HostError> {
    if given.token_file.is_empty() {
        return Ok((!given.token.is_empty()).then(|| given.token.trim().to_owned()));
    }
    let unreadable = |reason: String| {
        HostError::new(Code::HostRefused, format!("{}: {reason}", given.token_file))
    };
    let bytes =
        tokio::fs::read(&given.token_file).await.map_err(|it| unreadable(it.to_string()))?;
    match decode_saved_text(bytes).map_err(|it| unreadable(it.to_string()))?.trim() {
        // A listing without the token would look complete, but omit all private repositories.
        "" => Err(unreadable("the file is empty".to_owned())),
        secret => Ok(Some(secret.to_owned())),
    }
}

/// The cached installation token of a GitHub App.
#[derive(Default)]
pub(crate) struct InstallationToken(Mutex<Option<Issued>>);

struct Issued {
    key: String,
    token: Result<String, HostError>,
    until: Instant,
}

impl InstallationToken {
    pub async fn get(
        &self,
        http: &Http,
        given: &ConnectionSettings,
        key: String,
    ) -> Result<String, HostError> {
        let mut issued = self.0.lock().await;
        if let Some(issued) =
            issued.as_ref().filter(|it| it.key == key && Instant::now() < it.until)
        {
            return issued.token.clone();
        }
        let token = issue(http, given, &key).await;
        let lasts = token.as_ref().map_or_else(
            |error| error.wait.unwrap_or(RETRY_AFTER),
            |it| it.1.saturating_sub(MARGIN),
        );
        let token = token.map(|it| it.0);
        *issued = Some(Issued { key, token: token.clone(), until: Instant::now() + lasts });
        token
    }

    /// Discards the cached token after the host has rejected it.
    pub async fn forget(&self) {
        self.0.lock().await.take_if(|issued| issued.token.is_ok());
    }
}

/// Requests a new token, and returns it with its lifetime.
async fn issue(
    http: &Http,
    given: &ConnectionSettings,
    key: &str,
) -> Result<(String, Duration), HostError> {
    let no_key = || {
        HostError::new(
            Code::HostRefused,
            "for a GitHub App, the token must be its RSA private key in PEM format",
        )
    };
    let authorization = Some(format!("Bearer {}", jwt(given.app_id, key).ok_or_else(no_key)?));
    let url = http.url(&format!("app/installations/{}/access_tokens", given.installation_id))?;
    let request = Request {
        method: Method::POST,
        authorization,
        body: Some(&json!({})),
        ..Request::default()
    };
    let answer = http.send(&url, request).await?.json();
    let end = answer["expires_at"].as_str().and_then(|it| it.parse::<jiff::Timestamp>().ok());
    let left = end.and_then(|end| u64::try_from(end.as_millisecond() - now_ms()).ok());
    let lasts = left.map_or(LIFETIME, Duration::from_millis).min(LIFETIME);
    let token = answer["token"].as_str().map(|it| (it.to_owned(), lasts));
    token.ok_or_else(|| {
        HostError::failed("the host did not return an installation token for the GitHub App")
    })
}

/// Signs a JSON Web Token (RFC 7519) for the App. GitHub allows ten minutes, and the window is
/// moved back by one minute to tolerate clock skew.
fn jwt(app_id: u64, key: &str) -> Option<String> {
    let key = match PrivateKeyDer::from_pem_slice(key.as_bytes()).ok()? {
        PrivateKeyDer::Pkcs1(key) => RsaKeyPair::from_der(key.secret_pkcs1_der()).ok()?,
        key => RsaKeyPair::from_pkcs8(key.secret_der()).ok()?,
    };
    let now = now_ms() / 1000;
    let parts = [
        json!({"alg": "RS256", "typ": "JWT"}),
        json!({"iat": now - 60, "exp": now + 540, "iss": app_id}),
    ];
    let message = parts.map(|part| URL_SAFE_NO_PAD.encode(part.to_string())).join(".");
    let mut signature = vec![0; key.public_modulus_len()];
    key.sign(&RSA_PKCS1_SHA256, &SystemRandom::new(), message.as_bytes(), &mut signature).ok()?;
    Some(format!("{message}.{}", URL_SAFE_NO_PAD.encode(signature)))
}
