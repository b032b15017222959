//! Accounts whose repository lists are too long for the coordination store, and expensive to refresh.
//!
//! Such a list is in the object store, and the account has only its hash. The list is refreshed only by the nodes
//! that the user has used recently. A user who returns after a break must not get the benefit of an old list, so
//! their requests wait for the next one.

use crate::{Caller, Gate};
use ax_access::Rights;
use ax_cluster::{
    Member, Record as _, STORED_LISTS_LEVEL, Table,
    access::{AccessRecords, stored_list},
};
use ax_common::MemoryUse;
use ax_model::{Code, CodedError, ContentHash, now_ms};
use ax_proto::access::HostAccount;
use ax_store::Store;
use bytes::Bytes;
use parking_lot::Mutex;
use quick_cache::{Weighter, sync::Cache};
use std::{
    collections::{HashMap, HashSet},
    time::Duration,
};

/// Maximum size of a list in an account's record, which is about 800 repositories.
const MAX_INLINE_BYTES: usize = 8 << 10;
/// How long a request waits for a refresh.
const MAX_WAIT: Duration = Duration::from_secs(20);

pub(super) struct LargeAccounts {
    /// The object store and the cluster's members, if there is a coordination store.
    backends: Option<(Store, Table<Member>)>,
    lists: Cache<ContentHash, Bytes, ByBytes>,
    /// The accounts that requests to this node have used, by ID.
    uses: Mutex<HashMap<String, Use>>,
    /// Lists that the object store has lost. The next refresh stores them again.
    lost: Mutex<HashSet<ContentHash>>,
    /// Lists that the object store has damaged. Objects are never replaced, so these need other names.
    damaged: Mutex<HashSet<ContentHash>>,
}

#[derive(Clone, Copy)]
struct Use {
    /// The first and the latest request since the user's last break, in Unix milliseconds.
    first_ms: i64,
    latest_ms: i64,
}

impl LargeAccounts {
    pub(super) fn new(backends: Option<(Store, Table<Member>)>) -> Self {
        let lists = Cache::with_weighter(32, MemoryUse::AccountLists.num_bytes(), ByBytes);
        Self {
            backends,
            lists,
            uses: Mutex::default(),
            lost: Mutex::default(),
            damaged: Mutex::default(),
        }
    }

    /// Sets an account's list. A long list stays in the record while older nodes are running, or if the object store
    /// refuses it, because a failed refresh would delay revocations.
    pub(super) async fn set_list(&self, account: &mut HostAccount, mut list: String) {
        let is_supported = |members: &Table<Member>| {
            members.is_loaded()
                && members.rows().values().all(|member| member.level >= STORED_LISTS_LEVEL)
        };
        while self.damaged.lock().contains(&ContentHash::of(list.as_bytes())) {
            list.push(' ');
        }
        let list = Bytes::from(list);
        (account.repositories, account.stored_list) = (list.clone(), Bytes::new());
        let backends = self
            .backends
            .as_ref()
            .filter(|(_, members)| list.len() > MAX_INLINE_BYTES && is_supported(members));
        let Some((store, _)) = backends else { return };
        match store.put_account_list(list.clone()).await {
            Ok(hash) => {
                (account.repositories, account.stored_list) =
                    (Bytes::new(), hash.0.to_vec().into());
                self.lost.lock().remove(&hash);
                self.lists.insert(hash, list);
            }
            Err(error) => {
                tracing::warn!(%error, "cannot store an account's repositories in the object store")
            }
        }
    }

    /// Returns `rights` with the lists that are in the object store.
    pub(super) async fn load_lists(&self, rights: &Rights) -> Result<Rights, CodedError> {
        let mut rights = rights.clone();
        for host in rights.hosts_mut() {
            if let Some(hash) = host.stored.map(ContentHash) {
                host.repositories = self.lists.get_or_insert_async(&hash, self.read(hash)).await?;
            }
        }
        Ok(rights)
    }

