//! The table of record types. To add a record, add a row; every column is required.
//!
//! A row begins with the message, its key prefix and the rest of its key. With `in generation`, each
//! generation has its own records.
//!
//! `backup` decides whether the record survives the loss of the coordination store:
//!
//! - `none`: it does not.
//! - `automatic(DIRECTORY, VERSION_FIELD)`: coordinators copy it to the object store and restore it.
//! - `custom(DIRECTORY, VERSION_FIELD)`: other code must call [`Replicator::reconcile`], because
//!   the order or the timing matters. The row can name methods for the hooks of [`Replicated`].
//!
//! `snapshot` decides whether a restored cluster has the record. Snapshots read the backup, so any
//! value except `none` requires one.
//!
//! - `none`: it does not.
//! - `field(NAME)`: it is saved in that field of [`SnapshotSettings`], and restored from there. A
//!   second argument names a function that removes secrets first.
//! - `custom`: `ax-snapshots` must handle it, because it depends on the time or place of a restore.
//!
//! `standby` decides whether a standby region has the primary's records:
//!
//! - `none`: it does not, or the coordinator copies them in another way.
//! - `copy`: it has the same records, and must write none itself.
//! - `merge`: it also keeps those that it has written. An argument names a function that resolves a
//!   conflict, as in [`CopyRule::resolve`].

mod expand;

use crate::{
    Stored,
    record::{HasTableRow, Record, role_name, shard_key},
    replication::{Replicated, ReplicationError, Replicator},
    standby::CopyRule,
};
use ax_model::CodedError;
use ax_proto::{
    access::*, cluster::*, connections::*, jobs::Job, monitors::*, plugins::PluginReport,
};
use bytes::Bytes;
use expand::{backup, backup_task, copy_rule, records, snapshot};
use futures::FutureExt;
use prost::Message as _;

records! {
    // The leading coordinator backs these up. Ingest also backs up connections.
    Shape: "cluster/", |_| "shape".to_owned(),
        backup: custom("shape", generation), snapshot: custom, standby: none;
    Generations: "generations/", |_| "all".to_owned(),
        backup: custom("generations", number), snapshot: custom, standby: none;
    Registration: "repositories/", |registration| registration.name.clone(),
        backup: custom("registrations", number,
            assign_number = number_registration, is_deleted = repeat_lost_deletion),
        snapshot: custom, standby: copy;
    IngestCheckpoint: "ingest/", |checkpoint| checkpoint.name.clone(),
        backup: custom("checkpoints", number, assign_number = number_checkpoint),
        snapshot: custom, standby: copy;
    Connection: "connections/", |connection| connection.name.clone(),
        backup: custom("connections", number), snapshot: custom, standby: copy;
    RebuildRequest: "rebuilds/" in generation, |request| shard_key(request.shard),
        backup: custom("rebuilds", number), snapshot: none, standby: none;
    Overtaken: "overtaken/", |notice| notice.name.clone(),
        backup: custom("overtaken", number), snapshot: none, standby: none;

    // One watch follows all keys below `access/`, and drives their backup.
    NamedGrant: "access/grants/", |grant| grant.name.clone(),
        backup: custom("grants", number), snapshot: field(grants), standby: copy;
    ApiKey: "access/keys/", |key| key.id.clone(),
        backup: custom("keys", number), snapshot: field(keys), standby: copy;
    Person: "access/people/", |person| person.id.clone(),
        backup: custom("people", number), snapshot: field(people), standby: merge(merge_person);
    RepositorySet: "access/sets/", |set| set.name.clone(),
        backup: custom("sets", number), snapshot: field(sets), standby: copy;
    KeyUse: "access/uses/", |usage| usage.id.clone(),
        backup: none, snapshot: none, standby: none;
    HostChange: "access/changes/", |change|
        format!("{}/{}/{}/{}", change.server, change.account, change.repository, change.is_loss),
        backup: none, snapshot: none, standby: copy;

    // These contain credentials. After a loss, users sign in and link their accounts again.
    Session: "access/sessions/", |session| session.id.clone(),
        backup: none, snapshot: none, standby: none;
    HostAccount: "access/accounts/", |account| format!("{}/{}", account.person, account.host),
        backup: none, snapshot: none, standby: copy;

    // Monitors and saved searches. Undelivered events are recovered from their outboxes.
    Monitor: "monitors/", |monitor| monitor.id.clone(),
        backup: automatic("monitors", number),
        snapshot: field(monitors, remove_secrets), standby: copy;
    SavedSearch: "saved-searches/", |search| search.id.clone(),
        backup: automatic("saved-searches", number), snapshot: field(saved_searches), standby: copy;
    Event: "monitor-log/", |event| format!("{}/{}", event.monitor, event.id),
        backup: none, snapshot: none, standby: copy;
    QueuedEvent: "monitor-queue/", |queued|
        queued.event.as_ref().map(Record::id).unwrap_or_default(),
        backup: none, snapshot: none, standby: copy;

    // A standby region, and the feed of its primary.
    StandbyState: "standby/", |_| crate::standby::STATE_ID.to_owned(),
        backup: custom("standby", number), snapshot: none, standby: none;
    FeedHeartbeat: "feed-heartbeat/", |_| "last".to_owned(),
        backup: none, snapshot: none, standby: none;

    // The state of running processes, and requests to them.
    Member: "members/", |member| format!("{}/{}", role_name(member.role()), member.id),
        backup: none, snapshot: none, standby: none;
    Assignment: "assignments/" in generation, |assignment| shard_key(assignment.shard),
        backup: none, snapshot: none, standby: none;
    IngestProgress: "progress/", |progress| progress.name.clone(),
        backup: none, snapshot: none, standby: copy;
    MirrorCopy: "mirrors/", |copy| format!("{}@{}", copy.name, copy.disk),
        backup: none, snapshot: none, standby: none;
    IngestRequest: "ingest-requests/", |request|
        format!("{}/{}", if request.taker.is_empty() { "check" } else { "move" }, request.name),
        backup: none, snapshot: none, standby: none;
    Published: "published/" in generation, |hint| shard_key(hint.shard),
        backup: none, snapshot: none, standby: none;
    CheckpointMark: "checkpoint-marks/", |mark| format!("{}/{}", mark.kind, mark.name),
        backup: none, snapshot: none, standby: none;
    Deletion: "deletions/", |deletion| deletion.id.clone(),
        backup: none, snapshot: none, standby: none;
    KeptState: "kept/", |_| "state".to_owned(),
        backup: none, snapshot: none, standby: none;
    Job: "jobs/", |job| job.id.clone(),
        backup: none, snapshot: none, standby: none;
    DrainRequest: "drains/", |request| request.member.clone(),
        backup: none, snapshot: none, standby: none;
    PurgeOrder: "purges/", |order| order.repository.clone(),
        backup: none, snapshot: none, standby: none;
    PurgeReceipt: "purge-receipts/", |receipt| receipt.member.clone(),
        backup: none, snapshot: none, standby: none;
    ParserCrash: "parser-crashes/", |crash| crash.fingerprint.clone(),
        backup: none, snapshot: none, standby: merge;
    PluginReport: "plugins/", |report| report.process.clone(),
        backup: none, snapshot: none, standby: none;
    ConnectionState: "connection-states/", |state| state.name.clone(),
        backup: none, snapshot: none, standby: copy;
    ConnectionEvents: "connection-events/", |events| events.name.clone(),
        backup: none, snapshot: none, standby: none;
    ConnectionTask: "connection-tasks/", |task| task.id.clone(),
        backup: none, snapshot: none, standby: none;
}

