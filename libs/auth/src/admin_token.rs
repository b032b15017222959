//! The admin token, which protects write requests, and the declared keys that can be used instead.

use ax_access::{Holder, Key, Keys, Scope};
use ax_model::{Code, CodedError, ContentHash, now_ms};
use http::{HeaderMap, header};
use std::sync::Arc;

/// The cluster's admin token, and the keys declared in the configuration. The default value allows
/// all requests.
#[derive(Clone, Default)]
pub struct AdminToken {
    hash: Option<ContentHash>,
    keys: Arc<Keys>,
}

impl AdminToken {
    /// Creates an admin token, ignoring surrounding whitespace. An empty token allows all requests.
    pub fn new(token: &str) -> Self {
        Self {
            hash: (!token.is_empty()).then(|| ContentHash::of(token.trim().as_bytes())),
            ..Self::default()
        }
    }

    /// Sets the declared keys that are accepted in addition to the token.
    pub fn or_keys(self, keys: Keys) -> Self {
        Self { keys: Arc::new(keys), ..self }
    }

    pub(crate) fn is_set(&self) -> bool {
        self.hash.is_some()
    }

    /// Checks whether `sent` is the token. Compares hashes, so that timing does not leak the token.
    pub(crate) fn is(&self, sent: &[u8]) -> bool {
        self.hash == Some(ContentHash::of(sent))
    }

    pub(crate) fn keys(&self) -> &Keys {
        &self.keys
    }

    /// Derives a secret for `purpose`. It is the same on all nodes, and does not reveal the token.
    pub(crate) fn derive(&self, purpose: &str) -> [u8; 32] {
        blake3::keyed_hash(&self.hash.map_or([0; 32], |it| it.0), purpose.as_bytes()).into()
    }

    /// Returns the error for a write request that has neither the admin token nor a key.
    pub(crate) fn refusal(headers: &HeaderMap) -> CodedError {
        let message = match bearer_token(headers) {
            Some(_) => "invalid admin token",
            None => "write requests require the admin token",
        };
        let hint =
            "set AX_TOKEN to `cluster.admin_token`, or send it as `Authorization: Bearer TOKEN`";
        CodedError::new(Code::TokenNeeded, message).in_field("authorization").hint(hint)
    }

    /// Checks that the request has the admin token or a declared key with the `admin` scope. Always
    /// succeeds if no token is configured.
    pub fn check(&self, headers: &HeaderMap) -> Result<(), CodedError> {
        let sent = bearer_token(headers).unwrap_or_default();
        if !self.is_set() || !sent.is_empty() && self.is(sent) {
            return Ok(());
        }
        let key =
            Key::parse(&String::from_utf8_lossy(sent)).ok_or_else(|| Self::refusal(headers))?;
        match self.keys.find(&key, now_ms())? {
            Some(Holder { name, scope: Scope::Admin, .. }) => {
                tracing::info!(key = name, "profiling request authenticated with an API key");
                Ok(())
            }
            Some(Holder { name, scope, .. }) => Err(CodedError::new(
                Code::OutOfScope,
                format!("this requires the scope `admin`, but the key `{name}` has `{scope}`"),
            )),
            None => Err(Key::refused(
                "this endpoint accepts only the admin token and keys declared in the configuration",
            )),
        }
    }
}

/// Extracts the token from an `Authorization: Bearer TOKEN` header.
pub fn bearer_token(headers: &HeaderMap) -> Option<&[u8]> {
    let (scheme, token) = headers.get(header::AUTHORIZATION)?.as_bytes().split_at_checked(7)?;
    Some(token.trim_ascii()).filter(|it| scheme.eq_ignore_ascii_case(b"bearer ") && !it.is_empty())
}

impl std::fmt::Debug for AdminToken {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        f.write_str(if self.hash.is_some() { "AdminToken(set)" } else { "AdminToken(none)" })
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_the_exact_token_is_accepted() {
        let checked = |token: &str, sent: Option<&str>| {
            let value = sent.map(|sent| (header::AUTHORIZATION, sent.parse().unwrap()));
            AdminToken::new(token).check(&value.into_iter().collect()).is_ok()
        };
        for sent in [None, Some("Bearer x"), Some("Basic eDp5")] {
            assert!(checked("", sent), "no token is set: {sent:?}");
        }
        for sent in ["Bearer s3cret", "bearer s3cret", "BEARER  s3cret "] {
            assert!(checked("s3cret", Some(sent)), "{sent}");
        }
        for sent in
            ["", "s3cret", "Bearer", "Bearer ", "Bearer s3cre", "Bearer s3cret2", "Basic s3cret"]
        {
            assert!(!checked("s3cret", Some(sent)), "{sent}");
        }
        assert!(!checked("s3cret", None));
        assert!(checked(" s3cret ", Some("Bearer s3cret")), "surrounding whitespace is ignored");
        assert!(!checked("  ", Some("Bearer ")), "a blank token rejects all requests");
    }
}
