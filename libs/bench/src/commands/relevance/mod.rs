//! `ax perf relevance`: measures ranking quality. This module indexes directories, runs queries
//! in-process or against a server, and does the file I/O. Metrics and sweeps are in
//! `crate::relevance`, and reports are in `crate::report`.

mod corpus;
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
mod set_cache;
mod sets;

use ax_terminal::out::{fail, refuse};
use clap::{Args, Subcommand};
use error::RelevanceError;
use std::process::ExitCode;

/// Arguments of `ax perf relevance`.
#[derive(Debug, Args)]
pub struct RelevanceArgs {
    /// The subcommand to run.
    #[command(subcommand)]
    pub action: RelevanceAction,
}

/// The subcommands of `ax perf relevance`.
#[derive(Debug, Subcommand)]
pub enum RelevanceAction {
    /// Run judged queries and print MRR, recall and nDCG. Exit status: 0 success, 1 significantly
    /// worse than the baseline, 2 error.
    Run(Box<run::RunArgs>),
    /// Generate known-item query sets from a corpus and save them as files.
    Generate(generate::GenerateArgs),
}

/// Runs the command. Exit status: 0 success, 1 worse than the baseline, 2 error.
pub fn run(args: &RelevanceArgs) -> ExitCode {
    let done = match &args.action {
        RelevanceAction::Run(args) => run::run(args),
        RelevanceAction::Generate(args) => generate::run(args),
    };
    match done {
        Ok(code) => code,
        Err(RelevanceError::CodedError(fault)) => refuse(&fault),
        Err(RelevanceError::Api(error)) => fail(error),
    }
}