/// Selects the field of a snapshot that has the encoded records of one type.
pub type SnapshotField = fn(&mut SnapshotSettings) -> &mut Vec<Bytes>;

/// An operation for [`visit_snapshot_fields`].
pub trait SnapshotVisitor {
    /// Handles one record type. Apply `redact` to each record before it enters a snapshot.
    fn visit<R: Replicated>(
        &mut self,
        field: SnapshotField,
        redact: Option<fn(&mut R)>,
    ) -> impl Future<Output = Result<(), CodedError>> + Send;
}

/// Removes a monitor's secrets, including its webhook URLs. It stays paused until it is saved again,
/// so a restored copy of a cluster sends nothing by itself.
fn remove_secrets(monitor: &mut Monitor) {
    monitor.targets.retain(|target| target.kind() == TargetKind::Email);
    (monitor.secret, monitor.feed_token, monitor.paused) = (String::new(), String::new(), true);
}

/// A visit to a standby renews a user's record, which must not hide a sign-out in the primary.
fn merge_person(own: &Bytes, primary: &Bytes) -> Option<Bytes> {
    let (own, theirs) = (Person::decode(own.clone()).ok()?, Person::decode(primary.clone()).ok()?);
    if theirs.number >= own.number {
        return Some(primary.clone());
    }
    let is_signed_out = theirs.signed_out_at_ms > own.signed_out_at_ms;
    is_signed_out.then(|| Person { number: own.number + 1, ..theirs }.encode_to_vec().into())
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn no_prefix_is_a_prefix_of_another() {
        for (index, a) in PREFIXES.iter().enumerate() {
            for b in &PREFIXES[index + 1..] {
                assert!(!a.starts_with(b) && !b.starts_with(a), "{a} {b}");
            }
        }
    }

    #[test]
    fn shard_keys_sort_in_shard_order() {
        assert!(shard_key(9) < shard_key(10));
        assert_eq!(Assignment { shard: 7, ..Default::default() }.key(), "assignments/00007");
    }
}
