//! Buffers and caches that a thread reuses between documents.

use super::{collect::Collected, compile::Plan, finder::FinderCache, snippets::Snippets};

/// Maximum number of matching lines to store separately per pattern before merging them.
const MAX_SEPARATE_LINES: usize = 1 << 18;

/// Per-thread state for verifying documents.
pub(super) struct Scratch {
    pub(super) text_caches: Vec<FinderCache>,
    pub(super) file_caches: Vec<FinderCache>,
    pub(super) found: Vec<Collected>,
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
        let (texts, files) = (plan.texts.len(), plan.files.len());
        Self {
            text_caches: (0..texts).map(|_| FinderCache::default()).collect(),
            file_caches: (0..files).map(|_| FinderCache::default()).collect(),
            found: vec![
                Collected::default();
                texts + plan.symbols.len() + usize::from(plan.structure.is_some())
            ],
            merged: Collected::default(),
            path_ranges: Vec::new(),
            snippets: Snippets::default(),
            tally: Tally::default(),
        }
    }

    pub(super) fn clear(&mut self) {
        self.found.iter_mut().for_each(Collected::clear);
        self.path_ranges.clear();
    }

    /// Merges the results of several patterns if they are large. They are displayed together
    /// anyway, and a thousand patterns with a million lines each would exhaust memory.
    pub(super) fn gather(&mut self, shown: &mut Vec<usize>, from: usize) {
        let num_lines = |found: &[Collected], shown: &[usize]| -> usize {
            shown.iter().map(|i| found[*i].lines.len()).sum()
        };
        if shown.len() < from + 2 || num_lines(&self.found, &shown[from..]) < MAX_SEPARATE_LINES {
            return;
        }
        let mut all = std::mem::take(&mut self.found[shown[from]]);
        for other in shown.drain(from + 1..) {
            all.merge(&std::mem::take(&mut self.found[other]));
        }
        self.found[shown[from]] = all;
    }

    /// Returns the counters and resets them.
    pub(super) fn take_tally(&mut self) -> Tally {
        std::mem::take(&mut self.tally)
    }
}
