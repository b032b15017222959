//! Prints relevance results to the terminal.

use crate::relevance::{
    Estimate, Half, Results, Row,
    ablation::Ablation,
    baseline::Comparison,
    sweep::{Setting, Trial},
    table,
};
use ax_terminal::{
    out::line,
    table::{Align, lines},
};

/// Maximum number of rows to print in a list of queries. The JSON output has all of them.
const MOST_ROWS: usize = 25;
/// Maximum number of trials to print, best first.
const MOST_TRIALS: usize = 15;

/// Returns the display name of a half.
pub fn half_words(half: Option<Half>) -> &'static str {
    match half {
        Some(Half::Tune) => "the tuning half",
        Some(Half::Test) => "the test half",
        None => "all queries",
    }
}

/// Prints the metrics, and the queries that found no expected file.
pub fn figures(rows: &[Row], results: &Results, half: Option<Half>) {
    line(format!(
        "Metrics for {} (± is the half-width of the 95% confidence interval)",
        half_words(half)
    ));
    let header: Vec<_> =
        table::FIGURES.iter().enumerate().map(|(i, name)| (*name, align(i > 0))).collect();
    print(&header, rows.iter().map(table::figure_cells).collect());
    let missed = table::missed(results, half);
    if !missed.is_empty() {
        line(format!("\nNot in the top 50: {}", ax_common::plural(missed.len(), "query")));
        print_some(&[("set", Align::Left), ("query", Align::Left), ("file", Align::Left)], missed);
    }
    let partial = results.queries.iter().filter(|query| query.partial).count();
    if partial > 0 {
        line(format!("\nPartial responses: {partial}. The metrics may be too low"));
    }
}

/// Prints the effect of disabling each signal.
pub fn ablations(found: &[Ablation]) {
    line("\nChange in metrics without each signal, with 95% confidence intervals");
    let last = table::ABLATION.len() - 1;
    let header: Vec<_> = table::ABLATION
        .iter()
        .enumerate()
        .map(|(i, name)| (*name, align(i > 0 && i < last)))
        .collect();
    print(&header, found.iter().map(table::ablation_cells).collect());
}

/// Prints the best trials of a sweep.
pub fn trials(trials: &[Trial]) {
    let columns = table::trial_columns(trials);
    let mut best: Vec<&Trial> = trials.iter().collect();
    best.sort_by(|a, b| b.score.total_cmp(&a.score));
    best.truncate(MOST_TRIALS);
    line(format!("\nBest {} of {} trials, on the tuning half", best.len(), trials.len()));
    let mut header: Vec<_> = columns.iter().map(|name| (name.as_str(), Align::Right)).collect();
    header.push(("MRR", Align::Right));
    print(&header, best.into_iter().map(|trial| table::trial_cells(trial, &columns)).collect());
}

/// Prints the best setting and its gain on the test half.
pub fn best(start: &Setting, best: &Setting, gain: &Estimate) {
    let changed = best.iter().filter(|(name, value)| start.get(*name) != Some(value));
    let changed: Vec<_> =
        changed.map(|(name, value)| format!("{name}={}", table::number(*value))).collect();
    if changed.is_empty() {
        return line("\nNo trial improved on the initial setting");
    }
    line(format!("\nBest: {}", changed.join(" ")));
    line(format!("MRR on the test half: {}", table::difference(gain)));
}

/// Prints the comparison with the baseline.
pub fn comparison(found: &Comparison) {
    line(format!(
        "\nComparison with the baseline on the test half ({} in both runs, {} in only one)",
        ax_common::plural(found.num_common, "query"),
        found.num_single
    ));
    if found.other_corpus {
        line("The baseline used a different corpus; comparing anyway because of --force");
    }
    for (name, before, now) in &found.parameters {
        let value = |value: &Option<f32>| value.map_or_else(|| "?".to_owned(), table::number);
        line(format!("{name}: {} → {}", value(before), value(now)));
    }
    let header = [("measure", Align::Left), ("difference", Align::Left)];
    print(&header, table::difference_cells(&found.differences));
    for (name, changes) in [("Better", &found.better), ("Worse", &found.worse)] {
        line(format!("\n{name}: {} across both halves", ax_common::plural(changes.len(), "query")));
        let header = ["set", "rank", "query", "file"].map(|name| (name, Align::Left));
        print_some(&header, changes.iter().map(table::change_cells).collect());
    }
    let verdict = if found.is_worse() {
        "significantly worse than the baseline"
    } else {
        "not worse than the baseline"
    };
    line(format!("\nVerdict: {verdict}"));
}

fn align(is_number: bool) -> Align {
    if is_number { Align::Right } else { Align::Left }
}

fn print_some(header: &[(&str, Align)], mut rows: Vec<Vec<String>>) {
    let more = rows.len().saturating_sub(MOST_ROWS);
    rows.truncate(MOST_ROWS);
    if !rows.is_empty() {
        print(header, rows);
    }
    if more > 0 {
        line(format!("… and {more} more; use --json FILE for the full list"));
    }
}

fn print(header: &[(&str, Align)], rows: Vec<Vec<String>>) {
    lines(header, &rows).into_iter().for_each(line);
}
