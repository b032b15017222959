//! Code host permissions. Users link their accounts, and nodes periodically list the repositories
//! that each account can read.
//!
//! Before it calls the host, a node claims the account with a conditional write, because a refresh
//! token can only be used once. If the claim is not renewed, it expires and another node takes
//! over. A webhook that reports a loss of access takes effect immediately:
//!
//! | access lost by | effect until the next listing |
//! |---|---|
//! | this or an unspecified account, to one repository | that repository is hidden |
//! | this account, to unspecified repositories | all repositories are hidden |
//! | an unspecified account, to unspecified repositories | nothing is hidden |

use crate::{
    Caller, CodeHostSection, Flow, Gate,
    oauth::{Client, Secret, failed},
    oidc::authorization_code,
};
use ax_access::HostRights;
use ax_api::{access::AccountBody, params::Params};
use ax_cluster::{
    PutOutcome, Record, Stored,
    access::{AccessRecords, Expect, Map},
};
use ax_hosts::{Account, AccountHost};
use ax_model::{Code, CodedError, now_ms};
use ax_proto::access::{HostAccount, HostChange};
use futures::{StreamExt, stream};
use http::{HeaderMap, HeaderValue};
use reqwest::Certificate;
use serde::{Deserialize, Serialize};
use serde_json::Value;
use std::{sync::Arc, time::Duration};
use tokio::time::{sleep, timeout};

const TICK: Duration = Duration::from_millis(250);
/// Maximum number of accounts that a node syncs concurrently, and per round.
const AT_ONCE: [usize; 2] = [8, 32];
/// Duration of a claim, which is renewed after a third of this time. Also the retry delay.
const CLAIM: Duration = Duration::from_secs(30);
/// How long before its expiry an access token is refreshed.
const MARGIN_MS: i64 = 600_000;

pub(super) struct CodeHost {
    section: CodeHostSection,
    host: AccountHost,
    client: Client,
}

#[derive(Serialize, Deserialize)]
struct Tokens {
    access: String,
    refresh: String,
    /// Expiry time of `access` in Unix milliseconds, if it expires.
    ends_at_ms: Option<i64>,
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

