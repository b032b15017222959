//! `ax perf compare`: checks two benchmark results for regressions.

use super::{
    error::PerfError,
    files::{self, OutputArgs},
};
use crate::{
    perf::{
        compare::{self, Outcome, Rules},
        table,
    },
    report,
};
use ax_terminal::{
    out::line,
    table::{Align, lines},
};
use clap::Args;
use serde_json::json;
use std::{path::PathBuf, process::ExitCode};

/// Arguments of `ax perf compare`.
#[derive(Debug, Args)]
pub struct CompareArgs {
    /// Result file from before the change.
    pub before: PathBuf,
    /// Result file from after the change.
    pub after: PathBuf,
    /// Ignore differences smaller than this.
    #[arg(long, value_name = "PERCENT", default_value = "5%", value_parser = percent)]
    pub threshold: f64,
    /// Report a metric as too noisy if the half-width of its confidence interval exceeds this.
    #[arg(long, value_name = "PERCENT", default_value = "25%", value_parser = percent)]
    pub noise: f64,
    /// Compare the runs even if their corpora, workloads or machines differ.
    #[arg(long)]
    pub force: bool,
    /// Output files for the comparison.
    #[command(flatten)]
    pub output: OutputArgs,
}

/// Runs the command.
pub fn run(args: &CompareArgs) -> Result<ExitCode, PerfError> {
    let read = |path: &std::path::Path| -> Result<_, PerfError> {
        Ok(compare::read(&path.display().to_string(), &ax_terminal::files::read_text(path)?)?)
    };
    let (before, after) = (read(&args.before)?, read(&args.after)?);
    let rules = Rules { threshold: args.threshold, noise: args.noise, ..Rules::default() };
    let found = compare::compare(&before, &after, rules, args.force)?;
    for unlike in &found.unlike {
        eprintln!("the runs differ: {unlike}");
    }
    let outcome = found.outcome();
    let as_json = json!({"outcome": outcome, "comparison": found});
    files::write_outputs(&args.output, &as_json, || report::comparison(&before, &after, &found))?;
    let header = [
        ("class", Align::Left),
        ("measure", Align::Left),
        ("before", Align::Right),
        ("after", Align::Right),
        ("difference", Align::Right),
        ("99 % interval", Align::Right),
        ("verdict", Align::Left),
    ];
    let rows: Vec<_> = found.rows.iter().map(table::comparison_cells).collect();
    lines(&header, &rows).iter().for_each(line);
    line(format_args!("\noverall: {}", table::outcome_words(outcome)));
    Ok(match outcome {
        Outcome::NotWorse => ExitCode::SUCCESS,
        Outcome::Worse => ExitCode::from(1),
        Outcome::CannotTell => ExitCode::from(2),
    })
}

fn percent(text: &str) -> Result<f64, String> {
    let number = text.trim().trim_end_matches('%').trim().parse::<f64>();
    let number = number.ok().filter(|number| (0.0..=1000.0).contains(number));
    number
        .map(|number| number / 100.0)
        .ok_or_else(|| "expected a percentage, such as `5%`".to_owned())
}
