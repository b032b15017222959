//! The objects of the registry of plugins: components by their digests, and a chain of catalogues. Nothing in it is
//! replaced or deleted, so that who knows one catalogue needs only ask for the next.

use crate::{Store, StoreError, layout, manifest::MAX_BYTES};
use bytes::Bytes;

impl Store {
    /// The number of the newest catalogue; zero when there is none.
    pub async fn newest_catalogue(&self) -> Result<u64, StoreError> {
        let found = self.objects.list(&layout::catalogues(), None).await?;
        let numbers = found.iter().filter_map(|meta| layout::number_of(&meta.location, ".json"));
        Ok(numbers.max().unwrap_or(0))
    }

    /// One catalogue; `None` when there is none of that number.
    pub async fn catalogue(&self, number: u64) -> Result<Option<Bytes>, StoreError> {
        self.objects.read(&layout::catalogue(number), MAX_BYTES).await
    }

    /// Creates a catalogue. False when another writer has taken the number. After an error it may exist.
    pub async fn create_catalogue(&self, number: u64, bytes: Bytes) -> Result<bool, StoreError> {
        self.create_version(&layout::catalogue(number), bytes).await
    }

    /// A component of at most `max_bytes`. The caller checks its digest.
    pub async fn component(
        &self,
        sha256: &str,
        max_bytes: u64,
    ) -> Result<Option<Bytes>, StoreError> {
        self.objects.read(&layout::component(sha256), max_bytes).await
    }

    /// The digests of all components, in order.
    pub async fn component_digests(&self) -> Result<Vec<String>, StoreError> {
        let found = self.objects.list(&layout::components(), None).await?;
        let digests =
            found.iter().filter_map(|meta| meta.location.filename()?.strip_suffix(".wasm"));
        let mut digests: Vec<_> = digests.map(str::to_owned).collect();
        digests.sort();
        Ok(digests)
    }

    /// Stores a component, unless it is there.
    pub async fn put_component(&self, sha256: &str, bytes: Bytes) -> Result<(), StoreError> {
        self.objects.ensure(&layout::component(sha256), bytes).await.map(drop)
    }
}
