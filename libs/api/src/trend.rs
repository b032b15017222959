//! The parameters and the response of a trend: a query's number of matches over time.

use crate::coverage::Coverage;
use crate::{
    export::{BOM, text_cell},
    search::MissingBody,
};
use ax_common::dates::{self, Interval};
use ax_model::{Code, CodedError};
use ax_proto::search::TrendPoint;
use schemars::JsonSchema;
use serde::{Deserialize, Serialize};
use std::time::Duration;

/// Maximum number of dates.
const MAX_DATES: usize = 400;
/// The default interval is the shortest one that gives at most this many dates.
const DEFAULT_DATES: usize = 50;

/// The parameters of a trend, as the caller wrote them. Empty values select the defaults.
#[derive(Debug, Clone, Copy, Default)]
pub struct TrendOptions<'a> {
    /// The first date. The default is a year before `until`.
    pub since: &'a str,
    /// The last date. The default is today.
    pub until: &'a str,
    /// `day`, `week`, `month` or `year`.
    pub interval: &'a str,
    /// The time limit, or zero for the server's default.
    pub timeout: Duration,
}

/// The number of matches at a series of dates.
#[derive(Debug, Clone, Default, Serialize, Deserialize, JsonSchema)]
#[serde(default)]
#[schemars(!default)]
pub struct TrendBody {
    /// The dates, oldest first, such as `2026-03-01`. Each stands for the end of that day in UTC.
    pub dates: Vec<String>,
    /// The count to chart: `lines`, or `files` if the query has only filters.
    pub unit: String,
    /// The git repositories that the query selects, sorted by name.
    pub repositories: Vec<SeriesBody>,
    /// Number of selected repositories that lack the branch or revision that the query names.
    pub num_skipped: u64,
    /// Whether a point is unknown, or the list of repositories may be incomplete.
    pub partial: bool,
    /// The shards whose repositories may be missing from the list.
    pub missing: Vec<MissingBody>,
    /// The parts that were not examined, and why.
    pub coverage: Coverage,
}

/// The counts in one repository.
#[derive(Debug, Clone, Default, Serialize, Deserialize, JsonSchema)]
#[serde(default)]
#[schemars(!default)]
pub struct SeriesBody {
    /// Name of the repository.
    pub repo: String,
    /// One point for each date, or null if it could not be counted.
    pub points: Vec<Option<PointBody>>,
    /// Error code of the cause of unknown points. Empty if all points are known.
    pub code: String,
    /// Why some points are unknown. Empty if all points are known.
    pub reason: String,
}

/// The counts in the last commit up to a date.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(default)]
#[schemars(!default)]
pub struct PointBody {
    /// Full commit ID. Empty if the repository had no commit yet.
    pub commit: String,
    /// Number of matching files.
    pub num_files: u64,
    /// Number of matching lines.
    pub num_lines: u64,
}

impl TrendOptions<'_> {
    /// Returns the times of the points in milliseconds since 1970, newest first.
    pub fn times_ms(&self, now_ms: i64) -> Result<Vec<i64>, CodedError> {
        let until_ms = parse_date("until", self.until, now_ms)?.unwrap_or(now_ms);
        let a_year_before = || dates::parse("1 year ago", until_ms).unwrap_or(until_ms);
        let since_ms = parse_date("since", self.since, now_ms)?.unwrap_or_else(a_year_before);
        let series = |interval| -> Vec<i64> {
            dates::count_back(until_ms, since_ms, interval).take(MAX_DATES + 1).collect()
        };
        let interval = match self.interval.trim() {
            "" => {
                let mut all = Interval::ALL.into_iter();
                all.find(|it| series(*it).len() <= DEFAULT_DATES).unwrap_or(Interval::Year)
            }
            name => Interval::parse(name).ok_or_else(|| {
                bad_value("interval", format!("unknown interval `{name:.40}`"))
                    .hint("use day, week, month or year")
            })?,
        };
        let times_ms = series(interval);
        match times_ms.len() {
            0 => Err(bad_value("since", "`since` is after `until`".to_owned())),
            1..=MAX_DATES => Ok(times_ms),
            _ => Err(bad_value("interval", format!("the period has more than {MAX_DATES} dates"))
                .hint("use a longer interval or a shorter period")),
        }
    }
}

fn parse_date(field: &str, text: &str, now_ms: i64) -> Result<Option<i64>, CodedError> {
    if text.trim().is_empty() {
        return Ok(None);
    }
    dates::parse(text, now_ms).map(Some).ok_or_else(|| {
        bad_value(field, format!("`{field}` is `{text:.40}`, which is not a valid date"))
            .hint("use a date such as 2026-03-01, yesterday or 6 months ago")
    })
}

