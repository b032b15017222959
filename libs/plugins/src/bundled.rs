//! The plugin that comes with `ax`. `tests/plugins/bundle.sh` builds it from its template.

use crate::Package;
use bytes::Bytes;

const SECRETS: &[u8] = include_bytes!("../bundled/secrets.wasm");
/// Of every build that a release has come with: clusters go on running the one that they have installed.
const DIGESTS: &str = include_str!("../bundled/digests");

/// Those of this release.
pub(crate) fn all() -> impl Iterator<Item = Package> {
    Package::read(Bytes::from_static(SECRETS)).into_iter()
}

/// Whether it is ours, so that it needs no signature.
pub(crate) fn has(digest: &str) -> bool {
    DIGESTS.lines().any(|line| line == digest)
}
