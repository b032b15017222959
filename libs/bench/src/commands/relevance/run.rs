//! `ax perf relevance run`: runs judged queries, and reports metrics, sweeps and comparisons.

use super::{
    corpus::CorpusArgs,
    error::{Result, bad_option},
    evaluate,
    explore::{Best, ExploreArgs, explore},
    files::write,
    print, server,
    set_cache::DrawArgs,
    sets::{self, Question},
};
use crate::{
    relevance::{
        Half, Results, Row,
        ablation::Ablation,
        baseline::{self, Comparison},
        figures,
        sweep::{Setting, Trial},
    },
    report::relevance,
};
use ax_model::{Code, CodedError};
use ax_terminal::files::read_text;
use clap::{Args, ValueEnum};
use serde::Serialize;
use std::{path::PathBuf, process::ExitCode};

/// Arguments of `ax perf relevance run`.
#[derive(Debug, Args)]
pub struct RunArgs {
    /// The corpus to search.
    #[command(flatten)]
    pub corpus: CorpusArgs,
    /// Query this server instead of searching in-process. Requires `--set`.
    #[arg(long, value_name = "URL", conflicts_with_all = ["corpora", "draw"])]
    pub server: Option<String>,
    /// File of judged queries. Can be repeated. Sets are generated from the corpus if you omit this
    /// flag or pass `--draw`.
    #[arg(long = "set", value_name = "FILE")]
    pub sets: Vec<PathBuf>,
    /// Options for generating query sets.
    #[command(flatten)]
    pub draw: DrawArgs,
    /// Which half of the queries to report metrics for.
    #[arg(long, value_enum)]
    pub half: Option<HalfArg>,
    /// Override a ranking parameter. Can be repeated.
    #[arg(long = "param", value_name = "NAME=VALUE", conflicts_with = "server")]
    pub params: Vec<String>,
    /// Options for ablation and parameter tuning.
    #[command(flatten)]
    pub explore: ExploreArgs,
    /// Save the results to this file, for later use with `--baseline`.
    #[arg(long, value_name = "FILE")]
    pub save: Option<PathBuf>,
    /// Compare with results that were saved with `--save`.
    #[arg(long, value_name = "FILE")]
    pub baseline: Option<PathBuf>,
    /// Compare even if the baseline used a different corpus.
    #[arg(long)]
    pub force: bool,
    /// Write the full results to this file as JSON.
    #[arg(long, value_name = "FILE")]
    pub json: Option<PathBuf>,
    /// Write a self-contained HTML report with plots to this file.
    #[arg(long, value_name = "FILE")]
    pub html: Option<PathBuf>,
}

/// The values of `--half`.
#[derive(Debug, Clone, Copy, PartialEq, Eq, ValueEnum)]
pub enum HalfArg {
    /// The half used for tuning parameters.
    Tune,
    /// The held-out half used for reporting metrics (default).
    Test,
    /// Both halves.
    All,
}

/// The full output of a run, as written by `--json`.
#[derive(Serialize)]
struct Found {
    results: Results,
    /// The half that `figures` covers, or `None` for both.
    half: Option<Half>,
    figures: Vec<Row>,
    ablations: Vec<Ablation>,
    trials: Vec<Trial>,
    best: Option<Best>,
    comparison: Option<Comparison>,
}

/// Runs the command.
pub fn run(args: &RunArgs) -> Result<ExitCode> {
    let half = half(args)?;
    let start = evaluate::setting(&args.params)?;
    let corpus = args.corpus.open()?;
    if corpus.is_none() && args.server.is_none() {
        return Err(bad_option(
            "--corpus",
            "nothing to search: pass --corpus DIR and --work DIR, or --server URL",
        ));
    }
    let questions = sets::gather(&args.sets, &args.draw, corpus.as_ref())?;
    let results = match (&corpus, &args.server) {
        (Some(corpus), _) => evaluate::results(corpus, &questions, &start)?,
        (None, url) => query_server(url.as_deref().unwrap_or_default(), &questions)?,
    };
    let figures = figures(&results.queries, half);
    print::figures(&figures, &results, half);
    let (ablations, trials, best) = match &corpus {
        Some(corpus) => explore(&args.explore, corpus, &questions, &start, &results.queries)?,
        None => Default::default(),
    };
    let comparison = compare(args, &results)?;
    let found = Found { results, half, figures, ablations, trials, best, comparison };
    keep(args, &found)?;
    let is_worse = found.comparison.as_ref().is_some_and(Comparison::is_worse);
    Ok(ExitCode::from(u8::from(is_worse)))
}

/// Returns the half to report metrics for. A sweep rejects the test half, because showing its
/// metrics next to the trials would invite tuning on it.
fn half(args: &RunArgs) -> Result<Option<Half>> {
    let is_sweep = args.explore.is_sweep();
    match args.half {
        Some(HalfArg::Test | HalfArg::All) if is_sweep => Err(bad_option(
            "--half",
            "a sweep cannot use the test half: omit --half, or pass `--half tune`",
        )),
        Some(HalfArg::Tune) => Ok(Some(Half::Tune)),
        None if is_sweep => Ok(Some(Half::Tune)),
        Some(HalfArg::Test) | None => Ok(Some(Half::Test)),
        Some(HalfArg::All) => Ok(None),
    }
}

fn query_server(url: &str, questions: &[Question]) -> Result<Results> {
    Ok(Results {
        ax: ax_common::version::current().to_owned(),
        corpus: "server".to_owned(), // a server does not report which files it has indexed
        num_files: 0,
        parameters: Setting::new(),
        queries: server::ask(url, questions)?,
    })
}

fn compare(args: &RunArgs, results: &Results) -> Result<Option<Comparison>> {
    let Some(path) = &args.baseline else { return Ok(None) };
    let before = baseline::read(&path.display().to_string(), read_text(path)?.as_bytes())?;
    let found = baseline::compare(&before, results, args.force)?;
    print::comparison(&found);
    Ok(Some(found))
}

fn keep(args: &RunArgs, found: &Found) -> Result<()> {
    if let Some(path) = &args.save {
        write(path, &json(&found.results)?)?;
    }
    if let Some(path) = &args.json {
        write(path, &json(found)?)?;
    }
    if let Some(path) = &args.html {
        let best = found.best.as_ref().map(|best| (&best.setting, best.test_gain));
        let page = relevance::page(&relevance::Findings {
            results: &found.results,
            figures: &found.figures,
            half: found.half,
            ablations: &found.ablations,
            trials: &found.trials,
            best,
            comparison: found.comparison.as_ref(),
        });
        write(path, page.as_bytes())?;
    }
    Ok(())
}

fn json(value: &impl Serialize) -> Result<Vec<u8>> {
    let text = serde_json::to_vec_pretty(value);
    Ok(text.map_err(|error| CodedError::new(Code::Internal, error.to_string()))?)
}
