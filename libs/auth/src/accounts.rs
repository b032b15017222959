//! What people may read at code hosts: they link their accounts, and nodes list them again when that is due.
//!
//! A node claims an account by a conditional write before it asks the host, since a refresh token works once. A claim
//! that is not renewed ends, and another node takes over. A webhook counts at once:
//!
//! | a loss of | until the next listing |
//! |---|---|
//! | this account, or any, in one repository | that repository is withheld |
//! | this account, anywhere | all are withheld |
//! | any account, anywhere | nothing is |

use crate::{
    Caller, CodeHostSection, Flow, Gate,
    oauth::{Client, Secret, failed},
    oidc::code_of,
};
use ax_access::HostRights;
use ax_api::{access::AccountBody, params::Params};
use ax_cluster::{
    PutOutcome, Record, Stored,
    access::{AccessRecords, Expect, Map},
};
use ax_hosts::{Account, AccountHost};
use ax_model::{Code, Fault, now_ms};
use ax_proto::access::{HostAccount, HostChange};
use futures::{StreamExt, stream};
use http::{HeaderMap, HeaderValue};
use reqwest::Certificate;
use serde::{Deserialize, Serialize};
use serde_json::Value;
use std::{sync::Arc, time::Duration};
use tokio::time::{sleep, timeout};

const TICK: Duration = Duration::from_millis(250);
/// Accounts that a node lists at once, and in one turn.
const AT_ONCE: [usize; 2] = [8, 32];
/// How long a claim lasts; it is renewed after a third of that. Also the wait after a failure.
const CLAIM: Duration = Duration::from_secs(30);
/// A token is replaced so long before its end.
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
    /// When `access` ends, if it does.
    ends_at_ms: Option<i64>,
}

impl CodeHost {
    pub fn new(
        name: &str,
        section: &CodeHostSection,
        base: &str,
        authorities: &[Certificate],
    ) -> Result<Self, Fault> {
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

    async fn secret(&self) -> Result<String, Fault> {
        let file = &self.section.client_secret_file;
        if file.is_empty() {
            return Ok(self.section.client_secret.clone());
        }
        let unreadable = |why: String| Fault::new(Code::ProviderFailed, format!("{file}: {why}"));
        let bytes = tokio::fs::read(file).await.map_err(|error| unreadable(error.to_string()))?;
        ax_model::decode_saved_text(bytes).map_err(|error| unreadable(error.to_string()))
    }
}

impl Tokens {
    fn of(answer: &Value) -> Result<Self, Fault> {
        let text = |name: &str| answer[name].as_str().map(str::to_owned);
        Ok(Self {
            access: text("access_token").ok_or_else(|| failed("it sends no token"))?,
            refresh: text("refresh_token").unwrap_or_default(),
            ends_at_ms: answer["expires_in"]
                .as_i64()
                .map(|it| now_ms().saturating_add(it.saturating_mul(1000))),
        })
    }
}

impl Gate {
    /// One entry for each code host.
    pub fn accounts_of(&self, person: &str) -> Vec<AccountBody> {
        let body = |host: &String| {
            let found = self
                .watch()
                .and_then(|it| it.read().accounts.get(&format!("{person}/{host}")).cloned());
            let HostAccount { login, listed_at_ms, failure, .. } =
                found.map(|it| it.value.clone()).unwrap_or_default();
            AccountBody { host: host.clone(), login, listed_at_ms, failure }
        };
        self.code_hosts.keys().map(body).collect()
    }

