//! Submits jobs to the leader, waits for them, and provides progress bars.

use ax_api::endpoints::{GET_JOB, SUBMIT_JOB};
use ax_client::{ApiError, Client, Refusal};
use ax_model::Code;
use ax_proto::jobs::{Failure, Outcome, job::Task};
use ax_terminal::out::{line, visible};
use indicatif::{ProgressBar, ProgressFinish, ProgressStyle};
use serde_json::json;
use std::{process::ExitCode, time::Duration};
use tokio::time::{Instant, sleep};

/// Interval between progress checks.
pub const POLL: Duration = Duration::from_millis(100);
/// How long to tolerate server errors while polling. Jobs keep running when a node restarts.
const ERROR_TIMEOUT: Duration = Duration::from_secs(60);
/// Progress bar template for byte counts.
const BYTES: &str = "{decimal_bytes} of {decimal_total_bytes}, {decimal_bytes_per_sec}";

/// Submits a task to the leader and shows its progress until it finishes.
pub async fn submit_and_wait(api: &Client, task: Task) -> Result<Outcome, ApiError> {
    let mut job = api.call(SUBMIT_JOB, []).send_body(&task).await?.body;
    let bar = bytes_bar();
    let mut last_step = String::new();
    while job.ended_at_ms == 0 {
        let (step, total) = (visible(&job.step).into_owned(), job.bytes_total);
        if !step.is_empty() && step != last_step {
            bar.suspend(|| eprintln!("{step}"));
            bar.set_style(if total == 0 { ProgressStyle::default_spinner() } else { style(BYTES) });
            last_step = step;
        }
        let is_waiting = job.began_at_ms == 0;
        bar.set_message(if is_waiting { "waiting for the coordinator" } else { "" });
        advance(&bar, (job.bytes_done, total));
        sleep(POLL).await;
        job = with_retries(|| api.call(GET_JOB, [&job.id]).send()).await?.body;
    }
    job.outcome.ok_or_else(|| {
        let Failure { code, message, hint } = job.failure.unwrap_or_default();
        ApiError::Refused(Box::new(Refusal { code, message, span: None, hint }))
    })
}

/// Prints the outcome of a job.
pub fn print_outcome(outcome: &Outcome, as_json: bool) -> ExitCode {
    if as_json {
        line(json!(outcome))
    } else {
        outcome.summary.lines().map(visible).for_each(line)
    }
    ExitCode::SUCCESS
}

/// Retries a read-only request, so that it survives a restart of the server.
pub async fn with_retries<T, F: Future<Output = Result<T, ApiError>>>(
    send: impl Fn() -> F,
) -> Result<T, ApiError> {
    let began = Instant::now();
    loop {
        match send().await {
            Err(error) if !error.is(Code::NotFound) && began.elapsed() < ERROR_TIMEOUT => {
                sleep(POLL).await
            }
            answer => return answer,
        }
    }
}

/// Creates a progress bar on standard error that is cleared when dropped. `how_far` is an
/// `indicatif` template for the progress text.
pub fn bar(how_far: &str) -> ProgressBar {
    ProgressBar::new(1).with_style(style(how_far)).with_finish(ProgressFinish::AndClear)
}

fn style(how_far: &str) -> ProgressStyle {
    ProgressStyle::with_template(&format!("{{bar:30}} {how_far}, about {{eta}} left  {{msg}}"))
        .unwrap_or_else(|_| ProgressStyle::default_bar())
}

/// Updates the position and length of a progress bar.
pub fn advance(bar: &ProgressBar, (done, total): (u64, u64)) {
    bar.set_length(total.max(1));
    bar.set_position(done);
}

/// Returns a progress bar that counts bytes.
pub fn bytes_bar() -> ProgressBar {
    bar(BYTES)
}
