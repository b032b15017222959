//! A set of small numbers, stored as bits.

use std::ops::Range;

/// A set of numbers below a fixed length.
#[derive(Debug, Clone, PartialEq, Eq)]
pub(crate) struct BitSet {
    words: Vec<u64>,
    len: u32,
}

impl BitSet {
    /// Creates an empty set over `0..len`.
    pub(crate) fn none(len: u32) -> Self {
        Self { words: vec![0; (len as usize).div_ceil(64)], len }
    }

    /// Creates a set that contains all of `0..len`.
    pub(crate) fn all(len: u32) -> Self {
        let mut bits = Self { words: vec![!0; (len as usize).div_ceil(64)], len };
        if !len.is_multiple_of(64)
            && let Some(last) = bits.words.last_mut()
        {
            *last = (1 << (len % 64)) - 1;
        }
        bits
    }

    /// Creates a set from ascending `numbers`. Duplicates and numbers of `len` or more are ignored.
    pub(crate) fn from_ascending(len: u32, numbers: impl IntoIterator<Item = u32>) -> Self {
        // Keep the word in a register: reloading it after each write is three times slower.
        let (mut bits, mut place, mut word) = (Self::none(len), 0, 0u64);
        for number in numbers.into_iter().take_while(|number| *number < len) {
            word &= u64::from(place == number / 64).wrapping_neg();
            (place, word) = (number / 64, word | 1 << (number % 64));
            bits.words[place as usize] = word;
        }
        bits
    }

