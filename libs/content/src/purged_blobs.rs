//! The git object IDs of purged blobs.

use ax_proto::cluster::Registration;
use gix::ObjectId;
use std::collections::BTreeSet;

/// Returns the blobs that were purged from a repository.
pub fn purged_blob_ids(registration: &Registration) -> BTreeSet<ObjectId> {
    parse_ids(registration.purged.iter().flat_map(ax_api::purge::purged_blobs))
}

/// Parses object IDs, and skips invalid ones.
pub fn parse_ids<'a>(ids: impl Iterator<Item = &'a String>) -> BTreeSet<ObjectId> {
    ids.filter_map(|hex| ObjectId::from_hex(hex.as_bytes()).ok()).collect()
}
