//! URL validation, and the error for an invalid connection setting.

use ax_model::{Code, CodedError};
use reqwest::Url;

/// Parses an HTTP(S) URL, rejecting the parts that could hold a secret: credentials, query and
/// fragment.
pub(crate) fn web_address(key: &str, text: &str) -> Result<Url, CodedError> {
    let is_plain = |url: &Url| {
        matches!(url.scheme(), "http" | "https")
            && !url.authority().contains('@')
            && url.query().is_none()
            && url.fragment().is_none()
    };
    let url = Url::parse(text).ok().filter(is_plain);
    url.ok_or_else(|| {
        bad(key, "expected https://host[/path], without a username, password or query")
    })
}

pub(crate) fn bad(key: &str, message: impl std::fmt::Display) -> CodedError {
    CodedError::new(Code::BadRequest, format!("{key}: {message}"))
        .in_field(key)
        .hint("see docs/guides/connections.md")
}
