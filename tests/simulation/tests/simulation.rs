//! The simulation tests that every change must pass.

use std::process::Command;

fn simulate(arguments: &str) {
    let mut command = Command::new(env!("CARGO_BIN_EXE_simulate"));
    let output = command.args(arguments.split(' ')).output().expect("it is built");
    let [printed, errors] = [&output.stdout, &output.stderr].map(|it| String::from_utf8_lossy(it));
    assert!(output.status.success(), "\n{printed}{errors}");
}

#[test]
fn a_hundred_seeds_keep_the_invariants() {
    simulate("seeds 100");
}

#[test]
fn forty_seeds_with_damage_keep_the_invariants() {
    simulate("--damage seeds 40");
}

#[test]
fn a_seed_gives_the_same_trace_again() {
    simulate("seeds 4 --twice");
    simulate("--damage seeds 2 --twice");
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
