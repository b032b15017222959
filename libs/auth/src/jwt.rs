//! Verification of the JSON Web Tokens that an OpenID Connect provider signs.

use crate::{claims::text, oauth::failed};
use ax_model::{Code, CodedError};
use base64::{Engine as _, engine::general_purpose::URL_SAFE_NO_PAD};
use jsonwebtoken::{Algorithm, DecodingKey, Validation, jwk::Jwk};
use serde_json::Value;

const REQUIRED_CLAIMS: &[&str] = &["exp", "iss", "aud", "sub"];

/// Verifies that an ID token was signed by one of `keys` for this sign-in, and returns its claims.
/// See OpenID Connect Core 1.0, section 3.1.3.7.
pub(super) fn verify_id_token(
    token: &str,
    keys: &Value,
    [issuer, client, nonce]: [&str; 3],
) -> Result<Value, CodedError> {
    let claims = verify("ID token", token, keys, [issuer, client], REQUIRED_CLAIMS, failed)?;
    let is_ours = claims["azp"] == client
        || claims["azp"].is_null() && claims["aud"].as_array().is_none_or(|it| it.len() == 1);
    if is_ours && claims["nonce"] == nonce && !text(&claims, "sub").is_empty() {
        Ok(claims)
    } else {
        Err(failed("invalid ID token: the token was issued for a different sign-in"))
    }
}

/// Verifies a signed UserInfo response, and returns its claims. The issuer, audience and expiry
/// are optional here (section 5.3.2), so they are checked only if they are present.
pub(super) fn verify_user_info(
    token: &str,
    keys: &Value,
    [issuer, client]: [&str; 2],
) -> Result<Value, CodedError> {
    verify("UserInfo response", token, keys, [issuer, client], &["sub"], failed)
}

/// Verifies that an access token was signed by one of `keys` for `resource`, and returns its claims.
pub(super) fn verify_access_token(
    token: &str,
    keys: &Value,
    [issuer, resource]: [&str; 2],
) -> Result<Value, CodedError> {
    let expected = [issuer, resource];
    let claims =
        verify("access token", token, keys, expected, REQUIRED_CLAIMS, invalid_access_token)?;
    let why = if !is_access_token(token, &claims) {
        "it is an ID token, or another kind of token"
    } else if !claims["cnf"].is_null() {
        "it is bound to a client's key, and only bearer tokens are supported"
    } else if text(&claims, "sub").is_empty() {
        "it has no subject"
    } else {
        return Ok(claims);
    };
    Err(invalid_access_token(format!("invalid access token: {why}")))
}

/// Returns the error for a rejected access token. Its status is 401, so clients get a new token.
pub(super) fn invalid_access_token(message: String) -> CodedError {
    CodedError::new(Code::TokenNeeded, message).in_field("authorization").hint(
        "send an API key, or an unexpired access token whose audience is `access.url` followed by \
         `/mcp`; see docs/guides/agents.md",
    )
}

/// Distinguishes an access token from an ID token, to which a provider may give the same audience.
/// RFC 9068 puts the type in the header, and Keycloak puts it in a claim. Okta states no type, but
/// only access tokens have scopes.
fn is_access_token(token: &str, claims: &Value) -> bool {
    let header_type = jsonwebtoken::decode_header(token).ok().and_then(|it| it.typ.clone());
    let header_type = header_type.unwrap_or_default().to_ascii_lowercase();
    if matches!(header_type.as_str(), "at+jwt" | "application/at+jwt") {
        return true;
    }
    let has = |name: &str| !claims[name].is_null();
    match claims["typ"].as_str() {
        Some(claimed_type) => claimed_type.eq_ignore_ascii_case("bearer"),
        None => ["scope", "scp"].into_iter().any(has) && !["nonce", "at_hash"].into_iter().any(has),
    }
}

