//! `ax perf relevance run`: asks judged queries, and prints and writes figures, sweeps and comparisons.

use super::{
    corpus::CorpusArgs,
    draw::DrawArgs,
    error::{Result, bad_option},
    evaluate,
    explore::{Best, ExploreArgs, explore},
    files::write,
    print, server,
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
use ax_model::{Code, Fault};
use ax_terminal::files::read_text;
use clap::{Args, ValueEnum};
use serde::Serialize;
use std::{path::PathBuf, process::ExitCode};

/// Arguments of `ax perf relevance run`.
#[derive(Debug, Args)]
pub struct RunArgs {
    /// What to search.
    #[command(flatten)]
    pub corpus: CorpusArgs,
    /// Ask this server instead of searching in process; needs `--set`.
    #[arg(long, value_name = "URL", conflicts_with_all = ["corpora", "draw"])]
    pub server: Option<String>,
    /// Set of judged queries; can be given several times. Without any, and with `--draw`, sets are drawn.
    #[arg(long = "set", value_name = "FILE")]
    pub sets: Vec<PathBuf>,
    /// What to draw.
    #[command(flatten)]
    pub draw: DrawArgs,
    /// Which half of the queries the figures are of.
    #[arg(long, value_enum)]
    pub half: Option<HalfArg>,
    /// Set a parameter of the ranking; can be given several times.
    #[arg(long = "param", value_name = "NAME=VALUE", conflicts_with = "server")]
    pub params: Vec<String>,
    /// What else to try.
    #[command(flatten)]
    pub explore: ExploreArgs,
    /// Keep the results, to compare with later.
    #[arg(long, value_name = "FILE")]
    pub save: Option<PathBuf>,
    /// Compare with results kept by `--save`.
    #[arg(long, value_name = "FILE")]
    pub baseline: Option<PathBuf>,
    /// Compare even if the files searched are not the same.
    #[arg(long)]
    pub force: bool,
    /// Write everything found as JSON.
    #[arg(long, value_name = "FILE")]
    pub json: Option<PathBuf>,
    /// Write a report with plots: one HTML file that needs no other.
    #[arg(long, value_name = "FILE")]
    pub html: Option<PathBuf>,
}

/// A half of the queries, or both.
#[derive(Debug, Clone, Copy, PartialEq, Eq, ValueEnum)]
pub enum HalfArg {
    /// The half that parameters are tuned on.
    Tune,
    /// The half that figures are reported of; the default.
    Test,
    /// Both.
    All,
}

/// Everything that a run finds, in the form in which it is written.
#[derive(Serialize)]
struct Found {
    results: Results,
    /// The half that `figures` are of; none for both.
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
            "give what to search: --corpus DIR with --work DIR, or --server URL",
        ));
    }
    let questions = sets::gather(&args.sets, &args.draw, corpus.as_ref())?;
    let results = match (&corpus, &args.server) {
        (Some(corpus), _) => evaluate::results(corpus, &questions, &start)?,
        (None, url) => of_server(url.as_deref().unwrap_or_default(), &questions)?,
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

/// The half that figures are of. A sweep refuses the half for testing: somebody who sees its figures beside a
/// sweep would soon tune by them.
fn half(args: &RunArgs) -> Result<Option<Half>> {
    let is_sweep = args.explore.is_sweep();
    match args.half {
        Some(HalfArg::Test | HalfArg::All) if is_sweep => Err(bad_option(
            "--half",
            "parameters are tuned on the half for tuning only: leave --half out, or give `tune`",
        )),
        Some(HalfArg::Tune) => Ok(Some(Half::Tune)),
        None if is_sweep => Ok(Some(Half::Tune)),
        Some(HalfArg::Test) | None => Ok(Some(Half::Test)),
        Some(HalfArg::All) => Ok(None),
    }
}

fn of_server(url: &str, questions: &[Question]) -> Result<Results> {
    Ok(Results {
        ax: env!("CARGO_PKG_VERSION").to_owned(),
        corpus: "server".to_owned(), // a server does not say which files it has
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
    Ok(text.map_err(|error| Fault::new(Code::Internal, error.to_string()))?)
}
