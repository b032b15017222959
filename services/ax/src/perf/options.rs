//! Values of options that several commands have.

use std::time::Duration;

/// Reads the value of an option that is a time.
pub fn span(text: &str) -> Result<Duration, String> {
    ax_perf::workload::duration(text)
        .filter(|span| !span.is_zero())
        .ok_or_else(|| "expected a time as in `500ms`, `10s`, `2m`, `6h` or `7d`".to_owned())
}
