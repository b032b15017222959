//! Renders results as a self-contained HTML page that has no scripts and follows the system's light
//! or dark theme.

pub mod plot;

use crate::relevance::{
    Estimate, Half, Measure, Results, Row,
    ablation::{Ablation, Verdict},
    baseline::Comparison,
    sweep::Trial,
    table,
};
use ax_model::escape_html;
use std::fmt::Write as _;

/// The stylesheet. Colours are CSS variables, with one list each for dark and light mode.
const CSS: &str = "\
:root{--bg:#fbfbfa;--card:#fff;--ink:#1d232b;--soft:#5d6773;--line:#e3e5e8;--grid:#eceef0;--bad:#c2331f;\
--good:#1a7f4b;--mark:#0f6fb5;--best:#d1741a}\
@media(prefers-color-scheme:dark){:root{--bg:#12161a;--card:#1a1f25;--ink:#e6e9ec;--soft:#98a3af;--line:#2c333b;\
--grid:#262c33;--bad:#ff8a70;--good:#5fd39a;--mark:#5fb2ee;--best:#f0a04b}}\
*{box-sizing:border-box}body{margin:0;background:var(--bg);color:var(--ink);\
font:15px/1.5 system-ui,-apple-system,'Segoe UI',sans-serif}main{max-width:1120px;margin:0 auto;padding:36px 24px 64px}\
h1{font-size:26px;line-height:1.2;margin:0 0 4px;letter-spacing:-.01em}h2{font-size:17px;margin:36px 0 10px}\
h3{font-size:14px;margin:0 0 4px;font-weight:600}.sub{color:var(--soft);margin:0 0 22px}\
.card{background:var(--card);border:1px solid var(--line);border-radius:10px;padding:14px 16px;overflow-x:auto}\
.panels{display:grid;grid-template-columns:repeat(auto-fill,minmax(300px,1fr));gap:12px}\
table{border-collapse:collapse;width:100%;font-variant-numeric:tabular-nums;font-size:13px}\
th{font-weight:550;color:var(--soft);text-align:right;padding:4px 7px;border-bottom:1px solid var(--line);white-space:nowrap}\
td{text-align:right;padding:5px 7px;border-bottom:1px solid var(--grid);white-space:nowrap}\
tr:last-child td{border-bottom:0}th.l,td.l{text-align:left}\
.bad{color:var(--bad)}.good{color:var(--good)}.note{color:var(--soft);font-size:13px;margin:8px 2px 0}\
svg{display:block;width:100%;height:auto}svg text{fill:var(--soft);font:11px system-ui,sans-serif}\
svg .g{stroke:var(--grid)}svg .now{stroke:var(--soft);stroke-dasharray:4 4}\
svg .p{fill:none;stroke:var(--mark);stroke-width:2;stroke-linejoin:round}svg .d{fill:var(--mark)}\
svg .best{fill:none;stroke:var(--best);stroke-width:2}\
svg .bar{stroke:var(--mark);stroke-width:3;stroke-linecap:round}svg .zero{stroke:var(--soft)}";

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
    let mut page = format!(
        "<!doctype html>\n<html lang=\"en\"><head><meta charset=\"utf-8\">\
         <meta name=\"viewport\" content=\"width=device-width,initial-scale=1\">\
         <meta name=\"color-scheme\" content=\"light dark\"><title>Relevance</title>\
         <style>{CSS}</style></head><body><main><h1>Relevance</h1><p class=\"sub\">{} \
         over {} ({}) · ax {}</p>",
        ax_common::plural(queries.len(), "query"),
        ax_common::plural(num_files, "file"),
        escape_html(corpus),
        escape_html(ax)
    );
    let _ = write!(page, "<h2>Metrics for {half}</h2>");
    table(&mut page, &table::FIGURES, 1, findings.figures.iter().map(table::figure_cells));
    page.push_str(
        "<p class=\"note\">± is the half-width of the 95% confidence interval (bootstrap over \
         files).</p>",
    );
    if let Some(comparison) = findings.comparison {
        compared(&mut page, comparison);
    }
    if !findings.ablations.is_empty() {
        ablated(&mut page, findings.ablations);
    }
    if !findings.trials.is_empty() {
        swept(&mut page, findings);
    }
    page.push_str("</main></body></html>\n");
    page
}

/// Writes a table whose first `texts` columns are left-aligned text.
fn table(
    page: &mut String,
    columns: &[&str],
    texts: usize,
    rows: impl Iterator<Item = Vec<String>>,
) {
    let class = |place: usize| if place < texts { " class=\"l\"" } else { "" };
    page.push_str("<div class=\"card\"><table><thead><tr>");
    for (place, name) in columns.iter().enumerate() {
        let _ = write!(page, "<th{}>{}</th>", class(place), escape_html(name));
    }
    page.push_str("</tr></thead><tbody>");
    for row in rows {
        page.push_str("<tr>");
        for (place, cell) in row.iter().enumerate() {
            let _ = write!(page, "<td{}>{}</td>", class(place), escape_html(cell));
        }
        page.push_str("</tr>");
    }
    page.push_str("</tbody></table></div>");
}

