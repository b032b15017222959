//! `ax plugin test`: runs a plugin against its fixtures.

use crate::{
    fixture::{self, Fixture},
    project::{Loaded, ProjectArgs},
};
use ax_common::format_bytes;
use ax_model::CodedError;
use ax_plugins::sandbox::Run;
use ax_terminal::{
    out::{line, visible},
    table::{
        self,
        Align::{Left, Right},
    },
};
use clap::Args;
use serde::Serialize;
use std::{
    path::{Path, PathBuf},
    process::ExitCode,
};

#[derive(Debug, Args)]
pub(super) struct TestArgs {
    /// Fixtures to run (default: tests/*.json).
    fixtures: Vec<PathBuf>,
    /// Update each fixture's expected output to match the actual output.
    #[arg(long)]
    update: bool,
    #[command(flatten)]
    project: ProjectArgs,
}

#[derive(Serialize)]
struct Outcome {
    fixture: String,
    problem: Option<String>,
    fuel: u64,
    seconds: f64,
    memory_bytes: u64,
}

pub(super) async fn run(args: &TestArgs, json: bool) -> Result<ExitCode, CodedError> {
    let plugin = args.project.load().await?;
    let paths = fixture::paths(&args.fixtures, &args.project.folder)?;
    let outcomes =
        paths.iter().map(|path| test(&plugin, path, args.update)).collect::<Result<Vec<_>, _>>()?;
    if json {
        line(serde_json::json!({"fixtures": outcomes}))
    } else {
        print(&plugin, &outcomes)
    }
    Ok(ExitCode::from(u8::from(outcomes.iter().any(|it| it.problem.is_some()))))
}

fn test(plugin: &Loaded, path: &Path, update: bool) -> Result<Outcome, CodedError> {
    let mut fixture = Fixture::read(path, plugin)?;
    let (first, run) =
        (fixture.call(plugin, &fixture.input, false), fixture.call(plugin, &fixture.input, false));
    if let Some(output) =
        run.output.as_ref().ok().filter(|it| update && fixture.expected.as_ref() != Some(it))
    {
        fixture.expected = Some(output.clone());
        fixture.write(path)?;
    }
    let problem = fixture.problem(&run).or_else(|| impurity(plugin, &fixture, &first, &run));
    let name = path.strip_prefix("./").unwrap_or(path).display().to_string();
    Ok(Outcome {
        fixture: name,
        problem,
        fuel: run.fuel,
        seconds: run.took.as_secs_f64(),
        memory_bytes: run.memory_bytes,
    })
}

/// Checks that the plugin is deterministic, and that a file's output does not depend on the other
/// files in the call, because a server batches files arbitrarily. Returns the problem, if any.
fn impurity(plugin: &Loaded, fixture: &Fixture, first: &Run, again: &Run) -> Option<String> {
    if (&first.output, first.fuel) != (&again.output, again.fuel) {
        return Some(
            "the plugin is not deterministic: the same input produced different output or used a \
             different amount of fuel"
                .to_owned(),
        );
    }
    let together = again.output.clone().ok()?.each_alone();
    let mut alone = fixture
        .input
        .each_alone()
        .into_iter()
        .map(|input| fixture.call(plugin, &input, false).output);
    let place = together.into_iter().position(|output| alone.next() != Some(Ok(output)))?;
    Some(format!(
        "file {} produces different output when it is the only file in the call",
        place + 1
    ))
}

fn print(plugin: &Loaded, outcomes: &[Outcome]) {
    let row = |it: &Outcome| {
        let verdict = if it.problem.is_some() { "FAILED" } else { "ok" };
        vec![
            it.fixture.clone(),
            verdict.to_owned(),
            it.fuel.to_string(),
            format!("{:.2} ms", it.seconds * 1e3),
            format_bytes(it.memory_bytes),
        ]
    };
    let header =
        [("fixture", Left), ("result", Left), ("fuel", Right), ("time", Right), ("memory", Right)];
    table::lines(&header, &outcomes.iter().map(row).collect::<Vec<_>>()).iter().for_each(line);
    for Outcome { fixture, problem, seconds, .. } in outcomes {
        if let Some(problem) = problem {
            line(visible(&format!("{fixture}: {problem}")));
            line(visible(&format!("  run `ax plugin debug {fixture}` to inspect the call")));
        }
        if *seconds > plugin.time.as_secs_f64() {
            eprintln!(
                "{fixture}: on a server, this call would have timed out after {:?}",
                plugin.time
            );
        }
    }
}
