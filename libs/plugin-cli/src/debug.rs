//! `ax plugin debug`: replays fixtures, or the calls that a server recorded during `ax plugin dev`.

use crate::{
    files::file_error,
    fixture::{self, Fixture},
    project::{Loaded, ProjectArgs},
};
use ax_client::{ApiError, Client};
use ax_common::format_bytes;
use ax_plugins::{
    api::GET_TRIAL,
    sandbox::{Run, Step},
};
use ax_terminal::out::{line, visible};
use clap::Args;
use serde_json::{Value, json};
use std::{path::PathBuf, process::ExitCode};

/// Maximum number of characters to print for each string.
const SHOWN: usize = 300;

#[derive(Debug, Args)]
pub(super) struct DebugArgs {
    /// Fixtures or recorded calls to replay (default: tests/*.json).
    calls: Vec<PathBuf>,
    /// Download the calls that the server recently recorded during `ax plugin dev` to target/calls,
    /// and replay them.
    #[arg(long, conflicts_with = "calls")]
    live: bool,
    /// Wait for Enter after each step.
    #[arg(long)]
    step: bool,
    #[command(flatten)]
    project: ProjectArgs,
}

pub(super) async fn run(args: &DebugArgs, server: &str, json: bool) -> Result<ExitCode, ApiError> {
    let (plugin, folder) = (args.project.load().await?, &args.project.folder);
    let paths = if args.live {
        fetch(&plugin, args, server).await?
    } else {
        fixture::paths(&args.calls, folder)?
    };
    let mut has_problem = false;
    for path in paths {
        let fixture = Fixture::read(&path, &plugin)?;
        let run = fixture.call(&plugin, &fixture.input, false);
        let problem = fixture.problem(&run);
        has_problem |= problem.is_some();
        if json {
            line(
                json!({"call": path, "input": fixture.input, "host": run.steps, "output": run.output.ok(), "fuel": run.fuel, "problem": problem}),
            );
            continue;
        }
        line(format!("== {}", path.display()));
        print(&fixture, &run, args.step);
        line(visible(&problem.map_or("as expected".to_owned(), |it| format!("FAILED: {it}"))));
    }
    Ok(ExitCode::from(u8::from(has_problem)))
}

async fn fetch(plugin: &Loaded, args: &DebugArgs, server: &str) -> Result<Vec<PathBuf>, ApiError> {
    let answer = Client::new(server)?.call(GET_TRIAL, [&plugin.manifest.name]).send().await?;
    let mut paths = Vec::new();
    for (place, call) in answer.calls.iter().enumerate() {
        let path = args.project.folder.join(format!("target/calls/{:02}.json", place + 1));
        serde_json::from_value::<Fixture>(call.clone()).map_err(file_error(&path))?.write(&path)?;
        paths.push(path);
    }
    eprintln!(
        "Saved {} to target/calls. To use a call as a fixture, copy it to tests/.",
        ax_common::plural(paths.len(), "call")
    );
    Ok(paths)
}

fn print(fixture: &Fixture, run: &Run, waits: bool) {
    let show = |title: String, mut value: Value| {
        shorten(&mut value);
        format!("{title} {value:#}").lines().map(visible).for_each(line);
        if waits {
            let _ = std::io::stdin().read_line(&mut String::new()); // on failure, continue without pausing
        }
    };
    show("input".to_owned(), json!(fixture.input));
    for Step { call, argument, answer, error, fuel } in &run.steps {
        match (error, answer) {
            (Some(error), _) => {
                show(format!("at fuel {fuel}: {call} {argument} failed:"), json!(error))
            }
            _ if *call == ax_plugins::Capability::Log => {
                show(format!("at fuel {fuel}: the plugin logged"), argument.clone())
            }
            (None, answer) => {
                show(format!("at fuel {fuel}: {call} {argument} returned"), answer.clone())
            }
        }
    }
    if let Ok(output) = &run.output {
        show("output".to_owned(), json!(output));
    }
    line(format!(
        "{} fuel, {:.2?}, {} of memory",
        run.fuel,
        run.took,
        format_bytes(run.memory_bytes)
    ));
}

fn shorten(value: &mut Value) {
    match value {
        Value::String(text) if text.chars().nth(SHOWN).is_some() => {
            *text = format!("{text:.SHOWN$}… ({} bytes)", text.len())
        }
        Value::Array(all) => all.iter_mut().for_each(shorten),
        Value::Object(all) => all.values_mut().for_each(shorten),
        _ => {}
    }
}
