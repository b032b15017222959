//! Makes a standby's coordination records equal to those in the primary's feed. The standby's
//! coordinators then back them up as usual.

use super::{
    Follower,
    feed::{self, AT_ONCE},
    pending_purges,
};
use crate::jobs::Jobs;
use ax_cluster::{
    ClusterError, Record as _, Rows, Table,
    access::stored_list,
    standby::{CopiedValue, CopyRule, FeedPart, FeedRecord, StandbyFeed},
};
use ax_coordination::{Expect, Write, WriteOp};
use ax_model::{Code, CodedError};
use ax_proto::access::HostAccount;
use ax_store::{RecordId, Store};
use ax_telemetry::blocking;
use bytes::Bytes;
use futures::{StreamExt, TryStreamExt, stream};
use prost::Message as _;
use std::{collections::BTreeSet, sync::Arc};

#[derive(Default)]
pub(super) struct RecordCopier {
    own: Option<Table<CopiedValue>>,
    /// The parts that have been read, each with its version.
    parts: Vec<(u64, Arc<FeedPart>)>,
}

impl RecordCopier {
    /// Runs one round.
    pub async fn copy(&mut self, follower: &Follower, jobs: &Jobs) -> Result<(), CodedError> {
        let feed = follower.read_feed(jobs).await?;
        self.read_parts(&follower.primary, &feed).await?;
        let own = self.own.get_or_insert_with(|| jobs.cluster().copied_records());
        let rows = own.loaded().await;
        if !own.is_live() {
            let message = "the watch on the standby's records is interrupted";
            return Err(CodedError::new(Code::CoordinationUnavailable, message));
        }
        let parts: Vec<_> = self.parts.iter().map(|(_, part)| part.clone()).collect();
        let changes = blocking(move || differences(&rows, &parts)).await?;
        let writes: Vec<_> = changes
            .into_iter()
            .map(|(key, value)| apply(&follower.primary, jobs, key, value))
            .collect();
        stream::iter(writes).buffer_unordered(AT_ONCE).try_collect::<()>().await?;
        // Purged content stays searchable until the index is copied, like a missed revocation.
        if pending_purges(jobs, &feed).await?.is_empty() {
            follower.state.update(|state| state.permissions_as_of_ms = feed.at_ms);
        }
        Ok(())
    }

    /// Reads the parts that have changed. After an error, those that were read are retained.
    async fn read_parts(&mut self, primary: &Store, feed: &StandbyFeed) -> Result<(), CodedError> {
        self.parts.resize_with(feed.parts.len(), Default::default);
        let mut reads = Vec::new();
        for (index, version) in feed.parts.iter().copied().enumerate() {
            if self.parts[index].0 != version {
                reads.push(async move {
                    let part = feed::read_part(primary, index, version).await?;
                    Ok::<_, CodedError>((index, (version, Arc::new(part))))
                });
            }
        }
        let mut reads = stream::iter(reads).buffer_unordered(AT_ONCE);
        while let Some((index, part)) = reads.try_next().await? {
            self.parts[index] = part;
        }
        Ok(())
    }
}

/// Returns the keys that must change, each with its new value, or with `None` if the feed lacks it.
fn differences(own: &Rows<CopiedValue>, parts: &[Arc<FeedPart>]) -> Vec<(String, Option<Bytes>)> {
    let (mut changes, mut listed) = (Vec::new(), BTreeSet::new());
    for FeedRecord { key, value } in parts.iter().flat_map(|part| &part.records) {
        let Some((rule, _)) = CopyRule::find(key) else { continue };
        listed.insert(key);
        let stored = match own.get(key).and_then(|own| own.0.as_ref()) {
            None => Some(value.clone()),
            Some(own) if own == value => None,
            Some(own) => (rule.resolve)(own, value),
        };
        changes.extend(stored.map(|value| (key.clone(), Some(value))));
    }
    let is_copy = |key: &&String| CopyRule::find(key).is_some_and(|(rule, _)| !rule.is_merged);
    let absent = own.keys().filter(|key| !listed.contains(key)).filter(is_copy);
    changes.extend(absent.map(|key| (key.clone(), None)));
    changes
}

