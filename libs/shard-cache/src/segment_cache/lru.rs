//! The LRU eviction policy of the segment cache, as a pure function.

use std::{collections::HashMap, hash::Hash};

/// The eviction metadata of one cached segment.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) struct CacheEntry {
    /// Size on disk, in bytes.
    pub(super) num_bytes: u64,
    /// Sequence number of the most recent access.
    pub(super) last_used: u64,
    /// Whether a view uses the segment. Pinned segments are never evicted, even if the cache is
    /// over budget.
    pub(super) pinned: bool,
}

/// Returns the keys to evict, least recently used first, so that at most `max_bytes` or only pinned
/// entries remain.
pub(super) fn to_evict<K: Clone + Eq + Hash + Ord>(
    uses: &HashMap<K, CacheEntry>,
    max_bytes: u64,
) -> Vec<K> {
    let mut total: u64 = uses.values().map(|entry| entry.num_bytes).sum();
    let mut free: Vec<_> = uses.iter().filter(|(_, entry)| !entry.pinned).collect();
    free.sort_by(|(a_key, a), (b_key, b)| {
        a.last_used.cmp(&b.last_used).then_with(|| a_key.cmp(b_key))
    });
    let mut evicted = Vec::new();
    for (key, entry) in free {
        if total <= max_bytes {
            break;
        }
        total -= entry.num_bytes;
        evicted.push(key.clone());
    }
    evicted
}

#[cfg(test)]
mod tests {
    use super::*;

    fn uses(entries: &[(&'static str, u64, u64, bool)]) -> HashMap<&'static str, CacheEntry> {
        entries
            .iter()
            .map(|(k, num_bytes, last_used, pinned)| {
                (*k, CacheEntry { num_bytes: *num_bytes, last_used: *last_used, pinned: *pinned })
            })
            .collect()
    }

    #[test]
    fn least_recently_used_segment_is_evicted_first() {
        let all = uses(&[("a", 10, 3, false), ("b", 10, 1, false), ("c", 10, 2, false)]);
        assert_eq!(to_evict(&all, 30), [] as [&str; 0]);
        assert_eq!(to_evict(&all, 29), ["b"]);
        assert_eq!(to_evict(&all, 10), ["b", "c"]);
    }

    #[test]
    fn segment_in_use_is_not_evicted() {
        let all = uses(&[("a", 10, 1, true), ("b", 10, 2, false)]);
        assert_eq!(to_evict(&all, 0), ["b"]);
    }
}
