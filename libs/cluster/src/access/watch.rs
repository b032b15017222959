//! A live copy of the records of access, which knows how old it is.
//!
//! A watch that stalls looks like one on which nothing happens. So now and then a node writes a key among the records,
//! and waits to see it: then it has all that was written before. If that fails it lists them anew, which proves the same.

use super::PREFIX;
use crate::{Cluster, Record, Stored, cluster::decode, replication::Replicated};
use ax_coordination::{
    CasOutcome, Coordination, CoordinationError, Entry, Event, Expect, Listing, Revision, Watch,
};
use ax_proto::access::{ApiKey, HostAccount, HostChange, KeyUse, NamedGrant, Person, Session};
use bytes::Bytes;
use parking_lot::{RwLock, RwLockReadGuard};
use std::{collections::BTreeMap, sync::Arc, time::Duration};
use tokio::{
    sync::watch,
    time::{Instant, sleep, timeout},
};
use tokio_util::task::AbortOnDropHandle;

const PULSE_KEY: &str = "access/pulse";
/// Longest wait for a pulse, and for a write of one's own.
const SEEN_WITHIN: Duration = Duration::from_secs(5);
/// Wait before the next request to a store that did not answer.
const RETRY_AFTER: Duration = Duration::from_millis(300);

/// Records by their ids.
pub type Map<R> = BTreeMap<String, Arc<Stored<R>>>;

/// All records of access.
#[derive(Debug, Default)]
pub struct AccessRecords {
    /// Also removed ones.
    pub grants: Map<NamedGrant>,
    /// Also revoked and expired ones.
    pub keys: Map<ApiKey>,
    /// Who has ever signed in.
    pub people: Map<Person>,
    /// By the ids of keys.
    pub uses: Map<KeyUse>,
    /// Also some that have ended.
    pub sessions: Map<Session>,
    /// By person, then host.
    pub accounts: Map<HostAccount>,
    /// By host, then account.
    pub changes: Map<HostChange>,
    /// The revision that they are of.
    pub revision: Revision,
    /// Grows when grants, keys and people may have changed, in this order.
    pub versions: [u64; 3],
    /// They have all that was written before this time.
    pub confirmed_at: Option<Instant>,
    /// The latest version of each grant, key and person that was ever seen here. A store that was lost, or came back from
    /// a backup, takes back no revocation that is known.
    latest: BTreeMap<String, (u64, Bytes)>,
    /// Entries of the store that are older than that, with the latest value instead of their own.
    outdated: Vec<Entry>,
}

/// Follows the records in the background until it is dropped.
pub struct AccessWatch {
    records: Arc<RwLock<AccessRecords>>,
    changed: watch::Receiver<()>,
    _task: AbortOnDropHandle<()>,
}

struct Follower {
    store: Arc<dyn Coordination>,
    records: Arc<RwLock<AccessRecords>>,
    changed: watch::Sender<()>,
    pulse: Option<Duration>,
}

impl AccessWatch {
    /// Starts following. With `pulse`, the copy is confirmed that often.
    pub fn follow(cluster: &Cluster, pulse: Option<Duration>) -> Self {
        let (records, (sender, changed)) = (Arc::<RwLock<_>>::default(), watch::channel(()));
        let follower = Follower {
            store: cluster.store().clone(),
            records: records.clone(),
            changed: sender,
            pulse,
        };
        let task = tokio::spawn(async move {
            loop {
                if let Err(error) = follower.follow().await {
                    tracing::debug!(%error, "following the records of access anew");
                }
                sleep(RETRY_AFTER).await;
            }
        });
        Self { records, changed, _task: AbortOnDropHandle::new(task) }
    }

    /// The records as of now. Changes wait while they are held.
    pub fn read(&self) -> RwLockReadGuard<'_, AccessRecords> {
        self.records.read()
    }

    /// Waits until `holds`, at most for `within`. False if it does not.
    pub async fn until(&self, within: Duration, holds: impl Fn(&AccessRecords) -> bool) -> bool {
        let mut changed = self.changed.clone();
        let holds = async { changed.wait_for(|()| holds(&self.read())).await.is_ok() };
        timeout(within, holds).await.unwrap_or(false)
    }

    /// Waits for a write of this process, so that its next request sees it.
    pub async fn catch_up(&self, revision: Revision) {
        self.until(SEEN_WITHIN, |records| records.revision >= revision).await;
    }
}

impl Follower {
    async fn follow(&self) -> Result<(), CoordinationError> {
        let asked_at = Instant::now();
        let listing = self.store.list(PREFIX).await?;
        let next = Revision(listing.revision.0.saturating_add(1));
        self.change(|records| records.replace(listing, asked_at));
        self.write_back().await?;
        let mut watch = self.store.watch(PREFIX, next).await?;
        tokio::select! {
            ended = self.apply(&mut *watch) => ended,
            ended = self.beat() => ended,
        }
    }

    async fn apply(&self, watch: &mut dyn Watch) -> Result<(), CoordinationError> {
        loop {
            let events = watch.next().await?;
            self.change(|records| events.iter().for_each(|event| records.apply(event)));
            self.write_back().await?;
        }
    }

