//! Formats and parses human-readable timestamps.

use jiff::Timestamp;

/// Formats a Unix time in milliseconds, for example as `2026-12-01T10:00:00Z`.
pub fn format(at_ms: i64) -> String {
    Timestamp::from_millisecond(at_ms).map_or_else(|_| at_ms.to_string(), |at| format!("{at:.0}"))
}

/// Parses a time with a UTC offset, such as `2026-12-01T10:00Z` or `2026-12-01 11:00:00 +0100`. The
/// offset is required, because a wrong guess would restore the wrong hour.
pub fn parse(text: &str) -> Result<i64, String> {
    let text = text.trim().to_uppercase().replace("UTC", "Z");
    let text = text.replace(" Z", "Z").replace(" +", "+").replace(" -", "-");
    text.parse().map(Timestamp::as_millisecond).map_err(|_| {
        "expected a date and time with a UTC offset, such as 2026-12-01T10:00Z or \
         2026-12-01T11:00+01:00"
            .to_owned()
    })
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn times_as_logs_and_git_print_them() {
        for text in [
            "2026-12-01T10:00Z",
            " 2026-12-01t10:00:00.000z\r\n",
            "2026-12-01 10:00:00 UTC",
            "2026-12-01 11:00:00 +0100",
            "2026-12-01T05:00-05:00",
        ] {
            assert_eq!(parse(text).map(format).as_deref(), Ok("2026-12-01T10:00:00Z"), "{text}");
        }
        for text in ["", "2026-12-01", "2026-12-01T10:00", "2026-13-01T10:00Z"] {
            assert!(parse(text).is_err(), "{text}");
        }
    }
}
