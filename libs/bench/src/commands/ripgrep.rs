//! Times ripgrep as a baseline, on the same patterns and machine, after the main measurement.

use super::{error::PerfError, query_client::Query};
use crate::perf::{
    BaselineResult, ClassResult,
    collect::beside,
    workload::{Baseline, Class, Kind, RequestMode},
};
use std::{path::Path, process::Stdio, time::Instant};
use tokio::process::Command;

/// Times each literal or regex class that requests all matches or a count. Other classes are not
/// comparable, because ripgrep cannot return a page of top-ranked files.
pub async fn measure(
    baseline: &Baseline,
    classes: &[Class],
    results: &[ClassResult],
    patterns: &[Vec<String>],
    queries: &[Vec<Query>],
) -> Result<Vec<BaselineResult>, PerfError> {
    let mut found = Vec::new();
    let comparable = |class: &Class| {
        class.kind != Kind::Query && matches!(class.ask, RequestMode::All | RequestMode::Count)
    };
    for (number, class) in classes.iter().enumerate().filter(|(_, class)| comparable(class)) {
        eprintln!(
            "ripgrep: {} from `{}`",
            ax_common::plural(patterns[number].len(), "pattern"),
            class.name
        );
        count(&baseline.path, class, "a pattern that warms the page cache").await?;
        let mut theirs = Vec::new();
        for (query, pattern) in patterns[number].iter().enumerate() {
            let took = count(&baseline.path, class, pattern).await?;
            let query_number = u32::try_from(query).unwrap_or(u32::MAX);
            theirs.push((query_number, queries[number][query].text.clone(), took));
        }
        found.push(beside("ripgrep", &results[number], &theirs));
    }
    Ok(found)
}

/// Counts the matching lines in all files. Returns the elapsed microseconds, including process
/// start-up. Like the engine, ripgrep skips files that contain a NUL byte.
async fn count(folder: &Path, class: &Class, pattern: &str) -> Result<u64, PerfError> {
    let threads = std::thread::available_parallelism().map_or(1, usize::from).to_string();
    let mut command = Command::new("rg");
    command.args(["--no-config", "-uu", "--count", "--no-filename", "--threads", &threads]);
    command.arg(if class.case_sensitive { "--case-sensitive" } else { "--ignore-case" });
    if class.kind == Kind::Literal {
        command.arg("--fixed-strings");
    } else if crosses_lines(pattern) {
        command.arg("--multiline");
    }
    command.args(["-e", pattern]).arg(folder).stdin(Stdio::null()).kill_on_drop(true);
    let began = Instant::now();
    let output = command.output().await.map_err(|error| {
        PerfError::Other(format!(
            "cannot run rg: {error}\nInstall ripgrep, or remove [baseline] from the workload."
        ))
    })?;
    let took = u64::try_from(began.elapsed().as_micros()).unwrap_or(u64::MAX);
    match output.status.code() {
        Some(0 | 1) => Ok(took),
        _ => Err(PerfError::Other(format!("rg: {}", String::from_utf8_lossy(&output.stderr)))),
    }
}

/// Checks whether a pattern can match a newline, following the rule in docs/reference/query.md.
fn crosses_lines(pattern: &str) -> bool {
    ["\\n", "\n", "(?s", "[\\s\\S]"].iter().any(|part| pattern.contains(part))
}
