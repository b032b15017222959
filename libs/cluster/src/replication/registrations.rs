//! Reads and writes registrations, with numbers that only grow.

use super::{Replicated, ReplicationError, Replicator};
use crate::{ClusterError, PutOutcome, Record, Registration, Stored};
use ax_coordination::Expect;
use ax_model::now_ms;
use ax_proto::cluster::Deletion;
use ax_store::RecordId;

/// A registration as it was found, and what a write over it has to know.
#[derive(Debug, Clone, PartialEq)]
pub struct Found {
    /// The registration; `None` when there is none.
    pub value: Option<Registration>,
    /// The condition for a write to coordination.
    expect: Expect,
    /// The greatest number that the name had in either place.
    number: u64,
}

impl Found {
    /// True when only the object store has it.
    pub fn is_lost(&self) -> bool {
        self.value.is_some() && self.expect == Expect::Absent
    }
}

impl Replicator {
    /// Finds a registration. Coordination may have lost it, so that the object store is asked, too. When that does not
    /// answer, the registration counts as new.
    pub async fn find_registration(&self, name: &str) -> Result<Found, ClusterError> {
        if let Some(current) = self.cluster.get::<Registration>(name).await? {
            let (expect, number) = (Expect::At(current.revision), current.value.number);
            return Ok(Found { value: Some(current.value), expect, number });
        }
        let (number, value) = match self.registration_backup(name).await {
            Ok(newest) => newest,
            Err(error) => {
                tracing::warn!(name, %error, "cannot see whether it was registered before");
                (0, None)
            }
        };
        Ok(Found { value, expect: Expect::Absent, number })
    }

    /// Writes a registration over the one found, and returns it with its number; `None` when somebody changed it
    /// meanwhile.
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

    /// True when the object store has a registration of this name. If coordination has none, it lost it.
    pub async fn has_registration_backup(&self, name: &str) -> Result<bool, ReplicationError> {
        Ok(self.registration_backup(name).await?.1.is_some())
    }

    /// The newest version in the object store with its number, or a later deletion that the object store has lost.
    async fn registration_backup(
        &self,
        name: &str,
    ) -> Result<(u64, Option<Registration>), ReplicationError> {
        let id = RecordId::of(name);
        let newest = self.newest_version::<Registration>(id).await?.unwrap_or_default();
        let deleted = self.deletion_number(id).await?;
        Ok(if deleted > newest.0 { (deleted, None) } else { newest })
    }

    /// Zero if coordination knows of no deletion.
    async fn deletion_number(&self, id: RecordId) -> Result<u64, ClusterError> {
        let deletion = self.cluster.get::<Deletion>(&id.to_string()).await?;
        Ok(deletion.map_or(0, |deletion| deletion.value.number))
    }

    /// Deletes a registration that asks for its removal; one that was renewed meanwhile stays. The object store is
    /// written first, or the registration would be restored.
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
                .and_then(|it| it.1)
                .is_some_and(|it| !it.removed)
            && !ax_planted::bug("renewal-removed")
        {
            return Ok(()); // the removal comes from a backup of coordination; the leader restores the renewal
        }
        // One more than the removal has, and less than any renewal gets ([`numbered`]).
        let number = current.value.number.max(newest) + 1;
        self.cluster.put(&Deletion { id: id.to_string(), number }, Expect::Any, None).await?;
        self.store.create_record_version(kind, id, number, None).await?;
        let expect = Expect::At(current.revision);
        self.cluster.delete::<Registration>(&current.value.id(), expect).await?;
        Ok(())
    }

    /// Whether a registration from the object store was deleted later. If so, the object store has lost the deletion,
    /// and this writes it again.
    pub(super) async fn repeat_lost_deletion(
        &self,
        registration: &Registration,
    ) -> Result<bool, ReplicationError> {
        let id = registration.object_id();
        let number = self.deletion_number(id).await?;
        if number <= registration.number || ax_planted::bug("removal-rolled-back") {
            return Ok(false);
        }
        self.store.create_record_version(Registration::KIND, id, number, None).await?;
        Ok(true)
    }

    /// Copies a registration to the object store at once, without waiting for the leader.
    pub async fn back_up_registration(&self, name: &str) -> Result<(), ReplicationError> {
        match self.cluster.get::<Registration>(name).await? {
            Some(current) if current.value.number == 0 => self.number_registration(&current).await,
            Some(current) => self.write_version(&current.value).await.map(drop),
            None => Ok(()),
        }
    }

    /// Assigns a number to a registration as if it had changed now, and copies it to the object store. Does nothing when
    /// it was changed meanwhile.
    pub(super) async fn number_registration(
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

/// The registration with a number after `previous`: the time, unless a clock is behind. One number stays free, for the
/// deletion of the previous state.
pub(super) fn numbered(registration: Registration, previous: u64, now_ms: u64) -> Registration {
    Registration { number: now_ms.max(previous.saturating_add(2)), ..registration }
}
