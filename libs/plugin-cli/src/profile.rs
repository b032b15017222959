//! `ax plugin profile`: shows which of a plugin's functions use the most fuel.

use crate::{
    files::write,
    fixture::{self, Fixture},
    project::ProjectArgs,
};
use ax_flamegraph::{Folded, Measure};
use ax_model::CodedError;
use ax_terminal::out::{line, visible};
use clap::Args;
use serde_json::json;
use std::path::PathBuf;

/// Maximum number of functions to print.
const HOTTEST: usize = 12;

#[derive(Debug, Args)]
pub(super) struct ProfileArgs {
    /// Fixtures or recorded calls to profile (default: tests/*.json).
    calls: Vec<PathBuf>,
    /// File to write the flame graph to (default: target/profile.svg).
    #[arg(long, value_name = "FILE")]
    out: Option<PathBuf>,
    #[command(flatten)]
    project: ProjectArgs,
}

pub(super) async fn run(args: &ProfileArgs, json: bool) -> Result<(), CodedError> {
    let (plugin, mut folded) = (args.project.load().await?, Folded::new());
    for path in fixture::paths(&args.calls, &args.project.folder)? {
        let fixture = Fixture::read(&path, &plugin)?;
        let run = fixture.call(&plugin, &fixture.input, true);
        if let Err(failure) = &run.output {
            eprintln!("{}: {}", path.display(), visible(&failure.message));
        }
        run.stacks.into_iter().for_each(|(stack, fuel)| *folded.entry(stack).or_default() += fuel);
    }
    let out = args.out.clone().unwrap_or_else(|| args.project.folder.join("target/profile.svg"));
    write(&out, ax_flamegraph::svg(&plugin.manifest.id(), &folded, Measure::Fuel))?;
    if json {
        line(json!({"graph": out, "stacks": folded}));
        return Ok(());
    }
    for (function, share) in ax_flamegraph::hottest(&folded, HOTTEST) {
        line(format!("{:5.1} %  {}", share * 100.0, visible(&function)));
    }
    line(format!(
        "{} fuel in total; wrote the flame graph to {}",
        folded.values().sum::<u64>(),
        out.display()
    ));
    Ok(())
}
