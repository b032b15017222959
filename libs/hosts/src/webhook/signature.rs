//! Verifies that the sender of a webhook has the shared secret.

use ax_model::{Code, CodedError};
use base64::{Engine as _, engine::general_purpose::STANDARD as BASE64};
use hmac::{Hmac, KeyInit, Mac};
use reqwest::header::HeaderMap;
use sha2::Sha256;

/// The signature header of the Standard Webhooks specification.
const STANDARD_HEADER: &str = "webhook-signature";

/// A way to authenticate webhooks.
#[derive(Debug, Clone, Copy)]
pub enum Signature {
    /// A header has the hex HMAC-SHA256 of the body.
    Hmac {
        /// The header's name.
        header: &'static str,
        /// The text before the digest.
        prefix: &'static str,
    },
    /// The named header has the secret itself, or the request has a Standard Webhooks signature.
    TokenOrStandard(&'static str),
}

impl Signature {
    /// Fails unless the sender has one of `secrets`.
    pub fn check(
        self,
        secrets: &[String],
        headers: &HeaderMap,
        body: &[u8],
    ) -> Result<(), CodedError> {
        let header = match self {
            Self::TokenOrStandard(_) if headers.contains_key(STANDARD_HEADER) => STANDARD_HEADER,
            Self::Hmac { header, .. } | Self::TokenOrStandard(header) => header,
        };
        let invalid =
            |message: &str| CodedError::new(Code::SignatureInvalid, message).in_field(header);
        if secrets.is_empty() {
            return Err(invalid("no secret is configured for this kind of webhook")
                .hint("configure the same secret in ingest and on the code host"));
        }
        let given = headers.get(header).ok_or_else(|| invalid("the header is missing"))?.as_bytes();
        let matches = secrets.iter().any(|secret| match self {
            Self::Hmac { prefix, .. } => given
                .strip_prefix(prefix.as_bytes())
                .is_some_and(|given| signed(secret, body, given)),
            // While a webhook migrates from a token to a signing token, GitLab sends both.
            Self::TokenOrStandard(name) => {
                headers.get(name).is_some_and(|token| same(secret.as_bytes(), token.as_bytes()))
                    || header == STANDARD_HEADER && has_standard_signature(secret, headers, body)
            }
        });
        if matches { Ok(()) } else { Err(invalid("the signature does not match the secret")) }
    }
}

/// Checks, in constant time, whether `given` is the hex HMAC-SHA256 of `body`.
fn signed(secret: &str, body: &[u8], given: &[u8]) -> bool {
    let Ok(given) = hex::decode(given) else { return false };
    mac(secret.as_bytes(), body).verify_slice(&given).is_ok()
}

/// Verifies a Standard Webhooks signature: `v1,` followed by the base64 HMAC-SHA256 of the ID,
/// timestamp and body. The header may contain several signatures, separated by spaces. The age is
/// not checked, because a replayed push is harmless.
fn has_standard_signature(secret: &str, headers: &HeaderMap, body: &[u8]) -> bool {
    let text = |name| headers.get(name).map_or(&b""[..], |value| value.as_bytes());
    let message = [text("webhook-id"), b".", text("webhook-timestamp"), b".", body].concat();
    let encoded = secret.strip_prefix("whsec_");
    let key = encoded.and_then(|key| BASE64.decode(key).ok()).unwrap_or_else(|| secret.into());
    let signatures = text(STANDARD_HEADER).split(|byte| *byte == b' ');
    signatures
        .filter_map(|signature| BASE64.decode(signature.strip_prefix(b"v1,")?).ok())
        .any(|signature| mac(&key, &message).verify_slice(&signature).is_ok())
}

/// Compares two strings in constant time. Their lengths may differ, so this compares their MACs.
fn same(secret: &[u8], given: &[u8]) -> bool {
    let expected = mac(b"token", secret).finalize().into_bytes();
    mac(b"token", given).verify_slice(&expected).is_ok()
}

fn mac(key: &[u8], message: &[u8]) -> Hmac<Sha256> {
    let mut mac = Hmac::<Sha256>::new_from_slice(key).expect("HMAC accepts keys of any length");
    mac.update(message);
    mac
}

#[cfg(test)]
mod tests {
    use super::*;

