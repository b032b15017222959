//! Evaluates alternative rankings through signal ablation and parameter sweeps.

use super::{corpus::Corpus, error::Result, evaluate, print, progress::Progress, sets::Question};
use crate::relevance::{
    Estimate, Half, Measure, QueryResult,
    ablation::{Ablation, ablation},
    paired,
    sweep::{self, Descent, Setting, Trial},
};
use ax_engine::RankingParameters;
use clap::Args;
use serde::Serialize;

/// Options for ablation and parameter tuning.
#[derive(Debug, Args)]
pub struct ExploreArgs {
    /// Disable each ranking signal in turn and measure the effect.
    #[arg(long, conflicts_with = "server")]
    pub ablate: bool,
    /// Try these values of a parameter on the tuning half. Repeat the flag for a grid search.
    #[arg(long, value_name = "NAME=VALUE,…", conflicts_with_all = ["server", "coordinate"])]
    pub sweep: Vec<String>,
    /// Optimise the parameters on the tuning half by coordinate descent.
    #[arg(long, conflicts_with = "server")]
    pub coordinate: bool,
    /// Maximum number of settings that `--coordinate` tries.
    #[arg(long, value_name = "N", default_value_t = 200)]
    pub trials: usize,
}

impl ExploreArgs {
    /// Checks whether the options request parameter tuning.
    pub fn is_sweep(&self) -> bool {
        self.coordinate || !self.sweep.is_empty()
    }
}

/// The best setting of a sweep.
#[derive(Serialize)]
pub struct Best {
    /// The value of each parameter.
    pub setting: Setting,
    /// The change in MRR on the test half.
    pub test_gain: Estimate,
}

/// The ablations, the sweep's trials and the best setting found.
pub type Explored = (Vec<Ablation>, Vec<Trial>, Option<Best>);

/// Runs the requested ablations and sweeps, and prints their results. `with` holds the results for
/// the initial setting, `start`.
pub fn explore(
    args: &ExploreArgs,
    corpus: &Corpus,
    questions: &[Question],
    start: &Setting,
    with: &[QueryResult],
) -> Result<Explored> {
    let mut explored = Explored::default();
    if args.ablate {
        explored.0 = ablate(corpus, questions, start, with)?;
        print::ablations(&explored.0);
    }
    if args.is_sweep() {
        let tuned: Vec<&Question> =
            questions.iter().filter(|question| question.half() == Half::Tune).collect();
        let (trials, best) = match args.coordinate {
            true => descend(corpus, &tuned, start, args.trials)?,
            false => grid(corpus, &tuned, start, &args.sweep)?,
        };
        let after = evaluate::results(corpus, questions, &best)?.queries;
        let tested = with.iter().zip(&after).filter(|pair| pair.0.half() == Half::Test);
        let test_gain = paired(tested, Measure::Mrr);
        print::trials(&trials);
        print::best(start, &best, &test_gain);
        (explored.1, explored.2) = (trials, Some(Best { setting: best, test_gain }));
    }
    Ok(explored)
}

/// Sets each positive weight to 0 in turn and measures the effect.
fn ablate(
    corpus: &Corpus,
    questions: &[Question],
    start: &Setting,
    with: &[QueryResult],
) -> Result<Vec<Ablation>> {
    let all: Vec<&Question> = questions.iter().collect();
    let value = |name: &str| start.get(name).copied().unwrap_or_default();
    let weights = RankingParameters::ALL.iter().filter(|parameter| parameter.is_weight);
    let weights: Vec<_> = weights.filter(|parameter| value(parameter.name) > 0.0).collect();
    let progress = Progress::of("ablating signals", (all.len() * weights.len()) as u64);
    let mut found = Vec::new();
    for parameter in weights {
        let mut setting = start.clone();
        setting.insert(parameter.name.to_owned(), 0.0);
        let without = evaluate::ask(corpus, &all, &setting, &progress)?;
        found.push(ablation(parameter.name, value(parameter.name), with, &without));
    }
    Ok(found)
}

fn grid(
    corpus: &Corpus,
    tuned: &[&Question],
    start: &Setting,
    axes: &[String],
) -> Result<(Vec<Trial>, Setting)> {
    let knobs = evaluate::knobs();
    let axes = axes.iter().map(|text| sweep::axis(text, &knobs)).collect::<Result<Vec<_>, _>>()?;
    let settings = sweep::grid(start, &axes)?;
    let progress = Progress::of("sweeping", (tuned.len() * settings.len()) as u64);
    let mut trials: Vec<Trial> = Vec::new();
    for setting in settings {
        let score = evaluate::mrr(&evaluate::ask(corpus, tuned, &setting, &progress)?);
        trials.push(Trial { moved: None, setting, score });
    }
    let best = trials.iter().max_by(|a, b| a.score.total_cmp(&b.score));
    let best = best.map_or_else(|| start.clone(), |best| best.setting.clone());
    Ok((trials, best))
}

fn descend(
    corpus: &Corpus,
    tuned: &[&Question],
    start: &Setting,
    most: usize,
) -> Result<(Vec<Trial>, Setting)> {
    let mut descent = Descent::new(evaluate::knobs(), start.clone(), most);
    let progress = Progress::of("running coordinate descent", (tuned.len() * most) as u64);
    while let Some(setting) = descent.ask() {
        let score = evaluate::mrr(&evaluate::ask(corpus, tuned, setting, &progress)?);
        descent.record_score(score);
    }
    Ok((descent.trials().to_vec(), descent.best().clone()))
}
