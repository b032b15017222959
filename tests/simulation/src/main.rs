//! Runs the real roles of a cluster under faults, on simulated time, threads and services, all drawn from one seed.
//! [`scenario`] is one run, [`kernel`] makes it repeatable, [`invariants`] judges it, and [`runner`] runs many.
//! docs/internals/simulation.md says what is left to tests with real processes.
#![allow(clippy::print_stdout)] // traces and tables are what this program is for

mod backends;
mod damage;
mod faults;
mod invariants;
mod kernel;
mod mirrors;
mod monitors;
mod network;
mod operator;
mod planted;
mod process;
mod random;
mod repository;
mod roles;
mod runner;
mod scenario;
mod searcher;
mod trace;
mod world;

use clap::{Parser, Subcommand};
use scenario::Seed;

/// Simulates a cluster under faults.
#[derive(Parser)]
struct Arguments {
    /// Runs the scenario in which the bucket loses data and disks fill up.
    #[arg(long, global = true)]
    damage: bool,
    #[command(subcommand)]
    command: Command,
}

#[derive(Subcommand)]
enum Command {
    /// Runs many seeds, and prints those that fail.
    Seeds {
        count: u64,
        #[arg(long, default_value_t = 1)]
        from: u64,
        /// Runs each seed twice, and fails unless the traces are the same.
        #[arg(long)]
        twice: bool,
        /// Seeds at the same time; by default one for each core.
        #[arg(long)]
        jobs: Option<usize>,
    },
    /// Plants each bug, and prints the first seed that finds it.
    Planted {
        /// Only these.
        bugs: Vec<String>,
        #[arg(long, default_value_t = 1)]
        from: u64,
        /// The last seed to try.
        #[arg(long, default_value_t = 3000)]
        to: u64,
        /// Bugs at the same time; by default one for each core.
        #[arg(long)]
        jobs: Option<usize>,
    },
    /// Prints all that happens with one seed.
    Trace {
        seed: u64,
        /// A bug to plant.
        bug: Option<String>,
    },
    /// Runs one seed in this process and in the current folder.
    #[command(hide = true)]
    Child {
        seed: u64,
        bug: Option<String>,
        #[arg(long)]
        print: bool,
    },
}

fn main() -> anyhow::Result<()> {
    let Arguments { damage, command } = Arguments::parse();
    match command {
        Command::Seeds { count, from, twice, jobs } => {
            runner::run_seeds(from..from.saturating_add(count), damage, twice, jobs)
        }
        Command::Planted { bugs, from, to, jobs } => {
            planted::find_all(&bugs, from..=to, damage, jobs)
        }
        Command::Trace { seed, bug } => {
            runner::print_trace(Seed { number: seed, damage }, bug.as_deref())
        }
        Command::Child { seed, bug, print } => {
            runner::limit_child()?;
            planted::plant(bug, damage)?;
            scenario::run(Seed { number: seed, damage }, print)
        }
    }
}
