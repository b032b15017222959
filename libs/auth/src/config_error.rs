//! The error for an invalid configuration value.

use ax_model::{Code, CodedError};

pub(super) fn bad(key: &str, why: impl std::fmt::Display) -> CodedError {
    CodedError::new(Code::ConfigBadValue, format!("{key}: {why}")).in_field(key)
}
