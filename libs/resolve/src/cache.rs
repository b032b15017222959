//! The cache of parsed files.

use std::{sync::Arc, time::Duration};

use ax_syntax::Language;
use quick_cache::{Weighter, sync::Cache};

use crate::{
    lower::{self, Bodies},
    model::Model,
};

/// The size of the model of a typical file.
const TYPICAL_BYTES: u64 = 256 << 10;

/// A bounded cache of parsed files, keyed by content. Share one between all requests: a request
/// finds an entry only after it has read the same text through its own [`Lookup`](crate::Lookup).
#[derive(Debug)]
pub struct ModelCache {
    models: Cache<Key, Arc<Model>, BySize>,
}

type Key = (&'static str, blake3::Hash, Bodies);

#[derive(Debug, Clone)]
struct BySize;

impl Weighter<Key, Arc<Model>> for BySize {
    fn weight(&self, _: &Key, model: &Arc<Model>) -> u64 {
        (size_of::<Model>() + model.num_bytes()) as u64
    }
}

impl ModelCache {
    /// Creates a cache that uses about `max_bytes` of memory when it is full.
    pub fn new(max_bytes: u64) -> Self {
        let num_models = usize::try_from(max_bytes / TYPICAL_BYTES).unwrap_or(usize::MAX);
        // The cache has more shards if it expects more entries, and no entry may exceed a shard.
        Self { models: Cache::with_weighter((num_models / 8).clamp(1, 1024), max_bytes, BySize) }
    }

    /// Returns the model of a text, or `None` if the text cannot be parsed within `timeout`.
    pub(crate) fn model(
        &self,
        language: &'static Language,
        text: &[u8],
        bodies: Bodies,
        timeout: Duration,
    ) -> Option<Arc<Model>> {
        let hash = blake3::hash(text);
        let key = (language.name, hash, bodies);
        self.models
            .get(&(language.name, hash, Bodies::ALL))
            .or_else(|| self.models.get(&key))
            .or_else(|| {
                let model = Arc::new(lower::model(language, text, bodies, timeout)?);
                self.models.insert(key, model.clone());
                Some(model)
            })
    }
}
