//! What every change has to pass: fixed seeds, their repeatability, and the planted bugs.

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

/// One for each kind of check, of those that most seeds find. `make planted` has all.
#[test]
#[cfg_attr(not(debug_assertions), ignore = "only debug builds contain the planted bugs")]
fn planted_bugs_are_found() {
    simulate("planted no-boundary resume-at-end token-ignored results-outlive watch-given-up");
}
