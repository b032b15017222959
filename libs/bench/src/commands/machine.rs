//! Collects metadata about the benchmark machine and its copy of the corpus.

use crate::perf::MachineMetadata;
use std::{fs, path::Path};
use tokio::process::Command;

/// Reads the machine's details from the kernel. Unavailable values are left empty or zero.
pub fn facts() -> MachineMetadata {
    let read = |path: &str| fs::read_to_string(path).unwrap_or_default();
    let field = |text: &str, name: &str| {
        let line = text.lines().find(|line| line.starts_with(name))?;
        line.split_once(':').map(|(_, value)| value.trim().to_owned())
    };
    let memory = field(&read("/proc/meminfo"), "MemTotal").unwrap_or_default();
    let kilobytes = memory.trim_end_matches(" kB").parse::<u64>().unwrap_or(0);
    let kernel = format!(
        "{} {}",
        read("/proc/sys/kernel/ostype").trim(),
        read("/proc/sys/kernel/osrelease").trim()
    );
    let load = read("/proc/loadavg");
    MachineMetadata {
        cores: std::thread::available_parallelism().map_or(1, usize::from),
        memory_bytes: kilobytes * 1024,
        kernel,
        processor: field(&read("/proc/cpuinfo"), "model name").unwrap_or_default(),
        load_before: load.split(' ').next().and_then(|load| load.parse().ok()).unwrap_or(0.0),
    }
}

/// Returns the `HEAD` commit of a git work tree, or an empty string if `path` is not in one or git
/// is not installed.
pub async fn revision(path: &Path) -> String {
    let head = Command::new("git").arg("-C").arg(path).args(["rev-parse", "HEAD"]).output().await;
    let head = head.ok().filter(|head| head.status.success());
    head.map(|head| String::from_utf8_lossy(&head.stdout).trim().to_owned()).unwrap_or_default()
}
