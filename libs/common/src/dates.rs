//! Parses the dates of revisions, and lists the dates of a trend. All dates are in UTC.

use jiff::{Span, Timestamp, civil::Date, tz::Offset};

/// The distance between two dates of a series.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Interval {
    /// One day.
    Day,
    /// Seven days.
    Week,
    /// One calendar month.
    Month,
    /// One calendar year.
    Year,
}

impl Interval {
    /// All intervals, shortest first.
    pub const ALL: [Self; 4] = [Self::Day, Self::Week, Self::Month, Self::Year];

    /// Returns the name, such as `week`.
    pub fn name(self) -> &'static str {
        match self {
            Self::Day => "day",
            Self::Week => "week",
            Self::Month => "month",
            Self::Year => "year",
        }
    }

    /// Parses a name in the singular or the plural, in any case.
    pub fn parse(text: &str) -> Option<Self> {
        let singular = text.strip_suffix(['s', 'S']).unwrap_or(text);
        Self::ALL.into_iter().find(|interval| interval.name().eq_ignore_ascii_case(singular))
    }

    /// Goes back `number` intervals. A day that a month lacks becomes the month's last day.
    fn before(self, date: Date, number: i64) -> Option<Date> {
        let span = match self {
            Self::Day => Span::new().try_days(number),
            Self::Week => Span::new().try_weeks(number),
            Self::Month => Span::new().try_months(number),
            Self::Year => Span::new().try_years(number),
        };
        date.checked_sub(span.ok()?).ok()
    }
}

/// Parses `2026-03-01`, `today`, `yesterday`, `3 months ago` or a time with a UTC offset, and returns
/// milliseconds since 1970. A day stands for its end, so it includes that day's commits.
pub fn parse(text: &str, now_ms: i64) -> Option<i64> {
    let lower = text.trim().to_ascii_lowercase();
    // Git also accepts `3.months.ago`.
    let words: Vec<&str> = lower.split([' ', '.']).filter(|word| !word.is_empty()).collect();
    let today = to_date(now_ms)?;
    let date = match words[..] {
        ["today" | "now"] => today,
        ["yesterday"] => today.yesterday().ok()?,
        [number, unit, "ago"] => {
            Interval::parse(unit)?.before(today, number.parse::<u32>().ok()?.into())?
        }
        [date] if is_iso_date(date) => date.parse().ok()?,
        _ => return crate::time::parse(text).ok(),
    };
    end_of_day_ms(date)
}

/// Checks whether the text has the form `YYYY-MM-DD`.
pub fn is_iso_date(text: &str) -> bool {
    text.len() == 10
        && text.bytes().enumerate().all(|(at, byte)| match at {
            4 | 7 => byte == b'-',
            _ => byte.is_ascii_digit(),
        })
}

/// Formats the day of a time as `YYYY-MM-DD`.
pub fn format(at_ms: i64) -> String {
    to_date(at_ms).map(|date| date.to_string()).unwrap_or_default()
}

/// Lists the ends of the days from `until_ms` back to `since_ms`, one per interval, newest first.
pub fn count_back(until_ms: i64, since_ms: i64, interval: Interval) -> impl Iterator<Item = i64> {
    (0..)
        .map_while(move |number| end_of_day_ms(interval.before(to_date(until_ms)?, number)?))
        .take_while(move |at_ms| *at_ms >= since_ms)
}

fn to_date(at_ms: i64) -> Option<Date> {
    Some(Offset::UTC.to_datetime(Timestamp::from_millisecond(at_ms).ok()?).date())
}

fn end_of_day_ms(date: Date) -> Option<i64> {
    Some(Offset::UTC.to_timestamp(date.at(23, 59, 59, 0)).ok()?.as_millisecond())
}

/// Like [`parse`], but a day stands for its first moment. Also accepts `2026`, `2026-03`,
/// `march 1 2026`, `last week`, `last thursday` and `3 hours ago`.
pub fn parse_start(text: &str, now_ms: i64) -> Option<i64> {
    let lower = text.trim().to_ascii_lowercase();
    let words: Vec<&str> = lower.split([' ', '.', ',']).filter(|word| !word.is_empty()).collect();
    let ago = |number: &str, unit_ms: i64| {
        Some(now_ms - i64::from(number.parse::<u32>().ok()?) * unit_ms)
    };
    let today = to_date(now_ms)?;
    let date = match words[..] {
        ["now"] => return Some(now_ms),
        [number, "minute" | "minutes", "ago"] => return ago(number, 60_000),
        [number, "hour" | "hours", "ago"] => return ago(number, 3_600_000),
        ["today" | "yesterday"] | [_, _, "ago"] => to_date(parse(text, now_ms)?)?,
        ["last", name] => match Interval::parse(name) {
            Some(interval) => interval.before(today, 1)?,
            None => (1..=7)
                .filter_map(|days| Interval::Day.before(today, days))
                .find(|day| day.strftime("%A").to_string().eq_ignore_ascii_case(name))?,
        },
        _ if lower.contains(':') => return crate::time::parse(text).ok(),
        [date] => {
            let mut padded = ["", "-01", "-01-01"].into_iter().map(|rest| format!("{date}{rest}"));
            padded.find(|date| is_iso_date(date))?.parse().ok()?
        }
        [_, _, year] if year.len() == 4 => ["%B %d %Y", "%b %d %Y", "%d %B %Y", "%d %b %Y"]
            .into_iter()
            .find_map(|format| Date::strptime(format, words.join(" ")).ok())?,
        _ => return None,
    };
    Some(Offset::UTC.to_timestamp(date.at(0, 0, 0, 0)).ok()?.as_millisecond())
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::time;

    fn now() -> i64 {
        time::parse("2026-03-31T08:00Z").unwrap()
    }

    #[test]
    fn day_stands_for_its_end_and_a_time_for_itself() {
        for (text, expected) in [
            ("2024-02-29", "2024-02-29T23:59:59Z"),
            (" Today\r\n", "2026-03-31T23:59:59Z"),
            ("yesterday", "2026-03-30T23:59:59Z"),
            ("1 month ago", "2026-02-28T23:59:59Z"),
            ("2.Weeks.ago", "2026-03-17T23:59:59Z"),
            ("2024-01-01T10:00:00.5+01:00", "2024-01-01T09:00:00Z"),
        ] {
            assert_eq!(parse(text, now()).map(time::format).as_deref(), Some(expected), "{text}");
        }
    }

    #[test]
    fn invalid_or_ambiguous_dates_are_rejected() {
        for text in ["", "2023-02-29", "01/02/2024", "-1 day ago", "99999999 years ago", "3 ago"] {
            assert_eq!(parse(text, now()), None, "{text}");
        }
    }

    #[test]
    fn months_are_counted_from_the_last_date_without_drift() {
        let since = parse("2025-12-31", now()).unwrap();
        let dates: Vec<_> = count_back(now(), since, Interval::Month).map(format).collect();
        assert_eq!(dates, ["2026-03-31", "2026-02-28", "2026-01-31", "2025-12-31"]);
    }
}
