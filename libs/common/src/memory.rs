//! The default sizes of caches and buffers, as shares of the memory that the process may use.

use std::{fs, path::Path, sync::LazyLock};

const MIB: u64 = 1 << 20;
/// The limit that is assumed if the system does not report one.
const ASSUMED_LIMIT: u64 = 8 << 30;

static LIMIT: LazyLock<u64> = LazyLock::new(|| read_limit(Path::new("/")).unwrap_or(ASSUMED_LIMIT));

/// A cache or buffer of a query node. Together they take less than a third of the memory, and leave the rest to
/// searches and to the pages of the index.
#[derive(Debug, Clone, Copy)]
pub enum MemoryUse {
    /// Responses that clients have not read yet.
    Responses,
    /// The result cache.
    Results,
    /// The visible part of each segment, for each set of permissions.
    Masks,
    /// Sets of readable repositories. The root and the leaf each have such a cache.
    ReadableSets,
    /// The repository lists of linked accounts.
    AccountLists,
    /// Parsed files, for navigation.
    ParsedFiles,
    /// Parts of SCIP indexes.
    ScipParts,
    /// The tokens and outlines of the files that the web UI has shown.
    FilePages,
}

impl MemoryUse {
    /// Returns the maximum size for this process.
    pub fn num_bytes(self) -> u64 {
        self.share(*LIMIT)
    }

    fn share(self, limit: u64) -> u64 {
        let (divisor, least, most) = match self {
            Self::Responses => (8, 64 * MIB, 4096 * MIB),
            Self::Masks | Self::ScipParts => (32, 16 * MIB, 2048 * MIB),
            Self::ReadableSets | Self::ParsedFiles => (64, 16 * MIB, 1024 * MIB),
            Self::Results | Self::AccountLists | Self::FilePages => (256, 4 * MIB, 256 * MIB),
        };
        (limit / divisor).clamp(least, most)
    }
}

/// Returns the lowest of the machine's memory and the limits of the process's control group and its ancestors.
fn read_limit(root: &Path) -> Option<u64> {
    let read = |path: &Path| fs::read_to_string(root.join(path)).unwrap_or_default();
    let meminfo = read(Path::new("proc/meminfo"));
    let kibibytes =
        meminfo.lines().find_map(|line| line.strip_prefix("MemTotal:")?.trim().strip_suffix(" kB"));
    let mut limits = Vec::from_iter(
        kibibytes.and_then(|text| text.parse::<u64>().ok()).map(|number| number << 10),
    );
    for line in read(Path::new("proc/self/cgroup")).lines() {
        let (mount, file, group) = match line.splitn(3, ':').collect::<Vec<_>>()[..] {
            [_, "", group] => ("sys/fs/cgroup", "memory.max", group),
            [_, "memory", group] => ("sys/fs/cgroup/memory", "memory.limit_in_bytes", group),
            _ => continue,
        };
        // In a container, the mount's root is the group itself, whatever its path is on the host.
        let groups = Path::new(group.trim_start_matches('/')).ancestors();
        limits.extend(groups.filter_map(|group| {
            read(&Path::new(mount).join(group).join(file)).trim().parse::<u64>().ok()
        }));
    }
    limits.into_iter().min()
}

#[cfg(test)]
mod tests {
    use super::*;

    fn limit(cgroup: &str, files: &[(&str, &str)]) -> Option<u64> {
        let root = tempfile::tempdir().unwrap();
        let system = [("proc/meminfo", "MemTotal:    1000 kB\n"), ("proc/self/cgroup", cgroup)];
        for (path, text) in system.iter().chain(files) {
            fs::create_dir_all(root.path().join(path).parent().unwrap()).unwrap();
            fs::write(root.path().join(path), text).unwrap();
        }
        read_limit(root.path())
    }

    #[test]
    fn lowest_limit_applies() {
        assert_eq!(limit("0::/\n", &[("sys/fs/cgroup/memory.max", "max\n")]), Some(1_024_000));
        assert_eq!(limit("0::/\n", &[("sys/fs/cgroup/memory.max", "500\n")]), Some(500));
        let nested =
            [("sys/fs/cgroup/a/memory.max", "300\n"), ("sys/fs/cgroup/a/b/memory.max", "400\n")];
        assert_eq!(limit("0::/a/b\n", &nested), Some(300));
        let version_1 = [("sys/fs/cgroup/memory/memory.limit_in_bytes", "200\n")];
        assert_eq!(limit("5:cpu:/x\n4:memory:/docker/1\n", &version_1), Some(200));
    }

    #[test]
    fn caches_fit_in_a_small_container() {
        use MemoryUse::*;
        let all = [
            Responses,
            Results,
            Masks,
            ReadableSets,
            ReadableSets,
            AccountLists,
            ParsedFiles,
            ScipParts,
            FilePages,
        ];
        for limit in [512 * MIB, 4096 * MIB, 65_536 * MIB] {
            assert!(all.iter().map(|kind| kind.share(limit)).sum::<u64>() < limit / 3);
        }
    }
}
