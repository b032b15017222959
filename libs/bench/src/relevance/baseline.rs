//! Compares results with a saved baseline.
//!
//! The verdict is based on the paired difference in MRR on the test half. The ranking is considered
//! worse only if the whole confidence interval is below zero.

use crate::relevance::{Estimate, Half, Measure, QueryResult, Results, paired};
use ax_model::{Code, CodedError};
use serde::Serialize;
use std::collections::HashMap;

/// A comparison of two runs over the queries that they share.
#[derive(Debug, Clone, PartialEq, Serialize)]
pub struct Comparison {
    /// Number of queries in both runs.
    pub num_common: usize,
    /// Number of queries in only one of the runs. These are ignored.
    pub num_single: usize,
    /// Change in each metric on the test half, in the order of [`Measure::ALL`].
    pub differences: Vec<Estimate>,
    /// Queries whose first expected file now ranks higher, largest gain first.
    pub better: Vec<Change>,
    /// Queries whose first expected file now ranks lower or is missing, largest loss first.
    pub worse: Vec<Change>,
    /// Parameters that differ, as `(name, before, now)`.
    pub parameters: Vec<(String, Option<f32>, Option<f32>)>,
    /// Whether the runs searched different corpora.
    pub other_corpus: bool,
}

/// A query whose rank changed.
#[derive(Debug, Clone, PartialEq, Serialize)]
pub struct Change {
    /// Name of the query set.
    pub set: String,
    /// The half that the query belongs to.
    pub half: Half,
    /// Query text.
    pub query: String,
    /// The first expected file.
    pub file: String,
    /// Rank in the baseline, or `None` if no expected file was found.
    pub before: Option<u32>,
    /// Rank in the current run.
    pub after: Option<u32>,
}

impl Comparison {
    /// Checks whether MRR dropped significantly.
    pub fn is_worse(&self) -> bool {
        self.differences.first().is_some_and(Estimate::is_negative)
    }
}

/// Parses saved results.
///
/// # Errors
/// AX-P002 if the text is not a valid results file.
pub fn read(name: &str, text: &[u8]) -> Result<Results, CodedError> {
    serde_json::from_slice(text).map_err(|error| {
        CodedError::new(
            Code::ResultsIncomparable,
            format!("{name} is not a valid results file: {error}"),
        )
        .in_field("--baseline")
        .hint("pass a file written by `ax perf relevance run --save`")
    })
}

/// Compares results with a baseline.
///
/// # Errors
/// AX-P002 if they have no query in common, or if the corpora differ and `forced` is not set.
pub fn compare(before: &Results, now: &Results, forced: bool) -> Result<Comparison, CodedError> {
    let refuse = |what: &str, hint: &str| {
        CodedError::new(Code::ResultsIncomparable, what).in_field("--baseline").hint(hint)
    };
    let other_corpus = before.corpus != now.corpus;
    if other_corpus && !forced {
        return Err(refuse(
            "the baseline was measured on a different corpus",
            "save a new baseline, or use --force to compare anyway",
        ));
    }
    let pairs = pairs(before, now);
    if pairs.is_empty() {
        return Err(refuse(
            "the baseline has no query in common with this run",
            "use the same sets, seed and number of queries as the baseline",
        ));
    }
    let tested: Vec<_> = pairs.iter().copied().filter(|pair| pair.1.half() == Half::Test).collect();
    let difference = |measure| paired(tested.iter().copied(), measure);
    let (better, worse) = changes(&pairs);
    Ok(Comparison {
        num_common: pairs.len(),
        num_single: before.queries.len() + now.queries.len() - 2 * pairs.len(),
        differences: Measure::ALL.map(difference).to_vec(),
        better,
        worse,
        parameters: parameters(before, now),
        other_corpus,
    })
}

/// Pairs up the queries that have the same set, text and expected files.
fn pairs<'a>(before: &'a Results, now: &'a Results) -> Vec<(&'a QueryResult, &'a QueryResult)> {
    let key = |query: &'a QueryResult| (query.set.as_str(), query.query.as_str());
    let old: HashMap<_, _> = before.queries.iter().map(|query| (key(query), query)).collect();
    let pair = |query| {
        let old = *old.get(&key(query))?;
        (old.expected == query.expected).then_some((old, query))
    };
    now.queries.iter().filter_map(pair).collect()
}

