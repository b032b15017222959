//! Sign-in with OpenID Connect. ID tokens are validated as specified in OpenID Connect Core 1.0,
//! section 3.1.3.7.

use crate::{
    Flow, Gate, OidcSection,
    oauth::{Client, Secret, failed, fetch_json, parse_endpoint, refusal},
    people::person,
};
use ax_access::Key;
use ax_api::params::Params;
use ax_model::{Code, CodedError};
use ax_proto::access::Person;
use http::{HeaderMap, HeaderValue};
use jsonwebtoken::{Algorithm, DecodingKey, Validation, jwk::Jwk};
use parking_lot::Mutex;
use reqwest::Certificate;
use serde_json::Value;
use std::{
    sync::Arc,
    time::{Duration, Instant},
};

const PURPOSE: &str = "sign-in";
/// How long the provider's discovery document is cached. Signing keys are fetched for every
/// sign-in, so the provider can rotate them at any time.
const DESCRIPTION_FOR: Duration = Duration::from_secs(300);

pub(super) struct Provider {
    section: OidcSection,
    client: Client,
    description: Mutex<Option<(Instant, Arc<Value>)>>,
}

impl Gate {
    /// Checks whether an OpenID Connect provider is configured.
    pub fn has_provider(&self) -> bool {
        self.provider.is_some()
    }

    /// Starts a sign-in. Returns the provider's authorisation URL and the cookie to set.
    pub async fn begin_sign_in(&self, next: &str) -> Result<(String, HeaderValue), CodedError> {
        let (provider, flow) = (self.provider()?, Flow::new(PURPOSE.to_owned(), next));
        let description = provider.description().await?;
        let endpoint = text(&description, "authorization_endpoint");
        let url =
            provider.client.authorization_url(endpoint, &provider.scope(&description), &flow)?;
        Ok((url, self.set_flow_cookie(&flow)))
    }

    /// Handles the provider's callback. Returns the user, the new session's secret and the flow.
    pub async fn finish_sign_in(
        &self,
        headers: &HeaderMap,
        params: &Params,
    ) -> Result<(Person, Key, Flow), CodedError> {
        let flow = self.flow(headers, params.text("state"), PURPOSE)?;
        let person = self.provider()?.person(authorization_code(params)?, &flow).await?;
        let secret = self.begin_session(&person).await?;
        Ok((person, secret, flow))
    }

    /// Returns the provider's sign-out URL, if one is available.
    pub async fn provider_sign_out(&self) -> Option<String> {
        let provider = self.provider.as_ref()?;
        let mut url =
            parse_endpoint(text(&*provider.description().await.ok()?, "end_session_endpoint"))
                .ok()?;
        url.query_pairs_mut().append_pair("client_id", &provider.client.id);
        Some(url.into())
    }

    fn provider(&self) -> Result<&Provider, CodedError> {
        self.provider.as_ref().ok_or_else(|| {
            CodedError::new(Code::NotFound, "`[oidc]` is not configured on this server")
        })
    }
}

/// Extracts the authorisation code from the parameters of a callback.
pub(super) fn authorization_code(params: &Params) -> Result<&str, CodedError> {
    match params.text("error") {
        "" => params.required("code"),
        error @ "invalid_scope" => Err(refusal(error)
            .hint("set `oidc.scopes` to scopes that the provider allows for this client")),
        error => Err(refusal(error)),
    }
}

impl Provider {
    /// Creates the provider, or returns `None` if no issuer is set. `base` is our public URL.
    pub fn new(
        section: &OidcSection,
        base: &str,
        authorities: &[Certificate],
    ) -> Result<Option<Self>, CodedError> {
        if section.issuer.is_empty() {
            return Ok(None);
        }
        let client = Client::new(&section.client_id, format!("{base}/auth/callback"), authorities)?;
        Ok(Some(Self { section: section.clone(), client, description: Mutex::default() }))
    }

    async fn description(&self) -> Result<Arc<Value>, CodedError> {
        if let Some((_, known)) =
            self.description.lock().as_ref().filter(|it| it.0.elapsed() < DESCRIPTION_FOR)
        {
            return Ok(known.clone());
        }
        let issuer = self.section.issuer.trim().trim_end_matches('/');
        let description =
            fetch_json(self.client.http.get(format!("{issuer}/.well-known/openid-configuration")))
                .await?;
        let named = text(&description, "issuer");
        if named.trim_end_matches('/') != issuer {
            return Err(failed(format!("it reports a different issuer, `{named:.200}`"))
                .hint("set `oidc.issuer` to the issuer that the provider reports"));
        }
        Ok(self.description.lock().insert((Instant::now(), Arc::new(description))).1.clone())
    }

    fn scope(&self, description: &Value) -> String {
        let mut scopes: Vec<_> =
            self.section.scopes.iter().map(|it| it.trim()).filter(|it| *it != "openid").collect();
        if self.section.scopes.is_empty() {
            let known = &description["scopes_supported"];
            let is_there = |it: &&str| lists(known, it) || known.is_null() && *it != "groups";
            scopes.extend(["email", "profile", "groups"].into_iter().filter(is_there));
        }
        [&["openid"], &scopes[..]].concat().join(" ")
    }

