//! Remembers which rows of a table changed recently, so that a reader need not visit all of them.

use std::collections::VecDeque;

/// A reader that is further behind than this many changes has to start over.
const MAX_KEYS: usize = 1024;

/// A position in the history of one table. The default precedes the first listing.
#[derive(Debug, Default, Clone, Copy, PartialEq, Eq)]
pub struct Cursor(u64);

/// The keys of the most recent changes, oldest first.
#[derive(Default)]
pub(crate) struct Journal {
    keys: VecDeque<String>,
    end: Cursor,
}

impl Journal {
    /// Records that a row was set or removed.
    pub(crate) fn record(&mut self, key: &str) {
        if self.keys.len() == MAX_KEYS {
            self.keys.pop_front();
        }
        self.keys.push_back(key.to_owned());
        self.end.0 += 1;
    }

    /// Records that any row may have changed.
    pub(crate) fn record_all(&mut self) {
        self.keys.clear();
        self.end.0 += 1;
    }

    /// Moves `cursor` to the end. Returns the keys that it passed, or `None` if they are unknown.
    pub(crate) fn advance(&self, cursor: &mut Cursor) -> Option<Vec<String>> {
        let behind = self.end.0.checked_sub(std::mem::replace(cursor, self.end).0)?;
        let first = self.keys.len().checked_sub(usize::try_from(behind).ok()?)?;
        Some(self.keys.range(first..).cloned().collect())
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn each_change_is_returned_once() {
        let (mut journal, mut cursor) = (Journal::default(), Cursor::default());
        journal.record("a");
        assert_eq!(journal.advance(&mut cursor).unwrap(), ["a"]);
        journal.record("b");
        journal.record("c");
        assert_eq!(journal.advance(&mut cursor).unwrap(), ["b", "c"]);
        assert_eq!(journal.advance(&mut cursor), Some(Vec::new()));
    }

    #[test]
    fn reader_starts_over_after_a_listing_or_too_many_changes() {
        let (mut journal, mut cursor) = (Journal::default(), Cursor::default());
        journal.record_all();
        journal.record("a");
        assert_eq!(journal.advance(&mut cursor), None);

        (0..MAX_KEYS).for_each(|_| journal.record("b"));
        let mut earlier = cursor;
        assert_eq!(journal.advance(&mut cursor).unwrap().len(), MAX_KEYS);
        journal.record("c");
        assert_eq!(journal.advance(&mut earlier), None);
        assert_eq!(journal.advance(&mut cursor).unwrap(), ["c"]);
    }
}
