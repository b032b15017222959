//! Switches that break the protocol on purpose, to show that the simulation detects such bugs.
//!
//! The product does not use this crate. `build.sh` applies the files in `patches/` to a copy of the
//! sources, and those patches add the calls to [`bug`]. `docs/internals/simulation.md` lists the bugs.

use std::sync::OnceLock;

static PLANTED: OnceLock<fn(&str) -> bool> = OnceLock::new();

/// Whether this build was made from the patched sources.
pub const HAS_SWITCHES: bool = option_env!("AX_PLANTED").is_some();

/// Checks whether the named bug is switched on.
pub fn bug(name: &str) -> bool {
    PLANTED.get().is_some_and(|is_on| is_on(name))
}

/// Lets `is_on` decide each switch for the rest of the process. Later calls have no effect.
pub fn plant(is_on: fn(&str) -> bool) {
    PLANTED.get_or_init(|| is_on);
}
