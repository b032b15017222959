//! Long drills with real processes. The scripts in `tests/cluster` prepare and run them.
#![allow(clippy::print_stdout, reason = "tables are what it is for")]

mod faults;
mod losses;

use clap::{Parser, value_parser};
use std::path::PathBuf;

#[derive(Parser)]
enum Drill {
    /// Each dependency loses its data once: `drill.sh`.
    Losses { minutes: f64 },
    /// Many short faults that overlap, in network namespaces: `faults.sh`.
    Faults {
        /// The directory for logs and data.
        folder: PathBuf,
        #[arg(value_parser = value_parser!(u64).range(1..=10_000))]
        faults: u64,
        seed: u64,
    },
}

#[tokio::main]
async fn main() -> anyhow::Result<()> {
    match Drill::parse() {
        Drill::Losses { minutes } => losses::run(minutes).await,
        Drill::Faults { folder, faults, seed } => faults::run(&folder, faults, seed).await,
    }
}
