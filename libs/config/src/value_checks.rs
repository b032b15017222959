//! Checks a single configuration value against a range or a list.

use ax_model::{Code, CodedError};

pub(super) fn within(key: &str, value: u64, least: u64, most: u64) -> Result<(), CodedError> {
    if (least..=most).contains(&value) {
        return Ok(());
    }
    Err(bad(key, format!("{value} is not between {least} and {most}")))
}

pub(super) fn check_allowed(key: &str, value: &str, known: &[&str]) -> Result<(), CodedError> {
    if known.contains(&value) {
        return Ok(());
    }
    Err(bad(key, format!("`{value}` is not one of: {}", known.join(", "))))
}

pub(super) fn bad(key: &str, message: String) -> CodedError {
    CodedError::new(Code::ConfigBadValue, format!("{key}: {message}")).in_field(key)
}
