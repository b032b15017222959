//! Code host permissions. Users link their accounts, and `account_sync` lists the repositories that each account
//! can read.
//!
//! A webhook that reports a loss of access takes effect immediately:
//!
//! | access lost by | effect until the next listing |
//! |---|---|
//! | this or an unspecified account, to one repository | that repository is hidden |
//! | this account, to unspecified repositories | all repositories are hidden |
//! | an unspecified account, to unspecified repositories | nothing is hidden |

use crate::{
    Caller, CodeHostSection, Flow, Gate,
    account_sync::CLAIM,
    oauth::{Client, Secret, failed},
    oidc::authorization_code,
};
use ax_access::HostRights;
use ax_api::{access::AccountBody, params::Params};
use ax_cluster::{
    Record, Stored,
    access::{AccessRecords, Map, stored_list},
};
use ax_hosts::AccountHost;
use ax_model::{Code, CodedError, now_ms};
use ax_proto::access::{HostAccount, HostChange};
use http::{HeaderMap, HeaderValue};
use reqwest::Certificate;
use serde::{Deserialize, Serialize};
use serde_json::Value;
use tokio::time::timeout;

pub(super) struct CodeHost {
    section: CodeHostSection,
    pub(super) host: AccountHost,
    pub(super) client: Client,
}

#[derive(Serialize, Deserialize)]
pub(super) struct Tokens {
    pub(super) access: String,
    pub(super) refresh: String,
    /// Expiry time of `access` in Unix milliseconds, if it expires.
    pub(super) ends_at_ms: Option<i64>,
}

impl CodeHost {
    /// Creates the OAuth and API clients for the code host `name`. `base` is our public URL.
    pub fn new(
        name: &str,
        section: &CodeHostSection,
        base: &str,
        authorities: &[Certificate],
    ) -> Result<Self, CodedError> {
        Ok(Self {
            host: AccountHost::new(&section.kind, &section.url, authorities.to_vec())?,
            client: Client::new(
                &section.client_id,
                format!("{base}/auth/callback/{name}"),
                authorities,
            )?,
            section: section.clone(),
        })
    }

    pub(super) async fn secret(&self) -> Result<String, CodedError> {
        let file = &self.section.client_secret_file;
        if file.is_empty() {
            return Ok(self.section.client_secret.clone());
        }
        let unreadable =
            |why: String| CodedError::new(Code::ProviderFailed, format!("{file}: {why}"));
        let bytes = tokio::fs::read(file).await.map_err(|error| unreadable(error.to_string()))?;
        ax_model::decode_saved_text(bytes).map_err(|error| unreadable(error.to_string()))
    }
}

impl Tokens {
    fn of(answer: &Value) -> Result<Self, CodedError> {
        let text = |name: &str| answer[name].as_str().map(str::to_owned);
        Ok(Self {
            access: text("access_token")
                .ok_or_else(|| failed("the response contains no access token"))?,
            refresh: text("refresh_token").unwrap_or_default(),
            ends_at_ms: answer["expires_in"]
                .as_i64()
                .map(|seconds| now_ms().saturating_add(seconds.saturating_mul(1000))),
        })
    }

    /// Applies a refresh response. A host may omit the refresh token, which then stays valid
    /// (RFC 6749, section 6).
    pub(super) fn renew(&mut self, response: &Value) -> Result<(), CodedError> {
        let old = std::mem::replace(self, Self::of(response)?);
        if self.refresh.is_empty() {
            self.refresh = old.refresh;
        }
        Ok(())
    }
}

impl Gate {
    /// Returns a user's account status for each configured code host, whether linked or not.
    pub fn list_accounts(&self, person: &str) -> Vec<AccountBody> {
        let body = |host: &String| {
            let found = self
                .watch()
                .and_then(|watch| watch.read().accounts.get(&format!("{person}/{host}")).cloned());
            let HostAccount { login, listed_at_ms, failure, .. } =
                found.map(|stored| stored.value.clone()).unwrap_or_default();
            AccountBody { host: host.clone(), login, listed_at_ms, failure }
        };
        self.code_hosts.keys().map(body).collect()
    }

    pub(super) fn host_rights(&self, records: &AccessRecords, person: &str) -> Vec<HostRights> {
        let rights = |(name, host): (&String, &CodeHost)| {
            let account = &records.accounts.get(&format!("{person}/{name}"))?.value;
            let losses = pending_host_changes(records, account).filter(|change| {
                change.is_loss && !(change.account.is_empty() && change.repository.is_empty())
            });
            // Only withhold repositories that the account can read. Otherwise, the user's version
            // tokens would reveal changes to hidden repositories.
            // A stored list is not at hand, so `Rights::public_digest` ignores its withheld repositories.
            let stored = stored_list(account).map(|hash| hash.0);
            let is_its = |id: &String| {
                id.is_empty()
                    || stored.is_some()
                    || account
                        .repositories
                        .split(|byte| *byte == b' ')
                        .any(|listed| listed == id.as_bytes())
            };
            let withheld: Vec<_> =
                losses.map(|change| change.repository.clone()).filter(is_its).collect();
            let counts = account.server == host.host.server()
                && account.listed_at_ms > self.listed_since_ms()
                && !withheld.iter().any(String::is_empty);
            counts.then(|| HostRights {
                server: account.server.clone(),
                repositories: account.repositories.clone(),
                stored,
                withheld,
            })
        };
        self.code_hosts.iter().filter_map(rights).collect()
    }

