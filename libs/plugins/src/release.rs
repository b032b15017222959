//! A published version of a plugin, and its review status.

use crate::{Manifest, Package, Signature, bundled};
use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

/// One version of a plugin.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
pub struct Release {
    /// The plugin's manifest.
    pub manifest: Manifest,
    /// SHA-256 of the package file, in hex.
    pub digest: String,
    /// Size of the package file, in bytes.
    pub num_bytes: u64,
    /// The author's signature.
    pub signature: Signature,
    /// The result of an admin's review.
    pub review: Review,
    /// Whether the release is yanked. It cannot be newly installed, but keeps running if installed.
    pub yanked: bool,
    /// The user who published the release.
    pub published_by: String,
    /// Publication time, in milliseconds since the Unix epoch.
    pub published_at_ms: i64,
    /// Number of installations of this release, including upgrades to it.
    pub installs: u64,
}

/// The review status of a release.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "snake_case")]
pub enum Review {
    /// The release has not been reviewed.
    Unreviewed,
    /// The release may run even if `plugins.approved_only` is set.
    Approved,
    /// The release must not run.
    Rejected,
}

impl Release {
    pub(crate) fn is_offered(&self) -> bool {
        !self.yanked && self.review != Review::Rejected
    }

    /// Creates a newly published release.
    pub fn new(package: &Package, signature: Signature, (who, now_ms): (&str, i64)) -> Self {
        Self {
            manifest: package.manifest.clone(),
            digest: package.digest.clone(),
            num_bytes: package.bytes.len() as u64,
            signature,
            review: if bundled::has(&package.digest) {
                Review::Approved
            } else {
                Review::Unreviewed
            },
            yanked: false,
            published_by: who.to_owned(),
            published_at_ms: now_ms,
            installs: 0,
        }
    }
}
