//! The `/debug/profile` endpoint, which samples this process's stacks for `ax perf inspect`.
//!
//! Linux `perf` samples from outside the process, so it cannot deadlock or crash the process. The
//! `pprof` crate (0.15) is unsuitable: its signal handler calls libgcc's
//! `_Unwind_FindEnclosingFunction` for every frame, even with the frame-pointer and framehop
//! unwinders. That function takes locks that the interrupted thread may hold, for example while
//! unwinding a panic.

use ax_http_api::HttpError;
use ax_model::{Code, CodedError};
use axum::{Json, Router, extract::State, routing::post};
use serde::{Deserialize, Serialize};
use std::{path::Path, process::Stdio};
use tokio::{process::Command, sync::Semaphore};
use tokio_util::sync::CancellationToken;

/// Samples per second per core. A prime avoids sampling in lockstep with work that runs every 10
/// ms.
const FREQUENCY: &str = "97";
/// Records 24 KB of stack per sample and unwinds it afterwards, because release builds have no
/// frame pointers. Callers beyond that depth are truncated.
const CALL_GRAPH: &str = "dwarf,24576";
/// Maximum duration of a profile. It is limited because each sample of a busy core takes 24 KB.
const MAX_SECONDS: f64 = 60.0;

/// Allows only one profile at a time.
static PROFILING: Semaphore = Semaphore::const_new(1);

#[derive(Debug, Deserialize)]
#[serde(deny_unknown_fields)]
struct ProfileRequest {
    seconds: f64,
}

#[derive(Debug, Serialize)]
struct Profile {
    /// Folded stacks, one `a;b;c COUNT` per line, with the outermost frame first.
    stacks: String,
    samples: u64,
}

/// Returns the `/debug/profile` route. The caller must add access control. Cancelling `shutdown`
/// aborts a running profile.
pub fn routes(shutdown: CancellationToken) -> Router {
    Router::new().route("/debug/profile", post(profile)).with_state(shutdown)
}

async fn profile(
    State(shutdown): State<CancellationToken>,
    body: axum::body::Bytes,
) -> Result<Json<Profile>, HttpError> {
    let wanted: ProfileRequest =
        serde_json::from_slice(&body).map_err(|error| bad(error.to_string()))?;
    if !(wanted.seconds > 0.0 && wanted.seconds <= MAX_SECONDS) {
        return Err(bad(format!(
            "`seconds` must be greater than 0 and at most 60, but is {}",
            wanted.seconds
        ))
        .into());
    }
    let _only = PROFILING
        .try_acquire()
        .map_err(|_| CodedError::new(Code::Overloaded, "this process is already being profiled"))?;
    let folder = tempfile::tempdir().map_err(|error| failed(&error.to_string()))?;
    let file = folder.path().join("perf.data");
    let profiled = async {
        record(&file, wanted.seconds).await?;
        fold(&file).await
    };
    let folded = shutdown.run_until_cancelled(profiled).await;
    let folded =
        folded.ok_or_else(|| CodedError::new(Code::NotReady, "the process is shutting down"))??;
    Ok(Json(Profile { samples: folded.values().sum(), stacks: ax_flamegraph::write(&folded) }))
}

async fn record(file: &Path, seconds: f64) -> Result<(), CodedError> {
    let own = std::process::id().to_string();
    let mut command = Command::new("perf");
    command.args(["record", "--quiet", "--event", "cpu-clock:u", "--freq", FREQUENCY]);
    command.args(["--call-graph", CALL_GRAPH, "--pid", &own, "--output"]).arg(file);
    command.args(["--", "sleep", &seconds.to_string()]);
    run_command(command).await.map(drop)
}

/// Unwinds the recorded stacks. This is CPU-intensive, so it runs at a lower priority than queries.
async fn fold(file: &Path) -> Result<ax_flamegraph::Folded, CodedError> {
    let mut command = Command::new("nice");
    command.args([
        "-n",
        "19",
        "perf",
        "script",
        "--no-inline",
        "--fields",
        "comm,ip,sym",
        "--input",
    ]);
    command.arg(file);
    let text = run_command(command).await?;
    let folding = move || ax_flamegraph::fold_perf_script(&String::from_utf8_lossy(&text));
    ax_telemetry::blocking(folding).await.map_err(|error| failed(&error.to_string()))
}

async fn run_command(mut command: Command) -> Result<Vec<u8>, CodedError> {
    let output = command.stdin(Stdio::null()).kill_on_drop(true).output().await;
    let output = output.map_err(|error| failed(&error.to_string()))?;
    match output.status.success() {
        true => Ok(output.stdout),
        false => Err(failed(String::from_utf8_lossy(&output.stderr).trim())),
    }
}

fn bad(message: String) -> CodedError {
    CodedError::new(Code::BadRequest, message).in_field("seconds").hint("send `{\"seconds\": 10}`")
}

fn failed(why: &str) -> CodedError {
    CodedError::new(Code::ProfilerUnavailable, format!("cannot run `perf`: {why}")).hint(
        "install Linux `perf`, and allow this user to profile their own processes: sysctl \
         kernel.perf_event_paranoid=2",
    )
}
