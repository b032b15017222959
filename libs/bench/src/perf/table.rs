//! Formats results as table cells. The caller aligns the columns.

use crate::perf::{
    QueryStats, RunResult,
    compare::{Outcome, Row, Verdict},
    workload::format_micros,
};

/// Column names for [`class_rows`]. All columns except the first are numeric.
pub const CLASS_COLUMNS: [&str; 10] =
    ["class", "sent", "p50", "p90", "p95", "p99", "max", "responses/s", "partial", "errors"];

/// Placeholder for a missing value.
pub const NONE: &str = "–";

/// Returns one row per class, plus a total row if there are several classes.
pub fn class_rows(result: &RunResult) -> Vec<Vec<String>> {
    let row = |name: &str, figures: &QueryStats| {
        let latency = &figures.latency;
        let times = [latency.p50, latency.p90, latency.p95, latency.p99, latency.max];
        let mut cells = vec![name.to_owned(), figures.asked.to_string()];
        let answered = figures.answered > 0;
        cells.extend(
            times.map(|us| if answered { format_micros(us as f64) } else { NONE.to_owned() }),
        );
        cells.push(rate(figures.throughput));
        cells.extend([figures.partial, figures.num_errors()].map(|number| number.to_string()));
        cells
    };
    let mut rows: Vec<_> =
        result.classes.iter().map(|class| row(&class.name, &class.figures)).collect();
    if rows.len() > 1 {
        rows.push(row("all", &result.overall));
    }
    rows
}

/// Returns the run's metadata as name-value pairs. The caller may omit empty values.
pub fn facts(result: &RunResult) -> Vec<(&'static str, String)> {
    let machine = &result.machine;
    let mut facts = vec![
        ("server", result.server.url.clone()),
        ("index version", result.server.version.clone()),
        ("corpus", result.corpus.label.clone()),
        ("revision", result.corpus.revision.clone()),
        ("files", nonzero(result.corpus.num_files)),
        ("ax", result.ax.clone()),
        (
            "pace",
            format!(
                "{}, {}",
                result.workload.pace,
                ax_common::plural(result.workload.clients, "client")
            ),
        ),
        ("result cache", if result.workload.cache { "allowed" } else { "off" }.to_owned()),
        (
            "machine",
            format!(
                "{}, {}, {}, {}",
                ax_common::plural(machine.cores, "core"),
                ax_common::format_bytes(machine.memory_bytes),
                machine.processor,
                machine.kernel
            ),
        ),
        ("load before run", format!("{:.2}", machine.load_before)),
    ];
    if let Some(cost) = &result.cost {
        let per_answer = cost.cpu_seconds * 1e6 / result.overall.answered.max(1) as f64;
        facts.extend([
            (
                "CPU",
                format!("{:.2} s, {} per response", cost.cpu_seconds, format_micros(per_answer)),
            ),
            (
                "memory",
                format!(
                    "peak {} anonymous, {} including mapped files",
                    ax_common::format_bytes(cost.peak_anonymous_bytes),
                    ax_common::format_bytes(cost.peak_resident_bytes)
                ),
            ),
            ("read from disk", ax_common::format_bytes(cost.read_bytes)),
        ]);
    }
    facts
}

fn nonzero(number: u64) -> String {
    if number == 0 { String::new() } else { number.to_string() }
}

/// Formats a comparison row: class, metric, before, after, difference, interval and verdict.
pub fn comparison_cells(row: &Row) -> Vec<String> {
    let figure = |value: f64| match row.measure {
        "throughput" => format!("{}/s", rate(value)),
        "errors" => format!("{:.2} %", value * 100.0),
        _ => format_micros(value),
    };
    let percent = |value: f64| match value.is_finite() {
        true => format!("{:+.1} %", value * 100.0),
        false => "?".to_owned(),
    };
    let (low, high) = row.interval;
    vec![
        row.class.clone(),
        row.measure.to_owned(),
        figure(row.before),
        figure(row.after),
        percent(row.difference),
        format!("{} … {}", percent(low), percent(high)),
        verdict_words(row).to_owned(),
    ]
}

/// Returns the label for a row's verdict.
pub fn verdict_words(row: &Row) -> &'static str {
    match (row.verdict, row.measure) {
        (Verdict::Worse, "errors") => "more errors",
        (Verdict::Better, "errors") => "fewer errors",
        (Verdict::Worse, _) => "slower",
        (Verdict::Better, _) => "faster",
        (Verdict::Same, _) => "no change",
        (Verdict::SameWithinNoise, _) => "within noise",
        (Verdict::TooNoisy, _) => "too noisy",
    }
}

/// Returns the label for an outcome.
pub fn outcome_words(outcome: Outcome) -> &'static str {
    match outcome {
        Outcome::NotWorse => "no regression",
        Outcome::Worse => "regression",
        Outcome::CannotTell => "inconclusive",
    }
}

/// Formats a per-second rate to about three significant digits.
pub fn rate(per_second: f64) -> String {
    let decimals = if per_second < 10.0 { 2 } else { usize::from(per_second < 100.0) };
    format!("{per_second:.decimals$}")
}
