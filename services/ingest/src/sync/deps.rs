//! The cluster services that a step depends on.

use crate::{
    IngestConfig,
    ports::{BlobSink, Records},
};
use ax_changes::ChangeLog;
use ax_model::{Generation, Router};
use ax_proto::cluster::Registration;
use std::sync::Arc;

/// The cluster services that ingest depends on. Cheap to clone.
#[derive(Clone)]
pub struct Deps {
    /// The change stream.
    pub log: Arc<dyn ChangeLog>,
    /// Store for large texts.
    pub blobs: Arc<dyn BlobSink>,
    /// The coordination store.
    pub records: Arc<dyn Records>,
    /// Maps keys to shards.
    pub router: Router,
    /// Generation to use in version tokens.
    pub generation: Generation,
}

impl Deps {
    /// Returns the repository's spread, or the default, clamped to between one shard and all
    /// shards.
    pub(super) fn effective_spread(
        &self,
        config: &IngestConfig,
        registration: &Registration,
    ) -> u32 {
        let wanted = match registration.spread {
            0 => config.default_spread,
            own => own,
        };
        wanted.clamp(1, self.router.shards())
    }
}
