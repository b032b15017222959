//! Reads and writes registrations, whose version numbers only increase.

use super::{Replicated, ReplicationError, Replicator};
use crate::{ClusterError, PutOutcome, Record, Registration, Stored};
use ax_coordination::Expect;
use ax_model::now_ms;
use ax_proto::cluster::Deletion;
use ax_store::RecordId;

/// The result of a registration lookup, with the state needed to overwrite it.
#[derive(Debug, Clone, PartialEq)]
pub struct Found {
    /// The registration, or `None` if there is none.
    pub value: Option<Registration>,
    /// The precondition for a write to the coordination store.
    expect: Expect,
    /// The highest version number for this name in either store.
    number: u64,
}

impl Found {
    /// Checks whether the registration exists only in the object store.
    pub fn is_lost(&self) -> bool {
        self.value.is_some() && self.expect == Expect::Absent
    }
}

impl Replicator {
    /// Looks up a registration. Falls back to the object store, in case the coordination store has
    /// lost it. If the object store is unavailable, treats the registration as new.
    pub async fn find_registration(&self, name: &str) -> Result<Found, ClusterError> {
        if let Some(current) = self.cluster.get::<Registration>(name).await? {
            let (expect, number) = (Expect::At(current.revision), current.value.number);
            return Ok(Found { value: Some(current.value), expect, number });
        }
        let (number, value) = match self.registration_backup(name).await {
            Ok(newest) => newest,
            Err(error) => {
                tracing::warn!(name, %error, "cannot check for an earlier registration");
                (0, None)
            }
        };
        Ok(Found { value, expect: Expect::Absent, number })
    }

    /// Overwrites the registration in `found`, and returns the new one with its number. Returns
    /// `None` if it was modified concurrently.
    pub async fn put_registration(
        &self,
        found: &Found,
        registration: Registration,
    ) -> Result<Option<Registration>, ClusterError> {
        let registration = numbered(registration, found.number, now_ms().cast_unsigned());
        match self.cluster.put(&registration, found.expect, None).await? {
            PutOutcome::Done(_) => Ok(Some(registration)),
            PutOutcome::Conflict => Ok(None),
        }
    }

    /// Checks whether the object store has a registration with this name. If so, and the
    /// coordination store has none, the coordination store has lost it.
    pub async fn has_registration_backup(&self, name: &str) -> Result<bool, ReplicationError> {
        Ok(self.registration_backup(name).await?.1.is_some())
    }

    /// Returns the newest version in the object store and its number, or a later deletion that the
    /// object store has lost.
    async fn registration_backup(
        &self,
        name: &str,
    ) -> Result<(u64, Option<Registration>), ReplicationError> {
        let id = RecordId::of(name);
        let newest = self.newest_version::<Registration>(id).await?.unwrap_or_default();
        let deleted = self.deletion_number(id).await?;
        Ok(if deleted > newest.0 { (deleted, None) } else { newest })
    }

    /// Returns the number of the deletion recorded in the coordination store, or zero if there is
    /// none.
    async fn deletion_number(&self, id: RecordId) -> Result<u64, ClusterError> {
        let deletion = self.cluster.get::<Deletion>(&id.to_string()).await?;
        Ok(deletion.map_or(0, |deletion| deletion.value.number))
    }

    /// Deletes a registration that is marked as removed, unless it has since been renewed. Writes
    /// to the object store first, or the registration would be restored.
    pub async fn forget_registration(&self, name: &str) -> Result<(), ReplicationError> {
        let Some(current) = self.cluster.get::<Registration>(name).await? else { return Ok(()) };
        if !current.value.removed {
            return Ok(());
        }
        let (kind, id) = (Registration::KIND, RecordId::of(name));
        let newest = self.store.newest_record(kind, id).await?.map_or(0, |newest| newest.number);
        if (1..newest).contains(&current.value.number)
            && self
                .newest_version::<Registration>(id)
                .await?
                .and_then(|backup| backup.1)
                .is_some_and(|registration| !registration.removed)
        {
            return Ok(()); // stale removal from a coordination backup; the leader restores the renewal
        }
        // One above the removal's number, and below that of any renewal ([`numbered`]).
        let number = current.value.number.max(newest) + 1;
        self.cluster.put(&Deletion { id: id.to_string(), number }, Expect::Any, None).await?;
        self.store.create_record_version(kind, id, number, None).await?;
        let expect = Expect::At(current.revision);
        self.cluster.delete::<Registration>(&current.value.id(), expect).await?;
        Ok(())
    }

    /// Checks whether a registration from the object store has since been deleted. If so, the
    /// object store has lost the tombstone, so this writes it again.
    pub(crate) async fn repeat_lost_deletion(
        &self,
        registration: &Registration,
    ) -> Result<bool, ReplicationError> {
        let id = registration.object_id();
        let number = self.deletion_number(id).await?;
        if number <= registration.number {
            return Ok(false);
        }
        self.store.create_record_version(Registration::KIND, id, number, None).await?;
        Ok(true)
    }

    /// Backs up a registration to the object store immediately, without waiting for the leader.
    pub async fn back_up_registration(&self, name: &str) -> Result<(), ReplicationError> {
        match self.cluster.get::<Registration>(name).await? {
            Some(current) if current.value.number == 0 => self.number_registration(&current).await,
            Some(current) => self.write_version(&current.value).await.map(drop),
            None => Ok(()),
        }
    }

    /// Numbers a registration as if it had just changed, and backs it up to the object store. Does
    /// nothing if it was modified concurrently.
    pub(crate) async fn number_registration(
        &self,
        current: &Stored<Registration>,
    ) -> Result<(), ReplicationError> {
        let newest =
            self.store.newest_record(Registration::KIND, current.value.object_id()).await?;
        let previous = newest.map_or(0, |newest| newest.number);
        let registration = numbered(current.value.clone(), previous, now_ms().cast_unsigned());
        let put = self.cluster.put(&registration, Expect::At(current.revision), None).await?;
        if let PutOutcome::Done(_) = put {
            self.write_version(&registration).await?;
        }
        Ok(())
    }
}

/// Gives the registration a number above `previous`: the current time, unless the clock is behind.
/// Leaves one number free for the previous version's tombstone.
pub(super) fn numbered(registration: Registration, previous: u64, now_ms: u64) -> Registration {
    Registration { number: now_ms.max(previous.saturating_add(2)), ..registration }
}
