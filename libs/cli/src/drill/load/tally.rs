//! Counts the responses of the load, and prints them by feature.

use super::{reads::Read, response::Problem};
use crate::drill::report::one_line;
use serde::Serialize;
use std::fmt;

/// The results of all reads apart from `--query`.
#[derive(Debug, Clone, Default, Serialize)]
pub struct Tally {
    /// The file that the reads are about. Both fields are empty if there is none.
    pub repo: String,
    pub path: String,
    /// The reason why no reads were sent, if none were.
    pub skipped: String,
    /// Whether a push changed the file, after which the content of responses was not checked.
    pub file_changed: bool,
    pub requests: Vec<Row>,
}

#[derive(Debug, Clone, Default, Serialize)]
pub struct Row {
    feature: &'static str,
    route: &'static str,
    /// The reason why this read did not work before the fault, and so was left out.
    pub skipped: String,
    count: u64,
    failed: u64,
    wrong: u64,
    slowest_ms: u64,
    first_problem: String,
}

impl Row {
    pub fn new(read: &Read) -> Self {
        Self { feature: read.feature, route: read.route.name(), ..Self::default() }
    }

    /// Counts a response. Returns a description of its problem, if that is the first of this read.
    pub fn add(&mut self, took_ms: u64, problem: Option<Problem>) -> Option<String> {
        self.count += 1;
        self.slowest_ms = self.slowest_ms.max(took_ms);
        let problem = problem?;
        match problem {
            Problem::Failed(_) => self.failed += 1,
            Problem::Wrong(_) => self.wrong += 1,
        }
        (self.failed + self.wrong == 1).then(|| {
            self.first_problem = problem.into_message();
            self.describe(&self.first_problem)
        })
    }

    fn describe(&self, text: &str) -> String {
        format!("{} (`{}`): {text}", self.feature, self.route)
    }
}

impl Tally {
    pub fn has_problems(&self) -> bool {
        self.requests.iter().any(|row| row.failed + row.wrong > 0)
    }

    /// Describes each part of the load that was left out.
    pub fn skips(&self) -> Vec<String> {
        let rows = self.requests.iter().filter(|row| !row.skipped.is_empty());
        let all = Some(self.skipped.clone()).filter(|why| !why.is_empty());
        all.into_iter().chain(rows.map(|row| row.describe(&row.skipped))).collect()
    }

    fn write_table(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        writeln!(f, "\n| feature | requests | failed or partial | wrong | slowest |")?;
        writeln!(f, "|---|---|---|---|---|")?;
        let mut features = Vec::new();
        for row in self.requests.iter().filter(|row| row.count > 0) {
            if !features.contains(&row.feature) {
                features.push(row.feature);
            }
        }
        for feature in features {
            let rows = || self.requests.iter().filter(|row| row.feature == feature);
            let sum = |field: fn(&Row) -> u64| rows().map(field).sum::<u64>();
            let (count, failed, wrong) =
                (sum(|it| it.count), sum(|it| it.failed), sum(|it| it.wrong));
            let slowest_ms = rows().map(|row| row.slowest_ms).max().unwrap_or_default();
            writeln!(f, "| {feature} | {count} | {failed} | {wrong} | {slowest_ms} ms |")?;
        }
        Ok(())
    }
}

impl fmt::Display for Tally {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "## Other reads")?;
        if !self.path.is_empty() {
            let file = one_line(&format!("{}:{}", self.repo, self.path));
            write!(f, "\n\nThe requests read `{file}`.")?;
        }
        if self.file_changed {
            write!(f, " A push changed that file, so later responses were only checked for gaps.")?;
        }
        writeln!(f)?;
        if self.requests.iter().any(|row| row.count > 0) {
            self.write_table(f)?;
        }
        let problems = self.requests.iter().filter(|row| !row.first_problem.is_empty());
        let problems = problems.map(|row| format!("Problem: {}", row.describe(&row.first_problem)));
        let skips = self.skips().into_iter().map(|skip| format!("Not tested: {skip}"));
        problems.chain(skips).try_for_each(|note| write!(f, "\n- {}", one_line(&note)))
    }
}
