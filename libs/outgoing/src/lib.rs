//! Outgoing connections. Every HTTP client comes from [`client`], so all of them trust the same
//! certificate authorities (CAs) and follow the same proxy rules. [`Retry`] repeats rate-limited
//! requests. Mail and git have their own transports, and share only the CAs. Which hosts may be
//! called is left to the callers.

mod authorities;
mod proxy;
mod retry;

pub use authorities::{OutgoingSettings, read_authorities, shared_authorities, shared_pem};
pub use retry::{Retry, parse_retry_after, retry_after};

use proxy::ProxyRules;
use reqwest::{Client, ClientBuilder, Response, redirect::Policy};
use std::{error::Error, time::Duration};

/// The default time limit for connecting, including the TLS handshake.
const CONNECT_TIMEOUT: Duration = Duration::from_secs(10);

/// Builds an HTTP client. `adjust` adds the caller's settings, such as a time limit for responses.
///
/// By default, the client follows no redirects, because they could lead to a host that the operator
/// did not choose. Building reads the system's CA certificates, so reuse the client.
pub fn client(adjust: impl Fn(ClientBuilder) -> ClientBuilder) -> reqwest::Result<Client> {
    let builder = || {
        let defaults = Client::builder()
            .user_agent(concat!("AutomatosX/", env!("CARGO_PKG_VERSION")))
            .redirect(Policy::none())
            .connect_timeout(CONNECT_TIMEOUT)
            .proxy(ProxyRules::from_environment().into_proxy())
            .tls_certs_merge(shared_authorities());
        adjust(defaults)
    };
    // Some container images have no CA certificates. Plain HTTP must still work there.
    builder().build().or_else(|_| builder().tls_certs_only([]).build())
}

/// Checks whether `url` names this machine.
pub fn is_loopback(url: &reqwest::Url) -> bool {
    let host = url.host_str().unwrap_or_default().trim_matches(['[', ']']);
    host == "localhost" || host.parse().is_ok_and(|address: std::net::IpAddr| address.is_loopback())
}

/// Describes a failed request by its root cause, and names the proxy if there is one. The result
/// never contains the URL, which may be a secret.
pub fn reason(error: &reqwest::Error) -> String {
    let cause = error.source().map_or_else(|| "the request failed".to_owned(), root_cause);
    cause + &error.url().map(proxy_note).unwrap_or_default()
}

/// Returns a suffix for error messages that names the proxy for `url`, or an empty string.
pub fn proxy_note(url: &reqwest::Url) -> String {
    ProxyRules::from_environment().note(url)
}

/// Returns the message of the innermost error.
pub fn root_cause(error: &(dyn Error + 'static)) -> String {
    error.source().map_or_else(|| error.to_string(), root_cause)
}

/// A failure to read the body of a response.
#[derive(Debug, thiserror::Error)]
pub enum BodyError {
    /// The connection failed.
    #[error("{}", reason(.0))]
    Connection(reqwest::Error),
    /// The body has more than this number of bytes.
    #[error("the response exceeds {0} bytes")]
    TooLarge(usize),
}

/// Reads a body of at most `max_bytes`.
pub async fn read_body(response: &mut Response, max_bytes: usize) -> Result<Vec<u8>, BodyError> {
    let mut body = Vec::new();
    while let Some(chunk) = response.chunk().await.map_err(BodyError::Connection)? {
        if body.len() + chunk.len() > max_bytes {
            return Err(BodyError::TooLarge(max_bytes));
        }
        body.extend_from_slice(&chunk);
    }
    Ok(body)
}

#[cfg(test)]
mod tests;
