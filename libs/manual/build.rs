//! Generates the list of embedded files: everything in `docs/`, and the documents in [`OUTSIDE`].

use std::{error::Error, fmt::Write as _, fs, io, path::Path};

/// The manual's directory, relative to this crate.
const DOCS: &str = "../../docs";

/// Documents outside `docs/` that pages link to, and that a reader without a network needs too.
const OUTSIDE: &[&str] = &[
    "../ARCHITECTURE.md",
    "../CONTRIBUTING.md",
    "../README.md",
    "../helm/automatosx/README.md",
    "../terraform/README.md",
];

fn main() -> Result<(), Box<dyn Error>> {
    // Cargo watches the directory for added and removed files. It learns about the contents of each
    // file from `include_bytes!`.
    println!("cargo::rerun-if-changed={DOCS}");
    let mut paths: Vec<String> = OUTSIDE.iter().map(|&path| path.to_owned()).collect();
    collect_paths("", &mut paths)?;
    paths.sort();

    let mut code = String::from("&[\n");
    for path in paths {
        let source = format!("/{DOCS}/{path}");
        let bytes = format!("include_bytes!(concat!(env!(\"CARGO_MANIFEST_DIR\"), {source:?}))");
        writeln!(code, "    File {{ path: {path:?}, bytes: {bytes} }},")?;
    }
    code.push_str("]\n");
    let out_dir = std::env::var_os("OUT_DIR").ok_or("cargo did not set OUT_DIR")?;
    Ok(fs::write(Path::new(&out_dir).join("files.rs"), code)?)
}

/// Adds the files below `prefix`, which is empty or ends with `/`. Skips hidden files and backups.
fn collect_paths(prefix: &str, paths: &mut Vec<String>) -> io::Result<()> {
    for entry in fs::read_dir(Path::new(DOCS).join(prefix))? {
        let entry = entry?;
        let name = entry.file_name().to_string_lossy().into_owned();
        if name.starts_with('.') || name.ends_with('~') {
            continue;
        }
        if entry.path().is_dir() {
            collect_paths(&format!("{prefix}{name}/"), paths)?;
        } else {
            paths.push(format!("{prefix}{name}"));
        }
    }
    Ok(())
}
