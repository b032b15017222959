//! Storage for the long repository lists of linked accounts, keyed by their hashes. Accounts with the same access
//! share a list. A list can always be fetched from the code host again, so snapshots leave it out.

use crate::{Store, StoreError, layout};
use ax_model::ContentHash;
use ax_telemetry::try_blocking;
use bytes::Bytes;
use std::collections::HashSet;

/// Maximum size of a list, which allows for five million repositories.
const MAX_BYTES: usize = 64 << 20;
const COMPRESSION_LEVEL: i32 = 3;

impl Store {
    /// Stores a list unless it already exists, and returns its hash.
    pub async fn put_account_list(&self, list: Bytes) -> Result<ContentHash, StoreError> {
        let hash = ContentHash::of(&list);
        let path = layout::account_list(hash);
        if self.objects.stat(&path).await?.is_none() {
            let compress = move || {
                zstd::bulk::compress(&list, COMPRESSION_LEVEL)
                    .map_err(|error| StoreError::local("a list".as_ref(), error))
            };
            self.objects.ensure(&path, try_blocking(compress).await?.into()).await?;
        }
        Ok(hash)
    }

    /// Reads and verifies a list. Returns `None` if it does not exist.
    pub async fn account_list(&self, hash: ContentHash) -> Result<Option<Bytes>, StoreError> {
        let path = layout::account_list(hash);
        let Some(stored) = self.objects.read(&path, MAX_BYTES as u64).await? else {
            return Ok(None);
        };
        try_blocking(move || {
            let mut list = zstd::bulk::decompress(&stored, MAX_BYTES).unwrap_or_default();
            let found = ContentHash::of(&list);
            list.shrink_to_fit();
            if found == hash {
                Ok(Some(list.into()))
            } else {
                Err(StoreError::wrong_hash(path.as_ref(), hash, found))
            }
        })
        .await
    }

    /// Deletes the lists that were stored before `before_ms` and are not `in_use`.
    pub async fn sweep_account_lists(
        &self,
        in_use: &HashSet<ContentHash>,
        before_ms: i64,
    ) -> Result<(), StoreError> {
        let in_use: HashSet<_> = in_use.iter().map(|hash| layout::account_list(*hash)).collect();
        for meta in self.objects.list(&layout::account_lists(), None).await? {
            if !in_use.contains(&meta.location) && meta.last_modified.timestamp_millis() < before_ms
            {
                self.objects.delete(&meta.location).await?;
            }
        }
        Ok(())
    }
}