/// Verifies a token's signature and registered claims. `kind` names the token in errors, which
/// `error` builds from a message.
fn verify(
    kind: &str,
    token: &str,
    keys: &Value,
    [issuer, audience]: [&str; 2],
    required_claims: &[&str],
    error: fn(String) -> CodedError,
) -> Result<Value, CodedError> {
    let invalid = |why: &dyn std::fmt::Display| error(format!("invalid {kind}: {why}"));
    if let Some(name) = unsupported_algorithm(token) {
        let why = format!("the {kind} uses the algorithm `{name:.20}`, which is not supported");
        return Err(error(why)
            .hint("configure the provider to sign with RS256 or ES256, and not to encrypt"));
    }
    let header = jsonwebtoken::decode_header(token)
        .map_err(|_| invalid(&"the token is missing, malformed or unsigned"))?;
    if matches!(header.alg, Algorithm::HS256 | Algorithm::HS384 | Algorithm::HS512) {
        return Err(invalid(
            &"the token must be signed with an asymmetric algorithm, such as RS256",
        ));
    }
    let mut validation = Validation::new(header.alg);
    validation.set_required_spec_claims(required_claims);
    validation.set_issuer(&[issuer]);
    validation.set_audience(&[audience]);
    validation.validate_nbf = true;
    let may_be = |key: &&Value| {
        key["use"] != "enc" && header.kid.as_ref().is_none_or(|id| key["kid"] == **id)
    };
    let keys = keys["keys"].as_array().into_iter().flatten().filter(may_be);
    let keys = keys.filter_map(|it| {
        DecodingKey::from_jwk(&serde_json::from_value::<Jwk>(it.clone()).ok()?).ok()
    });
    let tried =
        keys.map(|key| jsonwebtoken::decode::<Value>(token, &key, &validation)).reduce(Result::or);
    let data = tried
        .ok_or_else(|| invalid(&"the signing key is not in the provider's key set"))?
        .map_err(|cause| invalid(&cause))?;
    Ok(data.claims)
}

/// Returns the algorithm in a token's header if `jsonwebtoken` lacks it, as it does ES512. That
/// crate would report such a token as malformed.
fn unsupported_algorithm(token: &str) -> Option<String> {
    let bytes = URL_SAFE_NO_PAD.decode(token.split_once('.')?.0).ok()?;
    let header: Value = serde_json::from_slice(&bytes).ok()?;
    let name = header["alg"].as_str()?;
    (name != "none" && name.parse::<Algorithm>().is_err()).then(|| name.to_owned())
}

#[cfg(test)]
mod tests {
    use super::*;
    use aws_lc_rs::signature::{ECDSA_P256_SHA256_FIXED_SIGNING, EcdsaKeyPair};
    use jsonwebtoken::{EncodingKey, Header};
    use serde_json::json;

    fn key() -> EncodingKey {
        let pair = EcdsaKeyPair::generate(&ECDSA_P256_SHA256_FIXED_SIGNING).unwrap();
        EncodingKey::from_ec_der(pair.to_pkcs8v1().unwrap().as_ref())
    }

    #[test]
    fn id_token_requires_valid_signature_and_claims() {
        let (ours, now) = (key(), ax_model::now_ms() / 1000);
        let public = |key: &EncodingKey| Jwk::from_encoding_key(key, Algorithm::ES256).unwrap();
        let keys = json!({"keys": [{"kty": "unknown"}, public(&key()), public(&ours)]});
        let passes = |algorithm, key: &EncodingKey, (name, value): (&str, Value)| {
            let mut claims =
                json!({"iss": "idp", "aud": "ax", "sub": "1", "exp": now + 99, "nonce": "n"});
            claims[name] = value;
            let token = jsonwebtoken::encode(&Header::new(algorithm), &claims, key).unwrap();
            verify_id_token(&token, &keys, ["idp", "ax", "n"]).is_ok()
        };
        let plain = || ("aud", json!(["ax"]));
        assert!(passes(Algorithm::ES256, &ours, plain()));
        assert!(!passes(Algorithm::ES256, &key(), plain()));
        assert!(!passes(Algorithm::HS256, &EncodingKey::from_secret(&[7; 32]).unwrap(), plain()));
        assert!(verify_id_token("eyJhbGciOiJub25lIn0.e30.", &keys, ["idp", "ax", "n"]).is_err());
        for claim in [
            ("iss", json!("other")),
            ("aud", json!("other")),
            ("aud", json!(["ax", "other"])),
            ("azp", json!("other")),
            ("exp", json!(now - 99)),
            ("exp", Value::Null),
            ("nbf", json!(now + 99)),
            ("nonce", json!("other")),
            ("nonce", Value::Null),
            ("sub", json!("")),
        ] {
            assert!(!passes(Algorithm::ES256, &ours, claim.clone()), "{claim:?}");
        }
    }

