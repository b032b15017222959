//! The process of a server: telemetry, signals and a runtime around its work.

use super::{RoleArgs, protection, resolve_config, shutdown};
use ax_config::Config;
use ax_coordination::LeaseKeeper;
use ax_model::{Code, Fault};
use ax_telemetry::{Telemetry, TelemetryError};
use ax_terminal::out::{fail, refuse};
use std::{process::ExitCode, time::Duration};
use tokio_util::sync::CancellationToken;

/// Longest wait for coordination at the end: the leases end by themselves otherwise.
const REVOKE_WITHIN: Duration = Duration::from_secs(2);

/// What every server starts with.
pub struct Started {
    /// Its configuration.
    pub config: Config,
    /// Its logs, metrics and traces.
    pub telemetry: Telemetry,
    /// Cancelled by the first signal.
    pub shutdown: CancellationToken,
}

/// Loads the configuration of the role `name`, and runs it.
pub fn run_role<F>(args: &RoleArgs, name: &str, work: impl FnOnce(Started) -> F) -> ExitCode
where
    F: Future<Output = Result<(), Fault>>,
{
    let config = ax_config::load(args.config.as_deref(), ax_config::variables());
    match config.and_then(|config| resolve_config(config, name)) {
        Ok(config) => run(config, name, work),
        Err(fault) => refuse(&fault),
    }
}

/// Runs `work` on a server's runtime; a fault ends the process with status 2 and says what to do.
pub fn run<F>(config: Config, name: &str, work: impl FnOnce(Started) -> F) -> ExitCode
where
    F: Future<Output = Result<(), Fault>>,
{
    ax_telemetry::hide_in_panics(ax_config::secrets::all(&config));
    let runtime = match tokio::runtime::Builder::new_multi_thread().enable_all().build() {
        Ok(runtime) => runtime,
        Err(error) => return fail(error),
    };
    let done = runtime.block_on(async {
        let node = if config.cluster.node.is_empty() { name } else { &config.cluster.node };
        let telemetry = Telemetry::install(&config.telemetry, name, node)
            .map_err(|error| bad_telemetry(&error))?;
        tokio::spawn(protection::watch_ends(config.clone()));
        let shutdown =
            shutdown::on_signal().map_err(|error| Fault::new(Code::Internal, error.to_string()))?;
        let done = work(Started { config, telemetry, shutdown }).await;
        let _ = tokio::time::timeout(REVOKE_WITHIN, LeaseKeeper::all_ended()).await;
        done
    });
    // Work that ignores the shutdown must not keep the process.
    runtime.shutdown_timeout(Duration::from_secs(5));
    match done {
        Ok(()) => ExitCode::SUCCESS,
        Err(fault) => refuse(&fault),
    }
}

fn bad_telemetry(error: &TelemetryError) -> Fault {
    Fault::new(Code::ConfigBadValue, error.to_string()).in_field("telemetry")
}
