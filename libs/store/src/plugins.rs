//! Storage for the plugin registry: components keyed by digest, and a chain of catalogues. Nothing
//! is replaced or deleted, so a reader only has to poll for the next catalogue number.

use crate::{Store, StoreError, layout, manifest::MAX_BYTES};
use bytes::Bytes;

impl Store {
    /// Returns the number of the newest catalogue, or zero if there is none.
    pub async fn newest_catalogue(&self) -> Result<u64, StoreError> {
        let found = self.objects.list(&layout::catalogues(), None).await?;
        let numbers =
            found.iter().filter_map(|meta| layout::parse_path_number(&meta.location, ".json"));
        Ok(numbers.max().unwrap_or(0))
    }

    /// Reads a catalogue, or returns `None` if it does not exist.
    pub async fn catalogue(&self, number: u64) -> Result<Option<Bytes>, StoreError> {
        self.objects.read(&layout::catalogue(number), MAX_BYTES).await
    }

    /// Creates a catalogue. Returns false if another writer has taken the number. The catalogue may
    /// exist even after an error.
    pub async fn create_catalogue(&self, number: u64, bytes: Bytes) -> Result<bool, StoreError> {
        self.create_version(&layout::catalogue(number), bytes).await
    }

    /// Reads a component of at most `max_bytes`. The caller must verify its digest.
    pub async fn component(
        &self,
        sha256: &str,
        max_bytes: u64,
    ) -> Result<Option<Bytes>, StoreError> {
        self.objects.read(&layout::component(sha256), max_bytes).await
    }

    /// Returns the sorted digests of all components.
    pub async fn component_digests(&self) -> Result<Vec<String>, StoreError> {
        let found = self.objects.list(&layout::components(), None).await?;
        let digests =
            found.iter().filter_map(|meta| meta.location.filename()?.strip_suffix(".wasm"));
        let mut digests: Vec<_> = digests.map(str::to_owned).collect();
        digests.sort();
        Ok(digests)
    }

    /// Stores a component unless it already exists.
    pub async fn put_component(&self, sha256: &str, bytes: Bytes) -> Result<(), StoreError> {
        self.objects.ensure(&layout::component(sha256), bytes).await.map(drop)
    }
}