fn changes(pairs: &[(&QueryResult, &QueryResult)]) -> (Vec<Change>, Vec<Change>) {
    let mut found: Vec<(f64, Change)> = Vec::new();
    for (old, new) in pairs {
        let (before, after) = (old.first_rank(), new.first_rank());
        if before != after {
            let gain = new.score(Measure::Mrr) - old.score(Measure::Mrr);
            let change = Change {
                set: new.set.clone(),
                half: new.half(),
                query: new.query.clone(),
                file: new.expected.first().map(|one| one.file.to_string()).unwrap_or_default(),
                before,
                after,
            };
            found.push((gain, change));
        }
    }
    found.sort_by(|a, b| b.0.abs().total_cmp(&a.0.abs()));
    let (better, worse): (Vec<_>, Vec<_>) = found.into_iter().partition(|(gain, _)| *gain > 0.0);
    let changes = |found: Vec<(f64, Change)>| found.into_iter().map(|(_, change)| change).collect();
    (changes(better), changes(worse))
}

fn parameters(before: &Results, now: &Results) -> Vec<(String, Option<f32>, Option<f32>)> {
    let mut names: Vec<&String> = before.parameters.keys().chain(now.parameters.keys()).collect();
    names.sort();
    names.dedup();
    let of = |results: &Results, name| results.parameters.get(name).copied();
    let rows = names.into_iter().map(|name| (name.clone(), of(before, name), of(now, name)));
    rows.filter(|(_, before, now)| before != now).collect()
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::relevance::results::tests::result;

    fn results(rank: impl Fn(usize) -> Option<u32>) -> Results {
        Results {
            ax: "0".into(),
            corpus: "c".into(),
            num_files: 100,
            parameters: [("b".to_owned(), 0.75), ("k1".to_owned(), 1.2)].into(),
            queries: (0..100).map(|i| result("s", i, rank(i))).collect(),
        }
    }

    #[test]
    fn the_same_is_no_worse() {
        let found = compare(&results(|_| Some(2)), &results(|_| Some(2)), false).unwrap();
        assert!(!found.is_worse() && found.better.is_empty() && found.worse.is_empty());
        assert_eq!((found.num_common, found.num_single), (100, 0));
    }

    #[test]
    fn what_changed_is_named_largest_first() {
        let before = results(|i| if i == 7 { None } else { Some(2) });
        let mut now = results(|i| match i {
            3 => Some(5),
            4 => None,
            7 => Some(50),
            8 => Some(1),
            _ => Some(2),
        });
        now.parameters.insert("b".into(), 0.5);
        now.queries.push(result("s", 200, Some(1)));
        let found = compare(&before, &now, false).unwrap();
        let ranks = |changes: &[Change]| -> Vec<_> {
            changes.iter().map(|c| (c.query.clone(), c.before, c.after)).collect()
        };
        let expected =
            [("query 8".to_owned(), Some(2), Some(1)), ("query 7".to_owned(), None, Some(50))];
        assert_eq!(ranks(&found.better), expected);
        let expected =
            [("query 4".to_owned(), Some(2), None), ("query 3".to_owned(), Some(2), Some(5))];
        assert_eq!(ranks(&found.worse), expected);
        assert_eq!(found.parameters, [("b".to_owned(), Some(0.75), Some(0.5))]);
        assert_eq!(found.num_single, 1);
        assert!(
            !found.is_worse(),
            "two queries of a hundred are noise: {:?}",
            found.differences[0]
        );
    }

    #[test]
    fn a_fall_beyond_noise_is_worse() {
        let found = compare(&results(|_| Some(1)), &results(|i| Some(1 + i as u32 % 3)), false);
        assert!(found.unwrap().is_worse());
        let found = compare(&results(|i| Some(1 + i as u32 % 3)), &results(|_| Some(1)), false);
        assert!(!found.unwrap().is_worse());
    }

    #[test]
    fn what_cannot_be_compared_is_refused() {
        let (before, mut now) = (results(|_| Some(1)), results(|_| Some(1)));
        now.corpus = "d".into();
        let fault = compare(&before, &now, false).unwrap_err();
        assert_eq!(fault.code, Code::ResultsIncomparable);
        assert!(compare(&before, &now, true).unwrap().other_corpus);
        now.queries.iter_mut().for_each(|query| query.set = "t".into());
        assert!(compare(&before, &now, true).unwrap_err().message.contains("no query in common"));
        let fault = read("a.json", b"{}").unwrap_err();
        assert!(
            fault.message.starts_with("a.json is not a valid results file: missing field"),
            "{fault}"
        );
    }

    #[test]
    fn results_survive_being_kept() {
        let results = results(|i| (i % 2 == 0).then_some(3));
        let text = serde_json::to_vec(&results).unwrap();
        assert_eq!(read("a.json", &text).unwrap(), results);
    }
}
