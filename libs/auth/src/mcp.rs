//! Makes `/mcp` an OAuth resource server, as the MCP authorization specification describes.
//!
//! A client without a credential gets a challenge that leads to the protected resource metadata
//! (RFC 9728), which names the OpenID Connect provider. The client obtains an access token there,
//! with the URL of `/mcp` as its audience. No other route accepts the token.

use crate::{
    Caller, Credential, Gate,
    authenticate::caller,
    claims::{groups, has_email_verification, text, verified_email},
    jwt::{invalid_access_token, verify_access_token},
    people::person,
};
use ax_access::Scope;
use ax_model::{CodedError, now_ms};
use ax_proto::access::Person;
use http::HeaderValue;
use serde_json::{Value, json};
use std::sync::Arc;

const METADATA_PATH: &str = "/.well-known/oauth-protected-resource/mcp";
/// The challenge of a server without a provider.
const KEY_CHALLENGE: &str = "Bearer realm=\"AutomatosX\", \
     error_description=\"This server has no OAuth sign-in. Send an API key as a bearer token.\"";

impl Gate {
    /// Returns the route and the content of the protected resource metadata, or
    /// `None` if there is no provider.
    ///
    /// It lists no scopes, because permissions come from grants, and a provider may reject a
    /// request for a scope that it does not know.
    pub fn mcp_metadata(&self) -> Option<(&'static str, Value)> {
        self.has_provider().then(|| {
            let metadata = json!({
                "resource": self.address("/mcp"),
                "resource_name": "AutomatosX",
                "resource_documentation": self.address("/docs/guides/agents.md"),
                "authorization_servers": [self.settings.oidc.issuer.trim()],
                "bearer_methods_supported": ["header"],
            });
            (METADATA_PATH, metadata)
        })
    }

    /// Returns the `WWW-Authenticate` value for a request to `/mcp` that failed with status 401.
    /// RFC 6750 wants an error code only if the request had a token.
    pub fn mcp_challenge(&self, had_token: bool) -> HeaderValue {
        if !self.has_provider() {
            return HeaderValue::from_static(KEY_CHALLENGE);
        }
        let error = if had_token { "error=\"invalid_token\", " } else { "" };
        let metadata = self.address(METADATA_PATH);
        HeaderValue::try_from(format!("Bearer {error}resource_metadata=\"{metadata}\""))
            .unwrap_or_else(|_| HeaderValue::from_static("Bearer"))
    }

    /// Returns the user to whom the provider issued an access token.
    pub(super) async fn authenticate_access_token(
        self: &Arc<Self>,
        token: &[u8],
    ) -> Result<Caller, CodedError> {
        let (issuer, claims) = self.verified_claims(&String::from_utf8_lossy(token)).await?;
        self.provider()?.admission.check(&claims)?;
        self.check_fresh()?;
        let mut user = self.user_in_token(&issuer, &claims)?;
        let records = self.records()?.watch.read();
        match records.people.get(&user.id).map(|it| &it.value) {
            None => self.record_new_user(&user),
            Some(known) => {
                check_not_signed_out(known, &claims)?;
                if self.is_recent(known) {
                    self.complete_from_sign_in(&mut user, known, &claims);
                }
            }
        }
        let rights = self.user_permissions(&records, &user).narrowed(Scope::Search, &[]);
        let client = ["client_id", "azp", "cid"].into_iter().find_map(|it| claims[it].as_str());
        let credential = Credential::AccessToken(format!("{:.200}", client.unwrap_or_default()));
        let name = user.name.clone();
        Ok(caller(&name, credential, Some(user), rights))
    }

