//! The plugin bundled with `ax`. `tests/plugins/bundle.sh` builds it from its template.

use crate::Package;
use bytes::Bytes;

const SECRETS: &[u8] = include_bytes!("../bundled/secrets.wasm");
/// Digests of every build ever bundled, because clusters keep running the build they installed.
const DIGESTS: &str = include_str!("../bundled/digests");

/// Returns the plugins bundled with this release.
pub(crate) fn all() -> impl Iterator<Item = Package> {
    Package::read(Bytes::from_static(SECRETS)).into_iter()
}

/// Checks whether `digest` belongs to a bundled plugin, which needs no signature.
pub(crate) fn has(digest: &str) -> bool {
    DIGESTS.lines().any(|line| line == digest)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn bundled_filter_was_built_with_every_token_prefix() {
        let binary = String::from_utf8_lossy(SECRETS);
        for prefix in ax_syntax::secrets::TOKENS.iter().flat_map(|format| format.prefixes) {
            assert!(binary.contains(prefix), "{prefix} is missing; run tests/plugins/bundle.sh");
        }
    }
}
