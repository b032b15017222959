//! Sorts a list only as far as it is read, since a search may show 50 of 100,000 candidates.

use crate::layout::on_demand::read_ahead;
use std::cmp::Ordering;

/// Number of items sorted initially, and the factor by which the sorted prefix grows.
const FIRST: usize = 128;
const GROWTH: usize = 4;
/// The read-ahead window of `next_with_read_ahead`. It divides every length of the sorted prefix.
const WINDOW: usize = 64;

/// Yields items in ascending order.
pub(super) struct LazySorted<T, F> {
    items: Vec<T>,
    /// Index of the next item to return.
    at: usize,
    /// Length of the sorted prefix.
    sorted: usize,
    compare: F,
}

impl<T, F: Fn(&T, &T) -> Ordering> LazySorted<T, F> {
    /// Creates a list sorted by `compare`, which should never report two items as equal.
    pub(super) fn new(items: Vec<T>, compare: F) -> Self {
        Self { items, at: 0, sorted: 0, compare }
    }

    /// Returns the next item.
    pub(super) fn next(&mut self) -> Option<&T> {
        self.next_with_read_ahead(|_| {})
    }

    /// Returns the next item. First calls `request` with the items whose data should start loading.
    pub(super) fn next_with_read_ahead(&mut self, request: impl FnOnce(&[T])) -> Option<&T> {
        if self.at == self.sorted {
            self.sort_more();
        }
        request(read_ahead(&self.items[..self.sorted], self.at, WINDOW));
        let next = self.items[..self.sorted].get(self.at);
        self.at += usize::from(next.is_some());
        next
    }

    fn sort_more(&mut self) {
        let (compare, rest) = (&self.compare, &mut self.items[self.sorted..]);
        let num = (self.sorted * (GROWTH - 1)).max(FIRST).min(rest.len());
        if num < rest.len() {
            rest.select_nth_unstable_by(num, compare);
        }
        rest[..num].sort_unstable_by(compare);
        self.sorted += num;
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn all_come_in_order_whatever_their_number() {
        for num in [0, 1, 127, 128, 129, 511, 512, 513, 5_000] {
            let mixed: Vec<usize> = (0..num).map(|i| i * 7_919 % num.max(1)).collect();
            let mut sorted = mixed.clone();
            sorted.sort_unstable();
            let mut list = LazySorted::new(mixed, Ord::cmp);
            let mut found = Vec::new();
            while let Some(next) = list.next() {
                found.push(*next);
            }
            assert_eq!(found, sorted, "{num}");
            assert_eq!(list.next(), None);
        }
    }
}
