//! The token without which nothing is changed, and the keys that stand in for it.

use super::error::HttpFault;
use ax_access::{KEY_PREFIX, Keys, Scope};
use ax_model::{Code, ContentHash, Fault, now_ms};
use axum::{
    extract::{Request, State},
    middleware::Next,
    response::{IntoResponse, Response},
};
use http::{HeaderMap, HeaderValue, header};
use std::sync::Arc;

/// What a request has to show before it may change something. The default lets everybody.
#[derive(Clone, Default)]
pub struct AdminToken {
    hash: Option<ContentHash>,
    keys: Arc<Keys>,
    /// What a key has to allow.
    needed: Scope,
}

impl AdminToken {
    /// The given token, without space around it; an empty one lets everybody.
    pub fn new(token: &str) -> Self {
        Self {
            hash: (!token.is_empty()).then(|| ContentHash::of(token.trim().as_bytes())),
            ..Self::default()
        }
    }

    /// The same, or one of these keys with the scope `admin`.
    pub fn or_keys(self, keys: Keys) -> Self {
        Self { keys: Arc::new(keys), ..self }
    }

    /// The same, where keys need another scope.
    pub(super) fn needing(&self, needed: Scope) -> Self {
        Self { needed, ..self.clone() }
    }

    /// Returns the name of the key, if it is one, and the scope.
    ///
    /// Hashes are compared, so that the time which that takes says nothing about the token.
    fn check(&self, headers: &HeaderMap) -> Result<(Option<&str>, Scope), Fault> {
        let Some(expected) = self.hash else { return Ok((None, Scope::Admin)) };
        let given = headers.get(header::AUTHORIZATION).map(HeaderValue::as_bytes);
        let given = given.and_then(|given| match given.split_at_checked(7) {
            Some((scheme, token)) if scheme.eq_ignore_ascii_case(b"bearer ") => {
                Some(token.trim_ascii()).filter(|token| !token.is_empty())
            }
            _ => None,
        });
        let message = match given {
            Some(token) if ContentHash::of(token) == expected => return Ok((None, Scope::Admin)),
            Some(key) if key.starts_with(KEY_PREFIX.as_bytes()) => {
                let (name, scope) =
                    self.keys.check(&String::from_utf8_lossy(key), self.needed, now_ms())?;
                return Ok((Some(name), scope));
            }
            Some(_) => "this is not the admin token",
            None => "changes need the admin token",
        };
        let hint =
            "set AX_TOKEN to `cluster.admin_token`, or send it as `Authorization: Bearer TOKEN`";
        Err(Fault::new(Code::TokenNeeded, message).in_field("authorization").hint(hint))
    }
}

impl std::fmt::Debug for AdminToken {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        f.write_str(if self.hash.is_some() { "AdminToken(set)" } else { "AdminToken(none)" })
    }
}

/// Refuses a request that would change something, and has not the token. Otherwise it gets its [`Scope`] as an extension.
pub(super) async fn refuse_without_token(
    State(token): State<AdminToken>,
    mut request: Request,
    next: Next,
) -> Response {
    if request.method().is_safe() {
        return next.run(request).await;
    }
    match token.check(request.headers()) {
        Ok((key, scope)) => {
            if let Some(key) = key {
                tracing::info!(key, method = %request.method(), path = request.uri().path(), "a key asks for a change");
            }
            request.extensions_mut().insert(scope);
            next.run(request).await
        }
        Err(fault) => {
            let ask = [(header::WWW_AUTHENTICATE, "Bearer")];
            (ask, HttpFault(fault)).into_response()
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_the_token_itself_passes() {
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
        assert!(checked(" s3cret ", Some("Bearer s3cret")), "as pasted into a file");
        assert!(!checked("  ", Some("Bearer ")), "a blank one lets nobody");
    }
}
