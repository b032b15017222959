//! Decides whether the difference between two runs is statistically significant.
//!
//! Each metric gets a 99% confidence interval for its relative difference ([`crate::perf::stats`]). The
//! verdict depends on that interval, the difference `d`, the threshold `t` and the noise limit `n`:
//!
//! | interval | verdict |
//! |---|---|
//! | entirely worse than 0, and `d` worse than `t` | worse |
//! | entirely better than 0, and `d` better than `t` | better |
//! | within ± `t` | no change |
//! | otherwise, half-width at most `n` | within noise |
//! | otherwise | too noisy |

use crate::perf::{
    ClassResult, QueryStats, RunResult,
    result::FORMAT,
    stats::{Blocks, Interval, quantile_differences, rate_difference, share_difference},
};
use ax_model::{Code, CodedError};
use serde::Serialize;

/// Confidence level of each interval.
const CONFIDENCE: f64 = 0.99;
/// The z-score that corresponds to `CONFIDENCE`.
const Z: f64 = 2.576;
/// Minimum number of responses per class and run needed for a verdict.
const LEAST: usize = 20;

/// Criteria for a significant difference.
#[derive(Debug, Clone, Copy, PartialEq, Serialize)]
pub struct Rules {
    /// Relative differences below this value are ignored. 0.05 means 5%.
    pub threshold: f64,
    /// Maximum half-width of an interval. Above it, a metric is too noisy for a verdict.
    pub noise: f64,
    /// Seed for bootstrap resampling.
    pub seed: u64,
}

impl Default for Rules {
    fn default() -> Self {
        Self { threshold: 0.05, noise: 0.25, seed: 1 }
    }
}

/// The verdict for one metric.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize)]
#[serde(rename_all = "kebab-case")]
pub enum Verdict {
    /// The second run is better.
    Better,
    /// The difference is within the threshold.
    Same,
    /// The difference can be explained by noise.
    SameWithinNoise,
    /// The data is too noisy for a verdict.
    TooNoisy,
    /// The second run is worse.
    Worse,
}

/// The comparison of one metric for one class.
#[derive(Debug, Clone, Serialize)]
pub struct Row {
    /// Name of the query class.
    pub class: String,
    /// Name of the metric: `p50`, `p95`, `p99`, `throughput` or `errors`.
    pub measure: &'static str,
    /// Value in the first run: microseconds, responses per second, or an error rate.
    pub before: f64,
    /// Value in the second run.
    pub after: f64,
    /// Relative difference, or the absolute difference for error rates.
    pub difference: f64,
    /// Confidence interval of the difference.
    pub interval: (f64, f64),
    /// Verdict for this metric.
    pub verdict: Verdict,
    /// Whether too much noise in this metric makes the whole comparison inconclusive.
    pub must_tell: bool,
}

/// A comparison of two runs.
#[derive(Debug, Clone, Serialize)]
pub struct Comparison {
    /// Criteria for a significant difference.
    pub rules: Rules,
    /// Mismatches that make the runs incomparable. Empty unless the comparison was forced.
    pub unlike: Vec<String>,
    /// One row per class and metric.
    pub rows: Vec<Row>,
}

/// The overall outcome of a comparison.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize)]
#[serde(rename_all = "kebab-case")]
pub enum Outcome {
    /// No metric regressed.
    NotWorse,
    /// At least one metric regressed.
    Worse,
    /// An important metric is too noisy for a verdict.
    CannotTell,
}

impl Comparison {
    /// Returns the overall outcome. A regression takes precedence over a noisy metric.
    pub fn outcome(&self) -> Outcome {
        if self.rows.iter().any(|row| row.verdict == Verdict::Worse) {
            Outcome::Worse
        } else if self.rows.iter().any(|row| row.must_tell && row.verdict == Verdict::TooNoisy) {
            Outcome::CannotTell
        } else {
            Outcome::NotWorse
        }
    }
}

