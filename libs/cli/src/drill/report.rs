//! The report of a drill, as JSON or Markdown.

use super::{
    catalogue::Description,
    load::Tally,
    probe::{CHECKED, Sample},
};
use ax_terminal::out::visible;
use serde::Serialize;
use std::{
    fmt,
    io::Write as _,
    process::ExitCode,
    time::{Duration, Instant},
};

#[derive(Debug, Serialize)]
pub struct Report {
    drill: Description,
    member: String,
    began_at_ms: i64,
    #[serde(skip)]
    began: Instant,
    pub verdict: Verdict,
    /// Why the drill failed or was aborted.
    reason: String,
    timeline: Vec<Event>,
    pub searches_before: Searches,
    pub searches_during: Searches,
    pub reads: Tally,
    /// Any problem that remains after the drill. Empty if the cluster has fully recovered.
    pub left_over: String,
}

#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize)]
#[serde(rename_all = "snake_case")]
pub enum Verdict {
    /// The preconditions hold. This is the final verdict of a dry run.
    Ready,
    Passed,
    Failed,
    Aborted,
}

#[derive(Debug, Serialize)]
struct Event {
    after_ms: u64,
    text: String,
}

#[derive(Debug, Default, Serialize)]
pub struct Searches {
    count: u64,
    pub failed: u64,
    total_ms: u64,
    slowest_ms: u64,
}

impl Report {
    pub fn new(drill: Description, member: &str) -> Self {
        Self {
            drill,
            member: member.to_owned(),
            began_at_ms: ax_model::now_ms(),
            began: Instant::now(),
            verdict: Verdict::Ready,
            reason: String::new(),
            timeline: Vec::new(),
            searches_before: Searches::default(),
            searches_during: Searches::default(),
            reads: Tally::default(),
            left_over: String::new(),
        }
    }

    /// Adds an event to the timeline and prints it as progress.
    pub fn note(&mut self, text: &str) {
        let after = self.began.elapsed();
        print_progress(after, text);
        self.timeline.push(Event { after_ms: after.as_millis() as u64, text: text.to_owned() });
    }

    /// Records a verdict, unless one has already been recorded.
    pub fn decide(&mut self, verdict: Verdict, reason: &str) {
        if self.verdict == Verdict::Ready {
            (self.verdict, self.reason) = (verdict, reason.to_owned());
        }
    }
}

impl Verdict {
    pub fn exit_code(self) -> ExitCode {
        ExitCode::from(u8::from(matches!(self, Self::Failed | Self::Aborted)))
    }
}

impl fmt::Display for Verdict {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(match self {
            Self::Ready => "ready (no changes made)",
            Self::Passed => "passed",
            Self::Failed => "failed",
            Self::Aborted => "aborted",
        })
    }
}

impl Searches {
    pub fn add(&mut self, sample: &Sample) {
        self.count += 1;
        self.failed += u64::from(sample.failure.is_some());
        self.total_ms += sample.took_ms;
        self.slowest_ms = self.slowest_ms.max(sample.took_ms);
    }

    pub fn write_table(f: &mut fmt::Formatter<'_>, before: &Self, during: &Self) -> fmt::Result {
        writeln!(f, "\n## Searches\n\n| when | searches | failed or partial | mean | slowest |")?;
        writeln!(f, "|---|---|---|---|---|")?;
        for (when, searches) in [("before", before), ("during", during)] {
            let Self { count, failed, total_ms, slowest_ms } = *searches;
            if let Some(mean_ms) = total_ms.checked_div(count) {
                writeln!(f, "| {when} | {count} | {failed} | {mean_ms} ms | {slowest_ms} ms |")?;
            }
        }
        Ok(())
    }
}

impl fmt::Display for Report {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        writeln!(f, "# Drill `{}`: {}\n", self.drill.name, self.verdict)?;
        let facts = [
            ("Started", &*ax_common::time::format(self.began_at_ms)),
            ("Process", &self.member),
            ("Expected", self.drill.expects),
            ("Observed", &self.reason),
            ("**Still needs fixing**", &self.left_over),
        ];
        for (name, fact) in facts.iter().filter(|(_, fact)| !fact.is_empty()) {
            writeln!(f, "- {name}: {}", one_line(fact))?;
        }
        writeln!(f, "\n## Timeline\n\n| after | event |\n|---|---|")?;
        for Event { after_ms, text } in &self.timeline {
            writeln!(
                f,
                "| {:.1} s | {} |",
                *after_ms as f64 / 1e3,
                one_line(text).replace('|', "\\|")
            )?;
        }
        Searches::write_table(f, &self.searches_before, &self.searches_during)?;
        writeln!(f, "\nThe summary of each response was checked against these invariants:")?;
        CHECKED.iter().try_for_each(|it| write!(f, "\n- {}: {}", it.name(), it.text()))?;
        write!(f, "\n\n{}", self.reads)
    }
}

/// Prints an event to standard error.
pub fn print_progress(after: Duration, text: &str) {
    // `eprintln!` would panic if the terminal has closed, and the fault must still be healed.
    let _ = writeln!(std::io::stderr(), "{:6.1} s  {}", after.as_secs_f64(), one_line(text));
}

pub fn one_line(text: &str) -> String {
    visible(&text.replace('\n', ". ")).into_owned()
}