    fn secrets() -> [String; 5] {
        ["older", "It's a Secret to Everybody", "tok", "g", "b"].map(String::from)
    }

    fn check(
        route: &str,
        secrets: &[String],
        headers: &HeaderMap,
        body: &[u8],
    ) -> Result<(), CodedError> {
        crate::webhook_at(route).unwrap().signature.check(secrets, headers, body)
    }

    fn is_valid(host: &str, header: &'static str, value: &str, body: &str) -> bool {
        let headers = HeaderMap::from_iter([(
            reqwest::header::HeaderName::from_bytes(header.as_bytes()).unwrap(),
            value.parse().unwrap(),
        )]);
        check(host, &secrets(), &headers, body.as_bytes()).is_ok()
    }

    #[test]
    fn github_example_signature_is_accepted() {
        // From GitHub's page on validating webhook deliveries.
        let good = "sha256=757107ea0eb2509fc211221cce984b8a37570b6d7586c22c46f4379c8b043e17";
        let header = "x-hub-signature-256";
        assert!(is_valid("github", header, good, "Hello, World!"));
        assert!(!is_valid("github", header, good, "Hello, World?"));
        assert!(!is_valid("github", header, &good[7..], "Hello, World!"));
        assert!(!is_valid("github", header, "sha256=zz", "Hello, World!"));
        assert!(!is_valid("github", header, "sha256=", "Hello, World!"));
    }

    #[test]
    fn gitea_signs_without_a_prefix() {
        let good = hex::encode(mac(b"g", b"body").finalize().into_bytes());
        assert!(is_valid("gitea", "x-gitea-signature", &good, "body"));
        assert!(!is_valid("gitea", "x-gitea-signature", &good, "other"));
    }

    #[test]
    fn bitbucket_signs_as_github_does_in_another_header() {
        let good = format!("sha256={}", hex::encode(mac(b"b", b"body").finalize().into_bytes()));
        assert!(is_valid("bitbucket", "x-hub-signature", &good, "body"));
        assert!(!is_valid("bitbucket", "x-hub-signature", &good, "other"));
        assert!(!is_valid("bitbucket", "x-hub-signature-256", &good, "body"));
    }

    #[test]
    fn gitlab_signs_when_it_has_a_signing_token() {
        let token = format!("whsec_{}", BASE64.encode("key"));
        let secrets = [token];
        let signature = BASE64.encode(mac(b"key", b"id.7.body").finalize().into_bytes());
        let check_with = |secrets: &[String], signature: &str, body: &[u8]| {
            let headers = [
                ("webhook-id", "id"),
                ("webhook-timestamp", "7"),
                ("x-gitlab-token", "tok"),
                (STANDARD_HEADER, signature),
            ];
            let headers = headers.map(|(name, value)| {
                (reqwest::header::HeaderName::from_static(name), value.parse().unwrap())
            });
            check("gitlab", secrets, &HeaderMap::from_iter(headers), body).is_ok()
        };
        let is_valid = |signature: &str, body: &[u8]| check_with(&secrets, signature, body);
        assert!(is_valid(&format!("v1,{signature}"), b"body"));
        assert!(is_valid(&format!("v1,AAAA v1,{signature}"), b"body"));
        assert!(!is_valid(&format!("v1,{signature}"), b"other"));
        assert!(!is_valid(&signature, b"body"));
        let older = ["tok".to_owned()];
        assert!(check_with(&older, "v1,AAAA", b"body"), "a valid token is sufficient");
    }

    #[test]
    fn gitlab_sends_the_token_itself() {
        assert!(is_valid("gitlab", "x-gitlab-token", "tok", "any"));
        assert!(is_valid("gitlab", "x-gitlab-token", "older", "any"));
        for wrong in ["to", "tokk", "tOk", ""] {
            assert!(!is_valid("gitlab", "x-gitlab-token", wrong, "any"), "{wrong}");
        }
    }

    #[test]
    fn without_a_header_or_a_secret_nothing_is_valid() {
        assert!(check("github", &secrets(), &HeaderMap::new(), b"").is_err());
        let headers = HeaderMap::from_iter([(
            reqwest::header::HeaderName::from_static("x-gitlab-token"),
            "".parse().unwrap(),
        )]);
        assert!(check("gitlab", &[], &headers, b"").is_err());
    }
}
