//! The client's side of `ax`: it speaks the HTTP API of any query node, or of the load balancer.

pub mod advice;
pub mod connections;
pub mod drain;
pub mod drill;
pub mod explain;
pub mod generation;
pub mod grants;
pub mod http;
pub mod import_progress;
pub mod jobs;
pub mod json;
pub mod keys;
pub mod login;
mod logins;
pub mod mcp;
mod obstacles;
pub mod out;
pub mod people;
pub mod purge;
pub mod replay;
pub mod repos;
pub mod restore;
pub mod search;
pub mod shards;
pub mod snapshot;
pub mod sse;
pub mod status;
pub mod style;
pub mod symbols;
pub mod table;
pub mod wait;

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
        Err(error) => out::fail(error),
    }
}

/// The same for a command that ends with status 2 at its first error.
pub fn run_or_fail(command: impl Future<Output = Result<ExitCode, http::ApiError>>) -> ExitCode {
    run(async { command.await.unwrap_or_else(out::fail) })
}
