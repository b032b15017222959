//! What a partition holds after some records, and which these were.

use ax_changes::{Record, codec};
use ax_model::Offset;

#[derive(Default, Clone)]
pub struct Model {
    pub documents: ax_invariants::Model,
    /// Offset and time of each record that was applied.
    applied: Vec<(Offset, i64)>,
}

impl Model {
    pub fn has_applied(&self, record: &Record) -> bool {
        self.applied.contains(&(record.offset, record.timestamp_ms))
    }

    pub fn apply(&mut self, record: &Record) {
        self.applied.push((record.offset, record.timestamp_ms));
        self.documents.apply(codec::decode(record).expect("ingest writes valid changes"));
    }
}
