//! Cargo targets that turn off their unit tests or doctests.
//!
//! `test = false` and `doctest = false` each save a compile and a link. However, cargo does not warn when somebody
//! later adds a test to such a target: the test is never run.

use anyhow::Context as _;
use toml::{Table, Value};

use crate::{Complaints, File};

/// A target with `test = false` contains no `#[test]`, and a library with `doctest = false` contains no doc example
/// that rustdoc would compile.
pub fn disabled_targets_have_no_tests(files: &[File]) -> anyhow::Result<Complaints> {
    let mut complaints = Complaints::new();
    for manifest in files.iter().filter(|file| !file.has_folder("testdata")) {
        let Some(package) = manifest.path.strip_suffix("/Cargo.toml") else { continue };
        let table: Table = manifest.text.parse().with_context(|| manifest.path.clone())?;
        let src = format!("{package}/src/");
        let has_library = files.iter().any(|file| file.path == format!("{src}lib.rs"));
        for file in files.iter().filter(|file| file.is_source() && file.ending() == "rs") {
            let Some(path) = file.path.strip_prefix(&src) else { continue };
            let Some(target) = find_target(&table, path, has_library) else { continue };
            let is_off = |key: &str| target.get(key).and_then(Value::as_bool) == Some(false);
            let mut complain = |key: &str, lines: Vec<usize>| {
                complaints.extend(lines.into_iter().map(|number| {
                    format!(
                        "{}:{number}: this test never runs; remove `{key} = false` from {}",
                        file.path, manifest.path
                    )
                }));
            };
            if is_off("test") {
                complain("test", unit_test_lines(file));
            }
            if is_off("doctest") {
                complain("doctest", doctest_lines(&file.text));
            }
        }
    }
    Ok(complaints)
}

/// The `[lib]` or `[[bin]]` section for the file at `path`, which is relative to `src/`. In a package with a
/// library, all modules outside `src/bin/` are assumed to belong to the library.
fn find_target<'a>(manifest: &'a Table, path: &str, has_library: bool) -> Option<&'a Value> {
    let binary_name = path.strip_prefix("bin/").and_then(|rest| rest.split(['/', '.']).next());
    if has_library && binary_name.is_none() && path != "main.rs" {
        return manifest.get("lib");
    }
    let package_name = manifest.get("package")?.get("name")?.as_str()?;
    manifest.get("bin")?.as_array()?.iter().find(|binary| {
        let name = binary.get("name").and_then(Value::as_str);
        let root = binary.get("path").and_then(Value::as_str);
        match (binary_name, root) {
            (Some(wanted), Some(root)) => root.starts_with(&format!("src/bin/{wanted}")),
            (Some(wanted), None) => name == Some(wanted),
            (None, Some(root)) => root == "src/main.rs",
            (None, None) => name == Some(package_name),
        }
    })
}

/// The numbers of the lines that have a test attribute.
fn unit_test_lines(file: &File) -> Vec<usize> {
    let Some(rust) = file.rust() else { return Vec::new() };
    let tests = rust
        .numbered()
        .filter(|(_, line)| line.code.contains("#[test]") || line.code.contains("#[tokio::test"));
    tests.map(|(number, _)| number).collect()
}

/// The numbers of the lines on which a Rust code block begins in a doc comment, whether fenced or indented.
fn doctest_lines(text: &str) -> Vec<usize> {
    let mut starts = Vec::new();
    let (mut in_fence, mut after_blank) = (false, false);
    for (number, line) in (1..).zip(text.lines().map(str::trim_start)) {
        let Some(doc) = line.strip_prefix("///").or_else(|| line.strip_prefix("//!")) else {
            (in_fence, after_blank) = (false, false);
            continue;
        };
        let content = doc.trim();
        if let Some(info) = content.strip_prefix("```").or_else(|| content.strip_prefix("~~~")) {
            if !in_fence && is_rust_fence(info) {
                starts.push(number);
            }
            in_fence = !in_fence;
        } else if !in_fence && after_blank && doc.starts_with("     ") {
            starts.push(number);
        }
        after_blank = content.is_empty();
    }
    starts
}

/// Whether rustdoc treats a code block with this info string as Rust. An empty info string means Rust.
fn is_rust_fence(info: &str) -> bool {
    let first = info.trim_start_matches(['`', '~', ' ']).split([',', ' ']).next().unwrap_or("");
    ["", "rust", "no_run", "should_panic", "compile_fail", "test_harness"].contains(&first)
        || first.starts_with("edition")
}

#[cfg(test)]
mod tests {
    use super::*;

    const UNIT_TESTS: &str = "#[test]\nfn a() {}\n// #[test]\n#[tokio::test]\nasync fn b() {}\n";

    /// The `path:line` of each complaint about a package with these manifest sections and files.
    fn locations(sections: &str, sources: &[(&str, &str)]) -> Vec<String> {
        let manifest = format!("[package]\nname = 'a'\n{sections}");
        let mut files = vec![File::new("libs/a/Cargo.toml", manifest)];
        files.extend(sources.iter().map(|(path, text)| File::new(format!("libs/a/{path}"), *text)));
        let complaints = disabled_targets_have_no_tests(&files).unwrap();
        let locations = complaints.iter().map(|complaint| complaint.split_once(": ").unwrap().0);
        locations.map(|location| location.replace("libs/a/", "")).collect()
    }

    #[test]
    fn unit_test_in_disabled_library_is_reported() {
        let sources = [("src/lib.rs", ""), ("src/b.rs", UNIT_TESTS), ("tests/c.rs", UNIT_TESTS)];
        assert_eq!(locations("[lib]\ntest = false", &sources), ["src/b.rs:1", "src/b.rs:4"]);
        assert!(locations("[lib]\ndoctest = false", &sources).is_empty());
        assert!(locations("", &sources).is_empty());
    }

    #[test]
    fn unit_test_in_disabled_binary_is_reported() {
        let main = "[[bin]]\nname = 'b'\npath = 'src/main.rs'\ntest = false";
        assert_eq!(locations(main, &[("src/main.rs", ""), ("src/b.rs", UNIT_TESTS)]).len(), 2);
        assert!(locations(main, &[("src/lib.rs", ""), ("src/b.rs", UNIT_TESTS)]).is_empty());
        let tools = [("src/bin/b.rs", "#[test]"), ("src/bin/c.rs", "#[test]")];
        assert_eq!(locations("[[bin]]\nname = 'b'\ntest = false", &tools), ["src/bin/b.rs:1"]);
    }

    #[test]
    fn doc_example_in_disabled_library_is_reported() {
        let docs = [
            "//! ```text",
            "//!",
            "//!     a diagram",
            "//! ```",
            "/// ```",
            "/// ```",
            "/// ```no_run",
            "/// ```",
            "///",
            "///     indented();",
        ]
        .join("\n");
        let sources = [("src/lib.rs", docs.as_str())];
        assert_eq!(
            locations("[lib]\ndoctest = false", &sources),
            ["src/lib.rs:5", "src/lib.rs:7", "src/lib.rs:10"]
        );
        assert!(locations("[lib]\ntest = false", &sources).is_empty());
    }
}
