//! Formats byte sizes and counts for people.

use std::fmt::Display;

/// Formats a size in powers of 1,000, for example `1.2 GB`.
pub fn format_bytes(num_bytes: u64) -> String {
    const UNITS: [&str; 5] = ["B", "kB", "MB", "GB", "TB"];
    let (mut value, mut unit) = (num_bytes as f64, 0);
    while value >= 1000.0 && unit + 1 < UNITS.len() {
        value /= 1000.0;
        unit += 1;
    }
    if unit == 0 { format!("{num_bytes} B") } else { format!("{value:.1} {}", UNITS[unit]) }
}

/// Formats a number with a noun in the singular or the plural: `1 file`, `2 repositories`.
pub fn plural(number: impl Display, noun: &str) -> String {
    let number = number.to_string();
    match noun.strip_suffix('y') {
        _ if number == "1" => format!("1 {noun}"),
        Some(stem) if !stem.ends_with(['a', 'e', 'o']) => format!("{number} {stem}ies"),
        _ if noun.ends_with('s') || noun.ends_with("ch") => format!("{number} {noun}es"),
        _ => format!("{number} {noun}s"),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn sizes_use_decimal_units() {
        let shown = [0, 999, 1_500, 1_200_000, 25_000_000, 2_000_000_000].map(format_bytes);
        assert_eq!(shown, ["0 B", "999 B", "1.5 kB", "1.2 MB", "25.0 MB", "2.0 GB"]);
    }

    #[test]
    fn noun_agrees_with_its_number() {
        assert_eq!([0, 1, 2].map(|n| plural(n, "file")), ["0 files", "1 file", "2 files"]);
        let shown = ["repository", "key", "match", "process"].map(|noun| plural(2, noun));
        assert_eq!(shown, ["2 repositories", "2 keys", "2 matches", "2 processes"]);
    }
}
