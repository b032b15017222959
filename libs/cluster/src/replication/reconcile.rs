//! Reconciles all records of a type between the two stores. The leader runs this.

use super::{Action, Replicated, ReplicationError, Replicator, decide};
use crate::{PutOutcome, Registration, Stored};
use ax_coordination::Expect;
use ax_store::{RecordId, RecordVersion};
use futures::{StreamExt, TryStreamExt, stream};
use std::collections::BTreeMap;

/// Maximum number of concurrent record writes. Each takes tens of milliseconds on a remote store,
/// so ten thousand records are restored in seconds.
const CONCURRENCY: usize = 32;

/// Records that differ between the two stores.
pub struct Differences<R>(Vec<Difference<R>>);

struct Difference<R> {
    id: RecordId,
    /// The record in the coordination store.
    current: Option<Stored<R>>,
    action: Action,
}

impl<R> Differences<R> {
    /// Returns the number of records that are missing or outdated in the coordination store.
    pub fn num_missing(&self) -> u64 {
        self.0.iter().filter(|difference| difference.action == Action::Restore).count() as u64
    }
}

impl Replicator {
    /// Finds the records that differ. Unnumbered records are treated as old if `is_older` is set.
    /// Also deletes object store versions that were superseded before `before_ms`.
    ///
    /// The coordination store is listed first, so that a concurrently deleted record appears as
    /// deleted in the object store rather than as lost. Records that appear lost are checked again,
    /// because they may have been written in the meantime.
    pub async fn differences<R: Replicated>(
        &self,
        is_older: bool,
        before_ms: i64,
    ) -> Result<Differences<R>, ReplicationError> {
        let current = self.cluster.list::<R>().await?.into_iter();
        let current: BTreeMap<RecordId, Stored<R>> =
            current.map(|stored| (stored.value.object_id(), stored)).collect();
        let backups: BTreeMap<RecordId, RecordVersion> =
            self.store.newest_record_versions(&self.kind::<R>(), before_ms).await?;
        let lacking: Vec<RecordId> =
            backups.keys().copied().filter(|id| !current.contains_key(id)).collect();
        let both = current.into_iter().map(|(id, stored)| (id, Some(stored)));
        let all = both.chain(lacking.into_iter().map(|id| (id, None)));
        let difference = |(id, current): (RecordId, Option<Stored<R>>)| {
            let number = current.as_ref().map(|current| current.value.number());
            let action = decide(number, backups.get(&id).copied(), is_older);
            (action != Action::None).then_some(Difference { id, current, action })
        };
        let mut differences: Vec<_> = all.filter_map(difference).collect();
        if differences.iter().any(|difference| difference.action == Action::Restore) {
            let now = self.cluster.list::<R>().await?.into_iter();
            let now: BTreeMap<RecordId, u64> =
                now.map(|stored| (stored.value.object_id(), stored.value.number())).collect();
            differences.retain(|Difference { id, action, .. }| {
                let written = now.get(id).zip(backups.get(id));
                *action != Action::Restore
                    || written.is_none_or(|(now, backup)| *now < backup.number)
            });
        }
        Ok(Differences(differences))
    }

    /// Like [`Self::differences`], but compares only the named registrations, and deletes nothing.
    pub async fn registration_differences(
        &self,
        names: Vec<String>,
    ) -> Result<Differences<Registration>, ReplicationError> {
        let steps = names.into_iter().map(|name| self.registration_difference(name));
        let found: Vec<Option<Difference<Registration>>> =
            stream::iter(steps).buffer_unordered(CONCURRENCY).try_collect().await?;
        Ok(Differences(found.into_iter().flatten().collect()))
    }

    async fn registration_difference(
        &self,
        name: String,
    ) -> Result<Option<Difference<Registration>>, ReplicationError> {
        let id = RecordId::of(&name);
        let current = self.cluster.get::<Registration>(&name).await?;
        let newest = self.store.newest_record(Registration::KIND, id).await?;
        let backup = newest
            .map(|newest| RecordVersion { number: newest.number, is_gone: newest.value.is_none() });
        let action = decide(current.as_ref().map(|current| current.value.number), backup, false);
        Ok((action != Action::None).then_some(Difference { id, current, action }))
    }

    /// Resolves as many differences as possible, and returns the first error. A record that is
    /// modified concurrently is left until the next reconciliation.
    pub async fn reconcile<R: Replicated>(
        &self,
        differences: Differences<R>,
    ) -> Result<(), ReplicationError> {
        let steps = differences.0.into_iter().map(|difference| self.reconcile_one(difference));
        let done: Vec<_> = stream::iter(steps).buffer_unordered(CONCURRENCY).collect().await;
        done.into_iter().collect()
    }

    async fn reconcile_one<R: Replicated>(
        &self,
        difference: Difference<R>,
    ) -> Result<(), ReplicationError> {
        let Difference { id, current, action } = difference;
        match (action, current) {
            (Action::BackUp, Some(current)) => self.write_version(&current.value).await.map(drop),
            (Action::AssignNumber, Some(current)) => R::assign_number(self, &current).await,
            (Action::Delete, Some(current)) => {
                let expect = Expect::At(current.revision);
                self.cluster.delete::<R>(&current.value.id(), expect).await?;
                Ok(())
            }
            (Action::Restore, current) => {
                let expect = current.map_or(Expect::Absent, |current| Expect::At(current.revision));
                let newest = self.newest_version::<R>(id).await?;
                let Some((_, Some(record))) = newest else { return Ok(()) }; // just deleted
                if !record.is_deleted(self).await? {
                    let _: PutOutcome = self.cluster.put(&record, expect, None).await?;
                }
                Ok(())
            }
            _ => Ok(()),
        }
    }
}
