//! Prints the costs of compaction by workload and by parameter, for `docs/internals/compaction.md`. Shards are
//! simulated; the policy is the real one.
//!
//! `cargo run --profile dist --example compaction`

#![allow(clippy::print_stdout)] // its output is for people
#![allow(dead_code)] // the test of the bounds uses the rest of the simulation

#[path = "../tests/all/compaction/simulated_shard.rs"]
mod simulated_shard;
#[path = "../tests/all/compaction/workloads.rs"]
mod workloads;

use ax_engine::MergePolicy;
use simulated_shard::{Costs, SimulatedShard};
use workloads::{ALL, Size, Workload, run};

const SIZE: Size = Size { imported: 50_000, batch: 10, steps: 30_000 };

/// The result of a run, without the import.
#[derive(Default)]
struct Outcome {
    costs: Costs,
    segments: (f64, usize),
    dead: (f64, f64),
}

fn simulate(policy: &MergePolicy, workload: Workload, size: Size) -> Outcome {
    let mut shard = SimulatedShard::new(policy.clone(), size.num_keys(), workload.speed(size));
    let mut outcome = Outcome::default();
    let mut before = None;
    run(&mut shard, workload, size, 1, |_, shard| {
        before.get_or_insert(shard.costs);
        outcome.segments.0 += shard.num_segments() as f64 / f64::from(size.steps);
        outcome.segments.1 = outcome.segments.1.max(shard.num_segments());
        outcome.dead.0 += shard.dead_share() / f64::from(size.steps);
        outcome.dead.1 = outcome.dead.1.max(shard.dead_share());
    });
    let before = before.unwrap_or_default();
    outcome.costs = Costs {
        arrived: shard.costs.arrived - before.arrived,
        merged: shard.costs.merged - before.merged,
        expunged: shard.costs.expunged - before.expunged,
        checked: shard.costs.checked - before.checked,
    };
    outcome
}

fn print(name: &str, outcome: &Outcome) {
    let Outcome { costs, segments, dead } = outcome;
    let per_byte = |bytes: u64| bytes as f64 / costs.arrived.max(1) as f64;
    println!(
        "| {name} | {:.1} | {:.1} | {:.1} | {:.0} / {} | {:.0} / {:.0} % |",
        costs.write_amplification(),
        per_byte(costs.expunged),
        per_byte(costs.checked),
        segments.0,
        segments.1,
        dead.0 * 100.0,
        dead.1 * 100.0,
    );
}

fn head(first: &str) {
    println!("\n| {first} | written | of it expunging | checked | segments, mean / most | dead |");
    println!("|---|---|---|---|---|---|");
}

fn main() {
    let policy = MergePolicy::default();
    head("workload");
    for workload in ALL {
        print(&format!("{workload:?}"), &simulate(&policy, workload, SIZE));
    }
    head("`Uniform` with");
    let variants = [
        ("the defaults", policy.clone()),
        ("`fan_in` 4", MergePolicy { fan_in: 4, ..policy.clone() }),
        ("`fan_in` 16", MergePolicy { fan_in: 16, ..policy.clone() }),
        ("`floor_bytes` 1 MiB", MergePolicy { floor_bytes: 1 << 20, ..policy.clone() }),
        ("`floor_bytes` 16 MiB", MergePolicy { floor_bytes: 16 << 20, ..policy.clone() }),
        ("`max_bytes` 128 MiB", MergePolicy { max_bytes: 128 << 20, ..policy.clone() }),
        ("`max_bytes` 2 GiB", MergePolicy { max_bytes: 2 << 30, ..policy.clone() }),
        ("10 % before a look", MergePolicy { expunge_percent: 10, ..policy.clone() }),
        ("50 % before a look", MergePolicy { expunge_percent: 50, ..policy.clone() }),
        ("10 % dead are enough", MergePolicy { dead_percent: 10, ..policy.clone() }),
        ("50 % dead are enough", MergePolicy { dead_percent: 50, ..policy.clone() }),
        ("no looks", MergePolicy { expunge_percent: u64::MAX, ..policy.clone() }),
    ];
    for (name, policy) in variants {
        print(name, &simulate(&policy, Workload::Uniform, SIZE));
    }
    head("`Uniform` in batches of");
    for batch in [1, 10, 100, 1_000] {
        let size = Size { batch, steps: 300_000 / batch, ..SIZE };
        print(&format!("{batch} files"), &simulate(&policy, Workload::Uniform, size));
    }
}
