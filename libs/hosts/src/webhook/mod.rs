//! Verifies and parses the webhooks of code hosts. Performs no I/O: ingest serves the routes.

mod event;
mod push;
mod signature;

pub use event::{Event, PermissionChange};
pub use push::{HostReport, Pushed, lookup_keys};
pub use signature::Signature;

pub(crate) use event::url_authority;
pub(crate) use push::{PUBLIC_LEVEL, is_closed};

use crate::validation::web_address;
use ax_model::{Code, CodedError};
use reqwest::header::HeaderMap;
use serde_json::Value;
use std::borrow::Cow;

/// The webhooks of one kind of host. Hosts that share a route must also share the signature and the
/// parsers.
#[derive(Debug, Clone, Copy)]
pub struct Webhook {
    /// Last segment of the webhook's path.
    pub route: &'static str,
    /// Location of the webhook form in the host's UI.
    pub place: &'static str,
    /// The events to select in that form.
    pub events: &'static str,
    /// How the host proves that it has the secret.
    pub signature: Signature,
    /// Reads deletions, and changes of visibility and permissions.
    pub event: fn(&HeaderMap, &Value) -> Event,
    /// Reads the repository to fetch. Some events, such as pings, have none.
    pub pushed: fn(&Value) -> Option<Pushed>,
}

impl Webhook {
    /// Returns the path at which ingest serves the webhook.
    pub fn path(&self) -> String {
        format!("/webhooks/{}", self.route)
    }

    /// Builds the webhook URL from `ingest_url`, the URL at which the host can reach ingest.
    pub fn url(&self, ingest_url: &str) -> Result<String, CodedError> {
        let (url, path) = (web_address("ingest_url", ingest_url)?, self.path());
        Ok(format!("{}{path}", url.as_str().trim_end_matches('/').trim_end_matches(&path)))
    }

    /// Parses a delivery. Check its [signature](Self::signature) first.
    pub fn parse(
        &self,
        headers: &HeaderMap,
        body: &[u8],
    ) -> Result<(Event, Option<Pushed>), CodedError> {
        let invalid = |reason: &str| {
            let message = format!("the body is not a valid JSON push payload: {reason}");
            CodedError::new(Code::BadRequest, message)
                .hint("set the webhook's content type to application/json")
        };
        let body = serde_json::from_slice(&extract_json(body));
        let body = Value::Object(body.map_err(|error| invalid(&error.to_string()))?);
        let pushed = (self.pushed)(&body);
        if pushed.is_none() && !matches!(body["repository"], Value::Null | Value::Object(_)) {
            return Err(invalid("`repository` must be an object"));
        }
        Ok(((self.event)(headers, &body), pushed))
    }
}

/// Returns a header's value, or an empty string if it is missing.
pub(crate) fn header<'a>(headers: &'a HeaderMap, name: &str) -> &'a str {
    headers.get(name).and_then(|value| value.to_str().ok()).unwrap_or_default()
}

/// Extracts the JSON from a body. With GitHub's default content type, it is in the form field
/// `payload`.
fn extract_json(body: &[u8]) -> Cow<'_, [u8]> {
    let Some(field) = body.strip_prefix(b"payload=") else { return body.into() };
    let field = field.split(|byte| *byte == b'&').next().unwrap_or_default();
    let spaced: Vec<u8> =
        field.iter().map(|byte| if *byte == b'+' { b' ' } else { *byte }).collect();
    percent_encoding::percent_decode(&spaced).collect::<Vec<u8>>().into()
}