    async fn read(&self, hash: ContentHash) -> Result<Bytes, CodedError> {
        let Some((store, _)) = &self.backends else { return Err(refreshing()) };
        let unusable = match store.account_list(hash).await {
            Ok(Some(list)) => return Ok(list),
            Ok(None) => &self.lost,
            Err(error) if error.code() == Code::SegmentCorrupt => &self.damaged,
            Err(error) => return Err(error.into()),
        };
        unusable.lock().insert(hash);
        Err(refreshing())
    }

    /// Checks whether an account refers to a list that cannot be read.
    pub(super) fn lacks_list(&self, account: &HostAccount) -> bool {
        stored_list(account).is_some_and(|hash| {
            self.lost.lock().contains(&hash) || self.damaged.lock().contains(&hash)
        })
    }
}

impl Gate {
    /// Checks whether this node should keep an account's list current.
    pub(super) fn is_in_use(&self, account: &HostAccount) -> bool {
        stored_list(account).is_none() || self.recent_use(account).is_some()
    }

    /// Checks whether requests have to wait for an account's next refresh. They do not if the host has just failed,
    /// because the last list then stays valid for a while.
    pub(super) fn is_awaited(&self, account: &HostAccount) -> bool {
        let Some(Use { first_ms, .. }) =
            self.recent_use(account).filter(|_| stored_list(account).is_some())
        else {
            return false;
        };
        // Another node may be in the middle of a refresh for an active user.
        let max_age_ms = self.sync_interval_ms() * 4 / 3;
        let has_failed = !account.failure.is_empty() && account.not_before_ms > first_ms;
        account.listed_at_ms < first_ms - max_age_ms && !account.tokens.is_empty() && !has_failed
    }

    /// Records a request by `caller`, and waits until the lists of their accounts are recent. Returns true if it has
    /// waited, so that the caller's permissions must be read again.
    pub(super) async fn wake_accounts(&self, caller: &Caller) -> Result<bool, CodedError> {
        let (Some(watch), Some(person)) = (self.watch(), &caller.person) else { return Ok(false) };
        // A standby cannot refresh lists, so they stay valid as long as when the host is unreachable.
        if caller.rights.is_unlimited() || self.standby.is_standby() {
            return Ok(false);
        }
        let accounts = |records: &AccessRecords| -> Vec<_> {
            let all = self
                .code_hosts
                .keys()
                .filter_map(|host| records.accounts.get(&format!("{}/{host}", person.id)));
            all.filter(|row| stored_list(&row.value).is_some() && self.can_refresh(&row.value))
                .cloned()
                .collect()
        };
        for account in accounts(&watch.read()) {
            let first_ms =
                self.recent_use(&account.value).map_or_else(now_ms, |known| known.first_ms);
            self.large_accounts
                .uses
                .lock()
                .insert(account.value.id(), Use { first_ms, latest_ms: now_ms() });
        }
        let are_recent = |records: &AccessRecords| {
            !accounts(records).iter().any(|row| self.is_awaited(&row.value))
        };
        if are_recent(&watch.read()) {
            return Ok(false);
        }
        if watch.until(MAX_WAIT, are_recent).await { Ok(true) } else { Err(refreshing()) }
    }

    fn recent_use(&self, account: &HostAccount) -> Option<Use> {
        let since_ms = now_ms() - i64::from(self.settings.access.host_idle_seconds) * 1000;
        self.large_accounts
            .uses
            .lock()
            .get(&account.id())
            .copied()
            .filter(|known| known.latest_ms > since_ms)
    }
}

fn refreshing() -> CodedError {
    CodedError::new(
        Code::PermissionsStale,
        "your permissions are being refreshed from the code host",
    )
    .hint("try again in a minute")
}

#[derive(Clone)]
struct ByBytes;

impl Weighter<ContentHash, Bytes> for ByBytes {
    fn weight(&self, _: &ContentHash, list: &Bytes) -> u64 {
        list.len() as u64
    }
}