    async fn person(&self, code: &str, flow: &Flow) -> Result<Person, CodedError> {
        let (description, http) = (self.description().await?, &self.client.http);
        let methods = &description["token_endpoint_auth_methods_supported"];
        let is_posted =
            lists(methods, "client_secret_post") && !lists(methods, "client_secret_basic");
        let secret = Secret { text: &self.section.client_secret, is_posted };
        let tokens =
            self.client.redeem(text(&description, "token_endpoint"), secret, code, flow).await?;
        let keys = fetch_json(http.get(parse_endpoint(text(&description, "jwks_uri"))?)).await?;
        let issuer = text(&description, "issuer");
        let mut claims =
            verified(text(&tokens, "id_token"), &keys, [issuer, &self.client.id, &flow.nonce])?;
        // Some providers return groups and email addresses only from the UserInfo endpoint.
        let userinfo = parse_endpoint(text(&description, "userinfo_endpoint")).ok();
        if let Some(url) =
            userinfo.filter(|_| self.groups(&claims).is_none() || claims["email"].is_null())
        {
            let more = fetch_json(http.get(url).bearer_auth(text(&tokens, "access_token"))).await?;
            if more["sub"] != claims["sub"] {
                return Err(failed("the UserInfo response is for a different user"));
            }
            let has_email = !claims["email"].is_null();
            for (name, value) in more.as_object().into_iter().flatten() {
                if claims[name].is_null() && !(has_email && name == "email_verified") {
                    claims[name] = value.clone();
                }
            }
        }
        if !claims["_claim_names"][&self.section.groups_claim].is_null()
            || claims["hasgroups"] == true
        {
            return Err(failed("it omitted your groups because there are too many").hint(
                "configure the provider to send only the groups that are assigned to this \
                 application",
            ));
        }
        let (subject, email) =
            (text(&claims, "sub"), verified_email(&claims, self.section.trust_email));
        let name =
            [email, text(&claims, "preferred_username")].into_iter().find(|it| !it.is_empty());
        person(
            issuer,
            subject,
            email,
            name.unwrap_or(subject),
            self.groups(&claims).unwrap_or_default(),
        )
    }

    fn groups(&self, claims: &Value) -> Option<Vec<String>> {
        let name = &self.section.groups_claim;
        match claims
            .get(name)
            .or_else(|| name.split('.').try_fold(claims, |value, key| value.get(key)))?
        {
            Value::String(one) => Some(vec![one.clone()]),
            many => Some(
                many.as_array()?.iter().filter_map(|it| it.as_str().map(str::to_owned)).collect(),
            ),
        }
    }
}

/// Verifies that an ID token was signed by one of `keys` for this sign-in, and returns its claims.
fn verified(
    token: &str,
    keys: &Value,
    [issuer, client, nonce]: [&str; 3],
) -> Result<Value, CodedError> {
    let invalid = |why: &dyn std::fmt::Display| failed(format!("invalid ID token: {why}"));
    let header = jsonwebtoken::decode_header(token)
        .map_err(|_| invalid(&"the token is missing, malformed or unsigned"))?;
    if matches!(header.alg, Algorithm::HS256 | Algorithm::HS384 | Algorithm::HS512) {
        return Err(invalid(
            &"the token must be signed with an asymmetric algorithm, such as RS256",
        ));
    }
    let mut validation = Validation::new(header.alg);
    validation.set_required_spec_claims(&["exp", "iss", "aud", "sub"]);
    validation.set_issuer(&[issuer]);
    validation.set_audience(&[client]);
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
    let claims = tried
        .ok_or_else(|| invalid(&"the signing key is not in the provider's key set"))?
        .map_err(|error| invalid(&error))?
        .claims;
    let is_ours = claims["azp"] == client
        || claims["azp"].is_null() && claims["aud"].as_array().is_none_or(|it| it.len() == 1);
    match is_ours && claims["nonce"] == nonce && !text(&claims, "sub").is_empty() {
        true => Ok(claims),
        false => Err(invalid(&"the token was issued for a different sign-in")),
    }
}

fn text<'a>(object: &'a Value, name: &str) -> &'a str {
    object[name].as_str().unwrap_or_default()
}

/// Returns the email address if the provider has verified it, or else an empty string. If
/// `is_trusted` is true, an address without any verification claim is also accepted.
fn verified_email(claims: &Value, is_trusted: bool) -> &str {
    let said = [&claims["email_verified"], &claims["xms_edov"]]; // Entra ID uses `xms_edov`
    let is_verified = said.iter().any(|it| **it == true || **it == "true" || **it == "1")
        || is_trusted && said.iter().all(|it| it.is_null());
    if is_verified { text(claims, "email") } else { "" }
}

fn lists(list: &Value, name: &str) -> bool {
    list.as_array().is_some_and(|all| all.iter().any(|it| it == name))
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
    fn unverified_email_is_not_trusted() {
        for (claim, value, expected) in [
            ("email_verified", json!(true), ["a@b", "a@b"]),
            ("xms_edov", json!("1"), ["a@b", "a@b"]),
            ("other", json!(true), ["", "a@b"]),
            ("email_verified", json!("false"), ["", ""]),
            ("xms_edov", json!(false), ["", ""]),
        ] {
            let claims = json!({"email": "a@b", claim: value});
            assert_eq!([false, true].map(|it| verified_email(&claims, it)), expected, "{claims}");
        }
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
            verified(&token, &keys, ["idp", "ax", "n"]).is_ok()
        };
        let plain = || ("aud", json!(["ax"]));
        assert!(passes(Algorithm::ES256, &ours, plain()));
        assert!(!passes(Algorithm::ES256, &key(), plain()));
        assert!(!passes(Algorithm::HS256, &EncodingKey::from_secret(&[7; 32]).unwrap(), plain()));
        assert!(verified("eyJhbGciOiJub25lIn0.e30.", &keys, ["idp", "ax", "n"]).is_err());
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
}
