//! Parses and formats durations such as `500ms` or `2m`.

use std::time::Duration;

const UNITS: [(&str, Duration); 7] = [
    ("ms", Duration::from_millis(1)),
    ("s", Duration::from_secs(1)),
    ("m", Duration::from_secs(60)),
    ("us", Duration::from_micros(1)),
    ("min", Duration::from_secs(60)),
    ("h", Duration::from_secs(3600)),
    ("d", Duration::from_secs(86_400)),
];

/// Parses a duration in a command-line option or a workload file, such as `500ms`, `1.5s` or `7d`.
/// A number without a unit is in seconds.
pub fn parse_duration(text: &str) -> Option<Duration> {
    let (number, unit) = split(text.trim(), &UNITS, Some(Duration::from_secs(1)))?;
    Duration::try_from_secs_f64(number.trim().parse::<f64>().ok()? * unit.as_secs_f64()).ok()
}

/// Parses the timeout of a search, which is a positive whole number of `ms`, `s` or `m`. A number
/// without a unit is a multiple of `default_unit`, or is rejected if there is none.
pub fn parse_timeout(text: &str, default_unit: Option<Duration>) -> Option<Duration> {
    let (number, unit) = split(text, &UNITS[..3], default_unit)?;
    let number: u64 = number.parse().ok()?;
    let ms = number.checked_mul(unit.as_millis().try_into().ok()?)?;
    (ms > 0).then(|| Duration::from_millis(ms))
}

/// Checks whether the text of a duration ends with a unit.
pub fn has_unit(text: &str) -> bool {
    text.trim_end().ends_with(char::is_alphabetic)
}

fn split<'a>(
    text: &'a str,
    units: &[(&str, Duration)],
    default_unit: Option<Duration>,
) -> Option<(&'a str, Duration)> {
    let unit_start = text.find(|c: char| c.is_ascii_alphabetic()).unwrap_or(text.len());
    match text.split_at(unit_start) {
        (number, "") => Some((number, default_unit?)),
        (number, unit) => Some((number, units.iter().find(|(name, _)| *name == unit)?.1)),
    }
}

/// Formats an age in its largest convenient unit: `3 s`, `12 min`, `4 h` or `9 d`.
pub fn format_age(milliseconds: i64) -> String {
    let seconds = milliseconds.max(0) / 1000;
    match seconds {
        0..=119 => format!("{seconds} s"),
        120..=7199 => format!("{} min", seconds / 60),
        7200..=172_799 => format!("{} h", seconds / 3600),
        _ => format!("{} d", seconds / 86_400),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn number_without_unit_takes_the_default_unit() {
        let ms = Duration::from_millis;
        assert_eq!(parse_duration("5"), Some(ms(5000)));
        assert_eq!(parse_timeout("5", Some(ms(1))), Some(ms(5)));
        assert_eq!(parse_timeout("5", None), None);
        assert_eq!(["5", "1.5 ", "5s", "5 min "].map(has_unit), [false, false, true, true]);
    }

    #[test]
    fn age_uses_the_largest_convenient_unit() {
        assert_eq!([-5, 119_000, 7_200_000].map(format_age), ["0 s", "119 s", "2 h"]);
    }
}
