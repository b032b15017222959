//! Validates the `[plugins]` section.

use crate::value_checks::within;
use ax_model::{Code, CodedError};
use ax_plugins::{Policy, Signature};

/// Validates the plugin policy. The error names the invalid key.
pub fn validate(policy: &Policy) -> Result<(), CodedError> {
    if let Some(place) = policy.authors.iter().position(|it| !Signature::is_author(it)) {
        let message = format!("plugins.authors: entry {} is not a valid public key", place + 1);
        let fault = CodedError::new(Code::ConfigBadValue, message).in_field("plugins.authors");
        return Err(fault.hint("run `ax plugin key` to print an author's public key"));
    }
    within("plugins.poll_ms", policy.poll_ms, 50, 3_600_000)?;
    within("plugins.fuel", policy.fuel, 1000, 1 << 50)?;
    within("plugins.call_ms", policy.call_ms, 1, 300_000)?;
    within("plugins.ranker_ms", policy.ranker_ms, 1, 10_000)?;
    within("plugins.memory_bytes", policy.memory_bytes, 1 << 16, 4 << 30)?;
    within("plugins.table_elements", policy.table_elements, 1, 10_000_000)?;
    // A plugin runs on its thread's stack, which is 2 MiB.
    within("plugins.stack_bytes", policy.stack_bytes, 16 << 10, 1 << 20)?;
    within("plugins.answer_bytes", policy.answer_bytes, 1024, 256 << 20)?;
    within("plugins.log_lines", policy.log_lines, 0, 1000)?;
    within("plugins.budget_seconds", policy.budget_seconds, 1, 86_400)?;
    within("plugins.budget_failures", policy.budget_failures, 1, 1 << 30)?;
    within("plugins.compile_seconds", policy.compile_seconds, 1, 3600)?;
    within("plugins.compile_bytes", policy.compile_bytes, 64 << 20, 1 << 40)
}
