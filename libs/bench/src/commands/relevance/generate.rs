//! `ax perf relevance generate`: draws known-item sets, and says where they are.

use super::{
    corpus::CorpusArgs,
    draw::{self, DrawArgs},
    error::{Result, bad_option},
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
    /// What to draw from.
    #[command(flatten)]
    pub corpus: CorpusArgs,
    /// What to draw.
    #[command(flatten)]
    pub draw: DrawArgs,
}

/// Runs the command.
pub fn run(args: &GenerateArgs) -> Result<ExitCode> {
    let corpus = args.corpus.open()?.ok_or_else(|| {
        bad_option("--corpus", "give what to draw from: --corpus DIR with --work DIR")
    })?;
    let draw = Draw { seed: args.draw.seed, per_set: args.draw.per_set };
    let rows = draw::sets(&corpus, draw)?.into_iter().map(|(set, place)| {
        vec![set.name, set.queries.len().to_string(), place.display().to_string()]
    });
    let header = [("set", Align::Left), ("queries", Align::Right), ("file", Align::Left)];
    lines(&header, &rows.collect::<Vec<_>>()).into_iter().for_each(line);
    Ok(ExitCode::SUCCESS)
}
