//! Switches that break the protocol on purpose, to show that the simulation notices. Read [`bug`] as `false`: only the
//! simulation calls [`plant`], and without debug assertions the compiler removes every switch. docs/simulation.md
//! lists the bugs.

use std::sync::OnceLock;

static PLANTED: OnceLock<fn(&str) -> bool> = OnceLock::new();

/// Whether this build has the switches.
pub const HAS_SWITCHES: bool = cfg!(debug_assertions);

/// Whether the bug of this name is switched on.
#[inline(always)]
pub fn bug(name: &str) -> bool {
    HAS_SWITCHES && PLANTED.get().is_some_and(|is_on| is_on(name))
}

/// Lets `is_on` decide on each switch for the rest of the process. Only the first call counts.
pub fn plant(is_on: fn(&str) -> bool) {
    PLANTED.get_or_init(|| is_on);
}
