//! Reads a connection's secret, and exchanges the key of a GitHub App for tokens of its installation.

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

/// How long an installation's token lasts, unless the host names an earlier end.
const LIFETIME: Duration = Duration::from_secs(3600);
/// It is renewed so long before its end, since a fetch may begin with it.
const MARGIN: Duration = Duration::from_secs(15 * 60);
/// A failure is kept for so long, or each of a thousand fetches would ask again.
const RETRY_AFTER: Duration = Duration::from_secs(10);

/// The secret as it is now.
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
        // A listing without the token would look complete, and lack all that is private.
        "" => Err(unreadable("it is empty".to_owned())),
        secret => Ok(Some(secret.to_owned())),
    }
}

/// The current token of an App's installation.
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

    /// Drops a token that the host refused.
    pub async fn forget(&self) {
        self.0.lock().await.take_if(|issued| issued.token.is_ok());
    }
}

/// A new token, and how long it lasts.
async fn issue(
    http: &Http,
    given: &ConnectionSettings,
    key: &str,
) -> Result<(String, Duration), HostError> {
    let no_key = || {
        HostError::new(
            Code::HostRefused,
            "the token of an App has to be its private RSA key in PEM",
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
    token.ok_or_else(|| HostError::failed("the host gave the App no token"))
}

/// A JSON Web Token (RFC 7519) of the App. GitHub allows ten minutes; a minute at each end is for clocks that differ.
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