    /// Starts linking an account. Returns the code host's authorisation URL and the cookie to set.
    pub async fn begin_link(
        &self,
        caller: &Caller,
        name: &str,
    ) -> Result<(String, HeaderValue), CodedError> {
        self.standby.check_writable()?;
        let (CodeHost { host, client, .. }, person) =
            (self.code_host(name)?, self.person_in_browser(caller).await?);
        let flow = Flow::new(format!("{}/{name}", person.id), "/account");
        Ok((
            client.authorization_url(&host.endpoints()[0], host.scope(), &flow)?,
            self.set_flow_cookie(&flow),
        ))
    }

    /// Handles the code host's OAuth callback. Returns the account's login name and the flow.
    pub async fn finish_link(
        &self,
        caller: &Caller,
        name: &str,
        headers: &HeaderMap,
        params: &Params,
    ) -> Result<(String, Flow), CodedError> {
        let (host, person) = (self.code_host(name)?, self.person_in_browser(caller).await?);
        let new = HostAccount {
            person: person.id.clone(),
            host: name.to_owned(),
            server: host.host.server().to_owned(),
            ..Default::default()
        };
        let flow = self.flow(headers, params.text("state"), &new.id())?;
        let secret = Secret { text: &host.secret().await?, is_posted: true };
        let tokens = Tokens::of(
            &host
                .client
                .redeem(&host.host.endpoints()[1], secret, authorization_code(params)?, &flow)
                .await?,
        )?;
        let new = HostAccount { tokens: self.sealed(&new, &tokens), ..new };
        // Leave a slow listing to the background sync, so that a load balancer does not time out
        // the browser's request.
        let new = match timeout(CLAIM / 3, self.list(host, new.clone(), &tokens)).await {
            Ok(listed) => listed.map_err(|error| error.fault)?,
            Err(_) => HostAccount { login: "(being read)".to_owned(), ..new },
        };
        self.update(&new.id(), |_| Ok(Some(new.clone()))).await?;
        Ok((new.login, flow))
    }

    /// Unlinks the caller's account on the code host `name`, and deletes its tokens.
    pub async fn unlink(&self, caller: &Caller, name: &str) -> Result<(), CodedError> {
        self.code_host(name)?;
        self.delete::<HostAccount>(&format!("{}/{name}", caller.person_id())).await
    }

    pub(super) fn sealed(&self, account: &HostAccount, tokens: &Tokens) -> String {
        self.sealer.seal(&account.id(), &serde_json::to_vec(tokens).unwrap_or_default())
    }

    pub(super) fn code_host(&self, name: &str) -> Result<&CodeHost, CodedError> {
        self.code_hosts
            .get(name)
            .ok_or_else(|| CodedError::new(Code::NotFound, "unknown code host"))
    }
}

/// Returns the permission changes that webhooks have reported for an account since its last listing
/// started.
pub(super) fn pending_host_changes<'a>(
    records: &'a AccessRecords,
    account: &'a HostAccount,
) -> impl Iterator<Item = &'a HostChange> {
    let all = [account.account.as_str(), ""]
        .into_iter()
        .flat_map(|id| below(&records.changes, format!("{}/{id}/", account.server)));
    all.filter(|row| row.revision.0 > account.listed_after).map(|row| &row.value)
}

pub(super) fn below<R>(records: &Map<R>, prefix: String) -> impl Iterator<Item = &Stored<R>> {
    records
        .range(prefix.clone()..)
        .take_while(move |entry| entry.0.starts_with(&prefix))
        .map(|entry| &**entry.1)
}

#[cfg(test)]
mod tests {
    use super::*;
    use serde_json::json;

    #[test]
    fn refresh_token_is_replaced_only_if_the_host_sends_one() {
        let mut tokens = Tokens::of(&json!({"access_token": "a", "refresh_token": "r"})).unwrap();
        tokens.renew(&json!({"access_token": "b"})).unwrap();
        assert_eq!((&*tokens.access, &*tokens.refresh), ("b", "r"));
        tokens.renew(&json!({"access_token": "c", "refresh_token": "s"})).unwrap();
        assert_eq!((&*tokens.access, &*tokens.refresh), ("c", "s"));
    }
}
