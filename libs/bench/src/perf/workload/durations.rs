//! Parses and formats durations.

/// Formats a duration compactly for axis ticks, as in `5 ms`.
pub fn brief(micros: f64) -> String {
    let (value, unit) = match micros {
        us if us < 1e3 => (us, "µs"),
        us if us < 1e6 => (us / 1e3, "ms"),
        us => (us / 1e6, "s"),
    };
    format!("{} {unit}", (value * 100.0).round() / 100.0)
}

/// Formats a duration to three significant digits, as in `1.23 ms`.
pub fn format_micros(micros: f64) -> String {
    let (value, unit) = match micros {
        us if us < 1e3 => (us, "µs"),
        us if us < 1e6 => (us / 1e3, "ms"),
        us => (us / 1e6, "s"),
    };
    let decimals = if value < 10.0 { 2 } else { usize::from(value < 100.0) };
    format!("{value:.decimals$} {unit}")
}
