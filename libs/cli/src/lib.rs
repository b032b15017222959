//! The `ax` commands that only need the HTTP API, such as `ax search`, `ax repos` and `ax status`.
//! They can connect to any query node or to a load balancer.
//!
//! Each command has a module with its arguments and entry point. Requests go through `ax-client`,
//! and output goes through `ax-terminal`. Commands that need server code are in `ax-server-cli`.

// Replaces `eprintln!` with a macro that does not panic on a closed pipe.
#[macro_use]
extern crate ax_terminal;

pub mod ask;
pub mod cat;
pub mod checkout;
pub mod connections;
pub mod def;
pub mod docs;
pub mod drain;
pub mod drill;
pub mod error_codes;
pub mod explain;
pub mod generate;
pub mod generation;
pub mod grants;
pub mod history;
pub mod jobs;
pub mod keys;
pub mod login;
pub mod monitors;
mod obstacles;
pub mod output;
pub mod people;
mod position;
pub mod promote;
pub mod purge;
pub mod query_args;
pub mod query_log;
pub mod refs;
pub mod replay;
pub mod repos;
pub mod review;
pub mod rewrite;
pub mod saved;
pub mod scip;
pub mod search;
pub mod sets;
pub mod shards;
mod spinner;
pub mod status;
pub mod suggestions;
pub mod symbols;
pub mod wait;
use ax_client::Reply;
use ax_terminal::out::line;
use clap::Args;
use std::{pin::Pin, process::ExitCode};

/// Server connection options, shared by all client commands.
#[derive(Debug, Clone, Args)]
pub struct ServerArgs {
    /// URL of the server.
    #[arg(
        long,
        env = "AX_SERVER",
        default_value = "http://127.0.0.1:7080",
        value_name = "URL",
        global = true
    )]
    pub server: String,
}

/// Runs a command to completion on a single-threaded runtime, which is enough for a client and
/// starts faster.
pub fn run(command: impl Future<Output = ExitCode>) -> ExitCode {
    block_on(Box::pin(command))
}

/// This is not generic, so that the runtime is compiled once for all commands.
fn block_on(command: Pin<Box<dyn Future<Output = ExitCode> + '_>>) -> ExitCode {
    match tokio::runtime::Builder::new_current_thread().enable_all().build() {
        Ok(runtime) => runtime.block_on(command),
        Err(error) => ax_terminal::out::fail(error),
    }
}

/// Like `run`, but for a fallible command. Prints any error and returns exit status 2.
pub fn run_or_fail(
    command: impl Future<Output = Result<ExitCode, ax_client::ApiError>>,
) -> ExitCode {
    run(async { command.await.unwrap_or_else(ax_terminal::out::fail) })
}

/// Prints a response as JSON, or in human-readable form using `for_people`.
pub fn print<T>(reply: &Reply<T>, as_json: bool, for_people: impl FnOnce(&T)) {
    if as_json {
        line(ax_terminal::out::visible_json(&reply.json.to_string()))
    } else {
        for_people(reply)
    }
}
