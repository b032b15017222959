//! Security headers that stop other sites from reading or embedding our responses in a browser.

use axum::response::Response;
use http::{HeaderName, HeaderValue};

static HEADERS: [(HeaderName, HeaderValue); 8] = [
    header("cache-control", "no-store"),
    header("content-security-policy", "default-src 'none'; frame-ancestors 'none'"),
    header("cross-origin-opener-policy", "same-origin"),
    header("cross-origin-resource-policy", "same-origin"),
    header("permissions-policy", "camera=(), geolocation=(), microphone=()"),
    header("referrer-policy", "no-referrer"),
    header("x-content-type-options", "nosniff"),
    header("x-frame-options", "DENY"),
];
static OF_TLS: (HeaderName, HeaderValue) = header("strict-transport-security", "max-age=31536000");

const fn header(name: &'static str, value: &'static str) -> (HeaderName, HeaderValue) {
    (HeaderName::from_static(name), HeaderValue::from_static(value))
}

/// Adds the security headers that the response does not already have. If `is_secure`, users connect
/// over TLS, so HSTS is added too.
pub(super) fn add(is_secure: bool, mut response: Response) -> Response {
    response.headers_mut().reserve(HEADERS.len() + 2);
    for (name, value) in HEADERS.iter().chain(is_secure.then_some(&OF_TLS)) {
        response.headers_mut().entry(name).or_insert_with(|| value.clone());
    }
    response
}