/// Parses a result written by `ax perf run --json`. `name` is the file name for errors.
pub fn read(name: &str, text: &str) -> Result<RunResult, CodedError> {
    #[derive(serde::Deserialize)]
    struct Form {
        format: u32,
    }
    let bad = |why: String| {
        let fault = CodedError::new(Code::ConfigUnreadable, format!("{name}: {why}"));
        fault.in_field(name).hint("pass files written by `ax perf run --json FILE`")
    };
    let form: Form = serde_json::from_str(text)
        .map_err(|error| bad(format!("not a benchmark result: {error}")))?;
    if form.format != FORMAT {
        return Err(bad(format!(
            "unsupported result format {}; this version reads format {FORMAT}",
            form.format
        )));
    }
    serde_json::from_str(text).map_err(|error| bad(error.to_string()))
}

/// Lists the mismatches between two runs that make their latencies incomparable.
pub fn unlike(a: &RunResult, b: &RunResult) -> Vec<String> {
    let mut found = Vec::new();
    let mut check = |what: &str, a: String, b: String| {
        if a != b {
            found.push(format!("{what}: `{a}` and `{b}`"));
        }
    };
    check("corpus", a.corpus.label.clone(), b.corpus.label.clone());
    check("corpus revision", a.corpus.revision.clone(), b.corpus.revision.clone());
    check("files indexed", a.corpus.num_files.to_string(), b.corpus.num_files.to_string());
    let (wa, wb) = (&a.workload, &b.workload);
    check("pace", wa.pace.clone(), wb.pace.clone());
    check("clients", wa.clients.to_string(), wb.clients.to_string());
    check("cache", wa.cache.to_string(), wb.cache.to_string());
    let classes = |result: &RunResult| {
        let one = |c: &crate::perf::ClassMetadata| {
            format!("{} {} {:?} {}", c.name, c.weight, c.ask, c.digest)
        };
        result.workload.classes.iter().map(one).collect::<Vec<_>>().join(", ")
    };
    check("queries", classes(a), classes(b));
    check("cores", a.machine.cores.to_string(), b.machine.cores.to_string());
    found
}

/// Compares two runs. Fails if they are not comparable, unless `force` is set.
pub fn compare(
    a: &RunResult,
    b: &RunResult,
    rules: Rules,
    force: bool,
) -> Result<Comparison, CodedError> {
    let unlike = unlike(a, b);
    if !unlike.is_empty() && !force {
        let message = format!("the runs are not comparable: {}", unlike.join("; "));
        let fault = CodedError::new(Code::BadRequest, message);
        return Err(fault.hint("use --force to compare them anyway"));
    }
    let mut rows = Vec::new();
    for before in &a.classes {
        if let Some(after) = b.classes.iter().find(|class| class.name == before.name) {
            rows.extend(class_rows(before, after, (a.seconds, b.seconds), rules));
        }
    }
    rows.extend(throughput_row(a, b, rules));
    Ok(Comparison { rules, unlike, rows })
}

/// Compares the combined throughput of all classes. Classes are interleaved, so one slow class
/// slows down the rest. Returns `None` for an open loop, where the workload fixes the rate.
fn throughput_row(a: &RunResult, b: &RunResult, rules: Rules) -> Option<Row> {
    if !a.workload.pace.starts_with("closed") {
        return None;
    }
    let all = |run: &RunResult| {
        let at: Vec<u64> = run.classes.iter().flat_map(|c| c.samples.at_us.clone()).collect();
        Blocks::new(&at, &at, (run.seconds * 1e6) as u64)
    };
    let (of_a, of_b) = (all(a), all(b));
    let interval = rate_difference(&of_a, &of_b, (a.seconds, b.seconds), CONFIDENCE, rules.seed);
    let rates = (of_a.len() as f64 / a.seconds, of_b.len() as f64 / b.seconds);
    let told = match of_a.len().min(of_b.len()) >= LEAST {
        true => verdict(rates.1 / rates.0 - 1.0, interval, -1.0, rules),
        false => Verdict::TooNoisy,
    };
    Some(row("all", "throughput", rates, interval, told))
}

