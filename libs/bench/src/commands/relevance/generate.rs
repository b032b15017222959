//! `ax perf relevance generate`: generates known-item query sets and prints their paths.

use super::{
    corpus::CorpusArgs,
    error::{Result, bad_option},
    set_cache::{self, DrawArgs},
};
use crate::relevance::generate::Draw;
use ax_terminal::{
    out::line,
    table::{Align, lines},
};
use clap::Args;
use std::process::ExitCode;

/// Arguments of `ax perf relevance generate`.
#[derive(Debug, Args)]
pub struct GenerateArgs {
    /// The corpus to generate queries from.
    #[command(flatten)]
    pub corpus: CorpusArgs,
    /// Options for generating query sets.
    #[command(flatten)]
    pub draw: DrawArgs,
}

/// Runs the command.
pub fn run(args: &GenerateArgs) -> Result<ExitCode> {
    let corpus = args.corpus.open()?.ok_or_else(|| {
        bad_option("--corpus", "no corpus given: pass --corpus DIR and --work DIR")
    })?;
    let draw = Draw { seed: args.draw.seed, per_set: args.draw.per_set };
    let rows = set_cache::sets(&corpus, draw)?.into_iter().map(|(set, place)| {
        vec![set.name, set.queries.len().to_string(), place.display().to_string()]
    });
    let header = [("set", Align::Left), ("queries", Align::Right), ("file", Align::Left)];
    lines(&header, &rows.collect::<Vec<_>>()).into_iter().for_each(line);
    Ok(ExitCode::SUCCESS)
}