    /// Intersects `bitmaps` over `0..len`. Each has one bit per number, least significant bit
    /// first.
    pub(crate) fn in_all<'a>(len: u32, bitmaps: impl IntoIterator<Item = &'a [u8]>) -> Self {
        let mut bits = Self::all(len);
        bitmaps.into_iter().for_each(|bitmap| bits.intersect_bytes(bitmap));
        bits
    }

    /// Returns the exclusive upper bound of the elements.
    pub(crate) fn len(&self) -> u32 {
        self.len
    }

    /// Checks whether `number` is in the set. Returns false if it is out of range.
    pub(crate) fn has(&self, number: u32) -> bool {
        self.words.get(number as usize / 64).is_some_and(|word| word >> (number % 64) & 1 == 1)
    }

    /// Adds `number`. Does nothing if it is out of range.
    pub(crate) fn insert(&mut self, number: u32) {
        if number < self.len {
            self.words[number as usize / 64] |= 1 << (number % 64);
        }
    }

    /// Adds the elements of `other` that are in `range`. Both sets have the same length.
    pub(crate) fn insert_from(&mut self, other: &Self, range: Range<u32>) {
        let (mut from, end) = (range.start, range.end.min(self.len));
        while from < end {
            let (place, num) = (from as usize / 64, (64 - from % 64).min(end - from));
            self.words[place] |= other.words[place] & (u64::MAX >> (64 - num) << (from % 64));
            from += num;
        }
    }

    /// Removes `number`.
    pub(crate) fn remove(&mut self, number: u32) {
        if number < self.len {
            self.words[number as usize / 64] &= !(1 << (number % 64));
        }
    }

    /// Returns the number of elements.
    pub(crate) fn count(&self) -> u64 {
        self.words.iter().map(|word| u64::from(word.count_ones())).sum()
    }

    /// Checks whether the set is empty.
    pub(crate) fn is_empty(&self) -> bool {
        self.words.iter().all(|word| *word == 0)
    }

    /// Iterates over the elements in ascending order.
    pub(crate) fn iter(&self) -> impl Iterator<Item = u32> + '_ {
        self.words.iter().enumerate().flat_map(|(i, word)| {
            let mut word = *word;
            std::iter::from_fn(move || {
                let bit = (word != 0).then(|| word.trailing_zeros())?;
                word &= word - 1;
                Some(i as u32 * 64 + bit)
            })
        })
    }

    /// Returns the smallest element in `range`.
    pub(crate) fn first_in(&self, range: Range<u32>) -> Option<u32> {
        let mut from = range.start;
        while from < range.end {
            let word = self.words.get(from as usize / 64)? >> (from % 64);
            if word != 0 {
                return Some(from + word.trailing_zeros()).filter(|first| *first < range.end);
            }
            from = (from | 63).checked_add(1)?;
        }
        None
    }

    /// Returns the elements in ascending order.
    pub(crate) fn to_vec(&self) -> Vec<u32> {
        let mut numbers = Vec::with_capacity(self.count() as usize);
        for (i, mut word) in self.words.iter().copied().enumerate() {
            numbers.extend((0..word.count_ones()).map(|_| {
                let number = i as u32 * 64 + word.trailing_zeros();
                word &= word - 1;
                number
            }));
        }
        numbers
    }

    /// Removes the elements for which `holds` is false.
    pub(crate) fn retain(&mut self, mut holds: impl FnMut(u32) -> bool) {
        for (place, word) in self.words.iter_mut().enumerate() {
            let mut rest = *word;
            while rest != 0 {
                let bit = rest.trailing_zeros();
                rest &= rest - 1;
                if !holds(place as u32 * 64 + bit) {
                    *word &= !(1 << bit);
                }
            }
        }
    }

    /// Removes the elements that are not in `other`.
    pub(crate) fn intersect(&mut self, other: &Self) {
        self.words.iter_mut().zip(&other.words).for_each(|(word, other)| *word &= other);
    }

    fn intersect_bytes(&mut self, bytes: &[u8]) {
        let (whole, rest) = bytes.as_chunks();
        let mut last = [0; 8];
        last[..rest.len()].copy_from_slice(rest);
        let (first, others) =
            self.words.split_at_mut(whole.len().min(self.len.div_ceil(64) as usize));
        first.iter_mut().zip(whole).for_each(|(word, other)| *word &= u64::from_le_bytes(*other));
        others.iter_mut().take(1).for_each(|word| *word &= u64::from_le_bytes(last));
    }

    /// Treats each element of `ends` as the last number of a range that starts after the previous
    /// end. Returns the ends of the ranges that contain an element of this set.
    pub(crate) fn ends_of_stretches(&self, ends: &Self) -> Self {
        let mut carry = false;
        // In `!ends`, every bit of a range is set except the last. Adding any element therefore
        // carries a one into the last bit of its range, and no further.
        let of_word = |(word, ends): (&u64, &u64)| {
            let sum;
            (sum, carry) = (word & !ends).carrying_add(!ends, carry);
            (sum | word) & ends
        };
        Self { words: self.words.iter().zip(&ends.words).map(of_word).collect(), len: self.len }
    }

    /// Adds the elements of `other`, which has the same length.
    pub(crate) fn union(&mut self, other: &Self) {
        self.words.iter_mut().zip(&other.words).for_each(|(word, other)| *word |= other);
    }

    /// Removes the elements of `other`.
    pub(crate) fn subtract(&mut self, other: &Self) {
        self.words.iter_mut().zip(&other.words).for_each(|(word, other)| *word &= !other);
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use proptest::{collection::btree_set, prelude::*};

    fn bits(numbers: impl IntoIterator<Item = u32>) -> BitSet {
        let mut bits = BitSet::none(200);
        numbers.into_iter().for_each(|number| bits.insert(number));
        bits
    }

    proptest! {
        #[test]
        fn ascending_numbers_are_found_again(
            mut numbers in proptest::collection::vec(0u32..220, 0..90), from in 0u32..300, len in 0u32..150,
        ) {
            numbers.sort_unstable();
            let set = BitSet::from_ascending(200, numbers.iter().copied());
            prop_assert_eq!(&set, &bits(numbers));
            prop_assert_eq!(set.to_vec(), set.iter().collect::<Vec<_>>());
            prop_assert_eq!(set.first_in(from..from + len), (from..from + len).find(|it| set.has(*it)));
        }

        #[test]
        fn range_of_another_set_is_added(numbers in btree_set(0u32..200, 0..150), from in 0u32..220, len in 0u32..150) {
            let mut part = BitSet::none(200);
            part.insert_from(&bits(numbers.clone()), from..from + len);
            prop_assert_eq!(part, bits(numbers.range(from..from + len).copied()));
        }

        #[test]
        fn a_stretch_with_an_element_gives_its_end(
            numbers in btree_set(0u32..200, 0..30), ends in btree_set(0u32..200, 0..60).prop_union(btree_set(0u32..200, 0..3)),
        ) {
            let expected = bits(numbers.iter().filter_map(|it| ends.range(it..).next().copied()));
            prop_assert_eq!(bits(numbers).ends_of_stretches(&bits(ends)), expected);
        }

        #[test]
        fn bytes_are_bits_from_the_lowest_on(bytes in proptest::collection::vec(any::<u8>(), 0..40), spare in 0u32..70) {
            let len = (8 * bytes.len() as u32).saturating_sub(spare);
            let set = BitSet::in_all(len, [&bytes[..]]);
            let expected = (0..len).filter(|it| bytes[*it as usize / 8] >> (it % 8) & 1 == 1);
            prop_assert_eq!(set.to_vec(), expected.collect::<Vec<_>>());
        }

        #[test]
        fn behaves_as_a_set(a in btree_set(0u32..200, 0..50), b in btree_set(0u32..200, 0..50)) {
            let (x, y) = (bits(a.clone()), bits(b.clone()));
            let (mut and, mut or, mut minus) = (x.clone(), x.clone(), x.clone());
            and.intersect(&y);
            or.union(&y);
            minus.subtract(&y);
            let mut kept = x.clone();
            kept.retain(|number| y.has(number));
            prop_assert_eq!(&kept, &and);
            prop_assert_eq!(and, bits(a.intersection(&b).copied()));
            prop_assert_eq!(or, bits(a.union(&b).copied()));
            prop_assert_eq!(minus, bits(a.difference(&b).copied()));
            prop_assert_eq!(x.count(), a.len() as u64);
            prop_assert!(x.iter().eq(a.iter().copied()));
        }
    }

    #[test]
    fn edges() {
        for len in [0, 1, 63, 64, 65] {
            assert_eq!(BitSet::all(len).count(), u64::from(len));
            assert!(!BitSet::all(len).has(len));
        }
        let mut bits = BitSet::none(3);
        bits.insert(3);
        assert!(bits.is_empty());
    }
}
