//! Buffers and caches that a thread reuses between documents.

use super::{collect::Collected, compile::Plan, finder::FinderCache, snippets::Snippets};

/// Maximum number of matching lines to store separately per pattern before merging them.
const MAX_SEPARATE_LINES: usize = 1 << 18;
/// Maximum number of lines in a buffer that is kept after its matches are discarded.
const MAX_REUSED_LINES: usize = 1 << 12;

/// Per-thread state for verifying documents.
pub(super) struct Scratch {
    pub(super) text_caches: Vec<FinderCache>,
    pub(super) file_caches: Vec<FinderCache>,
    pub(super) symbol_caches: Vec<FinderCache>,
    pub(super) commit_caches: Vec<FinderCache>,
    /// The matches of each text pattern, each symbol pattern and the structural pattern.
    pub(super) found: Vec<Collected>,
    /// The entries of `found` to highlight.
    pub(super) shown: Vec<usize>,
    /// The merged results of several patterns in one document.
    pub(super) merged: Collected,
    pub(super) path_ranges: Vec<(u32, u32)>,
    pub(super) snippets: Snippets,
    pub(super) tally: Tally,
}

/// Counters for the work done during verification.
#[derive(Debug, Clone, Copy, Default)]
pub(super) struct Tally {
    pub(super) num_candidates: u64,
    pub(super) num_bytes: u64,
}

impl Tally {
    pub(super) fn add(&mut self, other: &Self) {
        self.num_candidates += other.num_candidates;
        self.num_bytes += other.num_bytes;
    }
}

impl Scratch {
    pub(super) fn new(plan: &Plan<'_>) -> Self {
        let caches = |num| (0..num).map(|_| FinderCache::default()).collect();
        Self {
            text_caches: caches(plan.texts.len()),
            file_caches: caches(plan.files.len()),
            symbol_caches: caches(plan.symbols.len()),
            commit_caches: caches(plan.commits.len()),
            shown: Vec::new(),
            found: vec![
                Collected::default();
                plan.texts.len()
                    + plan.symbols.len()
                    + usize::from(plan.structure.is_some())
            ],
            merged: Collected::default(),
            path_ranges: Vec::new(),
            snippets: Snippets::default(),
            tally: Tally::default(),
        }
    }

    pub(super) fn clear(&mut self) {
        self.found.iter_mut().for_each(Collected::clear);
        self.shown.clear();
        self.path_ranges.clear();
    }

    /// Drops the highlights of a failed conjunction, and frees its large buffers.
    pub(super) fn roll_back(&mut self, num_shown: usize, num_path_ranges: usize) {
        self.path_ranges.truncate(num_path_ranges);
        for i in self.shown.drain(num_shown..) {
            if self.found[i].lines.len() > MAX_REUSED_LINES {
                self.found[i] = Collected::default();
            }
        }
    }

    /// Removes the highlighted matches from the entry `from` of `shown` on, and merges them.
    pub(super) fn take_shown(&mut self, from: usize) -> Collected {
        let mut each = self.shown.drain(from..).map(|i| std::mem::take(&mut self.found[i]));
        let mut all = each.next().unwrap_or_default();
        each.for_each(|other| all.merge(&other));
        all
    }

    /// Merges the results of several patterns if they are large. They are displayed together
    /// anyway, and a thousand patterns with a million lines each would exhaust memory.
    pub(super) fn gather(&mut self, from: usize) {
        let num_lines = self.shown[from..].iter().map(|i| self.found[*i].lines.len());
        if let [first, _, ..] = self.shown[from..]
            && num_lines.sum::<usize>() >= MAX_SEPARATE_LINES
        {
            self.found[first] = self.take_shown(from);
            self.shown.push(first);
        }
    }

    /// Returns the counters and resets them.
    pub(super) fn take_tally(&mut self) -> Tally {
        std::mem::take(&mut self.tally)
    }
}
