//! Parses filter values that are numbers with units, or lists of names.

use std::fmt::{self, Display, Formatter};
use std::time::Duration;

use crate::{Count, QuerySpan};

/// A range of file sizes in bytes.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Hash)]
pub struct SizeRange {
    /// Minimum size, inclusive.
    pub min: u64,
    /// Maximum size, inclusive. Never less than `min`.
    pub max: u64,
}

/// The symbol kinds listed in a `symkind:` filter. This crate has no list of kinds, so the caller
/// resolves the names.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct KindFilter {
    /// One or more kind names, in lower case and in source order.
    pub names: Vec<String>,
    /// Position of the value in the query, for errors about unknown kinds.
    pub place: QuerySpan,
}

impl SizeRange {
    /// Checks whether a file of `num_bytes` is within the range.
    pub fn holds(self, num_bytes: u64) -> bool {
        (self.min..=self.max).contains(&num_bytes)
    }

    /// Parses `>10k`, `<=2m`, `1k..5k`, `..5k` or `100`. Returns `None` for invalid or empty
    /// ranges.
    pub(crate) fn parse(value: &str) -> Option<Self> {
        let all = Self { min: 0, max: u64::MAX };
        let range = if let Some(rest) = value.strip_prefix(">=") {
            Self { min: num_bytes(rest)?, ..all }
        } else if let Some(rest) = value.strip_prefix("<=") {
            Self { max: num_bytes(rest)?, ..all }
        } else if let Some(rest) = value.strip_prefix('>') {
            Self { min: num_bytes(rest)?.checked_add(1)?, ..all }
        } else if let Some(rest) = value.strip_prefix('<') {
            Self { max: num_bytes(rest)?.checked_sub(1)?, ..all }
        } else if let Some((from, to)) = value.split_once("..") {
            let or = |text: &str, open| if text.is_empty() { Some(open) } else { num_bytes(text) };
            let is_open = from.is_empty() && to.is_empty();
            (!is_open).then_some(Self { min: or(from, all.min)?, max: or(to, all.max)? })?
        } else {
            let exact = num_bytes(value.strip_prefix('=').unwrap_or(value))?;
            Self { min: exact, max: exact }
        };
        (range.min <= range.max).then_some(range)
    }
}

impl Display for SizeRange {
    fn fmt(&self, f: &mut Formatter<'_>) -> fmt::Result {
        match *self {
            Self { min, max } if min == max => write!(f, "{min}"),
            Self { min, max: u64::MAX } => write!(f, ">={min}"),
            Self { min: 0, max } => write!(f, "<={max}"),
            Self { min, max } => write!(f, "{min}..{max}"),
        }
    }
}

impl KindFilter {
    /// Parses comma-separated names. Returns `None` if any name is empty or malformed.
    pub(crate) fn parse(value: &str, place: QuerySpan) -> Option<Self> {
        let is_name = |name: &&str| {
            !name.is_empty() && name.bytes().all(|b| b.is_ascii_alphanumeric() || b == b'-')
        };
        let names: Vec<&str> = value.split(',').collect();
        names.iter().all(is_name).then(|| Self {
            names: names.iter().map(|name| name.to_ascii_lowercase()).collect(),
            place,
        })
    }
}

/// Parses a number with an optional, case-insensitive unit: `k`, `m` or `g` for powers of 1,024,
/// optionally followed by `b` or `ib`.
fn num_bytes(text: &str) -> Option<u64> {
    let text = text.to_ascii_lowercase();
    let digits = text.trim_end_matches(|c: char| c.is_ascii_alphabetic());
    let shift = match &text[digits.len()..] {
        "" | "b" => 0,
        "k" | "kb" | "kib" => 10,
        "m" | "mb" | "mib" => 20,
        "g" | "gb" | "gib" => 30,
        _ => return None,
    };
    number(digits)?.checked_mul(1 << shift)
}

/// Parses a non-zero duration with a unit, such as `500ms`, `2s` or `1m`.
pub(crate) fn time(text: &str) -> Option<Duration> {
    ax_common::parse_timeout(&text.to_ascii_lowercase(), None).filter(|_| !text.starts_with('+'))
}

/// Parses `all` or a positive number.
pub(crate) fn count(text: &str) -> Option<Count> {
    if text.eq_ignore_ascii_case("all") {
        return Some(Count::All);
    }
    let most = u32::try_from(number(text)?).ok()?;
    (most > 0).then_some(Count::Most(most))
}

/// Parses an unsigned number that consists only of digits.
pub(crate) fn number(text: &str) -> Option<u64> {
    text.bytes().all(|b| b.is_ascii_digit()).then(|| text.parse().ok()).flatten()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn sizes_have_bounds_and_units() {
        for (text, min, max) in [
            (">10k", 10_241, u64::MAX),
            (">=10K", 10_240, u64::MAX),
            ("<10kb", 0, 10_239),
            ("<=1MiB", 0, 1 << 20),
            ("1k..2k", 1_024, 2_048),
            ("..5", 0, 5),
            ("5..", 5, u64::MAX),
            ("100", 100, 100),
            ("=0b", 0, 0),
            ("1g", 1 << 30, 1 << 30),
        ] {
            assert_eq!(SizeRange::parse(text), Some(SizeRange { min, max }), "{text}");
        }
        for text in [
            "",
            "k",
            ">",
            "<0",
            "2..1",
            "..",
            "1x",
            "-1",
            "+1",
            "1.5k",
            "1 k",
            "99999999999999999999",
            "18446744073709551615g",
            ">18446744073709551615",
            "1...2",
            "1..2..3",
        ] {
            assert_eq!(SizeRange::parse(text), None, "{text}");
        }
    }

    #[test]
    fn times_and_counts_are_not_zero() {
        assert_eq!(time("1500ms"), Some(Duration::from_millis(1_500)));
        assert_eq!(time("2S"), Some(Duration::from_secs(2)));
        assert_eq!(time("1m"), Some(Duration::from_secs(60)));
        for text in ["", "2", "0s", "2h", "-1s", "s", "1.5s", "99999999999999999999s"] {
            assert_eq!(time(text), None, "{text}");
        }
        assert_eq!(count("ALL"), Some(Count::All));
        assert_eq!(count("7"), Some(Count::Most(7)));
        for text in ["", "0", "-1", "+1", "4294967296", "some"] {
            assert_eq!(count(text), None, "{text}");
        }
    }
}
