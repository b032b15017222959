//! The error for a manifest that does not continue its chain.

use ax_model::{Epoch, ManifestVersion, OffsetRange, SegmentId};

/// The reason why a manifest cannot follow a link. The letters refer to the rules in
/// `chain/mod.rs`.
#[derive(Debug, Clone, PartialEq, Eq, thiserror::Error)]
pub enum BrokenChain {
    /// Rule a: wrong shard or generation.
    #[error("it belongs to another shard or generation")]
    Place,
    /// Rule a: wrong version.
    #[error("expected version {expected}, found {found}")]
    Version {
        /// The expected version.
        expected: ManifestVersion,
        /// The version found.
        found: ManifestVersion,
    },
    /// Rule b.
    #[error("its hash of the previous manifest does not match")]
    Previous,
    /// Rule c: the epoch decreased, or is zero.
    #[error("epoch {found} cannot follow epoch {previous}")]
    Epoch {
        /// The epoch of the previous manifest.
        previous: Epoch,
        /// The epoch found.
        found: Epoch,
    },
    /// Rule c: a second writer in one epoch.
    #[error("epoch {epoch} already belongs to `{owner}`")]
    Writer {
        /// The epoch.
        epoch: Epoch,
        /// The writer that owns the epoch.
        owner: String,
    },
    /// Rule d: a gap or an overlap.
    #[error("its applied range {found} is not contiguous with {previous}")]
    Applied {
        /// The applied range of the previous manifest.
        previous: OffsetRange,
        /// The applied range of this manifest.
        found: OffsetRange,
    },
    /// Rule d: positions from a different change stream.
    #[error("its positions belong to another change stream")]
    Log,
    /// Rule e.
    #[error(
        "segment `{0}` is listed twice, extends past the manifest's position, or was uploaded in \
         another epoch"
    )]
    Segment(SegmentId),
    /// Rule f.
    #[error("invalid rebuild transition: {0}")]
    Rebuild(&'static str),
    /// Rule g.
    #[error("invalid resumption: {0}")]
    Resumption(&'static str),
}
