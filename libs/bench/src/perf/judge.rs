//! Decides whether a run is valid, and whether it met its thresholds.

pub use super::result::Judged;

use crate::perf::{
    QueryStats, RunResult,
    workload::{Thresholds, format_micros},
};

/// Maximum p99 send delay of idle clients, in microseconds. Above it, they were starved of CPU.
pub const MOST_LATE_US: u64 = 20_000;

/// The verdict of a run with thresholds.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Verdict {
    /// All required thresholds were met.
    Passed,
    /// At least one required threshold was not met.
    Failed,
    /// The clients sent queries too late, so the results measure the clients, not the server.
    Invalid,
}

/// Checks a run against its thresholds, separately for each stage if it has stages.
pub fn judge(thresholds: &Thresholds, result: &RunResult) -> Vec<Judged> {
    if result.stages.is_empty() {
        return judged(thresholds, &result.overall, "", true);
    }
    let of_stage = |stage: &crate::perf::StageResult| {
        let decides = thresholds.up_to_rate.is_none_or(|most| stage.rate <= most);
        judged(thresholds, &stage.figures, &format!("{}/s", stage.rate), decides)
    };
    result.stages.iter().flat_map(of_stage).collect()
}

/// Returns the overall verdict from the results of [`judge`].
pub fn verdict(result: &RunResult) -> Verdict {
    if result.late_p99_us.is_some_and(|late| late > MOST_LATE_US) {
        return Verdict::Invalid;
    }
    match result.judged.iter().all(|judged| judged.is_kept || !judged.decides) {
        true => Verdict::Passed,
        false => Verdict::Failed,
    }
}

fn judged(
    thresholds: &Thresholds,
    figures: &QueryStats,
    stage: &str,
    decides: bool,
) -> Vec<Judged> {
    let (latency, asked) = (&figures.latency, figures.asked.max(1) as f64);
    let judged = |what: &str, limit: String, found: String, is_kept: bool| {
        let (what, stage) = (what.to_owned(), stage.to_owned());
        Judged { stage, what, limit, found, is_kept, decides }
    };
    let times = [
        ("p50", thresholds.p50, latency.p50),
        ("p95", thresholds.p95, latency.p95),
        ("p99", thresholds.p99, latency.p99),
        ("max", thresholds.max, latency.max),
    ];
    let times = times.into_iter().filter_map(|(what, limit, found)| {
        let limit = limit?.as_micros();
        // Without any responses there is no latency, so the threshold is not met.
        let is_kept = u128::from(found) <= limit && figures.answered > 0;
        Some(judged(what, format_micros(limit as f64), format_micros(found as f64), is_kept))
    });
    let shares = [
        ("errors", thresholds.errors, figures.num_errors()),
        ("partial answers", thresholds.partial, figures.partial),
    ];
    let shares = shares.into_iter().filter_map(|(what, limit, found)| {
        let (limit, found) = (limit?, found as f64 / asked);
        Some(judged(what, percent(limit), percent(found), found <= limit))
    });
    times.chain(shares).collect()
}

fn percent(share: f64) -> String {
    let text = format!("{:.3}", share * 100.0);
    format!("{} %", text.trim_end_matches('0').trim_end_matches('.'))
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::perf::{Latency, StageResult};
    use std::time::Duration;

    fn figures(p95: u64, errors: u64) -> QueryStats {
        let errors = (errors > 0).then(|| ("AX-A008".to_owned(), errors)).into_iter().collect();
        let latency = Latency { p95, ..Default::default() };
        QueryStats { asked: 1000, answered: 990, errors, latency, ..Default::default() }
    }

    fn thresholds() -> Thresholds {
        let p95 = Some(Duration::from_millis(100));
        Thresholds { p95, errors: Some(0.001), ..Default::default() }
    }

    fn run(overall: QueryStats, stages: Vec<StageResult>, thresholds: &Thresholds) -> RunResult {
        let mut result = RunResult { overall, stages, ..Default::default() };
        result.judged = judge(thresholds, &result);
        result
    }

    #[test]
    fn a_threshold_that_is_not_kept_fails_the_run() {
        for (p95, errors, expected) in
            [(100_000, 1, Verdict::Passed), (100_001, 0, Verdict::Failed), (1, 2, Verdict::Failed)]
        {
            let result = run(figures(p95, errors), Vec::new(), &thresholds());
            assert_eq!(verdict(&result), expected, "{:?}", result.judged);
        }
        let late = RunResult { late_p99_us: Some(MOST_LATE_US + 1), ..Default::default() };
        assert_eq!(verdict(&late), Verdict::Invalid);
        assert_eq!(run(figures(1, 2), Vec::new(), &thresholds()).judged[1].found, "0.2 %");
    }

    #[test]
    fn stages_over_a_rate_may_break() {
        let stage =
            |rate, p95| StageResult { rate, figures: figures(p95, 0), ..Default::default() };
        let stages = || vec![stage(50.0, 20_000), stage(500.0, 900_000)];
        assert_eq!(verdict(&run(figures(1, 0), stages(), &thresholds())), Verdict::Failed);
        let spike = Thresholds { up_to_rate: Some(50.0), ..thresholds() };
        assert_eq!(verdict(&run(figures(1, 0), stages(), &spike)), Verdict::Passed);
    }
}
