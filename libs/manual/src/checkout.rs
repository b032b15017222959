//! Finds the manual's files in the source checkout, for the build script of `ax` and for tests.

use std::{fs, io, path::Path};

/// Documents outside `docs/` that pages link to, and that a reader without a network needs too.
const OUTSIDE: &[&str] = &[
    "../ARCHITECTURE.md",
    "../CHANGELOG.md",
    "../CONTRIBUTING.md",
    "../README.md",
    "../SECURITY.md",
    "../helm/automatosx/README.md",
    "../terraform/README.md",
];

/// Returns the sorted paths of the manual's files, relative to the directory `docs`.
pub fn source_paths(docs: &Path) -> io::Result<Vec<String>> {
    let mut paths: Vec<String> = OUTSIDE.iter().map(|&path| path.to_owned()).collect();
    collect_paths(docs, "", &mut paths)?;
    paths.sort();
    Ok(paths)
}

/// Reads the manual of the checkout that this crate was compiled in.
#[cfg(any(test, feature = "test-support"))]
pub(crate) fn read() -> &'static [crate::File] {
    let docs = Path::new(env!("CARGO_MANIFEST_DIR")).join("../../docs");
    let paths = source_paths(&docs).expect("tests run in a checkout");
    let files = paths.into_iter().map(|path| crate::File {
        bytes: fs::read(docs.join(&path)).expect("the file was just listed").leak(),
        path: path.leak(),
    });
    files.collect::<Vec<_>>().leak()
}

/// Adds the files below `prefix`, which is empty or ends with `/`. Skips hidden files and backups.
fn collect_paths(docs: &Path, prefix: &str, paths: &mut Vec<String>) -> io::Result<()> {
    for entry in fs::read_dir(docs.join(prefix))? {
        let entry = entry?;
        let name = entry.file_name().to_string_lossy().into_owned();
        if name.starts_with('.') || name.ends_with('~') {
            continue;
        }
        if entry.path().is_dir() {
            collect_paths(docs, &format!("{prefix}{name}/"), paths)?;
        } else {
            paths.push(format!("{prefix}{name}"));
        }
    }
    Ok(())
}
