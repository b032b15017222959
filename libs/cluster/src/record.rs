//! The interface of records in the coordination store. `record_table` lists their types.

use ax_proto::cluster::Role;

/// The key that holds the id of the leading coordinator.
pub const ELECTION_KEY: &str = "election/coordinator";

/// A message stored under `PREFIX` + `id()`.
pub trait Record: HasTableRow + prost::Message + Default + Clone + PartialEq + 'static {
    /// Key prefix for this record type. No prefix may be a prefix of another.
    const PREFIX: &'static str;

    /// Whether each generation has its own records of this type.
    const IS_OF_GENERATION: bool = false;

    /// Returns the part of the key after the prefix.
    fn id(&self) -> String;

    /// Returns the full key, as used in the first generation.
    fn key(&self) -> String {
        format!("{}{}", Self::PREFIX, self.id())
    }
}

/// Only the table implements this trait, so a record cannot avoid the table's columns.
#[diagnostic::on_unimplemented(message = "add `{Self}` to libs/cluster/src/record_table/mod.rs")]
pub trait HasTableRow {}

/// Formats a shard number as five digits, so that keys sort in shard order.
pub fn shard_key(shard: u32) -> String {
    format!("{shard:05}")
}

/// Id of the scheduled snapshot job. The job retains its last failure while it is being retried.
pub const SCHEDULED_JOB: &str = "scheduled";

/// Returns the name of a role, as used in keys and messages.
pub fn role_name(role: Role) -> &'static str {
    match role {
        Role::Unspecified => "unspecified",
        Role::Ingest => "ingest",
        Role::Indexer => "indexer",
        Role::Coordinator => "coordinator",
        Role::Query => "query",
    }
}