    pub(super) fn host_rights(&self, records: &AccessRecords, person: &str) -> Vec<HostRights> {
        let rights = |(name, host): (&String, &CodeHost)| {
            let account = &records.accounts.get(&format!("{person}/{name}"))?.value;
            let losses = changes_of(records, account)
                .filter(|it| it.is_loss && !(it.account.is_empty() && it.repository.is_empty()));
            // Or its version tokens would tell of what happens to hidden repositories.
            let is_its = |id: &String| {
                id.is_empty()
                    || account.repositories.split(|it| *it == b' ').any(|it| it == id.as_bytes())
            };
            let withheld: Vec<_> = losses.map(|it| it.repository.clone()).filter(is_its).collect();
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

    /// The address at the host, and the cookie to set with it.
    pub async fn begin_link(
        &self,
        caller: &Caller,
        name: &str,
    ) -> Result<(String, HeaderValue), Fault> {
        let (CodeHost { host, client, .. }, person) =
            (self.code_host(name)?, self.person_in_browser(caller).await?);
        let flow = Flow::new(format!("{}/{name}", person.id), "/account");
        Ok((
            client.authorization_url(&host.endpoints()[0], host.scope(), &flow)?,
            self.set_flow_cookie(&flow),
        ))
    }

    /// Takes what the host sent the browser back with. Returns the account's name.
    pub async fn finish_link(
        &self,
        caller: &Caller,
        name: &str,
        headers: &HeaderMap,
        params: &Params,
    ) -> Result<(String, Flow), Fault> {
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
            &host.client.redeem(&host.host.endpoints()[1], secret, code_of(params)?, &flow).await?,
        )?;
        let new = HostAccount { tokens: self.sealed(&new, &tokens), ..new };
        // A long listing is left to the background, so that no load balancer gives up on the browser.
        let new = match timeout(CLAIM / 3, self.list(host, new.clone(), &tokens)).await {
            Ok(listed) => listed.map_err(|error| error.fault)?,
            Err(_) => HostAccount { login: "(being read)".to_owned(), ..new },
        };
        self.update(&new.id(), |_| Ok(Some(new.clone()))).await?;
        Ok((new.login, flow))
    }

    /// Forgets an account with its tokens.
    pub async fn unlink(&self, caller: &Caller, name: &str) -> Result<(), Fault> {
        self.code_host(name)?;
        self.delete::<HostAccount>(&format!("{}/{name}", caller.person_id())).await
    }

    /// Lists the accounts that are due, until it is dropped.
    pub async fn follow_accounts(self: Arc<Self>) {
        while !self.code_hosts.is_empty() {
            let turns = stream::iter(self.due()).map(|account| self.sync(Stored::clone(&account)));
            for fault in turns
                .buffer_unordered(AT_ONCE[0])
                .collect::<Vec<_>>()
                .await
                .into_iter()
                .filter_map(Result::err)
            {
                tracing::debug!(%fault, "an account is left for later");
            }
            sleep(TICK).await;
        }
    }

    /// First those that a webhook names.
    fn due(&self) -> Vec<Arc<Stored<HostAccount>>> {
        let Some(records) = self.watch().map(|it| it.read()) else { return Vec::new() };
        let (now, every_ms) = (now_ms(), i64::from(self.settings.access.host_sync_seconds) * 1000);
        let is_due = |it: &HostAccount| {
            it.not_before_ms <= now
                && !it.tokens.is_empty()
                && self.code_hosts.get(&it.host).is_some_and(|host| host.host.server() == it.server)
                && records
                    .people
                    .get(&it.person)
                    .is_some_and(|person| self.is_recent(&person.value))
                && (it.listed_at_ms + every_ms <= now || changes_of(&records, it).next().is_some())
        };
        let mut due: Vec<_> =
            records.accounts.values().filter(|it| is_due(&it.value)).cloned().collect();
        due.sort_by_cached_key(|it| {
            (changes_of(&records, &it.value).all(|it| it.account.is_empty()), it.value.listed_at_ms)
        });
        due.truncate(AT_ONCE[1]);
        due
    }

    async fn sync(&self, mut account: Stored<HostAccount>) -> Result<(), Fault> {
        self.save(&mut account, CLAIM).await?;
        let wait = match self.list_again(&mut account).await {
            Ok(()) => Duration::ZERO,
            Err(Failure { fault, wait }) => {
                metrics::counter!("ax_query_account_errors_total", "code" => fault.code.as_str())
                    .increment(1);
                tracing::warn!(host = account.value.host, person = account.value.person, %fault, "an account's permissions cannot be read");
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
        let tokens = opened.and_then(|it| serde_json::from_slice::<Tokens>(&it).ok());
        let mut tokens = tokens.ok_or_else(|| {
            failed("its tokens are from before the admin token changed; link it again")
        })?;
        if !tokens.refresh.is_empty()
            && tokens.ends_at_ms.is_some_and(|end| end < now_ms() + MARGIN_MS)
        {
            let secret = Secret { text: &host.secret().await?, is_posted: true };
            tokens = Tokens::of(
                &host.client.refresh(&host.host.endpoints()[1], secret, &tokens.refresh).await?,
            )?;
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
            .map_err(|it| Failure { fault: it.fault, wait: it.wait })?;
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

    /// Writes an account that nobody else has written since, and keeps others from it for a time.
    async fn save(
        &self,
        account: &mut Stored<HostAccount>,
        keep_for: Duration,
    ) -> Result<(), Fault> {
        account.value.not_before_ms = now_ms() + i64::try_from(keep_for.as_millis()).unwrap_or(0);
        match self
            .records()?
            .cluster
            .put(&account.value, Expect::At(account.revision), None)
            .await?
        {
            PutOutcome::Done(revision) => account.revision = revision,
            PutOutcome::Conflict => {
                return Err(Fault::new(Code::LeaseLost, "another node has written the account"));
            }
        }
        Ok(())
    }

    fn sealed(&self, account: &HostAccount, tokens: &Tokens) -> String {
        self.sealer.seal(&account.id(), &serde_json::to_vec(tokens).unwrap_or_default())
    }

    fn code_host(&self, name: &str) -> Result<&CodeHost, Fault> {
        self.code_hosts
            .get(name)
            .ok_or_else(|| Fault::new(Code::NotFound, "there is no such code host"))
    }
}

struct Failure {
    fault: Fault,
    /// What the host's rate limit asks for.
    wait: Option<Duration>,
}

impl From<Fault> for Failure {
    fn from(fault: Fault) -> Self {
        Self { fault, wait: None }
    }
}

/// What webhooks have said about an account since its listing began.
fn changes_of<'a>(
    records: &'a AccessRecords,
    account: &'a HostAccount,
) -> impl Iterator<Item = &'a HostChange> {
    let all = [account.account.as_str(), ""]
        .into_iter()
        .flat_map(|id| below(&records.changes, format!("{}/{id}/", account.server)));
    all.filter(|it| it.revision.0 > account.listed_after).map(|it| &it.value)
}

fn below<R>(records: &Map<R>, prefix: String) -> impl Iterator<Item = &Stored<R>> {
    records
        .range(prefix.clone()..)
        .take_while(move |it| it.0.starts_with(&prefix))
        .map(|it| &**it.1)
}
