//! The `ax tutorial` command. A tutorial is a Markdown page whose commands are run in a scratch
//! directory, and whose expected output is checked. CONTRIBUTING.md describes the format.
//!
//! The scratch directory protects the user's configuration and servers from accidents. It is not a
//! security boundary: a tutorial runs with the user's permissions, like any other script.

mod catalogue;
mod check;
mod page;
mod ports;
mod progress;
mod runner;
mod scratch;
mod shell;

use clap::{Args, Subcommand};
use std::process::ExitCode;

/// Arguments of `ax tutorial`.
#[derive(Debug, Args)]
pub struct TutorialArgs {
    #[command(subcommand)]
    action: Action,
}

#[derive(Debug, Subcommand)]
enum Action {
    /// List the tutorials and your progress.
    List {
        /// Print a JSON array.
        #[arg(long)]
        json: bool,
    },
    /// Step through a tutorial in a scratch directory. Exit status: 0 finished, 1 a step failed, 2
    /// error, 3 a requirement is missing, 130 stopped early.
    Run(RunArgs),
}

#[derive(Debug, Args)]
struct RunArgs {
    /// A name from `ax tutorial list`, or a Markdown file. The file's commands run with your
    /// permissions, so read it first.
    #[arg(value_name = "NAME|FILE.md")]
    tutorial: String,
    /// Run all steps without prompts, and do not read or save progress.
    #[arg(long)]
    check: bool,
    /// Start from the first step instead of resuming.
    #[arg(long)]
    restart: bool,
}

/// A problem that prevents a tutorial from running. A step that fails is not an error.
#[derive(Debug, thiserror::Error)]
enum Error {
    #[error("unknown tutorial `{0}`; `ax tutorial list` shows the names")]
    Unknown(String),
    #[error("cannot read {0}: {1}")]
    Unreadable(String, std::io::Error),
    #[error("{0}:{1}")]
    Invalid(String, page::ParseError),
    #[error("cannot find a free range of loopback ports; stop other tutorials and try again")]
    NoPorts,
    #[error("cannot run the tutorial: {0}")]
    Io(#[from] std::io::Error),
}

/// Runs `ax tutorial`.
pub async fn run(args: TutorialArgs) -> ExitCode {
    let result = match args.action {
        Action::List { json } => catalogue::print_list(json).map(|()| ExitCode::SUCCESS),
        Action::Run(args) => runner::run(&args).await,
    };
    result.unwrap_or_else(ax_terminal::out::fail)
}
