//! Looks for the secret in files, without using the product's own readers.

use super::SECRET;
use std::{
    io::Read as _,
    path::{Path, PathBuf},
    process::Command,
};

const ZSTD_MAGIC: [u8; 4] = [0x28, 0xb5, 0x2f, 0xfd];

/// The files below `folder` that have the secret, as it is or in a zstd frame, and the git repositories that have it.
pub fn copies_in(folder: &Path) -> Vec<PathBuf> {
    let entries = walkdir::WalkDir::new(folder).into_iter().flatten();
    entries.map(walkdir::DirEntry::into_path).filter(|path| has_secret(path)).collect()
}

fn has_secret(path: &Path) -> bool {
    if path.join("objects").is_dir() && path.join("HEAD").is_file() {
        let mut git = Command::new("git");
        git.arg("--git-dir").arg(path).args(["cat-file", "--batch-all-objects", "--batch"]);
        return positions(&git.output().unwrap().stdout, SECRET.as_bytes()).next().is_some();
    }
    let bytes = std::fs::read(path).unwrap_or_default();
    let contains = |bytes: &[u8]| positions(bytes, SECRET.as_bytes()).next().is_some();
    contains(&bytes) || positions(&bytes, &ZSTD_MAGIC).any(|at| contains(&unpack(&bytes[at..])))
}

/// As much of one frame as can be read. A frame in a freed page may be cut off.
fn unpack(frame: &[u8]) -> Vec<u8> {
    let mut bytes = Vec::new();
    _ = zstd::Decoder::with_buffer(frame).unwrap().single_frame().read_to_end(&mut bytes);
    bytes
}

fn positions(bytes: &[u8], wanted: &[u8]) -> impl Iterator<Item = usize> + use<> {
    let pattern: String = wanted.iter().map(|byte| format!("\\x{byte:02x}")).collect();
    let pattern = regex::bytes::Regex::new(&format!("(?-u){pattern}")).unwrap();
    pattern.find_iter(bytes).map(|found| found.start()).collect::<Vec<_>>().into_iter()
}
