//! Checks that the segments of a manifest are still in the store, and intact.

use crate::{ShardStore, StoreError};
use ax_model::SegmentEntry;
use std::collections::HashMap;

impl ShardStore {
    /// Returns the entries whose objects are missing or have the wrong size. It costs one listing,
    /// or only a read if there is a single entry.
    pub async fn find_missing<'a>(
        &self,
        entries: &[&'a SegmentEntry],
    ) -> Result<Vec<&'a SegmentEntry>, StoreError> {
        let listed = if entries.len() > 1 {
            self.objects.list(&self.layout.segments(), None).await?
        } else {
            Vec::new()
        };
        let sizes: HashMap<_, _> =
            listed.into_iter().map(|object| (object.location, object.size)).collect();
        let mut missing = Vec::new();
        for entry in entries {
            let is_listed =
                sizes.get(&self.layout.segment(&entry.id)) == Some(&entry.stored_bytes());
            if !is_listed && !self.has_segment(entry).await? {
                missing.push(*entry);
            }
        }
        Ok(missing)
    }

    /// Downloads a segment and verifies its checksum, without saving it. A mismatch is confirmed by
    /// reading again, because the damage may have happened in transit.
    pub async fn is_intact(&self, entry: &SegmentEntry) -> Result<bool, StoreError> {
        for _ in self.objects.retry_policy.tries() {
            match self.verify(entry).await {
                Err(StoreError::SegmentCorrupt { .. } | StoreError::NotFound { .. }) => {}
                read => return read.map(|()| true),
            }
        }
        Ok(false)
    }

    /// Verifies a stored segment and its frame table, which a download skips.
    pub(super) async fn verify(&self, entry: &SegmentEntry) -> Result<(), StoreError> {
        self.download(&self.layout.segment(&entry.id), entry, None).await?;
        self.frame_reader(entry).await.map(drop)
    }
}
