//! Checks a single configuration value against a range or a list.

use ax_model::{Code, Fault};

pub(super) fn within(key: &str, value: u64, least: u64, most: u64) -> Result<(), Fault> {
    if (least..=most).contains(&value) {
        return Ok(());
    }
    Err(bad(key, format!("{value} is not between {least} and {most}")))
}

pub(super) fn check_allowed(key: &str, value: &str, known: &[&str]) -> Result<(), Fault> {
    if known.contains(&value) {
        return Ok(());
    }
    Err(bad(key, format!("`{value}` is not one of: {}", known.join(", "))))
}

pub(super) fn bad(key: &str, message: String) -> Fault {
    Fault::new(Code::ConfigBadValue, format!("{key}: {message}")).in_field(key)
}
