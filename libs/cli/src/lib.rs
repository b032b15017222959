//! The client's side of `ax`: it speaks the HTTP API of any query node, or of the load balancer.

pub mod advice;
pub mod connections;
pub mod drain;
pub mod drill;
pub mod explain;
pub mod generation;
pub mod grants;
pub mod jobs;
pub mod keys;
pub mod login;
mod obstacles;
pub mod people;
pub mod purge;
pub mod query_args;
pub mod query_log;
pub mod replay;
pub mod repos;
pub mod search;
pub mod shards;
pub mod status;
pub mod symbols;
pub mod wait;
use ax_client::Reply;
use ax_terminal::out::line;
use clap::Args;
use std::process::ExitCode;

/// Which server to ask.
#[derive(Debug, Clone, Args)]
pub struct ServerArgs {
    /// Server to ask.
    #[arg(
        long,
        env = "AX_SERVER",
        default_value = "http://127.0.0.1:7080",
        value_name = "URL",
        global = true
    )]
    pub server: String,
}

/// Runs a command to its end. One thread is enough to ask and to print, and starts sooner.
pub fn run(command: impl Future<Output = ExitCode>) -> ExitCode {
    match tokio::runtime::Builder::new_current_thread().enable_all().build() {
        Ok(runtime) => runtime.block_on(command),
        Err(error) => ax_terminal::out::fail(error),
    }
}

/// The same for a command that ends with status 2 at its first error.
pub fn run_or_fail(
    command: impl Future<Output = Result<ExitCode, ax_client::ApiError>>,
) -> ExitCode {
    run(async { command.await.unwrap_or_else(ax_terminal::out::fail) })
}

/// Prints a response as JSON, or else for people.
pub fn print<T>(reply: &Reply<T>, as_json: bool, for_people: impl FnOnce(&T)) {
    if as_json { line(&reply.json) } else { for_people(reply) }
}
