//! Sets up a server process: telemetry, signal handling and the async runtime.

use super::{protection, shutdown};
use ax_config::Config;
use ax_coordination::LeaseKeeper;
use ax_model::{Code, CodedError};
use ax_telemetry::{Telemetry, TelemetryError};
use ax_terminal::out::{fail, refuse};
use futures::FutureExt as _;
use std::{process::ExitCode, time::Duration};
use tokio_util::sync::CancellationToken;

/// How long to wait for leases to be revoked on exit. Any remaining leases expire on their own.
const REVOKE_WITHIN: Duration = Duration::from_secs(2);

/// The context that is passed to every role at startup.
pub struct Started {
    /// The resolved configuration.
    pub config: Config,
    /// Logging, metrics and tracing.
    pub telemetry: Telemetry,
    /// A token that is cancelled by the first SIGTERM or SIGINT.
    pub shutdown: CancellationToken,
}

/// Runs `work` on a new runtime. On failure, prints the error with its hint and returns status 2.
pub fn run<F>(config: Config, name: &str, work: impl FnOnce(Started) -> F) -> ExitCode
where
    F: Future<Output = Result<(), CodedError>>,
{
    ax_telemetry::hide_in_panics(ax_config::secrets::all(&config));
    ax_telemetry::raise_open_file_limit();
    let runtime = match tokio::runtime::Builder::new_multi_thread().enable_all().build() {
        Ok(runtime) => runtime,
        Err(error) => return fail(error),
    };
    let done = runtime.block_on(async {
        let node = if config.cluster.node.is_empty() { name } else { &config.cluster.node };
        let telemetry = Telemetry::install(&config.telemetry, name, node)
            .map_err(|error| bad_telemetry(&error))?;
        config.outgoing.install()?;
        super::parser_crashes::install(&config);
        tokio::spawn(protection::watch_certificate_expiry(config.clone()).boxed());
        let shutdown = shutdown::on_signal()
            .map_err(|error| CodedError::new(Code::Internal, error.to_string()))?;
        let done = work(Started { config, telemetry, shutdown }).await;
        let _ = tokio::time::timeout(REVOKE_WITHIN, LeaseKeeper::all_ended()).await;
        done
    });
    // Tasks that ignore the shutdown must not prevent the process from exiting.
    runtime.shutdown_timeout(Duration::from_secs(5));
    match done {
        Ok(()) => ExitCode::SUCCESS,
        Err(fault) => refuse(&fault),
    }
}

fn bad_telemetry(error: &TelemetryError) -> CodedError {
    CodedError::new(Code::ConfigBadValue, error.to_string()).in_field("telemetry")
}
