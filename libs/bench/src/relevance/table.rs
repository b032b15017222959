//! Formats results as table cells. The caller aligns the columns.

use crate::relevance::{
    Estimate, Measure, Results, Row, ablation::Ablation, baseline::Change, sweep::Trial,
};

/// Column names for [`figure_cells`]. All columns except the first are numeric.
pub const FIGURES: [&str; 9] = [
    "set",
    "queries",
    "missed",
    "MRR",
    "recall@1",
    "recall@5",
    "recall@10",
    "recall@50",
    "nDCG@10",
];

/// Column names for [`ablation_cells`]. The first and last columns are text.
pub const ABLATION: [&str; 7] =
    ["without", "value", "MRR, tune", "nDCG, tune", "MRR, test", "nDCG, test", "verdict"];

/// Formats a row of metrics, each with the half-width of its confidence interval.
pub fn figure_cells(row: &Row) -> Vec<String> {
    let mut cells = vec![row.set.clone(), row.num_queries.to_string(), row.num_missed.to_string()];
    cells.extend(row.measures.iter().map(with_margin));
    cells
}

/// Formats an ablation as a row.
pub fn ablation_cells(found: &Ablation) -> Vec<String> {
    let mut cells = vec![found.parameter.clone(), number(found.value)];
    let differences = [found.tune_mrr, found.tune_ndcg, found.test_mrr, found.test_ndcg];
    cells.extend(differences.iter().map(difference));
    cells.push(found.verdict.words().to_owned());
    cells
}

/// Formats a changed query as a row: set, ranks, query and file.
pub fn change_cells(change: &Change) -> Vec<String> {
    let Change { set, query, file, before, after, .. } = change;
    vec![set.clone(), format!("{} → {}", rank(*before), rank(*after)), query.clone(), file.clone()]
}

/// Returns the column names for [`trial_cells`]: the parameters that vary between trials.
pub fn trial_columns(trials: &[Trial]) -> Vec<String> {
    let Some(first) = trials.first() else { return Vec::new() };
    let differs = |name: &&String| {
        trials.iter().any(|trial| trial.setting.get(*name) != first.setting.get(*name))
    };
    first.setting.keys().filter(differs).cloned().collect()
}

/// Formats a trial as a row: the values of the parameters in `columns`, then the MRR.
pub fn trial_cells(trial: &Trial, columns: &[String]) -> Vec<String> {
    let value = |name: &String| trial.setting.get(name).map_or_else(String::new, |v| number(*v));
    let mut cells: Vec<String> = columns.iter().map(value).collect();
    cells.push(format!("{:.4}", trial.score));
    cells
}

/// Returns a row for each query that found no expected file: set, query and first expected file.
pub fn missed(results: &Results, half: Option<crate::relevance::Half>) -> Vec<Vec<String>> {
    let missed = results.queries.iter().filter(|query| {
        query.first_rank().is_none() && half.is_none_or(|half| query.half() == half)
    });
    let cells = missed.map(|query| {
        let file = query.expected.first().map(|one| one.file.to_string());
        vec![query.set.clone(), query.query.clone(), file.unwrap_or_default()]
    });
    cells.collect()
}

/// Returns one row per metric, with the change in that metric.
pub fn difference_cells(differences: &[Estimate]) -> Vec<Vec<String>> {
    let names = Measure::ALL.iter().map(|measure| measure.name().to_owned());
    names.zip(differences).map(|(name, found)| vec![name, difference(found)]).collect()
}

/// Formats a mean with the half-width of its confidence interval.
pub fn with_margin(estimate: &Estimate) -> String {
    format!("{:.3} ±{:.3}", estimate.value, (estimate.high - estimate.low) / 2.0)
}

/// Formats a difference with its confidence interval.
pub fn difference(estimate: &Estimate) -> String {
    let Estimate { value, low, high } = estimate;
    if [value, low, high].iter().all(|end| **end == 0.0) {
        return "0".to_owned();
    }
    format!("{value:+.4} ({low:+.4} … {high:+.4})")
}

/// Formats a rank, or a dash if there is none.
pub fn rank(rank: Option<u32>) -> String {
    rank.map_or_else(|| "–".to_owned(), |rank| rank.to_string())
}

/// Formats a parameter's value.
pub fn number(value: f32) -> String {
    let text = format!("{value:.4}");
    text.trim_end_matches('0').trim_end_matches('.').to_owned()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn numbers_are_short() {
        assert_eq!([1.0, 0.75, 0.04, 20.0, 0.0].map(number), ["1", "0.75", "0.04", "20", "0"]);
        let estimate = Estimate { value: -0.01234, low: -0.02, high: 0.001 };
        assert_eq!(difference(&estimate), "-0.0123 (-0.0200 … +0.0010)");
        assert_eq!(difference(&Estimate { value: 0.0, low: 0.0, high: 0.0 }), "0");
        assert_eq!(with_margin(&Estimate { value: 0.5, low: 0.4, high: 0.6 }), "0.500 ±0.100");
        assert_eq!([rank(Some(7)), rank(None)], ["7", "–"]);
    }

    #[test]
    fn trials_show_only_what_differs() {
        let trial = |b: f32| Trial {
            moved: None,
            setting: [("b".to_owned(), b), ("k1".to_owned(), 1.2)].into(),
            score: 0.5,
        };
        let trials = [trial(0.5), trial(0.75)];
        let columns = trial_columns(&trials);
        assert_eq!(columns, ["b"]);
        assert_eq!(trial_cells(&trials[1], &columns), ["0.75", "0.5000"]);
    }
}
