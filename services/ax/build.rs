//! Embeds the manual, the commit and the kind of build. These change often, so they belong to the
//! last crate, on which no other crate depends.

use std::{env, error::Error, fmt::Write as _, fs, path::Path, process::Command};

/// The root of the workspace, relative to this crate.
const ROOT: &str = "../..";

fn main() -> Result<(), Box<dyn Error>> {
    let out_dir = env::var_os("OUT_DIR").ok_or("cargo did not set OUT_DIR")?;
    let out_dir = Path::new(&out_dir);
    fs::write(out_dir.join("manual.rs"), manual_files()?)?;
    println!("cargo::rustc-env=AX_BUILD_COMMIT={:.8}", commit().as_deref().unwrap_or("unknown"));
    println!("cargo::rustc-env=AX_BUILD_KIND={}", build_kind(out_dir));
    Ok(())
}

/// Returns the source code of a slice with all files of the manual.
fn manual_files() -> Result<String, Box<dyn Error>> {
    // Cargo watches the directory for added and removed files. It learns about the contents of each
    // file from `include_bytes!`.
    println!("cargo::rerun-if-changed={ROOT}/docs");
    let mut code = String::from("&[\n");
    for path in ax_manual::source_paths(&Path::new(ROOT).join("docs"))? {
        let source = format!("/{ROOT}/docs/{path}");
        let bytes = format!("include_bytes!(concat!(env!(\"CARGO_MANIFEST_DIR\"), {source:?}))");
        writeln!(code, "    ax_manual::File {{ path: {path:?}, bytes: {bytes} }},")?;
    }
    Ok(code + "]\n")
}

/// Returns the commit of the source archive or of the checkout.
fn commit() -> Option<String> {
    // `git archive` replaces this placeholder, because of `export-subst` in .gitattributes.
    let archived = "$Format:%H$";
    if !archived.starts_with('$') {
        return Some(archived.to_owned());
    }
    for name in ["HEAD", "refs/heads", "reftable"] {
        let path = Path::new(ROOT).join(rev_parse(&["--git-path", name])?);
        // A watched path that does not exist would make every build run this script.
        if path.exists() {
            println!("cargo::rerun-if-changed={}", path.display());
        }
    }
    rev_parse(&["HEAD"])
}

fn rev_parse(arguments: &[&str]) -> Option<String> {
    // Without `--git-dir`, a copy of the source would report the commit of an enclosing repository.
    let mut git = Command::new("git");
    git.current_dir(ROOT).args(["--git-dir=.git", "rev-parse"]).args(arguments);
    let output = git.output().ok().filter(|output| output.status.success())?;
    Some(String::from_utf8(output.stdout).ok()?.trim_end().to_owned())
}

/// Returns the name that CONTRIBUTING.md uses for this build.
fn build_kind(out_dir: &Path) -> &'static str {
    let has = |name, value: &str| env::var_os(name).is_some_and(|found| found == value);
    // Cargo reports a custom profile as `release`. Its name is only in the path: PROFILE/build/…/out.
    let profile_dir = out_dir.ancestors().skip_while(|path| !path.ends_with("build")).nth(1);
    if has("PROFILE", "debug") {
        "debug"
    } else if has("OPT_LEVEL", "0") {
        "everyday"
    } else if profile_dir.is_some_and(|path| path.ends_with("dist")) {
        "dist"
    } else {
        "release"
    }
}
