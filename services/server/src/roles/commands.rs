//! The commands that run one role each.

use super::{
    RoleArgs,
    process::{Started, run},
    resolve_config,
};
use ax_model::CodedError;
use ax_terminal::out::refuse;
use std::process::ExitCode;

/// Runs `ax ingest`.
pub fn run_ingest(args: &RoleArgs) -> ExitCode {
    run_role(args, "ingest", super::ingest::run)
}

/// Runs `ax indexer`.
pub fn run_indexer(args: &RoleArgs) -> ExitCode {
    run_role(args, "indexer", super::indexer::run)
}

/// Runs `ax coordinator`.
pub fn run_coordinator(args: &RoleArgs) -> ExitCode {
    run_role(args, "coordinator", super::coordinator::run)
}

/// Runs `ax query`.
pub fn run_query(args: &RoleArgs) -> ExitCode {
    run_role(args, "query", super::query::run)
}

/// Loads the configuration for the role `name`, and runs `work`.
fn run_role<F>(args: &RoleArgs, name: &str, work: impl FnOnce(Started) -> F) -> ExitCode
where
    F: Future<Output = Result<(), CodedError>>,
{
    let config = ax_config::load(args.config.as_deref(), ax_config::variables());
    match config.and_then(|config| resolve_config(config, name)) {
        Ok(config) => run(config, name, work),
        Err(fault) => refuse(&fault),
    }
}