    /// Verifies a token, and returns its issuer and claims.
    async fn verified_claims(self: &Arc<Self>, token: &str) -> Result<(String, Value), CodedError> {
        let header = jsonwebtoken::decode_header(token).map_err(|_| {
            invalid_access_token(
                "the bearer token is not an API key, the admin token or a JWT with a supported \
                 signature"
                    .to_owned(),
            )
        })?;
        let gate = self.clone();
        let fetch = async move { gate.provider()?.fetch_keys().await };
        let set = self.provider()?.key_cache.get(header.kid.as_deref(), fetch).await?;
        let resource = self.address("/mcp");
        let claims =
            verify_access_token(token, &set.keys, [set.issuer.as_str(), resource.as_str()])?;
        Ok((set.issuer.clone(), claims))
    }

    fn user_in_token(&self, issuer: &str, claims: &Value) -> Result<Person, CodedError> {
        let oidc = &self.settings.oidc;
        let (subject, email) = (text(claims, "sub"), verified_email(claims, oidc.trust_email));
        let name =
            [email, text(claims, "preferred_username")].into_iter().find(|it| !it.is_empty());
        let user_groups = groups(claims, &oidc.groups_claim).unwrap_or_default();
        person(issuer, subject, email, name.unwrap_or(subject), user_groups)
    }

    /// Takes the attributes that a token omits from the user's last sign-in to the web UI. Many
    /// providers put only the subject in an access token.
    fn complete_from_sign_in(&self, user: &mut Person, known: &Person, claims: &Value) {
        // Keycloak also omits the claim for a user who has left their last group. The stored groups
        // therefore apply only for as long as that sign-in's session lasts.
        let session_ms = i64::from(self.settings.access.session_seconds) * 1000;
        let are_groups_current = known.seen_at_ms > now_ms() - session_ms;
        if are_groups_current && groups(claims, &self.settings.oidc.groups_claim).is_none() {
            user.groups.clone_from(&known.groups);
        }
        let email = text(claims, "email");
        let is_same_email = email.is_empty() || email.eq_ignore_ascii_case(&known.email);
        if user.email.is_empty() && is_same_email && !has_email_verification(claims) {
            user.email.clone_from(&known.email);
            user.name.clone_from(&known.name);
        }
    }

    /// Stores a user who has never opened the web UI, so that an admin can find them and sign them
    /// out. The record has no groups or address, which would otherwise outlast the token.
    fn record_new_user(self: &Arc<Self>, user: &Person) {
        let gate = self.clone();
        // The lowest version number. If the coordination store has lost its data, this record must
        // not supersede the backup, which may contain a sign-out.
        let record = Person { number: 1, groups: Vec::new(), email: String::new(), ..user.clone() };
        self.once_a_minute(&user.id, async move {
            let create = |there: Option<Person>| Ok(there.is_none().then(|| record.clone()));
            gate.update(&record.id, create).await.map(drop)
        });
    }
}

/// Rejects the tokens of a user whom an admin has signed out. A client can refresh its token without
/// the user, so newer tokens are rejected too, until the user signs in to the web UI again.
fn check_not_signed_out(known: &Person, claims: &Value) -> Result<(), CodedError> {
    let issued_at_ms = claims["iat"].as_i64().unwrap_or_default().saturating_mul(1000);
    if known.seen_at_ms.min(issued_at_ms) >= known.signed_out_at_ms {
        return Ok(());
    }
    Err(invalid_access_token("the owner of this access token was signed out".to_owned())
        .hint("sign in to the web UI, and then connect the MCP client again"))
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::{AccessSettings, AdminToken};

    #[test]
    fn stored_groups_do_not_outlast_the_session() {
        let mut settings = AccessSettings::default();
        settings.access.url = "https://search.example.org".into();
        let gate = Gate::new(&settings, AdminToken::new(""), None).unwrap();
        for (hours_ago, num_groups) in [(11_i64, 1), (13, 0)] {
            let seen_at_ms = now_ms() - hours_ago * 3_600_000;
            let known = Person { groups: vec!["staff".into()], seen_at_ms, ..Person::default() };
            let mut user = Person::default();
            gate.complete_from_sign_in(&mut user, &known, &json!({"sub": "1"}));
            assert_eq!(user.groups.len(), num_groups, "signed in {hours_ago} hours ago");
        }
    }
}
