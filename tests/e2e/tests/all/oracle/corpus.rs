//! The corpus consists of this workspace's dependencies at the versions in `Cargo.lock`, which
//! every build machine has, and the edge cases in [`edges`].

use super::{edges, read};
use anyhow::{Context as _, ensure};
use regex::bytes::Regex;
use serde::Deserialize;
use std::{
    fs,
    path::{Path, PathBuf},
};
use tokio::process::Command;
use walkdir::WalkDir;

/// The folder of the first [`NUM_SAMPLED`] files from crates.
pub const SAMPLE: &str = "sample/";
/// The directory of the remaining files from crates.
pub const BULK: &str = "crates/";

const NUM_SAMPLED: usize = 100;
/// A pattern such as `.` matches at every character, and all of them are listed.
const MAX_FILE_BYTES: u64 = 8 << 10;

/// The files under a folder.
pub struct Corpus {
    root: PathBuf,
    /// The same files with the line ends of Unix.
    unix_root: PathBuf,
    /// The sorted paths of the files from crates, relative to the root.
    paths: Vec<String>,
}

#[derive(Deserialize)]
struct Metadata {
    packages: Vec<Package>,
}

#[derive(Deserialize)]
struct Package {
    name: String,
    version: String,
    source: Option<String>,
    manifest_path: PathBuf,
}

impl Corpus {
    /// Copies files to `corpus` in `folder`, the same ones for the same `Cargo.lock`.
    pub async fn make(folder: &Path) -> anyhow::Result<Self> {
        let (root, unix_root) = (folder.join("corpus"), folder.join("unix"));
        let mut files = candidates().await?;
        // Sorting by hash mixes the crates. The path breaks ties.
        files.sort_by_cached_key(|(name, _)| (fnv(name), name.clone()));
        let num_files = ax_harness::quick_or_full(600, 3_000);
        let mut paths = Vec::new();
        for (name, source) in files {
            if paths.len() == num_files {
                break;
            }
            let bytes = fs::read(&source)?;
            // The edge cases cover the encodings that ripgrep does not detect.
            if bytes.contains(&0) || std::str::from_utf8(&bytes).is_ok() {
                let path =
                    format!("{}{name}", if paths.len() < NUM_SAMPLED { SAMPLE } else { BULK });
                put(&root, &path, &bytes)?;
                put(&unix_root, &path, &with_line_feeds(&bytes)?)?;
                paths.push(path);
            }
        }
        ensure!(paths.len() == num_files, "only {} files of crates", paths.len());
        for (path, bytes) in edges::files() {
            put(&root, path, &bytes)?;
            put(&unix_root, path, &with_line_feeds(&bytes)?)?;
        }
        paths.sort();
        Ok(Self { root, unix_root, paths })
    }

    /// Returns the corpus directory.
    pub fn root(&self) -> &Path {
        &self.root
    }

    /// Returns the directory of the copy with Unix line endings.
    pub fn unix_root(&self) -> &Path {
        &self.unix_root
    }

    /// Returns the number of files.
    pub fn num_files(&self) -> usize {
        self.paths.len() + edges::files().len()
    }

    /// Returns the lines of a file from a crate, or none if it is not text. The index wraps around.
    pub fn lines_of(&self, index: usize) -> Vec<String> {
        let path = &self.paths[index % self.paths.len()];
        let text = read(&self.root, path).unwrap_or_default();
        text.lines().map(str::to_owned).collect()
    }
}

/// Files of all crates, with the name that each gets.
async fn candidates() -> anyhow::Result<Vec<(String, PathBuf)>> {
    let mut files = Vec::new();
    for package in packages().await?.into_iter().filter(|package| package.source.is_some()) {
        let folder = package.manifest_path.parent().context("a manifest is in a folder")?;
        for entry in WalkDir::new(folder) {
            let entry = entry?;
            let is_small = entry.metadata()?.len() <= MAX_FILE_BYTES;
            let path = entry.path().strip_prefix(folder)?.to_str();
            // Cargo's own mark in an unpacked crate depends on the version of cargo.
            let (true, true, Some(path)) = (entry.file_type().is_file(), is_small, path) else {
                continue;
            };
            if path != ".cargo-ok" {
                let name = format!("{}-{}/{path}", package.name, package.version);
                files.push((name, entry.path().to_owned()));
            }
        }
    }
    Ok(files)
}

/// Lists the packages for this platform, because the others may not have been downloaded.
async fn packages() -> anyhow::Result<Vec<Package>> {
    let version = output(Command::new("rustc").arg("-vV")).await?;
    let host = version.lines().find_map(|line| line.strip_prefix("host: ")).context("a host")?;
    let mut cargo = Command::new("cargo");
    cargo.args([
        "metadata",
        "--format-version=1",
        "--locked",
        "--offline",
        "--filter-platform",
        host,
    ]);
    let metadata: Metadata = serde_json::from_str(&output(&mut cargo).await?)?;
    Ok(metadata.packages)
}

async fn output(command: &mut Command) -> anyhow::Result<String> {
    let done = command.current_dir(env!("CARGO_MANIFEST_DIR")).output().await?;
    ensure!(done.status.success(), "{}", String::from_utf8_lossy(&done.stderr));
    Ok(String::from_utf8(done.stdout)?)
}

/// Converts the line ends of Windows, in UTF-8 and UTF-16, and those of the classic Mac OS.
fn with_line_feeds(bytes: &[u8]) -> anyhow::Result<Vec<u8>> {
    let windows = Regex::new(r"(?-u)\r\x00?\n")?;
    let text = windows.replace_all(bytes, &b"\n"[..]).into_owned();
    let is_classic = !text.contains(&b'\n');
    let converted = |byte| if is_classic && byte == b'\r' { b'\n' } else { byte };
    Ok(text.into_iter().map(converted).collect())
}

fn put(root: &Path, path: &str, bytes: &[u8]) -> anyhow::Result<()> {
    let full = root.join(path);
    fs::create_dir_all(full.parent().context("a file is in a folder")?)?;
    fs::write(&full, bytes).with_context(|| full.display().to_string())
}

/// FNV-1a, 64 bits (http://www.isthe.com/chongo/tech/comp/fnv/): the standard library's hash may
/// change with its version, and the corpus with it.
fn fnv(text: &str) -> u64 {
    text.bytes().fold(0xcbf2_9ce4_8422_2325, |hash, byte| {
        (hash ^ u64::from(byte)).wrapping_mul(0x0100_0000_01b3)
    })
}
