//! Runs judged queries against an in-process index, with any ranking parameters.

use super::{
    corpus::Corpus,
    error::{RelevanceError, Result},
    progress::Progress,
    sets::Question,
};
use crate::relevance::{
    DEPTH, Expected, FileId, Measure, QueryResult, Results, ranks,
    sweep::{Setting, SweptParameter},
};
use ax_engine::{RankingParameters, SearchOptions, Stop};
use ax_model::{Code, CodedError};
use std::{
    num::NonZero,
    sync::{
        Arc,
        atomic::{AtomicUsize, Ordering},
    },
    thread,
};

/// Returns the name and range of every ranking parameter, for use in sweeps.
pub fn knobs() -> Vec<SweptParameter> {
    let knob = |parameter: &ax_engine::Parameter| SweptParameter {
        name: parameter.name.to_owned(),
        min: parameter.min,
        max: parameter.max,
    };
    RankingParameters::ALL.iter().map(knob).collect()
}

/// Returns the default parameters with the `NAME=VALUE` overrides applied.
pub fn setting(changes: &[String]) -> Result<Setting> {
    let bad = |what: String| CodedError::new(Code::ConfigBadValue, what).in_field("--param");
    let mut parameters = RankingParameters::default();
    for change in changes {
        let read =
            change.split_once('=').and_then(|(name, value)| Some((name, value.parse().ok()?)));
        let (name, value) =
            read.ok_or_else(|| bad(format!("`{change}`: expected `NAME=VALUE`")))?;
        parameters.set(name, value).map_err(|error| bad(error.to_string()))?;
    }
    let value = |parameter: &ax_engine::Parameter| {
        (parameter.name.to_owned(), parameters.get(parameter.name).unwrap_or(parameter.default))
    };
    Ok(RankingParameters::ALL.iter().map(value).collect())
}

/// Runs all queries and returns the results, together with the corpus and parameters used.
pub fn results(corpus: &Corpus, questions: &[Question], setting: &Setting) -> Result<Results> {
    let all: Vec<&Question> = questions.iter().collect();
    let progress = Progress::of("running queries", all.len() as u64);
    Ok(Results {
        ax: ax_common::version::current().to_owned(),
        corpus: corpus.identity.clone(),
        num_files: corpus.files.len() as u64,
        parameters: setting.clone(),
        queries: ask(corpus, &all, setting, &progress)?,
    })
}

/// Runs the queries in parallel with the given parameters.
pub fn ask(
    corpus: &Corpus,
    questions: &[&Question],
    setting: &Setting,
    progress: &Progress,
) -> Result<Vec<QueryResult>> {
    let mut ranking = RankingParameters::default();
    for (name, value) in setting {
        let set = ranking.set(name, *value);
        set.map_err(|error| CodedError::new(Code::ConfigBadValue, error.to_string()))?;
    }
    let ranking = Arc::new(ranking);
    let limits = ax_search::root::RequestLimits::default();
    let one = |question: &&Question| {
        let options = SearchOptions {
            limit: DEPTH,
            sort: question.query.shape.sort,
            // Proximity is scored on retained matches only, so use a normal search's line limit.
            max_lines_per_file: limits.default_lines_per_file as usize,
            ranking: Arc::clone(&ranking),
            ..SearchOptions::default()
        };
        let outcome = corpus.snapshot.search(&question.query, &options, &Stop::never())?;
        let answer = outcome.files.into_iter();
        let answer: Vec<_> =
            answer.map(|file| FileId::new(file.key.repo.as_str(), file.key.path)).collect();
        progress.add(1);
        Ok::<_, RelevanceError>(result(question, &answer, false))
    };
    on_all_cores(questions, one)
}

/// Applies `work` to every item on dedicated threads. A search distributes its work over a thread
/// pool, so searches that were started inside that pool could deadlock.
fn on_all_cores<T: Sync, R: Send>(
    all: &[T],
    work: impl Fn(&T) -> Result<R> + Sync,
) -> Result<Vec<R>> {
    let next = AtomicUsize::new(0);
    let worker = || {
        let mut done = Vec::new();
        while let Some((place, item)) = take(&next, all) {
            done.push((place, work(item)));
        }
        done
    };
    let num_threads = thread::available_parallelism().map_or(1, NonZero::get);
    let mut done = thread::scope(|scope| {
        let threads: Vec<_> = (0..num_threads).map(|_| scope.spawn(worker)).collect();
        let join = |thread: thread::ScopedJoinHandle<'_, Vec<_>>| {
            thread.join().unwrap_or_else(|panic| std::panic::resume_unwind(panic))
        };
        threads.into_iter().flat_map(join).collect::<Vec<_>>()
    });
    done.sort_unstable_by_key(|(place, _)| *place);
    done.into_iter().map(|(_, result)| result).collect()
}

fn take<'a, T>(next: &AtomicUsize, all: &'a [T]) -> Option<(usize, &'a T)> {
    let place = next.fetch_add(1, Ordering::Relaxed);
    all.get(place).map(|item| (place, item))
}

/// Builds a query's result from the ranked list of files that it returned.
pub fn result(question: &Question, answer: &[FileId], partial: bool) -> QueryResult {
    let expected: Vec<Expected> = question.judged.expected.clone();
    QueryResult {
        set: question.set.clone(),
        query: question.judged.query.clone(),
        ranks: ranks(&expected, answer),
        expected,
        partial,
    }
}

/// Returns the mean reciprocal rank of `results`.
pub fn mrr(results: &[QueryResult]) -> f64 {
    let sum: f64 = results.iter().map(|result| result.score(Measure::Mrr)).sum();
    sum / results.len().max(1) as f64
}