fn bad_value(field: &str, message: String) -> CodedError {
    CodedError::new(Code::QueryBadValue, message).in_field(field)
}

impl TrendBody {
    /// Returns a repository's counts in [`Self::unit`].
    pub fn values(&self, series: &SeriesBody) -> Vec<Option<u64>> {
        let value = |it: &PointBody| if self.unit == "files" { it.num_files } else { it.num_lines };
        series.points.iter().map(|point| point.as_ref().map(value)).collect()
    }

    /// Returns the sum over all repositories. A sum is unknown if any of its terms is.
    pub fn totals(&self) -> Vec<Option<u64>> {
        let mut sums = vec![Some(0); self.dates.len()];
        for series in &self.repositories {
            for (sum, value) in sums.iter_mut().zip(self.values(series)) {
                *sum = sum.zip(value).map(|(sum, value)| sum + value);
            }
        }
        sums
    }

    /// Returns the repositories that ever had a match or have unknown points, with their counts. The
    /// repository with the highest count comes first.
    pub fn notable(&self) -> Vec<(&SeriesBody, Vec<Option<u64>>)> {
        let mut all: Vec<_> = self.repositories.iter().map(|it| (it, self.values(it))).collect();
        all.retain(|(_, values)| values.iter().any(|value| *value != Some(0)));
        all.sort_by_key(|(_, values)| std::cmp::Reverse(values.iter().copied().max()));
        all
    }

    /// Encodes one row for each repository and date. The counts of an unknown point are empty.
    pub fn to_csv(&self) -> String {
        let mut csv = format!("{BOM}date,repo,commit,num_files,num_lines\r\n");
        for series in &self.repositories {
            for (date, point) in self.dates.iter().zip(&series.points) {
                let counts = point.as_ref().map_or(",,".to_owned(), |point| {
                    format!("{},{},{}", text_cell(&point.commit), point.num_files, point.num_lines)
                });
                csv.push_str(&format!("{date},{},{counts}\r\n", text_cell(&series.repo)));
            }
        }
        csv
    }
}

impl From<TrendPoint> for PointBody {
    fn from(TrendPoint { commit, num_files, num_lines }: TrendPoint) -> Self {
        Self { commit, num_files, num_lines }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    /// Returns the number of dates and the oldest date, or the field that is invalid.
    fn check(since: &str, until: &str, interval: &str) -> String {
        let now_ms = ax_common::time::parse("2026-03-31T08:00Z").unwrap();
        match (TrendOptions { since, until, interval, ..Default::default() }).times_ms(now_ms) {
            Ok(times) => format!("{} from {}", times.len(), dates::format(*times.last().unwrap())),
            Err(fault) => fault.field,
        }
    }

    #[test]
    fn default_interval_follows_from_the_period() {
        assert_eq!(check("", "", ""), "13 from 2025-03-31");
        assert_eq!(check("", "2020-06-15", ""), "13 from 2019-06-15");
        assert_eq!(check("1 week ago", "", ""), "8 from 2026-03-24");
        assert_eq!(check("2026-01-01", "", ""), "13 from 2026-01-06");
        assert_eq!(check("today", "", "year"), "1 from 2026-03-31");
    }

    #[test]
    fn invalid_period_names_the_parameter() {
        assert_eq!(check("soon", "", ""), "since");
        assert_eq!(check("", "31/03/2026", ""), "until");
        assert_eq!(check("today", "yesterday", ""), "since");
        assert_eq!(check("", "", "hour"), "interval");
        assert_eq!(check("2000-01-01", "", "day"), "interval");
    }

    #[test]
    fn unknown_point_is_never_shown_as_zero() {
        let point = |num_lines| Some(PointBody { commit: "4f1c".into(), num_files: 1, num_lines });
        let series =
            |repo: &str, points| SeriesBody { repo: repo.into(), points, ..Default::default() };
        let body = TrendBody {
            dates: vec!["2026-01-01".into(), "2026-01-02".into()],
            repositories: vec![
                series("=a", vec![None, point(2)]),
                series("b", vec![point(1), point(3)]),
            ],
            ..Default::default()
        };
        assert_eq!(body.totals(), [None, Some(5)]);
        let csv = body.to_csv();
        let rows: Vec<_> = csv.lines().skip(1).take(2).collect();
        assert_eq!(rows, [r#"2026-01-01,"'=a",,,"#, r#"2026-01-02,"'=a","4f1c",1,2"#]);
    }
}
