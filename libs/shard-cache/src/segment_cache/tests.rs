//! Tests of the cache's size on a real disk.

use super::*;
use std::process::Command;

fn open(dir: &Path, max_bytes: u64) -> SegmentCache {
    SegmentCache::open(dir, max_bytes, LocalSegmentSources::default(), Duration::from_secs(1))
        .unwrap()
}

/// Returns the available space according to `df`.
fn available_bytes(dir: &Path) -> u64 {
    let output = Command::new("df").arg("-Pk").arg(dir).output().unwrap();
    let table = String::from_utf8(output.stdout).unwrap();
    let kibibytes = table.lines().nth(1).unwrap().split_whitespace().nth(3).unwrap();
    kibibytes.parse::<u64>().unwrap() << 10
}

#[test]
fn default_size_is_a_share_of_the_free_space_and_the_cached_segments() {
    let folder = tempfile::tempdir().unwrap();
    // A sparse file counts as cached, but takes no space.
    let cached_bytes = available_bytes(folder.path()).min(1 << 40);
    let segment = folder.path().join("g1/s0/a.seg");
    directory::create_parent(&segment).unwrap();
    fs::File::create(&segment).unwrap().set_len(cached_bytes).unwrap();

    let before = available_bytes(folder.path());
    let cache = open(folder.path(), 0);
    let sizes = [(cache.max_bytes, 50), (cache.measure_limit(), 80)];
    let after = available_bytes(folder.path());
    for (size, percent) in sizes {
        // Other processes write to the same disk, so allow two percentage points.
        let low = (before.min(after) + cached_bytes) / 100 * (percent - 2);
        let high = (before.max(after) + cached_bytes) / 100 * (percent + 2);
        assert!((low..=high).contains(&size), "{size} is not {percent} % of the disk");
    }
    assert!(segment.exists(), "the segments of the previous run are retained");
}

#[test]
fn configured_size_applies_unless_the_disk_is_smaller() {
    let folder = tempfile::tempdir().unwrap();
    assert_eq!(open(folder.path(), 1 << 20).measure_limit(), 1 << 20);
    assert!(open(folder.path(), u64::MAX).measure_limit() < available_bytes(folder.path()));
}
