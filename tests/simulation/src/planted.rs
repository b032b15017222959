//! Shows that the simulation finds bugs. The table in docs/internals/simulation.md is their only list.

use crate::{runner, scenario::Seed, trace};
use anyhow::{Context, Result, ensure};
use parking_lot::Mutex;
use std::{collections::BTreeMap, sync::OnceLock};

const PAGE: &str = concat!(env!("CARGO_MANIFEST_DIR"), "/../../docs/internals/simulation.md");

/// What each bug does, by its name.
type Bugs = BTreeMap<String, String>;

/// Notes the switches that this process reaches, and turns `bug` on.
pub fn plant(bug: Option<String>, damage: bool) -> Result<()> {
    static PLANTED: OnceLock<String> = OnceLock::new();
    if let Some(name) = bug {
        bugs(std::slice::from_ref(&name), damage)?;
        PLANTED.get_or_init(|| name);
    }
    ax_planted::plant(|name| {
        trace::note_switch(name);
        PLANTED.get().is_some_and(|planted| planted == name)
    });
    Ok(())
}

/// Prints a row of the table for each bug, and fails unless all are found. A seed runs without a bug first: it has to
/// pass, and it can find only the bugs whose switches it reaches.
pub fn find_all(
    only: &[String],
    seeds: std::ops::RangeInclusive<u64>,
    damage: bool,
    jobs: Option<usize>,
) -> Result<()> {
    let (left, mut failing) = (Mutex::new(bugs(only, damage)?), Vec::new());
    for number in seeds.take_while(|_| !left.lock().is_empty()) {
        let seed = Seed { number, damage };
        let sound = runner::run(seed, None)?;
        if runner::report_failure(seed, &sound) {
            failing.push(number);
            continue;
        }
        let reached = sound.switches.iter().filter(|name| left.lock().contains_key(*name));
        runner::in_parallel(reached, jobs, |name| {
            let violation = runner::run(seed, Some(name))?.violation.unwrap_or_default();
            // Only an invariant counts, and no crash.
            if let Some((invariant, _)) =
                violation.split_once(':').filter(|it| it.0.starts_with('I'))
                && let Some(what) = left.lock().remove(name)
            {
                println!("| `{name}` | {what} | {invariant} | {number} |");
            }
            Ok(())
        })?;
    }
    let left = left.into_inner();
    ensure!(left.is_empty(), "not found: {:?}", left.keys());
    ensure!(failing.is_empty(), "these seeds fail without a bug: {failing:?}");
    Ok(())
}

/// The bugs of these names; without names, all that the scenario can find.
fn bugs(only: &[String], damage: bool) -> Result<Bugs> {
    ensure!(ax_planted::HAS_SWITCHES, "this build has no planted bugs; `make planted` makes one");
    let page = std::fs::read_to_string(PAGE).context(PAGE)?;
    let (_, section) =
        page.split_once("## Planted bugs").context("the table of bugs is missing")?;
    let (usual, of_damage) =
        section.split_once("### In the damage scenario").context("the second table is missing")?;
    let section = if damage { of_damage } else { usual };
    let row = |line: &str| {
        let (name, rest) = line.strip_prefix("| `")?.split_once("` | ")?;
        Some((name.to_owned(), rest.split_once(" | ")?.0.to_owned()))
    };
    let mut bugs: Bugs = section.lines().filter_map(row).collect();
    for name in only {
        ensure!(
            bugs.contains_key(name),
            "docs/internals/simulation.md has no bug `{name}` for this scenario"
        );
    }
    bugs.retain(|name, _| only.is_empty() || only.contains(name));
    Ok(bugs)
}
