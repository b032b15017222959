//! Computes the statistics of a run from its per-query samples.

use crate::perf::{
    BaselineResult, ClassResult, Histogram, Latency, QueryStats, Samples, Slice, SlowQuery,
    StageResult, workload::Stage,
};
use std::{collections::BTreeMap, time::Duration};

/// Number of slowest queries to report.
const SLOWEST: usize = 10;
/// Maximum number of time slices in a run.
const MAX_SLICES: f64 = 60.0;
/// Minimum length of a time slice, in seconds. Shorter slices hold too few queries.
const MIN_SLICE: f64 = 0.25;

/// The measurement of one query.
#[derive(Debug, Clone, Default)]
pub struct Sample {
    /// Index of the query's class.
    pub class: usize,
    /// Index of the query within its class.
    pub query: u32,
    /// Scheduled start, relative to the start of the measurement.
    pub at_us: u64,
    /// Time from the scheduled start to the last byte of the response.
    pub took_us: u64,
    /// How late an idle client sent the query, or `None` if the query had to wait for a client.
    pub late_us: Option<u64>,
    /// Outcome of the query.
    pub outcome: Outcome,
}

/// The outcome of a query.
#[derive(Debug, Clone)]
pub enum Outcome {
    /// The server returned results.
    Answered(ServerReport),
    /// The query failed, with a stable error code or a one-word reason.
    Failed(String),
}

/// Statistics that the server reports in a response.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub struct ServerReport {
    /// Latency as measured by the server.
    pub server_us: u64,
    /// Number of matching files.
    pub files: u64,
    /// Number of matching lines.
    pub lines: u64,
    /// Number of documents verified.
    pub candidates: u64,
    /// Number of bytes verified.
    pub bytes_verified: u64,
    /// Whether the results are partial.
    pub partial: bool,
    /// Correlation ID.
    pub request_id: String,
}

impl Default for Outcome {
    fn default() -> Self {
        Self::Answered(ServerReport::default())
    }
}

/// Statistics aggregated from all samples.
#[derive(Debug, Clone)]
pub struct Collected {
    /// Statistics across all classes.
    pub overall: QueryStats,
    /// Per-class results, in workload order.
    pub classes: Vec<ClassResult>,
    /// Statistics for each time slice.
    pub series: Vec<Slice>,
    /// The slowest queries, slowest first.
    pub slowest: Vec<SlowQuery>,
    /// Per-stage results, in order.
    pub stages: Vec<StageResult>,
    /// See [`RunResult::late_p99_us`](crate::perf::RunResult::late_p99_us).
    pub late_p99_us: Option<u64>,
}

/// Computes the statistics of a measurement that lasted for `over`. `names` holds the class names,
/// and `text` returns a query's text given its class and index.
pub fn collect(
    mut samples: Vec<Sample>,
    names: &[String],
    text: impl Fn(usize, u32) -> String,
    over: Duration,
    stages: &[Stage],
) -> Collected {
    samples.sort_by_key(|sample| (sample.at_us, sample.took_us));
    let seconds = over.as_secs_f64();
    let overall = figures(samples.iter(), seconds);
    let classes = names.iter().enumerate().map(|(class, name)| {
        let for_class = || samples.iter().filter(move |sample| sample.class == class);
        let answered = for_class().filter(|sample| report(sample).is_some());
        let mut columns = Samples::default();
        for sample in answered {
            columns.at_us.push(sample.at_us);
            columns.took_us.push(sample.took_us);
            columns.query.push(sample.query);
        }
        let figures = figures(for_class(), seconds);
        ClassResult { name: name.clone(), figures, samples: columns }
    });
    let classes = classes.collect();
    Collected {
        overall,
        classes,
        series: series(&samples, seconds),
        slowest: slowest(&samples, names, text),
        stages: stage_results(&samples, stages),
        late_p99_us: late_p99(&samples),
    }
}

fn stage_results(samples: &[Sample], stages: &[Stage]) -> Vec<StageResult> {
    let mut at = Duration::ZERO;
    let stage = |stage: &Stage| {
        let (start, end) = (at, at + stage.length);
        at = end;
        let times = start.as_micros()..end.as_micros();
        let of_stage = samples.iter().filter(|sample| times.contains(&u128::from(sample.at_us)));
        let (at_seconds, seconds) = (start.as_secs_f64(), stage.length.as_secs_f64());
        StageResult { at_seconds, seconds, rate: stage.rate, figures: figures(of_stage, seconds) }
    };
    stages.iter().map(stage).collect()
}

