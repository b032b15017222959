//! Classifies files by their paths, for ranking.

use crate::segment::docs::flag;

/// Declares the constants in [`role`]. A role that does not fit into [`role::NUM_BITS`] is a compile
/// error, because ranking would read its bit as one of the document's flags.
macro_rules! roles {
    ($($(#[$doc:meta])* $name:ident = $bit:literal;)*) => {$(
        $(#[$doc])*
        pub(crate) const $name: u8 = $bit;
        const _: () = assert!($name < 1 << NUM_BITS, "no bit is left for this role in `DocFacts`");
    )*};
}

/// The purpose of a file that is not product source code. Each role is one bit.
pub(crate) mod role {
    /// The number of bits that ranking reserves for roles.
    pub(crate) const NUM_BITS: u32 = 4;

    roles! {
        TEST = 1;
        EXAMPLE = 2;
        /// Documentation.
        PROSE = 4;
        /// Type declarations that repeat the symbols of another file.
        STUB = 8;
    }
}

const TEST_FOLDERS: [&str; 11] = [
    "testing",
    "testdata",
    "__tests__",
    "__mocks__",
    "spec",
    "specs",
    "fixtures",
    "selftests",
    "testsuite",
    "unittests",
    "e2e",
];
const EXAMPLE_FOLDERS: [&str; 8] =
    ["example", "examples", "sample", "samples", "demo", "demos", "benches", "benchmarks"];
const PROSE_FOLDERS: [&str; 4] = ["doc", "docs", "documentation", "man"];
const PROSE_ENDINGS: [&str; 5] = [".md", ".markdown", ".mdx", ".rst", ".adoc"];
const VENDOR_FOLDERS: [&str; 5] =
    ["vendor", "vendored", "third_party", "third-party", "node_modules"];

/// Returns the directory depth of a file, capped at 255.
pub(crate) fn depth(path: &str) -> u8 {
    u8::try_from(path.matches('/').count()).unwrap_or(u8::MAX)
}

/// Derives a file's flags from its directory and file names.
pub(crate) fn flags(path: &str) -> u8 {
    let is_test = is_test_path(path);
    let is_vendored = in_folder(path, &VENDOR_FOLDERS);
    (u8::from(is_test) * flag::TEST) | (u8::from(is_vendored) * flag::VENDORED)
}

/// Checks whether a path is that of a test, by the usual naming conventions.
pub fn is_test_path(path: &str) -> bool {
    roles(path) & role::TEST != 0
}

/// Returns the [`role`] of a file, or 0 if it has none.
pub(crate) fn roles(path: &str) -> u8 {
    let (folders, cased) = path.rsplit_once('/').unwrap_or(("", path));
    let name = cased.to_ascii_lowercase();
    let stem = cased.split('.').next().unwrap_or(cased);
    let is_test = in_folder(path, &TEST_FOLDERS)
        || folders.split('/').chain([stem]).any(ends_with_test)
        || name[..stem.len()].ends_with("_spec")
        || ["test_", "test-", "conftest."].iter().any(|start| name.starts_with(start))
        || [".test.", ".spec."].iter().any(|within| name.contains(within));
    // Java packages often live under `com/example`.
    let is_example = in_folder(path, &EXAMPLE_FOLDERS) && !path.contains("com/example/");
    let is_prose =
        in_folder(path, &PROSE_FOLDERS) || PROSE_ENDINGS.iter().any(|it| name.ends_with(it));
    let is_stub = [".d.ts", ".pyi", ".rbs"].iter().any(|it| name.ends_with(it));
    let all = [
        (is_test, role::TEST),
        (is_example, role::EXAMPLE),
        (is_prose, role::PROSE),
        (is_stub, role::STUB),
    ];
    all.into_iter().find(|it| it.0).map_or(0, |it| it.1)
}

fn in_folder(path: &str, names: &[&str]) -> bool {
    let is_one = |folder: &str| names.iter().any(|name| name.eq_ignore_ascii_case(folder));
    path.rsplit('/').skip(1).any(is_one)
}

/// Checks whether the last word of `name` is `test` or `tests`. True for `jvmTest`, `Json.Tests`
/// and `a_test`, but not for `Contest`.
fn ends_with_test(name: &str) -> bool {
    let name = name.strip_suffix(['s', 'S']).unwrap_or(name).as_bytes();
    let Some((before, word)) = name.split_last_chunk::<4>() else { return false };
    let is_apart = before.last().is_none_or(|last| !last.is_ascii_alphanumeric());
    word == b"Test" || (is_apart && word.eq_ignore_ascii_case(b"test"))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn flags_follow_from_names() {
        for (path, expected) in [
            ("src/main.rs", 0),
            ("latest/contest.c", 0),
            ("src/tests/a.rs", flag::TEST),
            ("pkg/a_test.go", flag::TEST),
            ("ui/a.spec.ts", flag::TEST),
            ("test_a.py", flag::TEST),
            ("src/parser/tests.rs", flag::TEST),
            ("src/FooTest.java", flag::TEST),
            ("src/Contest.java", 0),
            ("third_party/x/tests/y.c", flag::TEST | flag::VENDORED),
        ] {
            assert_eq!(flags(path), expected, "{path}");
        }
        assert_eq!(depth("a/b/c"), 2);
    }

    #[test]
    fn roles_follow_from_names() {
        for (expected, paths) in [
            (0, "src/docs.rs latest/a.c LATEST/a.c src/com/example/A.java é/é"),
            (role::TEST, "Json.Tests/A.cs src/jvmTest/A.kt dts-test/a.ts test-a.c docs/tests/a.md"),
            (role::EXAMPLE, "examples/a.rs Samples/README.md"),
            (role::PROSE, "Documentation/a.txt README.md"),
            (role::STUB, "types/a.d.ts a.pyi"),
        ] {
            paths.split(' ').for_each(|path| assert_eq!(roles(path), expected, "{path}"));
        }
    }
}