    async fn secret(&self) -> Result<String, CodedError> {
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
    fn renew(&mut self, response: &Value) -> Result<(), CodedError> {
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
            let is_its = |id: &String| {
                id.is_empty()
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

    /// Syncs the permissions of accounts as they become due, until the future is dropped.
    pub async fn follow_accounts(self: Arc<Self>) {
        // Refreshing a token in a standby region would invalidate the primary's copy of it.
        self.standby.promoted().await;
        while !self.code_hosts.is_empty() {
            let turns = stream::iter(self.due()).map(|account| self.sync(Stored::clone(&account)));
            for fault in turns
                .buffer_unordered(AT_ONCE[0])
                .collect::<Vec<_>>()
                .await
                .into_iter()
                .filter_map(Result::err)
            {
                tracing::debug!(%fault, "account sync postponed");
            }
            sleep(TICK).await;
        }
    }

    /// Returns the accounts that are due for a sync, starting with those named by a webhook.
    fn due(&self) -> Vec<Arc<Stored<HostAccount>>> {
        let Some(records) = self.watch().map(|watch| watch.read()) else { return Vec::new() };
        let (now, every_ms) = (now_ms(), i64::from(self.settings.access.host_sync_seconds) * 1000);
        let is_due = |it: &HostAccount| {
            it.not_before_ms <= now
                && !it.tokens.is_empty()
                && self.code_hosts.get(&it.host).is_some_and(|host| host.host.server() == it.server)
                && records
                    .people
                    .get(&it.person)
                    .is_some_and(|person| self.is_recent(&person.value))
                && (it.listed_at_ms + every_ms <= now
                    || pending_host_changes(&records, it).next().is_some())
        };
        let mut due: Vec<_> =
            records.accounts.values().filter(|row| is_due(&row.value)).cloned().collect();
        due.sort_by_cached_key(|row| {
            (
                pending_host_changes(&records, &row.value).all(|change| change.account.is_empty()),
                row.value.listed_at_ms,
            )
        });
        due.truncate(AT_ONCE[1]);
        due
    }

    async fn sync(&self, mut account: Stored<HostAccount>) -> Result<(), CodedError> {
        self.save(&mut account, CLAIM).await?;
        let wait = match self.list_again(&mut account).await {
            Ok(()) => Duration::ZERO,
            Err(Failure { fault, wait }) => {
                metrics::counter!("ax_query_account_errors_total", "code" => fault.code.as_str())
                    .increment(1);
                tracing::warn!(host = account.value.host, person = account.value.person, %fault, "cannot fetch an account's permissions");
                if matches!(fault.code, Code::SignInRefused | Code::HostRefused) {
                    account.value.repositories.clear();
                }
                if fault.code == Code::SignInRefused {
                    account.value.tokens.clear();
                }
                account.value.failure = fault.to_string();
                let of_refusal = Duration::from_secs(self.settings.access.host_sync_seconds.into());
                wait.unwrap_or(if fault.code == Code::HostRefused { of_refusal } else { CLAIM })
            }
        };
        self.save(&mut account, wait).await
    }

    async fn list_again(&self, account: &mut Stored<HostAccount>) -> Result<(), Failure> {
        let host = self.code_host(&account.value.host)?;
        let opened = self.sealer.open(&account.value.id(), &account.value.tokens);
        let tokens = opened.and_then(|bytes| serde_json::from_slice::<Tokens>(&bytes).ok());
        let mut tokens = tokens.ok_or_else(|| {
            failed(
                "the account's tokens were encrypted with a previous admin token; link the \
                 account again",
            )
        })?;
        if !tokens.refresh.is_empty()
            && tokens.ends_at_ms.is_some_and(|end| end < now_ms() + MARGIN_MS)
        {
            let secret = Secret { text: &host.secret().await?, is_posted: true };
            let url = &host.host.endpoints()[1];
            tokens.renew(&host.client.refresh(url, secret, &tokens.refresh).await?)?;
            account.value.tokens = self.sealed(&account.value, &tokens);
            self.save(account, CLAIM).await?;
        }
        let mut listing = std::pin::pin!(self.list(host, account.value.clone(), &tokens));
        loop {
            match timeout(CLAIM / 3, &mut listing).await {
                Ok(listed) => return listed.map(|listed| account.value = listed),
                Err(_) => self.save(account, CLAIM).await?,
            }
        }
    }

    async fn list(
        &self,
        host: &CodeHost,
        before: HostAccount,
        tokens: &Tokens,
    ) -> Result<HostAccount, Failure> {
        let (listed_at_ms, listed_after) = (now_ms(), self.records()?.watch.read().revision.0);
        let Account { id, login, repositories } = host
            .host
            .account(&tokens.access)
            .await
            .map_err(|error| Failure { fault: error.fault, wait: error.wait })?;
        let (repositories, failure) = (repositories.join(" ").into(), String::new());
        Ok(HostAccount {
            account: id,
            login,
            repositories,
            listed_at_ms,
            listed_after,
            failure,
            ..before
        })
    }

    /// Writes an account unless it was modified concurrently, and stops other nodes from syncing it
    /// for `keep_for`.
    async fn save(
        &self,
        account: &mut Stored<HostAccount>,
        keep_for: Duration,
    ) -> Result<(), CodedError> {
        account.value.not_before_ms = now_ms() + i64::try_from(keep_for.as_millis()).unwrap_or(0);
        match self
            .records()?
            .cluster
            .put(&account.value, Expect::At(account.revision), None)
            .await?
        {
            PutOutcome::Done(revision) => account.revision = revision,
            PutOutcome::Conflict => {
                return Err(CodedError::new(
                    Code::LeaseLost,
                    "another node has modified the account",
                ));
            }
        }
        Ok(())
    }

    fn sealed(&self, account: &HostAccount, tokens: &Tokens) -> String {
        self.sealer.seal(&account.id(), &serde_json::to_vec(tokens).unwrap_or_default())
    }

    fn code_host(&self, name: &str) -> Result<&CodeHost, CodedError> {
        self.code_hosts
            .get(name)
            .ok_or_else(|| CodedError::new(Code::NotFound, "unknown code host"))
    }
}

struct Failure {
    fault: CodedError,
    /// Retry delay required by the host's rate limit.
    wait: Option<Duration>,
}

impl From<CodedError> for Failure {
    fn from(fault: CodedError) -> Self {
        Self { fault, wait: None }
    }
}

/// Returns the permission changes that webhooks have reported for an account since its last listing
/// started.
fn pending_host_changes<'a>(
    records: &'a AccessRecords,
    account: &'a HostAccount,
) -> impl Iterator<Item = &'a HostChange> {
    let all = [account.account.as_str(), ""]
        .into_iter()
        .flat_map(|id| below(&records.changes, format!("{}/{id}/", account.server)));
    all.filter(|row| row.revision.0 > account.listed_after).map(|row| &row.value)
}

fn below<R>(records: &Map<R>, prefix: String) -> impl Iterator<Item = &Stored<R>> {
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
