//! The HTML report of a relevance evaluation.

mod plot;

use super::{
    page::{Page, Tone},
    plot::{label, px, rule},
};
use crate::relevance::{
    Estimate, Half, Measure, Results, Row,
    ablation::{Ablation, Verdict},
    baseline::Comparison,
    sweep::Trial,
    table,
};
use ax_common::plural;
use maud::{Markup, html};

/// The content of a report. Empty sections are omitted.
pub struct Findings<'a> {
    /// Results of the run.
    pub results: &'a Results,
    /// Metrics for each query set.
    pub figures: &'a [Row],
    /// The half that the metrics cover, or `None` for both.
    pub half: Option<Half>,
    /// Ablation results for each signal.
    pub ablations: &'a [Ablation],
    /// The trials of a sweep.
    pub trials: &'a [Trial],
    /// The best setting of the sweep, and its gain on the test half.
    pub best: Option<(&'a crate::relevance::sweep::Setting, Estimate)>,
    /// The comparison with a baseline.
    pub comparison: Option<&'a Comparison>,
}

/// Renders the report.
pub fn page(findings: &Findings<'_>) -> String {
    let Results { ax, corpus, num_files, queries, .. } = findings.results;
    let half = match findings.half {
        Some(Half::Tune) => "the tuning half",
        Some(Half::Test) => "the test half",
        None => "all queries",
    };
    let corpus = corpus.get(..12).unwrap_or(corpus);
    let (queries, files) = (plural(queries.len(), "query"), plural(num_files, "file"));
    let mut page = Page::new("Relevance", &format!("{queries} over {files} ({corpus}) · ax {ax}"));
    page.heading(&format!("Metrics for {half}"));
    table(&mut page, &table::FIGURES, 1, findings.figures.iter().map(table::figure_cells));
    page.note("± is the half-width of the 95% confidence interval (bootstrap over files).");
    if let Some(comparison) = findings.comparison {
        compared(&mut page, comparison);
    }
    if !findings.ablations.is_empty() {
        ablated(&mut page, findings.ablations);
    }
    if !findings.trials.is_empty() {
        swept(&mut page, findings);
    }
    page.finish()
}

/// Writes a table whose first `texts` columns are left-aligned text.
fn table(page: &mut Page, columns: &[&str], texts: usize, rows: impl Iterator<Item = Vec<String>>) {
    let class = |place: usize| if place < texts { "l" } else { "" };
    let columns: Vec<_> = columns.iter().enumerate().map(|(x, name)| (*name, class(x))).collect();
    page.table(&columns, &rows.collect::<Vec<_>>(), |_, _| Tone::Plain);
}

fn compared(page: &mut Page, comparison: &Comparison) {
    let (class, verdict) = match comparison.is_worse() {
        true => ("bad", "significantly worse than the baseline"),
        false => ("good", "not worse than the baseline"),
    };
    page.add(html! { h2 class=(class) { "Test half: " (verdict) } });
    let rows = table::difference_cells(&comparison.differences);
    table(page, &["metric", "difference"], 1, rows.into_iter());
    for (name, changes) in [("Worse", &comparison.worse), ("Better", &comparison.better)] {
        if !changes.is_empty() {
            page.heading(&format!("{name}: {}", plural(changes.len(), "query")));
            let columns = ["set", "rank", "query", "file"];
            table(page, &columns, 4, changes.iter().map(table::change_cells));
        }
    }
}

fn ablated(page: &mut Page, ablations: &[Ablation]) {
    page.add(html! { h2 { "Without each signal" } .card { (bars(ablations)) } });
    page.note(
        "Change in MRR on the test half, with its 95% confidence interval. A value left of zero \
         means that the signal helps.",
    );
    table(page, &table::ABLATION, 1, ablations.iter().map(table::ablation_cells));
}

/// Plots the confidence interval of each ablation, one per row.
fn bars(ablations: &[Ablation]) -> Markup {
    const ROW: f64 = 22.0;
    let (left, right, height) = (150.0, 1040.0, ROW * ablations.len() as f64 + 26.0);
    let ends = || ablations.iter().flat_map(|found| [found.test_mrr.low, found.test_mrr.high]);
    let (low, high) = (ends().fold(-0.001, f64::min), ends().fold(0.001, f64::max));
    let x = |value: f64| left + (value - low) / (high - low) * (right - left);
    html! { svg viewBox={ "0 0 1060 " (height) } role="img" {
        (rule("zero", (x(0.0), 0.0), (x(0.0), height - 22.0)))
        @for tick in [low, 0.0, high] {
            (label("middle", (x(tick), height - 6.0), &format!("{tick:+.3}")))
        }
        @for (number, found) in ablations.iter().enumerate() {
            @let (y, Estimate { value, low, high }) = (ROW * number as f64 + 12.0, found.test_mrr);
            @let class = if matches!(found.verdict, Verdict::Harms) { "best" } else { "d" };
            (label("end", (left - 12.0, y + 4.0), &found.parameter))
            (rule("bar", (x(low), y), (x(high), y)))
            circle class=(class) cx=(px(x(value))) cy=(y) r="5" {}
        }
    } }
}

fn swept(page: &mut Page, findings: &Findings<'_>) {
    page.heading("MRR by value (tuning half)");
    let best = findings.best.map(|(setting, _)| setting.clone()).unwrap_or_default();
    let panels = plot::panels(findings.trials, &best);
    let range = plot::range(&panels);
    page.add(html! { .panels {
        @for panel in &panels { .card { h3 { (panel.name) } (plot::svg(panel, range)) } }
    } });
    page.note(
        "A grid search shows all trials, and coordinate descent shows each parameter's last \
         round. Each dot is a trial, and the line joins the best trial for each value. The dashed \
         line marks the starting value, and the ring marks the best setting. The x axis uses a \
         square-root scale.",
    );
    if let Some((_, gain)) = findings.best {
        let (measure, gain) = (Measure::Mrr.name(), table::difference(&gain));
        page.note(&format!(
            "On the held-out test half, the best setting changes {measure} by {gain}."
        ));
    }
    let columns = table::trial_columns(findings.trials);
    let mut names: Vec<&str> = columns.iter().map(String::as_str).collect();
    names.push("MRR");
    page.heading("Trials");
    let rows = findings.trials.iter().map(|trial| table::trial_cells(trial, &columns));
    table(page, &names, 0, rows);
}

#[cfg(test)]
mod tests;