fn late_p99(samples: &[Sample]) -> Option<u64> {
    let late: Histogram = samples.iter().filter_map(|sample| sample.late_us).collect();
    (late.count() > 0).then(|| late.quantile(0.99))
}

fn report(sample: &Sample) -> Option<&ServerReport> {
    match &sample.outcome {
        Outcome::Answered(report) => Some(report),
        Outcome::Failed(_) => None,
    }
}

fn figures<'a>(samples: impl Iterator<Item = &'a Sample>, seconds: f64) -> QueryStats {
    let mut figures = QueryStats::default();
    let mut times = Histogram::default();
    for sample in samples {
        figures.asked += 1;
        match &sample.outcome {
            Outcome::Answered(report) => {
                figures.answered += 1;
                figures.partial += u64::from(report.partial);
                times.record(sample.took_us);
            }
            Outcome::Failed(code) => *figures.errors.entry(code.clone()).or_default() += 1,
        }
    }
    figures.throughput = figures.answered as f64 / seconds.max(1e-9);
    figures.latency = latency(&times);
    figures
}

/// Summarises a histogram as mean, percentiles and maximum.
pub fn latency(times: &Histogram) -> Latency {
    Latency {
        mean: times.mean(),
        p50: times.quantile(0.5),
        p90: times.quantile(0.9),
        p95: times.quantile(0.95),
        p99: times.quantile(0.99),
        max: times.max(),
    }
}

fn series(samples: &[Sample], seconds: f64) -> Vec<Slice> {
    let length = (seconds / MAX_SLICES).max(MIN_SLICE).min(seconds.max(1e-3));
    let num = (seconds / length).ceil().max(1.0) as usize;
    let mut slices = vec![(Slice::default(), Histogram::default()); num];
    for (number, (slice, _)) in slices.iter_mut().enumerate() {
        slice.at_seconds = number as f64 * length;
        slice.seconds = length.min(seconds - slice.at_seconds);
    }
    for sample in samples {
        let number = ((sample.at_us as f64 / 1e6 / length) as usize).min(num - 1);
        let (slice, times) = &mut slices[number];
        if report(sample).is_some() {
            slice.answered += 1;
            times.record(sample.took_us);
        } else {
            slice.errors += 1;
        }
    }
    let finished = slices.into_iter().map(|(mut slice, times)| {
        slice.p50_us = times.quantile(0.5);
        slice.p95_us = times.quantile(0.95);
        slice.max_us = times.max();
        slice
    });
    finished.collect()
}

/// Returns the slowest queries. Each query is listed once, with its highest latency.
fn slowest(
    samples: &[Sample],
    names: &[String],
    text: impl Fn(usize, u32) -> String,
) -> Vec<SlowQuery> {
    let mut worst: BTreeMap<(usize, u32), &Sample> = BTreeMap::new();
    for sample in samples.iter().filter(|sample| report(sample).is_some()) {
        let kept = worst.entry((sample.class, sample.query)).or_insert(sample);
        if sample.took_us > kept.took_us {
            *kept = sample;
        }
    }
    let mut worst: Vec<&Sample> = worst.into_values().collect();
    worst.sort_by_key(|sample| std::cmp::Reverse(sample.took_us));
    worst.truncate(SLOWEST);
    let shown = worst.into_iter().map(|sample| {
        let report = report(sample).cloned().unwrap_or_default();
        SlowQuery {
            class: names.get(sample.class).cloned().unwrap_or_default(),
            query: text(sample.class, sample.query),
            at_us: sample.at_us,
            took_us: sample.took_us,
            server_us: report.server_us,
            files: report.files,
            lines: report.lines,
            candidates: report.candidates,
            bytes_verified: report.bytes_verified,
            partial: report.partial,
            request_id: report.request_id,
        }
    });
    shown.collect()
}

/// Returns the median latency of each query in a class, keyed by query index.
pub fn medians(samples: &Samples) -> BTreeMap<u32, u64> {
    let mut by_query: BTreeMap<u32, Vec<u64>> = BTreeMap::new();
    for (query, took) in samples.query.iter().zip(&samples.took_us) {
        by_query.entry(*query).or_default().push(*took);
    }
    let median = |mut times: Vec<u64>| {
        times.sort_unstable();
        times[times.len() / 2]
    };
    by_query.into_iter().map(|(query, times)| (query, median(times))).collect()
}

