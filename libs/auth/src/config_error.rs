//! The error for an invalid configuration value.

use ax_model::{Code, Fault};

pub(super) fn bad(key: &str, why: impl std::fmt::Display) -> Fault {
    Fault::new(Code::ConfigBadValue, format!("{key}: {why}")).in_field(key)
}