    /// Tells the store, and so those who start later, of the versions that it has lost.
    async fn write_back(&self) -> Result<(), CoordinationError> {
        let outdated = std::mem::take(&mut self.records.write().outdated);
        for Entry { key, value, modified, .. } in outdated {
            self.store.put(&key, value, Expect::At(modified), None).await?;
        }
        Ok(())
    }

    async fn beat(&self) -> Result<(), CoordinationError> {
        let Some(every) = self.pulse else { return std::future::pending().await };
        loop {
            sleep(every).await;
            let (sent_at, before) = (Instant::now(), self.records.read().revision);
            let seen = async {
                let written = self.store.put(PULSE_KEY, Bytes::new(), Expect::Any, None).await?;
                // An earlier revision is of a store that lost its data.
                let CasOutcome::Done(revision) = written else { return Ok(false) };
                let mut changed = self.changed.subscribe();
                Ok(revision > before
                    && changed
                        .wait_for(|()| self.records.read().revision >= revision)
                        .await
                        .is_ok())
            };
            match timeout(SEEN_WITHIN, seen).await {
                Ok(Ok(true)) => self.change(|records| records.confirmed_at = Some(sent_at)),
                Ok(Err(error)) => return Err(error),
                _ => return Err(CoordinationError::Unavailable("the watch has stalled".into())),
            }
        }
    }

    fn change(&self, change: impl FnOnce(&mut AccessRecords)) {
        change(&mut self.records.write());
        self.changed.send_replace(());
    }
}

impl AccessRecords {
    fn replace(&mut self, listing: Listing, asked_at: Instant) {
        let mut listed = Self {
            versions: self.versions.map(|it| it + 1),
            latest: std::mem::take(&mut self.latest),
            ..Self::default()
        };
        listing.entries.into_iter().for_each(|entry| listed.apply(&Event::Put(entry)));
        *self = Self { revision: listing.revision, confirmed_at: Some(asked_at), ..listed };
    }

    /// The event with the latest version of its record, if it has an earlier one.
    fn corrected<R: Replicated>(&mut self, event: &Event) -> Option<Event> {
        event.key().strip_prefix(R::PREFIX)?;
        let Event::Put(entry) = event else {
            self.latest.remove(event.key());
            return None;
        };
        let number = decode::<R>(&entry.key, &entry.value).ok()?.number();
        let Some((_, later)) = self.latest.get(&entry.key).filter(|it| it.0 > number) else {
            self.latest.insert(entry.key.clone(), (number, entry.value.clone()));
            return None;
        };
        let later = Entry { value: later.clone(), ..entry.clone() };
        self.outdated.push(later.clone());
        Some(Event::Put(later))
    }

    fn apply(&mut self, event: &Event) {
        let corrected = self
            .corrected::<NamedGrant>(event)
            .or_else(|| self.corrected::<ApiKey>(event))
            .or_else(|| self.corrected::<Person>(event));
        let event = corrected.as_ref().unwrap_or(event);
        let changed = [
            set(&mut self.grants, event),
            set(&mut self.keys, event),
            set(&mut self.people, event),
        ];
        for (version, has_changed) in self.versions.iter_mut().zip(changed) {
            *version += u64::from(has_changed);
        }
        set(&mut self.uses, event);
        set(&mut self.sessions, event);
        set(&mut self.accounts, event);
        set(&mut self.changes, event);
        self.revision = event.revision();
    }
}

/// False if the event is of another kind of record. One that cannot be read is left out, and so allows nothing.
fn set<R: Record>(map: &mut Map<R>, event: &Event) -> bool {
    let Some(id) = event.key().strip_prefix(R::PREFIX) else { return false };
    map.remove(id);
    if let Event::Put(Entry { key, value, modified, .. }) = event {
        match decode(key, value) {
            Ok(value) => {
                drop(map.insert(id.to_owned(), Arc::new(Stored { value, revision: *modified })))
            }
            Err(error) => tracing::warn!(%error, "record left out"),
        }
    }
    true
}

#[cfg(test)]
mod tests {
    use super::*;
    use prost::Message as _;

    #[test]
    fn a_backup_does_not_bring_back_a_revoked_key() {
        let listing = |number, revoked| {
            let key = ApiKey { id: "1".into(), number, revoked, ..ApiKey::default() };
            let (at, value) = (Revision(number), key.encode_to_vec().into());
            Listing {
                entries: vec![Entry {
                    key: key.key(),
                    value,
                    created: at,
                    modified: at,
                    lease: None,
                }],
                revision: at,
            }
        };
        let mut records = AccessRecords::default();
        records.replace(listing(2, true), Instant::now());
        records.replace(listing(1, false), Instant::now());
        assert!(records.keys["1"].value.revoked);
        // Nor does a store that is empty at first, and is then filled with earlier copies.
        records.replace(Listing { entries: Vec::new(), revision: Revision(0) }, Instant::now());
        records.apply(&Event::Put(listing(1, false).entries.remove(0)));
        assert!(records.keys["1"].value.revoked);
        assert_eq!(records.outdated[0].value, listing(2, true).entries[0].value);
    }
}
