//! The key layout of each record type in the coordination store.

use ax_proto::cluster::{
    Assignment, CheckpointMark, Deletion, DrainRequest, Generations, IngestCheckpoint,
    IngestProgress, IngestRequest, KeptState, Member, Overtaken, ParserCrash, Published,
    PurgeOrder, PurgeReceipt, RebuildRequest, Registration, Role, Shape,
};
use ax_proto::{jobs::Job, plugins::PluginReport};

/// The key that holds the id of the leading coordinator.
pub const ELECTION_KEY: &str = "election/coordinator";

/// A message stored under `PREFIX` + `id()`.
pub trait Record: prost::Message + Default + Clone + PartialEq + 'static {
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

/// Formats a shard number as five digits, so that keys sort in shard order.
pub fn shard_key(shard: u32) -> String {
    format!("{shard:05}")
}

impl Record for Shape {
    const PREFIX: &'static str = "cluster/";
    fn id(&self) -> String {
        "shape".to_owned()
    }
}

impl Record for Member {
    const PREFIX: &'static str = "members/";
    fn id(&self) -> String {
        format!("{}/{}", role_name(self.role()), self.id)
    }
}

impl Record for Assignment {
    const PREFIX: &'static str = "assignments/";
    const IS_OF_GENERATION: bool = true;
    fn id(&self) -> String {
        shard_key(self.shard)
    }
}

impl Record for Registration {
    const PREFIX: &'static str = "repositories/";
    fn id(&self) -> String {
        self.name.clone()
    }
}

impl Record for IngestCheckpoint {
    const PREFIX: &'static str = "ingest/";
    fn id(&self) -> String {
        self.name.clone()
    }
}

impl Record for IngestProgress {
    const PREFIX: &'static str = "progress/";
    fn id(&self) -> String {
        self.name.clone()
    }
}

impl Record for IngestRequest {
    const PREFIX: &'static str = "ingest-requests/";
    fn id(&self) -> String {
        format!("{}/{}", if self.taker.is_empty() { "check" } else { "move" }, self.name)
    }
}

impl Record for Published {
    const PREFIX: &'static str = "published/";
    const IS_OF_GENERATION: bool = true;
    fn id(&self) -> String {
        shard_key(self.shard)
    }
}

impl Record for CheckpointMark {
    const PREFIX: &'static str = "checkpoint-marks/";
    fn id(&self) -> String {
        format!("{}/{}", self.kind, self.name)
    }
}

impl Record for Deletion {
    const PREFIX: &'static str = "deletions/";
    fn id(&self) -> String {
        self.id.clone()
    }
}

impl Record for Overtaken {
    const PREFIX: &'static str = "overtaken/";
    fn id(&self) -> String {
        self.name.clone()
    }
}

impl Record for RebuildRequest {
    const PREFIX: &'static str = "rebuilds/";
    const IS_OF_GENERATION: bool = true;
    fn id(&self) -> String {
        shard_key(self.shard)
    }
}

impl Record for KeptState {
    const PREFIX: &'static str = "kept/";
    fn id(&self) -> String {
        "state".to_owned()
    }
}

impl Record for Generations {
    const PREFIX: &'static str = "generations/";
    fn id(&self) -> String {
        "all".to_owned()
    }
}

/// Id of the scheduled snapshot job. The job retains its last failure while it is being retried.
pub const SCHEDULED_JOB: &str = "scheduled";

impl Record for Job {
    const PREFIX: &'static str = "jobs/";
    fn id(&self) -> String {
        self.id.clone()
    }
}

impl Record for DrainRequest {
    const PREFIX: &'static str = "drains/";
    fn id(&self) -> String {
        self.member.clone()
    }
}

impl Record for PurgeOrder {
    const PREFIX: &'static str = "purges/";
    fn id(&self) -> String {
        self.repository.clone()
    }
}

impl Record for PurgeReceipt {
    const PREFIX: &'static str = "purge-receipts/";
    fn id(&self) -> String {
        self.member.clone()
    }
}

impl Record for ParserCrash {
    const PREFIX: &'static str = "parser-crashes/";
    fn id(&self) -> String {
        self.fingerprint.clone()
    }
}

impl Record for PluginReport {
    const PREFIX: &'static str = "plugins/";
    fn id(&self) -> String {
        self.process.clone()
    }
}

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

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn no_prefix_is_a_prefix_of_another() {
        let prefixes = [
            Shape::PREFIX,
            Member::PREFIX,
            Assignment::PREFIX,
            Registration::PREFIX,
            IngestCheckpoint::PREFIX,
            IngestProgress::PREFIX,
            Published::PREFIX,
            RebuildRequest::PREFIX,
            KeptState::PREFIX,
            Overtaken::PREFIX,
            Deletion::PREFIX,
            CheckpointMark::PREFIX,
            Generations::PREFIX,
            Job::PREFIX,
            DrainRequest::PREFIX,
            ParserCrash::PREFIX,
            PluginReport::PREFIX,
            PurgeOrder::PREFIX,
            PurgeReceipt::PREFIX,
        ];
        for (i, a) in prefixes.iter().enumerate() {
            for b in &prefixes[i + 1..] {
                assert!(!a.starts_with(b) && !b.starts_with(a), "{a} {b}");
            }
        }
    }

    #[test]
    fn shard_keys_sort_as_shards_do() {
        assert!(shard_key(9) < shard_key(10));
        assert_eq!(Assignment { shard: 7, ..Default::default() }.key(), "assignments/00007");
    }
}
