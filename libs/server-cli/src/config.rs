//! The `ax config` and `ax version` commands.

use ax_config::{Config, secrets::without_secrets};
use ax_model::{Code, CodedError};
use ax_server::roles::{RoleArgs, protection};
use ax_terminal::out::{fail, line, refuse};
use clap::{Args, Subcommand};
use std::{path::Path, process::ExitCode};
use toml::Table;

/// Arguments of `ax config`.
#[derive(Debug, Args)]
pub struct ConfigArgs {
    /// Subcommand to run.
    #[command(subcommand)]
    pub action: ConfigAction,
}

/// Subcommands of `ax config`.
#[derive(Debug, Subcommand)]
pub enum ConfigAction {
    /// Validate the configuration and report any errors.
    Check(RoleArgs),
    /// Print the effective configuration, including defaults, with secrets redacted.
    Show(RoleArgs),
}

/// Runs `ax config`.
pub fn run(args: &ConfigArgs) -> ExitCode {
    let (args, show) = match &args.action {
        ConfigAction::Check(args) => (args, false),
        ConfigAction::Show(args) => (args, true),
    };
    let config = match ax_config::load(args.config.as_deref(), ax_config::variables()) {
        Ok(config) => config,
        Err(fault) => return refuse(&fault),
    };
    if !show {
        return match check_more(&config) {
            Ok(()) => {
                line("the configuration is valid");
                ExitCode::SUCCESS
            }
            Err(fault) => refuse(&fault),
        };
    }
    let shown = Table::try_from(config).map(without_secrets);
    match shown.and_then(|table| toml::to_string(&table)) {
        Ok(text) => {
            line(text.trim_end());
            ExitCode::SUCCESS
        }
        Err(error) => fail(error),
    }
}

fn check_more(config: &Config) -> Result<(), CodedError> {
    check_filter(config)?;
    check_certificates(config)?;
    if Path::new(&config.outgoing.ca_file).exists() {
        config.outgoing.install()?;
    }
    check_ranking(&config.query.ranking_file)
}

/// Validates the log filter. Only `ax config check` does this, because a misspelt log level must
/// not stop a server from starting.
fn check_filter(config: &Config) -> Result<(), CodedError> {
    config.telemetry.check_filter().map_err(|error| {
        CodedError::new(Code::ConfigBadValue, format!("telemetry: {error}"))
            .in_field("telemetry.log_filter")
    })
}

/// Validates the certificates as a query node would, if the files exist on this machine.
fn check_certificates(config: &Config) -> Result<(), CodedError> {
    let files = [&config.query.certificate_file, &config.cluster.certificate_file];
    match files.iter().any(|file| Path::new(file).exists()) {
        true => protection::certificates(config).map(drop),
        false => Ok(()),
    }
}

/// Validates the ranking parameters as a query node would, if the file exists on this machine.
fn check_ranking(file: &str) -> Result<(), CodedError> {
    match Path::new(file) {
        path if file.is_empty() || !path.exists() => Ok(()),
        path => ax_search::ranking::check(path),
    }
}

/// Prints the version.
pub fn version(version: &str) -> ExitCode {
    line(format!("ax {version}"));
    ExitCode::SUCCESS
}
