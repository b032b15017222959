//! Parsers for the values of options that several commands share.

use std::time::Duration;

/// Parses a positive duration. A number without a unit is in seconds, and prints a warning.
pub fn parse_duration(text: &str) -> Result<Duration, String> {
    let duration = ax_common::parse_duration(text).filter(|duration| !duration.is_zero());
    let duration =
        duration.ok_or("expected a duration such as `500ms`, `10s`, `2m`, `6h` or `7d`")?;
    warn_without_unit(text, "seconds", "s");
    Ok(duration)
}

/// Warns about a duration without a unit, because the default unit differs between commands.
pub fn warn_without_unit(text: &str, unit: &str, symbol: &str) {
    let text = text.trim();
    if !ax_common::has_unit(text) && text.parse::<f64>().is_ok() {
        eprintln!(
            "ax: warning: `{text}` has no unit and is read as {unit}; write `{text}{symbol}`"
        );
    }
}