fn compared(page: &mut String, comparison: &Comparison) {
    let (class, verdict) = match comparison.is_worse() {
        true => ("bad", "significantly worse than the baseline"),
        false => ("good", "not worse than the baseline"),
    };
    let _ = write!(page, "<h2 class=\"{class}\">Test half: {verdict}</h2>");
    let rows = table::difference_cells(&comparison.differences);
    table(page, &["metric", "difference"], 1, rows.into_iter());
    for (name, changes) in [("Worse", &comparison.worse), ("Better", &comparison.better)] {
        if !changes.is_empty() {
            let queries = ax_common::plural(changes.len(), "query");
            let _ = write!(page, "<h2>{name}: {queries}</h2>");
            let columns = ["set", "rank", "query", "file"];
            table(page, &columns, 4, changes.iter().map(table::change_cells));
        }
    }
}

fn ablated(page: &mut String, ablations: &[Ablation]) {
    page.push_str("<h2>Without each signal</h2><div class=\"card\">");
    page.push_str(&bars(ablations));
    page.push_str(
        "</div><p class=\"note\">Change in MRR on the test half, with its 95% confidence \
         interval. A value left of zero means that the signal helps.</p>",
    );
    table(page, &table::ABLATION, 1, ablations.iter().map(table::ablation_cells));
}

/// Plots the confidence interval of each ablation, one per row.
fn bars(ablations: &[Ablation]) -> String {
    const ROW: f64 = 22.0;
    let (left, right, height) = (150.0, 1040.0, ROW * ablations.len() as f64 + 26.0);
    let ends = || ablations.iter().flat_map(|found| [found.test_mrr.low, found.test_mrr.high]);
    let (low, high) = (ends().fold(-0.001, f64::min), ends().fold(0.001, f64::max));
    let x = |value: f64| left + (value - low) / (high - low) * (right - left);
    let mut out = format!("<svg viewBox=\"0 0 1060 {height}\" role=\"img\">");
    let zero = x(0.0);
    let bottom = height - 22.0;
    let _ = write!(
        out,
        "<line class=\"zero\" x1=\"{zero:.1}\" x2=\"{zero:.1}\" y1=\"0\" y2=\"{bottom}\"/>"
    );
    for value in [low, 0.0, high] {
        let _ = write!(
            out,
            "<text x=\"{:.1}\" y=\"{:.1}\" text-anchor=\"middle\">{value:+.3}</text>",
            x(value),
            height - 6.0
        );
    }
    for (number, found) in ablations.iter().enumerate() {
        let y = ROW * number as f64 + 12.0;
        let Estimate { value, low, high } = found.test_mrr;
        let class = match found.verdict {
            Verdict::Harms => "best",
            _ => "d",
        };
        let _ = write!(
            out,
            "<text x=\"{:.1}\" y=\"{:.1}\" text-anchor=\"end\">{}</text>\
             <line class=\"bar\" x1=\"{:.1}\" x2=\"{:.1}\" y1=\"{y}\" y2=\"{y}\"/>\
             <circle class=\"{class}\" cx=\"{:.1}\" cy=\"{y}\" r=\"5\"/>",
            left - 12.0,
            y + 4.0,
            escape_html(&found.parameter),
            x(low),
            x(high),
            x(value)
        );
    }
    out.push_str("</svg>");
    out
}

fn swept(page: &mut String, findings: &Findings<'_>) {
    page.push_str("<h2>MRR by value (tuning half)</h2><div class=\"panels\">");
    let best = findings.best.map(|(setting, _)| setting.clone()).unwrap_or_default();
    let panels = plot::panels(findings.trials, &best);
    let range = plot::range(&panels);
    for panel in &panels {
        let (name, svg) = (escape_html(&panel.name), plot::svg(panel, range));
        let _ = write!(page, "<div class=\"card\"><h3>{name}</h3>{svg}</div>");
    }
    page.push_str(
        "</div><p class=\"note\">A grid search shows all trials, and coordinate descent shows \
         each parameter's last round. Each dot is a trial, and the line joins the best trial for \
         each value. The dashed line marks the starting value, and the ring marks the best \
         setting. The x axis uses a square-root scale.</p>",
    );
    if let Some((_, gain)) = findings.best {
        let measure = Measure::Mrr.name();
        let gain = table::difference(&gain);
        let _ = write!(
            page,
            "<p class=\"note\">On the held-out test half, the best setting changes {measure} by \
             {gain}.</p>"
        );
    }
    let columns = table::trial_columns(findings.trials);
    let mut names: Vec<&str> = columns.iter().map(String::as_str).collect();
    names.push("MRR");
    page.push_str("<h2>Trials</h2>");
    let rows = findings.trials.iter().map(|trial| table::trial_cells(trial, &columns));
    table(page, &names, 0, rows);
}

#[cfg(test)]
mod tests;
