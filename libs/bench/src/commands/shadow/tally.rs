//! Counts the matching and differing responses of two servers.

use crate::{
    commands::query_client::Query,
    perf::replay::{Answer, difference},
};
use ax_terminal::out::{line, visible};
use serde::Serialize;
use std::process::ExitCode;

/// Maximum number of differences, and of failures, to print. The rest are only counted.
const SHOWN: u64 = 20;

#[derive(Default, Serialize)]
pub(super) struct Tally {
    alike: u64,
    /// Number of queries in `alike` that both servers rejected with the same error.
    refused: u64,
    different: u64,
    /// Number of queries for which a server returned no usable response, not even an error.
    unanswered: u64,
    /// The first `SHOWN` differences.
    differences: Vec<Difference>,
    /// Each server's shard versions at the time of the first query.
    versions: Option<[String; 2]>,
}

#[derive(Serialize)]
struct Difference {
    query: String,
    what: String,
}

impl Tally {
    pub fn add(&mut self, (query, answers): (Query, Result<[Answer; 2], String>)) {
        match answers {
            Ok([a, b]) => {
                match difference(&a, &b) {
                    None => {
                        self.alike += 1;
                        self.refused += u64::from(!a.code.is_empty());
                    }
                    Some(what) => {
                        self.different += 1;
                        self.differences.extend(
                            (self.different <= SHOWN)
                                .then_some(Difference { query: query.text, what }),
                        );
                    }
                }
                self.versions.get_or_insert([a.versions, b.versions]);
            }
            Err(why) => {
                self.unanswered += 1;
                if self.unanswered <= SHOWN {
                    eprintln!("ax: {}: {why}", visible(&query.text));
                }
            }
        }
    }

    pub fn num_asked(&self) -> u64 {
        self.alike + self.different + self.unanswered
    }

    /// Checks whether every query failed.
    pub fn has_no_results(&self) -> bool {
        self.alike == self.refused && self.different == 0
    }

    pub fn summary(&self) -> String {
        let Self { alike, different, unanswered, .. } = self;
        format!("{alike} identical, {different} different, {unanswered} not compared")
    }

    pub fn print(&self) {
        for Difference { query, what } in &self.differences {
            line(format_args!("{}\n  {}", visible(query), visible(what)));
        }
        if self.different > SHOWN {
            line(format_args!("… and {} more", self.different - SHOWN));
        }
        line(self.summary());
        if let Some([a, b]) = &self.versions {
            line(format_args!("shard versions: {a} and {b}"));
        }
    }

    /// Returns exit status 1 if more than `tolerated` percent of the responses differ, 2 if the
    /// result is inconclusive, and 0 otherwise.
    pub fn status(&self, tolerated: f64) -> ExitCode {
        let is_too_many = |num: u64| num as f64 * 100.0 > tolerated * self.num_asked() as f64;
        if is_too_many(self.different) {
            ExitCode::from(1)
        } else if self.num_asked() == 0 || is_too_many(self.different + self.unanswered) {
            ExitCode::from(2)
        } else {
            ExitCode::SUCCESS
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn unanswered_queries_do_not_count_as_matches() {
        for (alike, different, unanswered, tolerated, status) in [
            (9, 0, 0, 0.0, 0),
            (99, 1, 0, 0.0, 1),
            (99, 1, 0, 1.0, 0),
            (98, 1, 1, 1.0, 2),
            (0, 0, 0, 100.0, 2),
        ] {
            let tally = Tally { alike, different, unanswered, ..Tally::default() };
            assert_eq!(tally.status(tolerated), ExitCode::from(status), "{}", tally.summary());
        }
    }
}
