//! Sign-in with OpenID Connect: discovery, the authorisation code flow and the UserInfo endpoint.

use crate::{
    Flow, Gate, OidcSection,
    admission::Admission,
    claims::{groups, has_email_verification, merge_user_info, text, verified_email},
    jwt::{verify_id_token, verify_user_info},
    key_cache::{KeyCache, KeySet},
    oauth::{Client, Secret, failed, fetch, fetch_json, parse_endpoint, refusal},
    people::person,
};
use ax_access::Key;
use ax_api::params::Params;
use ax_model::{Code, CodedError};
use ax_proto::access::Person;
use http::{HeaderMap, HeaderValue};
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
    pub admission: Admission,
    /// The signing keys for access tokens.
    pub key_cache: Arc<KeyCache>,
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
        self.redirect_to_provider(&Flow::new(PURPOSE.to_owned(), next)).await
    }

    /// Restarts a sign-in without the `groups` scope if the provider's callback rejects the default
    /// scopes. Returns the same as `begin_sign_in`, or `None` if there is nothing to retry.
    ///
    /// Keycloak advertises every scope of a realm, but rejects those that the client lacks.
    pub async fn retry_sign_in(
        &self,
        headers: &HeaderMap,
        params: &Params,
    ) -> Option<(String, HeaderValue)> {
        let provider = self.provider.as_ref()?;
        if params.text("error") != "invalid_scope" || !provider.section.scopes.is_empty() {
            return None;
        }
        let mut flow = self.flow(headers, params.text("state"), PURPOSE).ok()?;
        if flow.omits_groups_scope {
            return None;
        }
        flow.omits_groups_scope = true;
        self.redirect_to_provider(&flow).await.ok()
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

    async fn redirect_to_provider(&self, flow: &Flow) -> Result<(String, HeaderValue), CodedError> {
        let provider = self.provider()?;
        let description = provider.description().await?;
        let endpoint = text(&description, "authorization_endpoint");
        let scope = provider.scope(&description, flow);
        let url = provider.client.authorization_url(endpoint, &scope, flow)?;
        Ok((url, self.set_flow_cookie(flow)))
    }

    pub(super) fn provider(&self) -> Result<&Provider, CodedError> {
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
        let admission = Admission::new(section)?;
        Ok(Some(Self {
            section: section.clone(),
            admission,
            key_cache: Arc::default(),
            client,
            description: Mutex::default(),
        }))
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

    /// Fetches the current signing keys.
    pub async fn fetch_keys(&self) -> Result<KeySet, CodedError> {
        let description = self.description().await?;
        let url = parse_endpoint(text(&description, "jwks_uri"))?;
        let keys = fetch_json(self.client.http.get(url)).await?;
        let issuer = text(&description, "issuer").to_owned();
        Ok(KeySet { issuer, keys, fetched_at: Instant::now() })
    }

    fn scope(&self, description: &Value, flow: &Flow) -> String {
        let mut scopes: Vec<_> =
            self.section.scopes.iter().map(|it| it.trim()).filter(|it| *it != "openid").collect();
        if self.section.scopes.is_empty() {
            let known = &description["scopes_supported"];
            let is_there = |it: &&str| lists(known, it) || known.is_null() && *it != "groups";
            scopes.extend(["email", "profile", "groups"].into_iter().filter(is_there));
        }
        if flow.omits_groups_scope {
            scopes.retain(|scope| *scope != "groups");
        }
        [&["openid"], &scopes[..]].concat().join(" ")
    }

    /// Redeems an authorisation code, and returns the user if they may sign in.
    async fn person(&self, code: &str, flow: &Flow) -> Result<Person, CodedError> {
        let description = self.description().await?;
        let claims = self.claims(&description, code, flow).await?;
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
        let name = name.unwrap_or(subject);
        let user_groups = self.groups_or_warn(&claims, name);
        if let Err(fault) = self.admission.check(&claims) {
            tracing::warn!(user = name, %fault, "a sign-in was refused");
            return Err(fault);
        }
        person(text(&description, "issuer"), subject, email, name, user_groups)
    }

    /// Returns the claims of the ID token, completed from the user info where necessary.
    async fn claims(
        &self,
        description: &Value,
        code: &str,
        flow: &Flow,
    ) -> Result<Value, CodedError> {
        let methods = &description["token_endpoint_auth_methods_supported"];
        let is_posted =
            lists(methods, "client_secret_post") && !lists(methods, "client_secret_basic");
        let secret = Secret { text: &self.section.client_secret, is_posted };
        let tokens =
            self.client.redeem(text(description, "token_endpoint"), secret, code, flow).await?;
        let keys_url = parse_endpoint(text(description, "jwks_uri"))?;
        let keys = fetch_json(self.client.http.get(keys_url)).await?;
        let expected = [text(description, "issuer"), self.client.id.as_str(), flow.nonce.as_str()];
        let mut claims = verify_id_token(text(&tokens, "id_token"), &keys, expected)?;

        // Some providers return groups and email addresses only from the UserInfo endpoint. Okta
        // puts the address in the ID token, but `email_verified` only in the user info.
        let groups_claim = &self.section.groups_claim;
        let lacks_groups = !groups_claim.is_empty() && groups(&claims, groups_claim).is_none();
        let is_incomplete =
            lacks_groups || claims["email"].is_null() || self.admission.lacks_claim(&claims);
        if is_incomplete || !has_email_verification(&claims) {
            let user_info = self.user_info(description, &tokens, &keys, text(&claims, "sub")).await;
            match user_info {
                Ok(user_info) => merge_user_info(&mut claims, &user_info),
                Err(fault) if is_incomplete => return Err(fault),
                // The token is sufficient. Entra ID serves the user info from another host, which
                // a firewall may block.
                Err(fault) => tracing::warn!(%fault, "cannot ask whether an address is verified"),
            }
        }
        Ok(claims)
    }

    /// Fetches the claims about `subject`. Returns null if the provider has no UserInfo endpoint.
    async fn user_info(
        &self,
        description: &Value,
        tokens: &Value,
        keys: &Value,
        subject: &str,
    ) -> Result<Value, CodedError> {
        let Ok(url) = parse_endpoint(text(description, "userinfo_endpoint")) else {
            return Ok(Value::Null);
        };
        let request = self.client.http.get(url).bearer_auth(text(tokens, "access_token"));
        let reply = fetch(request).await?;
        let expected = [text(description, "issuer"), self.client.id.as_str()];
        let user_info = match reply.jwt() {
            Some(token) => verify_user_info(token, keys, expected)?,
            None => reply.json(None)?,
        };
        if text(&user_info, "sub") != subject {
            return Err(failed("the UserInfo response is for a different user"));
        }
        Ok(user_info)
    }

    /// Returns the user's groups. A missing claim is not an error, because some providers omit it
    /// for a user without groups. More often the provider is not configured to send it.
    fn groups_or_warn(&self, claims: &Value, user: &str) -> Vec<String> {
        let claim = self.section.groups_claim.as_str();
        let found = groups(claims, claim);
        if found.is_none() && !claim.is_empty() {
            let received: Vec<&String> =
                claims.as_object().into_iter().flat_map(|object| object.keys()).collect();
            tracing::warn!(
                user,
                claim,
                ?received,
                "the identity provider sent no groups claim, so no grant to a group applies to \
                 this user; see docs/guides/identity-providers.md"
            );
        }
        found.unwrap_or_default()
    }
}

fn lists(list: &Value, name: &str) -> bool {
    list.as_array().is_some_and(|all| all.iter().any(|it| it == name))
}
