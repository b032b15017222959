//! The simulation tests that every change must pass.

use ax_harness::quick_or_full;
use std::process::Command;

fn simulate(arguments: &str) {
    let mut command = Command::new(env!("CARGO_BIN_EXE_simulate"));
    let output = command.args(arguments.split(' ')).output().expect("it is built");
    let [printed, errors] = [&output.stdout, &output.stderr].map(|it| String::from_utf8_lossy(it));
    assert!(output.status.success(), "simulate {arguments}\n{printed}{errors}");
}

/// Returns the arguments for a range of seeds.
fn seeds(quick: u64, full: u64) -> String {
    let count = quick_or_full(quick, full);
    format!("seeds {count} --from {}", ax_harness::seeds(count).start + 1)
}

#[test]
fn seeds_keep_the_invariants() {
    simulate(&seeds(14, 100));
}

#[test]
fn seeds_with_damage_keep_the_invariants() {
    simulate(&format!("--damage {}", seeds(6, 40)));
}

#[test]
fn a_seed_gives_the_same_trace_again() {
    simulate(&format!("{} --twice", seeds(1, 4)));
    simulate(&format!("--damage {} --twice", seeds(1, 2)));
    simulate("seeds 1 --from 6 --twice"); // with mirrors
}

/// The release checks build and run the planted bugs. This test only keeps their patches current.
#[test]
fn patches_of_planted_bugs_still_apply() {
    let root = std::path::Path::new(env!("CARGO_MANIFEST_DIR")).join("../..");
    let patches: Vec<_> = root.join("tests/planted/patches").read_dir().unwrap().collect();
    assert!(!patches.is_empty());
    for patch in patches {
        let patch = patch.unwrap().path();
        let mut command = Command::new("patch");
        command.args(["--dry-run", "--force", "--strip=1", "--fuzz=0", "--input"]).arg(&patch);
        let output = command.current_dir(&root).output().unwrap();
        let printed = String::from_utf8_lossy(&output.stdout);
        assert!(output.status.success(), "update {}:\n{printed}", patch.display());
    }
}