async fn apply(
    primary: &Store,
    jobs: &Jobs,
    key: String,
    value: Option<Bytes>,
) -> Result<(), CodedError> {
    if value.is_none() && !confirm_deletion(primary, &jobs.backups.store, &key).await? {
        return Ok(());
    }
    if let Some(value) = value.as_ref().filter(|_| key.starts_with(HostAccount::PREFIX)) {
        copy_account_list(primary, &jobs.backups.store, value).await?;
    }
    let op = value.map_or(WriteOp::Delete, |value| WriteOp::Put { value, lease: None });
    let write = Write { key, op, expect: Expect::Any, guard: Some(jobs.guard.clone()) };
    jobs.cluster().store().write(write).await.map_err(ClusterError::from)?;
    Ok(())
}

/// Copies the list that an account refers to. If the primary has lost it, the account is copied anyway, because its
/// earlier version may grant more.
async fn copy_account_list(
    primary: &Store,
    own: &Store,
    account: &Bytes,
) -> Result<(), CodedError> {
    let Some(hash) = HostAccount::decode(account.clone()).ok().as_ref().and_then(stored_list)
    else {
        return Ok(());
    };
    match primary.account_list(hash).await {
        Ok(Some(list)) => drop(own.put_account_list(list).await?),
        Err(error) if error.code() != Code::SegmentCorrupt => return Err(error.into()),
        _ => {}
    }
    Ok(())
}

/// Checks whether a record that the feed lacks was deleted. If the record has a backup, only its
/// tombstone shows that: the primary's coordination store may have lost it. The tombstone is copied,
/// or the standby would restore the record from its own backup.
async fn confirm_deletion(primary: &Store, own: &Store, key: &str) -> Result<bool, CodedError> {
    let backup = CopyRule::find(key).and_then(|(rule, id)| Some((rule.backup?, RecordId::of(id))));
    let Some((kind, id)) = backup else { return Ok(true) };
    let newest = primary.newest_record(kind, id).await?;
    let Some(tombstone) = newest.filter(|newest| newest.value.is_none()) else { return Ok(false) };
    own.create_record_version(kind, id, tombstone.number, None).await?;
    Ok(true)
}

#[cfg(test)]
mod tests {
    use super::*;
    use ax_store::StoreConfig;

    #[test]
    fn only_changed_and_deleted_copies_differ() {
        let own = [
            ("progress/same", "1"),
            ("progress/changed", "1"),
            ("progress/deleted", "1"),
            ("access/people/local", ""),
            ("feed-heartbeat/last", ""),
        ];
        let own = own.map(|(key, value)| (key.to_owned(), CopiedValue(Some(value.into()))));
        let records = [
            ("progress/same", "1"),
            ("progress/changed", "2"),
            ("progress/new", "3"),
            ("jobs/a", ""),
        ]
        .map(|(key, value)| FeedRecord { key: key.to_owned(), value: value.into() });
        let part = Arc::new(FeedPart { records: records.into() });
        let expected = [
            ("progress/changed", Some("2")),
            ("progress/new", Some("3")),
            ("progress/deleted", None),
        ];
        assert_eq!(
            differences(&Arc::new(own.into()), &[part]),
            expected.map(|(key, value)| (key.to_owned(), value.map(Bytes::from)))
        );
    }

    #[tokio::test]
    async fn record_that_the_primary_has_only_lost_is_not_deleted() {
        let folder = tempfile::tempdir().unwrap();
        let [primary, own] = ["primary", "own"]
            .map(|name| Store::open(&StoreConfig::directory(folder.path().join(name))).unwrap());
        let (kind, id) = ("registrations", RecordId::of("shop"));
        primary.create_record_version(kind, id, 5, Some(b"x")).await.unwrap();
        assert!(!confirm_deletion(&primary, &own, "repositories/shop").await.unwrap());

        primary.create_record_version(kind, id, 6, None).await.unwrap();
        assert!(confirm_deletion(&primary, &own, "repositories/shop").await.unwrap());
        let copied = own.newest_record(kind, id).await.unwrap().unwrap();
        assert_eq!((copied.number, copied.value), (6, None));
    }
}
