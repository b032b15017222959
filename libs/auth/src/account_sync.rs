//! Lists the repositories of linked accounts periodically, and after webhooks.
//!
//! Before it calls the host, a node claims the account with a conditional write, because a refresh token can only
//! be used once. If the claim is not renewed, it expires and another node takes over.

use crate::{
    Gate,
    accounts::{CodeHost, Tokens, below, pending_host_changes},
    oauth::{Secret, failed},
};
use ax_cluster::{PutOutcome, Record, Stored, access::Expect};
use ax_hosts::{Account, Reuse};
use ax_model::{Code, CodedError, now_ms};
use ax_proto::access::HostAccount;
use futures::{StreamExt, stream::FuturesUnordered};
use std::{cmp::Reverse, collections::HashSet, sync::Arc, time::Duration};
use tokio::time::{MissedTickBehavior, interval, timeout};

const TICK: Duration = Duration::from_millis(250);
/// Maximum number of concurrent syncs on a node at which a routine one, and an urgent one, may start.
const AT_ONCE: [usize; 2] = [8, 32];
/// Duration of a claim, which is renewed after a third of this time. Also the retry delay.
pub(super) const CLAIM: Duration = Duration::from_secs(30);
/// How long before its expiry an access token is refreshed.
const MARGIN_MS: i64 = 600_000;

impl Gate {
    /// Syncs the permissions of accounts as they become due, until the future is dropped.
    pub async fn follow_accounts(self: Arc<Self>) {
        // Refreshing a token in a standby region would invalidate the primary's copy of it.
        self.standby.promoted().await;
        let (mut syncs, mut running) = (FuturesUnordered::new(), HashSet::new());
        let mut ticks = interval(TICK);
        ticks.set_missed_tick_behavior(MissedTickBehavior::Delay);
        let mut waiting = Vec::new();
        while !self.code_hosts.is_empty() {
            tokio::select! {
                _ = ticks.tick() => waiting = self.due(&running),
                Some(id) = syncs.next() => drop(running.remove(&id)),
            }
            while let Some((_, account)) =
                waiting.pop_if(|(is_urgent, _)| running.len() < AT_ONCE[usize::from(*is_urgent)])
            {
                let (gate, id) = (&self, account.value.id());
                running.insert(id.clone());
                syncs.push(async move {
                    if let Err(fault) = gate.sync(Stored::clone(&account)).await {
                        tracing::debug!(%fault, "account sync postponed");
                    }
                    id
                });
            }
        }
    }

    /// Returns the accounts that are due for a sync, in reverse order. An account is urgent if a webhook has named
    /// it, or if requests are waiting for it.
    fn due(&self, running: &HashSet<String>) -> Vec<(bool, Arc<Stored<HostAccount>>)> {
        let Some(records) = self.watch().map(|watch| watch.read()) else { return Vec::new() };
        let (now, has_changes) = (now_ms(), !records.changes.is_empty());
        let is_due = |account: &HostAccount| {
            account.not_before_ms <= now
                && (account.listed_at_ms + self.sync_interval_ms() <= now
                    || self.large_accounts.lacks_list(account)
                    || has_changes && pending_host_changes(&records, account).next().is_some())
                && self.is_in_use(account)
                && self.can_refresh(account)
                && records
                    .people
                    .get(&account.person)
                    .is_some_and(|person| self.is_recent(&person.value))
        };
        let is_urgent = |account: &HostAccount| {
            self.is_awaited(account)
                || self.large_accounts.lacks_list(account)
                || pending_host_changes(&records, account).any(|change| !change.account.is_empty())
        };
        let due = records
            .accounts
            .iter()
            .filter(|(id, row)| is_due(&row.value) && !running.contains(*id));
        let mut due: Vec<_> = due.map(|(_, row)| (is_urgent(&row.value), row.clone())).collect();
        due.sort_by_key(|(is_urgent, row)| (*is_urgent, Reverse(row.value.listed_at_ms)));
        due
    }

    pub(super) fn can_refresh(&self, account: &HostAccount) -> bool {
        !account.tokens.is_empty()
            && self
                .code_hosts
                .get(&account.host)
                .is_some_and(|host| host.host.server() == account.server)
    }

    pub(super) fn sync_interval_ms(&self) -> i64 {
        i64::from(self.settings.access.host_sync_seconds) * 1000
    }

    async fn sync(&self, mut account: Stored<HostAccount>) -> Result<(), CodedError> {
        if self.is_awaited(&account.value) {
            account.value.failure.clear(); // Otherwise, the claim would look like a new failure.
        }
        self.save(&mut account, CLAIM).await?;
        let wait = match self.list_again(&mut account).await {
            Ok(()) => Duration::ZERO,
            Err(Failure { fault, wait }) => {
                metrics::counter!("ax_query_account_errors_total", "code" => fault.code.as_str())
                    .increment(1);
                tracing::warn!(host = account.value.host, person = account.value.person, %fault, "cannot fetch an account's permissions");
                if matches!(fault.code, Code::SignInRefused | Code::HostRefused) {
                    account.value.repositories.clear();
                    account.value.stored_list.clear();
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

    pub(super) async fn list(
        &self,
        host: &CodeHost,
        before: HostAccount,
        tokens: &Tokens,
    ) -> Result<HostAccount, Failure> {
        let (listed_after, epoch) = {
            let records = self.records()?.watch.read();
            let of_repositories = below(&records.changes, format!("{}//", before.server));
            (records.revision.0, of_repositories.map(|row| row.revision.0).max().unwrap_or(0))
        };
        let reuse = Reuse { since_ms: now_ms() - self.sync_interval_ms() / 3, epoch };
        let listed = host.host.account(&tokens.access, reuse).await;
        let Account { id, login, repositories, listed_at_ms } =
            listed.map_err(|error| Failure { fault: error.fault, wait: error.wait })?;
        let mut account = HostAccount {
            account: id,
            login,
            listed_at_ms,
            listed_after,
            failure: String::new(),
            ..before
        };
        self.large_accounts.set_list(&mut account, repositories.join(" ")).await;
        Ok(account)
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
}

pub(super) struct Failure {
    pub(super) fault: CodedError,
    /// Retry delay required by the host's rate limit.
    wait: Option<Duration>,
}

impl From<CodedError> for Failure {
    fn from(fault: CodedError) -> Self {
        Self { fault, wait: None }
    }
}