    #[test]
    fn access_token_requires_our_audience_and_must_not_be_an_id_token() {
        let (ours, now) = (key(), ax_model::now_ms() / 1000);
        let public = Jwk::from_encoding_key(&ours, Algorithm::ES256).unwrap();
        let keys = json!({"keys": [public]});
        let passes = |key: &EncodingKey, header_type: &str, changes: &Value| {
            let mut claims = json!({"iss": "idp", "aud": "mcp", "sub": "1", "exp": now + 99});
            for (name, value) in changes.as_object().unwrap() {
                claims[name] = value.clone();
            }
            let mut header = Header::new(Algorithm::ES256);
            header.typ = Some(header_type.to_owned());
            let token = jsonwebtoken::encode(&header, &claims, key).unwrap();
            let verified = verify_access_token(&token, &keys, ["idp", "mcp"]);
            verified.inspect_err(|fault| assert_eq!(fault.code, Code::TokenNeeded)).is_ok()
        };
        assert!(!passes(&key(), "at+jwt", &json!({})));
        for (header_type, changes, expected) in [
            ("at+jwt", json!({}), true),
            ("JWT", json!({"typ": "Bearer", "aud": ["account", "mcp"]}), true),
            ("JWT", json!({"scp": ["openid"]}), true),
            ("JWT", json!({}), false),
            ("JWT", json!({"typ": "ID", "scope": "openid"}), false),
            ("JWT", json!({"nonce": "n", "scope": "openid"}), false),
            ("at+jwt", json!({"aud": "ax"}), false),
            ("at+jwt", json!({"aud": null}), false),
            ("at+jwt", json!({"iss": "other"}), false),
            ("at+jwt", json!({"exp": now - 99}), false),
            ("at+jwt", json!({"exp": null}), false),
            ("at+jwt", json!({"sub": ""}), false),
            ("at+jwt", json!({"cnf": {"jkt": "x"}}), false),
        ] {
            assert_eq!(passes(&ours, header_type, &changes), expected, "{header_type} {changes}");
        }
    }

    #[test]
    fn signed_user_info_requires_valid_signature_but_no_expiry() {
        let ours = key();
        let public = Jwk::from_encoding_key(&ours, Algorithm::ES256).unwrap();
        let keys = json!({"keys": [public]});
        let passes = |key: &EncodingKey, claims: Value| {
            let token = jsonwebtoken::encode(&Header::new(Algorithm::ES256), &claims, key).unwrap();
            verify_user_info(&token, &keys, ["idp", "ax"]).is_ok()
        };
        assert!(passes(&ours, json!({"sub": "1"})));
        assert!(passes(&ours, json!({"sub": "1", "iss": "idp", "aud": "ax"})));
        assert!(!passes(&key(), json!({"sub": "1"})));
        assert!(!passes(&ours, json!({"sub": "1", "iss": "other"})));
        assert!(!passes(&ours, json!({"sub": "1", "aud": "other"})));
    }

    #[test]
    fn unsupported_algorithm_is_named_in_the_error() {
        let token = format!("{}.e30.AA", URL_SAFE_NO_PAD.encode(r#"{"alg":"ES512"}"#));
        let error = verify_id_token(&token, &Value::Null, ["idp", "ax", "n"]).unwrap_err();
        assert!(error.message.contains("`ES512`, which is not supported"), "{error}");
    }
}
