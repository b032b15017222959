//! Waits for a job, the leader's or this process's own, and shows how far it is.

use super::{
    http::{Api, ApiError, Refusal, segment},
    json::{number, text},
    out::{line, visible},
};
use ax_cluster::jobs::{Outcome, job::Task};
use ax_model::{Code, Fault};
use ax_snapshots::Progress;
use indicatif::{ProgressBar, ProgressFinish, ProgressStyle};
use serde_json::{Value, json};
use std::{pin::pin, process::ExitCode, time::Duration};
use tokio::time::{Instant, sleep};

/// Time between two looks.
pub const POLL: Duration = Duration::from_millis(100);
/// How long a server may fail while something is waited for: the work goes on, and nodes restart.
const PATIENCE: Duration = Duration::from_secs(60);
/// How a bar shows bytes.
const BYTES: &str = "{decimal_bytes} of {decimal_total_bytes}, {decimal_bytes_per_sec}";

/// Has the leader do a task.
pub async fn ask(api: &Api, task: Task) -> Result<Outcome, ApiError> {
    let mut job = api.post("/api/v1/jobs", &json!(task)).await?;
    let (path, bar) = (format!("/api/v1/jobs/{}", segment(&text(&job, "id"))), bytes_bar());
    let mut last_step = String::new();
    while number(&job, "ended_at_ms") == 0 {
        let (step, total) =
            (visible(&text(&job, "step")).into_owned(), number(&job, "bytes_total"));
        if !step.is_empty() && step != last_step {
            bar.suspend(|| eprintln!("{step}"));
            bar.set_style(if total == 0 { ProgressStyle::default_spinner() } else { style(BYTES) });
            last_step = step;
        }
        let is_waiting = number(&job, "began_at_ms") == 0;
        bar.set_message(if is_waiting { "waiting for the coordinator" } else { "" });
        advance(&bar, (number(&job, "bytes_done"), total));
        sleep(POLL).await;
        job = get_patiently(api, &path).await?;
    }
    let (outcome, failure) = (&job["outcome"], &job["failure"]);
    if outcome.is_null() {
        let [code, message, hint] = ["code", "message", "hint"].map(|name| text(failure, name));
        return Err(ApiError::Refused(Box::new(Refusal { code, message, span: None, hint })));
    }
    let generation = u32::try_from(number(outcome, "generation")).unwrap_or(0);
    Ok(Outcome {
        summary: text(outcome, "summary"),
        snapshot: text(outcome, "snapshot"),
        generation,
        purge: serde_json::from_value(outcome["purge"].clone()).ok(),
    })
}

/// Does `work` here, which counts in `progress`.
pub async fn watch(
    progress: &Progress,
    work: impl Future<Output = Result<Outcome, Fault>>,
) -> Result<Outcome, ApiError> {
    let (bar, mut work) = (bytes_bar(), pin!(work));
    loop {
        tokio::select! {
            outcome = &mut work => return Ok(outcome?),
            () = sleep(POLL) => advance(&bar, progress.bytes()),
        }
    }
}

/// Prints what was done.
pub fn tell(outcome: &Outcome, as_json: bool) -> ExitCode {
    if as_json {
        line(json!(outcome))
    } else {
        outcome.summary.lines().map(visible).for_each(line)
    }
    ExitCode::SUCCESS
}

/// A `GET` that outlasts a restart of the server.
pub async fn get_patiently(api: &Api, path: &str) -> Result<Value, ApiError> {
    let began = Instant::now();
    loop {
        match api.get(path, &[]).await {
            Err(error) if !error.is(Code::NotFound) && began.elapsed() < PATIENCE => {
                sleep(POLL).await
            }
            answer => return answer,
        }
    }
}

/// A bar on standard error that says `how_far` in the words of `indicatif`, and goes when it is dropped.
pub fn bar(how_far: &str) -> ProgressBar {
    ProgressBar::new(1).with_style(style(how_far)).with_finish(ProgressFinish::AndClear)
}

fn style(how_far: &str) -> ProgressStyle {
    ProgressStyle::with_template(&format!("{{bar:30}} {how_far}, about {{eta}} left  {{msg}}"))
        .unwrap_or_else(|_| ProgressStyle::default_bar())
}

/// Shows so much of so much as done.
pub fn advance(bar: &ProgressBar, (done, total): (u64, u64)) {
    bar.set_length(total.max(1));
    bar.set_position(done);
}

fn bytes_bar() -> ProgressBar {
    bar(BYTES)
}
