//! The data that the build script embeds: the manual, the commit and the kind of build.

/// The version for people to read. Its first word is the plain version number.
pub const VERSION: &str = concat!(
    env!("CARGO_PKG_VERSION"),
    " (commit ",
    env!("AX_BUILD_COMMIT"),
    ", ",
    env!("AX_BUILD_KIND"),
    " build)"
);

/// The same information as a semantic version with build metadata, for the API.
const SEMANTIC_VERSION: &str =
    concat!(env!("CARGO_PKG_VERSION"), "+", env!("AX_BUILD_COMMIT"), ".", env!("AX_BUILD_KIND"));

static MANUAL: &[ax_manual::File] = include!(concat!(env!("OUT_DIR"), "/manual.rs"));

/// Passes the data to the libraries that use it.
pub fn install() {
    ax_common::version::install(SEMANTIC_VERSION);
    ax_manual::install(MANUAL);
}
