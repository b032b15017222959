//! Checks that [`RULES_VERSION`] is raised if results may change. Compares the queries, the grammars and the results
//! for the samples with those of the last version.

use ax_syntax::{Budget, RULES_VERSION, detect, outline};
use std::{fs, path::Path};

/// The version, and the checksum of everything that it depends on. If the checksum differs, take the new one and raise
/// [`RULES_VERSION`]. Otherwise, new segments would copy outdated definitions from old segments.
const KNOWN: (u32, u32) = (5, 710_747_567);

fn files(folder: &str) -> Vec<String> {
    let folder = Path::new(env!("CARGO_MANIFEST_DIR")).join(folder);
    let mut paths: Vec<_> =
        fs::read_dir(folder).unwrap().map(|entry| entry.unwrap().path()).collect();
    paths.sort();
    paths.into_iter().map(|path| fs::read_to_string(path).unwrap()).collect()
}

/// Names and versions of the parsers, as locked.
fn grammars() -> Vec<String> {
    let lock = Path::new(env!("CARGO_MANIFEST_DIR")).join("../../Cargo.lock");
    let lock = fs::read_to_string(lock).unwrap();
    let packages =
        lock.split("[[package]]").filter(|package| package.contains("name = \"tree-sitter"));
    packages.map(|package| package.trim().lines().take(2).collect()).collect()
}

fn outlines() -> Vec<String> {
    let samples = files("tests/golden");
    let outline_of = |sample: &String| {
        let (path, text) = sample.split_once('\n').unwrap();
        let language = detect(path, text.as_bytes()).unwrap();
        format!("{:?}", outline(language, text.as_bytes(), &Budget::default()))
    };
    samples.iter().map(outline_of).collect()
}

#[test]
fn rules_version_changes_with_the_extraction_rules() {
    let (queries, grammars, outlines) = (files("queries"), grammars(), outlines());
    assert!(queries.len() > 20 && grammars.len() > 20 && outlines.len() > 20);
    let mut sum = crc32fast::Hasher::new();
    for part in [queries, grammars, outlines].concat() {
        sum.update(part.as_bytes());
        sum.update(b"\0");
    }
    assert_eq!((RULES_VERSION, sum.finalize()), KNOWN, "increment RULES_VERSION, and update KNOWN");
}
