//! Timestamps as stored in records: milliseconds since the Unix epoch.

use std::time::{SystemTime, UNIX_EPOCH};

/// Returns the current time from the system clock.
pub fn now_ms() -> i64 {
    unix_ms(SystemTime::now())
}

/// Converts `time` to milliseconds since the Unix epoch. Earlier times become zero.
pub fn unix_ms(time: SystemTime) -> i64 {
    let since = time.duration_since(UNIX_EPOCH).unwrap_or_default();
    i64::try_from(since.as_millis()).unwrap_or(i64::MAX)
}
