//! Tests that are ignored because they have a prerequisite.

use crate::{Complaints, File};

/// The scripts that run ignored tests, and report those that cannot run.
const RUNNERS: [&str; 2] = ["tests/runner/ignored.py", "tests/release_check.sh"];

/// If a test is marked `#[ignore = "needs …"]`, a script names the test or its reason. Otherwise it would never run.
pub fn tests_with_prerequisites_are_run(files: &[File]) -> Complaints {
    let runners = files.iter().filter(|file| RUNNERS.contains(&file.path.as_str()));
    let scripts: String = runners.map(|file| file.text.as_str()).collect();
    let mut complaints = Complaints::new();
    for file in files.iter().filter(|file| file.ending() == "rs") {
        let forgotten = needing_tests(&file.text).filter(|(name, reason)| {
            !scripts.contains(name) && !scripts.contains(&format!("\"{reason}\""))
        });
        complaints.extend(forgotten.map(|(name, _)| {
            format!("{}: add `{name}` or its reason to {}", file.path, RUNNERS.join(" or "))
        }));
    }
    complaints
}

/// Returns the name of each function that follows the attribute, and the reason.
fn needing_tests(source: &str) -> impl Iterator<Item = (&str, &str)> {
    let mut lines = source.lines();
    std::iter::from_fn(move || {
        let attribute = lines.find(|line| line.trim_start().starts_with("#[ignore = \"needs"))?;
        let (_, signature) = lines.find_map(|line| line.split_once("fn "))?;
        signature.split('(').next().zip(attribute.split('"').nth(1))
    })
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_tests_with_a_prerequisite_are_listed() {
        let source = "#[ignore = \"needs root\"]\n#[test]\nasync fn mounts() {}\n#[ignore = \"child\"]\nfn child() {}";
        assert_eq!(needing_tests(source).collect::<Vec<_>>(), [("mounts", "needs root")]);
    }
}