fn class_rows(
    before: &ClassResult,
    after: &ClassResult,
    seconds: (f64, f64),
    rules: Rules,
) -> Vec<Row> {
    let blocks = |class: &ClassResult, seconds: f64| {
        Blocks::new(&class.samples.at_us, &class.samples.took_us, (seconds * 1e6) as u64)
    };
    let (of_a, of_b) = (blocks(before, seconds.0), blocks(after, seconds.1));
    let mut rows = match of_a.is_empty() && of_b.is_empty() {
        true => Vec::new(), // only errors, which get their own row
        false => latency_rows(&before.name, &of_a, &of_b, rules),
    };
    rows.push(error_row(&before.name, &before.figures, &after.figures, rules));
    rows
}

/// Compares p50, p95 and p99 of one class.
pub fn latency_rows(class: &str, a: &Blocks, b: &Blocks, rules: Rules) -> Vec<Row> {
    const QUANTILES: [f64; 3] = [0.5, 0.95, 0.99];
    let intervals = quantile_differences(a, b, &QUANTILES, CONFIDENCE, rules.seed);
    let figures = a.quantiles(&QUANTILES).into_iter().zip(b.quantiles(&QUANTILES));
    let named = ["p50", "p95", "p99"].into_iter().zip(figures.zip(intervals));
    let enough = a.len().min(b.len()) >= LEAST;
    let rows = named.map(|(measure, ((before, after), interval))| {
        let (before, after) = (zero_if_none(before), zero_if_none(after));
        let told = match enough {
            true => verdict(after / before - 1.0, interval, 1.0, rules),
            false => Verdict::TooNoisy,
        };
        row(class, measure, (before, after), interval, told)
    });
    rows.collect()
}

fn zero_if_none(figure: f64) -> f64 {
    if figure.is_nan() { 0.0 } else { figure }
}

fn row(
    class: &str,
    measure: &'static str,
    (before, after): (f64, f64),
    interval: Interval,
    verdict: Verdict,
) -> Row {
    Row {
        class: class.to_owned(),
        measure,
        before,
        after,
        difference: after / before - 1.0,
        interval: (interval.low, interval.high),
        verdict,
        // The p99 of a short run is mostly noise. It can report a regression, but a noisy p99 does
        // not make the comparison inconclusive.
        must_tell: measure != "p99",
    }
}

/// Classifies a difference. `sign` is 1 if higher is worse, and -1 if higher is better.
fn verdict(difference: f64, interval: Interval, sign: f64, rules: Rules) -> Verdict {
    let t = rules.threshold;
    let (d, ends) = (difference * sign, [interval.low * sign, interval.high * sign]);
    let (low, high) = (ends[0].min(ends[1]), ends[0].max(ends[1]));
    if low > 0.0 && d > t {
        Verdict::Worse
    } else if high < 0.0 && d < -t {
        Verdict::Better
    } else if low >= -t && high <= t {
        Verdict::Same
    } else if interval.half_width() <= rules.noise {
        Verdict::SameWithinNoise
    } else {
        Verdict::TooNoisy
    }
}

/// Compares the combined rate of errors and partial results. Any statistically significant increase
/// is a regression, regardless of the threshold.
fn error_row(class: &str, before: &QueryStats, after: &QueryStats, rules: Rules) -> Row {
    let failed = |figures: &QueryStats| (figures.num_errors() + figures.partial, figures.asked);
    let (a, b) = (failed(before), failed(after));
    let interval = share_difference(a, b, Z);
    let share = |(part, all): (u64, u64)| part as f64 / all.max(1) as f64;
    let verdict = if interval.low > 0.0 {
        Verdict::Worse
    } else if interval.high < 0.0 {
        Verdict::Better
    } else if a.0 == 0 && b.0 == 0 {
        Verdict::Same
    } else if interval.half_width() <= rules.noise {
        Verdict::SameWithinNoise
    } else {
        Verdict::TooNoisy
    };
    Row {
        difference: share(b) - share(a),
        ..row(class, "errors", (share(a), share(b)), interval, verdict)
    }
}
