//! The version of the running binary. The binary sets it at start-up, so that a new commit
//! recompiles no library.

use std::sync::OnceLock;

static VERSION: OnceLock<&str> = OnceLock::new();

/// Sets the version of this process. Only the first call has an effect.
pub fn install(version: &'static str) {
    VERSION.get_or_init(|| version);
}

/// Returns the version with the commit and the kind of build, such as `0.1.0+1a2b3c4d.dist`.
/// Before [`install`], it is only the version number.
pub fn current() -> &'static str {
    VERSION.get().copied().unwrap_or(env!("CARGO_PKG_VERSION"))
}
