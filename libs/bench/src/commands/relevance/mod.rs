//! `ax perf relevance`: how good the ranking is. Figures, sweeps and reports are in `ax-relevance`; here
//! folders become an index, queries are asked, in process or of a server, and files are read and written.

mod corpus;
mod draw;
mod error;
mod evaluate;
mod explore;
mod files;
mod folder;
mod generate;
mod print;
mod progress;
mod run;
mod server;
mod sets;

use ax_terminal::out::{fail, refuse};
use clap::{Args, Subcommand};
use error::RelevanceError;
use std::process::ExitCode;

/// Arguments of `ax perf relevance`.
#[derive(Debug, Args)]
pub struct RelevanceArgs {
    /// What to do.
    #[command(subcommand)]
    pub action: RelevanceAction,
}

/// The commands.
#[derive(Debug, Subcommand)]
pub enum RelevanceAction {
    /// Ask judged queries and print MRR, recall and nDCG. Exit status: 0 done, 1 worse than the baseline
    /// by more than noise, 2 error.
    Run(Box<run::RunArgs>),
    /// Draw known-item sets from a corpus, and keep them as files.
    Generate(generate::GenerateArgs),
}

/// Runs the command. Exit status: 0 done, 1 worse than the baseline, 2 error.
pub fn run(args: &RelevanceArgs) -> ExitCode {
    let done = match &args.action {
        RelevanceAction::Run(args) => run::run(args),
        RelevanceAction::Generate(args) => generate::run(args),
    };
    match done {
        Ok(code) => code,
        Err(RelevanceError::Fault(fault)) => refuse(&fault),
        Err(RelevanceError::Api(error)) => fail(error),
    }
}