/// Compares our median latencies for a class with another tool's. `theirs` holds the index, text
/// and latency of each pattern.
pub fn beside(tool: &str, class: &ClassResult, theirs: &[(u32, String, u64)]) -> BaselineResult {
    let ours = medians(&class.samples);
    let mut ratios: Vec<(f64, &str)> = theirs
        .iter()
        .filter_map(|(query, text, took)| {
            Some((*ours.get(query)? as f64 / (*took).max(1) as f64, text.as_str()))
        })
        .collect();
    ratios.sort_by(|a, b| a.0.total_cmp(&b.0));
    let worst = ratios.last().copied().unwrap_or_default();
    BaselineResult {
        tool: tool.to_owned(),
        class: class.name.clone(),
        num_queries: theirs.len() as u64,
        latency: latency(&theirs.iter().map(|(_, _, took)| *took).collect()),
        ratio_median: ratios.get(ratios.len() / 2).copied().unwrap_or_default().0,
        ratio_worst: worst.0,
        worst_query: worst.1.to_owned(),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn sample(class: usize, query: u32, at_ms: u64, took_ms: u64) -> Sample {
        let (at_us, took_us) = (at_ms * 1000, took_ms * 1000);
        Sample { class, query, at_us, took_us, ..Sample::default() }
    }

    fn failed(at_ms: u64, code: &str) -> Sample {
        Sample { outcome: Outcome::Failed(code.into()), ..sample(1, 0, at_ms, 9999) }
    }

    fn collected() -> Collected {
        let mut samples: Vec<Sample> =
            (0..100).map(|i| sample(0, i as u32 % 7, i * 100, i + 1)).collect();
        samples.extend([failed(5, "AX-Q001"), failed(9_990, "AX-Q001"), failed(9_999, "timeout")]);
        let partial = ServerReport { partial: true, files: 3, ..ServerReport::default() };
        samples.push(Sample { outcome: Outcome::Answered(partial), ..sample(1, 1, 10, 500) });
        samples.reverse();
        let names = ["fast".to_owned(), "slow".to_owned()];
        let text = |class, query| format!("{class}/{query}");
        collect(samples, &names, text, Duration::from_secs(10), &[])
    }

    #[test]
    fn failures_are_counted_and_not_timed() {
        let all = collected();
        let overall = &all.overall;
        assert_eq!((overall.asked, overall.answered, overall.partial), (104, 101, 1));
        assert_eq!(
            overall.errors.iter().collect::<Vec<_>>(),
            [(&"AX-Q001".into(), &2), (&"timeout".into(), &1)]
        );
        assert_eq!(overall.num_errors(), 3);
        assert!((overall.throughput - 10.1).abs() < 1e-9);
        assert!((overall.latency.max as f64 / 500_000.0 - 1.0).abs() < 0.001);
        let fast = &all.classes[0].figures.latency;
        assert!((fast.p50 as f64 / 50_000.0 - 1.0).abs() < 0.001, "{fast:?}");
        assert!((fast.p95 as f64 / 95_000.0 - 1.0).abs() < 0.001, "{fast:?}");
        assert!(all.classes[0].samples.at_us.is_sorted());
    }

    #[test]
    fn slices_cover_the_time_and_all_queries() {
        let all = collected();
        assert_eq!(all.series.len(), 40);
        assert_eq!(all.series.iter().map(|slice| slice.answered).sum::<u64>(), 101);
        assert_eq!(all.series.iter().map(|slice| slice.errors).sum::<u64>(), 3);
        let seconds: f64 = all.series.iter().map(|slice| slice.seconds).sum();
        assert!((seconds - 10.0).abs() < 1e-9);
    }

    #[test]
    fn each_slow_query_is_told_once() {
        let slowest = collected().slowest;
        assert_eq!(slowest.len(), 8, "seven queries of one class, one of the other");
        assert_eq!((slowest[0].query.as_str(), slowest[0].files), ("1/1", 3));
        assert!(slowest.windows(2).all(|pair| pair[0].took_us >= pair[1].took_us));
    }

    #[test]
    fn ratios_are_over_medians_of_each_query() {
        let class = collected().classes.remove(0);
        let ours = medians(&class.samples);
        let theirs: Vec<_> = ours.iter().map(|(q, us)| (*q, format!("q{q}"), us * 2)).collect();
        let mut result = beside("rg", &class, &theirs);
        assert_eq!((result.ratio_median, result.ratio_worst), (0.5, 0.5));
        let slow: Vec<_> = theirs
            .iter()
            .map(|(q, text, us)| (*q, text.clone(), if *q == 3 { us / 8 } else { *us }))
            .collect();
        result = beside("rg", &class, &slow);
        assert_eq!((result.ratio_median, result.worst_query.as_str()), (0.5, "q3"));
        assert!((result.ratio_worst - 4.0).abs() < 0.01);
    }
}
