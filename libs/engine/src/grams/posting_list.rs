//! Encodes and decodes posting lists: the sorted units that contain a trigram.
//!
//! Each list uses whichever of two encodings is smaller.
//!
//! A **bitmap** has one bit per unit in the index, and suits common trigrams. With 8 units, the
//! list `0 2 3 7` is the single byte `0b1000_1101`.
//!
//! A **packed** list stores the gaps between units, which are small numbers. Each full group of 128
//! units becomes a bit stream in which every gap takes the same number of bits. Gaps are at least
//! 1, so the stream stores each gap minus 1. Leftover units form a tail of LEB128 gaps. For
//! example, the 130 units `0 4 8 … 508 600 900` take 40 bytes:
//!
//! ```text
//! skip    last = 508, width = 2               5 bytes
//! group   0 3 3 … 3, at 2 bits each          32 bytes
//! tail    92 (600 - 508), 300 (900 - 600)     3 bytes: 5c, ac 02
//! ```
//!
//! Skip entries let a lookup jump over groups without decoding them. To find unit 600, it sees that
//! the group ends at 508, skips `16 * width` bytes, and decodes only the tail.

use super::BITMAP;
use crate::{
    layout::on_demand::Pinned,
    util::{bit_set::BitSet, leb128, prefetch::prefetch},
};
use bitpacking::{BitPacker, BitPacker4x};

/// Units per packed group.
const GROUP: usize = BitPacker4x::BLOCK_LEN;
/// Number of units in a group that are compared at once with SIMD.
const PART: usize = 16;
/// The size of one skip entry in bytes.
const SKIP_BYTES: usize = 5;
/// An intersection that can stop early runs in up to `STEPS` steps of at least `LEAST_STEP` units.
const STEPS: usize = 8;
const LEAST_STEP: usize = 2 * GROUP;

/// Encodes strictly ascending `units`. Returns their number, with [`BITMAP`] set if the list is a bitmap.
pub(super) fn encode(units: &[u32], num_units: u32, out: &mut Vec<u8>) -> u32 {
    let count = u32::try_from(units.len()).expect("units are distinct 32-bit numbers");
    let bitmap_bytes = (num_units as usize).div_ceil(8);
    // Use whichever encoding is smaller.
    let start = out.len();
    encode_packed(units, out);
    if out.len() - start < bitmap_bytes {
        return count;
    }
    out.truncate(start);
    out.resize(start + bitmap_bytes, 0);
    for unit in units {
        out[start + *unit as usize / 8] |= 1 << (unit % 8);
    }
    count | BITMAP
}

fn encode_packed(units: &[u32], out: &mut Vec<u8>) {
    let packer = BitPacker4x::new();
    let groups = units.chunks_exact(GROUP);
    let tail = groups.remainder();
    let mut packed = Vec::new();
    let mut last = None;
    for group in groups {
        let width = packer.num_bits_strictly_sorted(last, group);
        let at = packed.len();
        packed.resize(at + 16 * width as usize, 0);
        packer.compress_strictly_sorted(last, group, &mut packed[at..], width);
        last = group.last().copied();
        out.extend_from_slice(&group[GROUP - 1].to_le_bytes());
        out.push(width);
    }
    out.append(&mut packed);
    let mut previous = last.unwrap_or(0);
    for unit in tail {
        leb128::write(unit - previous, out);
        previous = *unit;
    }
}

/// A memory-mapped posting list. If it is corrupt, reads either fail or return in-range units.
#[derive(Debug)]
pub(super) struct PostingList<'a> {
    bytes: Pinned<'a>,
    count: usize,
    num_units: u32,
    dense: bool,
}

impl<'a> PostingList<'a> {
    /// Wraps an encoded list. Returns `None` if its length is inconsistent with `count`.
    pub(super) fn new(bytes: Pinned<'a>, count: u32, num_units: u32) -> Option<Self> {
        let dense = count & BITMAP != 0;
        let count = (count & !BITMAP) as usize;
        let least = if dense {
            (num_units as usize).div_ceil(8)
        } else {
            count / GROUP * SKIP_BYTES + count % GROUP
        };
        let fits = bytes.len() >= least && count <= num_units as usize;
        fits.then_some(Self { bytes, count, num_units, dense })
    }

    /// Returns the number of units that contain the trigram.
    pub(super) fn len(&self) -> usize {
        self.count
    }

    /// Returns the bitmap, if the list is stored as one.
    pub(super) fn bitmap(&self) -> Option<&[u8]> {
        self.dense.then_some(&self.bytes)
    }

    /// Prefetches the bytes that a lookup of `unit` reads first.
    fn prefetch_data(&self, unit: u32) {
        let (start, len) = if self.dense { (unit as usize / 8, 1) } else { (0, 256) };
        prefetch(self.bytes.get(start..self.bytes.len().min(start + len)).unwrap_or_default());
    }

    /// Decodes all units, in ascending order.
    pub(super) fn decode(&self) -> Option<Vec<u32>> {
        if self.dense {
            return Some(BitSet::in_all(self.num_units, [&*self.bytes]).to_vec());
        }
        let mut units = Vec::with_capacity(self.count);
        let mut groups = Groups::new(self);
        while groups.next()? {
            units.extend_from_slice(&groups.units);
        }
        groups.read_tail()?;
        units.extend_from_slice(&groups.units[..groups.tail_len]);
        let ascends = units.is_sorted_by(|a, b| a < b);
        (ascends && units.last().is_none_or(|last| *last < self.num_units)).then_some(units)
    }

    /// Filters the ascending `units`, keeping those that contain the trigram.
    ///
    /// The loop is branchless: it writes every unit, but only advances past those it keeps. A
    /// branch would be mispredicted half of the time.
    pub(super) fn retain(&self, units: &mut Vec<u32>) -> Option<()> {
        let mut num_kept = 0;
        if self.dense {
            for at in 0..units.partition_point(|unit| *unit < self.num_units) {
                let unit = units[at];
                units[num_kept] = unit;
                num_kept += usize::from(self.bytes.get(unit as usize / 8)? >> (unit % 8) & 1);
            }
            units.truncate(num_kept);
            return Some(());
        }
        let (mut groups, mut at, mut is_last) = (Groups::new(self), 0, false);
        while at < units.len() && !is_last {
            is_last = !groups.seek(units[at])?;
            if is_last {
                groups.read_tail()?;
            }
            // One vector comparison picks the part of the group, and a second searches that part.
            // This takes 60% of the time of a binary search.
            let (last, parts) = (groups.units[GROUP - 1], groups.units.as_chunks::<PART>().0);
            let lasts: [u32; GROUP / PART] = std::array::from_fn(|i| parts[i][PART - 1]);
            while let Some(unit) = units.get(at).copied().filter(|unit| *unit <= last) {
                let num_before: u32 = lasts.iter().map(|last| u32::from(*last < unit)).sum();
                let part = &parts[num_before as usize % lasts.len()];
                let is_there = part.iter().fold(false, |any, it| any | (*it == unit));
                units[num_kept] = unit;
                num_kept += usize::from(is_there & (unit < self.num_units));
                at += 1;
            }
        }
        units.truncate(num_kept);
        Some(())
    }
}

/// Intersects `lists`. May return only a prefix of the result, if that prefix has more than `most`
/// units. Bitmaps are applied before packed lists, because they are cheaper to probe.
pub(super) fn intersection(mut lists: Vec<PostingList<'_>>, most: usize) -> Option<Vec<u32>> {
    lists.sort_by_key(PostingList::len);
    let (rarest, rest) = lists.split_first_mut()?;
    rest.sort_by_key(|list| !list.dense);
    let num_joined = if rarest.dense { rest.partition_point(|list| list.dense) } else { 0 };
    let mut units = if num_joined == 0 {
        rarest.decode()?
    } else {
        let joined = rest[..num_joined].iter().chain([&*rarest]);
        BitSet::in_all(rarest.num_units, joined.map(|list| &*list.bytes)).to_vec()
    };
    let rest = &rest[num_joined..];
    if units.len() <= most {
        return retain_in_all(rest, &mut units).map(|()| units);
    }
    let mut found = Vec::new();
    for step in units.chunks(units.len().div_ceil(STEPS).max(LEAST_STEP)) {
        let mut step = step.to_vec();
        retain_in_all(rest, &mut step)?;
        found.append(&mut step);
        if found.len() > most {
            break;
        }
    }
    Some(found)
}

fn retain_in_all(lists: &[PostingList<'_>], units: &mut Vec<u32>) -> Option<()> {
    for (i, list) in lists.iter().enumerate() {
        let Some(first) = units.first() else { break };
        lists.get(i + 1).inspect(|next| next.prefetch_data(*first));
        list.retain(units)?;
    }
    Some(())
}

/// Iterates over the packed groups of a list.
struct Groups<'a> {
    skips: &'a [u8],
    rest: &'a [u8],
    units: [u32; GROUP],
    last: Option<u32>,
    tail_len: usize,
}

impl<'a> Groups<'a> {
    fn new(list: &'a PostingList<'_>) -> Self {
        let (skips, rest) = list.bytes.split_at(list.count / GROUP * SKIP_BYTES);
        Self { skips, rest, units: [0; GROUP], last: None, tail_len: list.count % GROUP }
    }

    /// Decodes the next group into `units`. Returns false after the last one.
    fn next(&mut self) -> Option<bool> {
        let Some((last, width)) = self.peek() else {
            return Some(false);
        };
        let packed = self.rest.get(..16 * width as usize)?;
        BitPacker4x::new().decompress_strictly_sorted(self.last, packed, &mut self.units, width);
        self.advance(last, width)?;
        Some(true)
    }

    /// Decodes the next group whose last unit is at least `wanted`. Returns false if there is none.
    fn seek(&mut self, wanted: u32) -> Option<bool> {
        while let Some((last, width)) = self.peek() {
            if last >= wanted {
                return self.next();
            }
            self.advance(last, width)?;
        }
        Some(false)
    }

    fn peek(&self) -> Option<(u32, u8)> {
        let skip = self.skips.first_chunk::<SKIP_BYTES>()?;
        // A width above 32 means corruption. Once clamped, it fails the length check or is
        // harmless.
        Some((u32::from_le_bytes([skip[0], skip[1], skip[2], skip[3]]), skip[4].min(32)))
    }

    fn advance(&mut self, last: u32, width: u8) -> Option<()> {
        self.skips = &self.skips[SKIP_BYTES..];
        self.rest = self.rest.get(16 * width as usize..)?;
        self.last = Some(last);
        Some(())
    }

    /// Decodes the tail into `units` and pads it with `u32::MAX`. All groups must already have been
    /// read or skipped.
    fn read_tail(&mut self) -> Option<()> {
        let (mut bytes, mut unit) = (self.rest, self.last.unwrap_or(0));
        let (tail, rest) = self.units.split_at_mut(self.tail_len);
        for place in tail {
            unit = unit.checked_add(leb128::read(&mut bytes)?)?;
            *place = unit;
        }
        rest.fill(u32::MAX);
        Some(())
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use proptest::{collection::btree_set, prelude::*};

    fn ascending(max_len: usize) -> impl Strategy<Value = Vec<u32>> {
        (1u32..3_000, 0..max_len).prop_flat_map(|(spread, len)| {
            btree_set(0..spread * 40, 0..=len).prop_map(|set| set.into_iter().collect())
        })
    }

    proptest! {
        #[test]
        fn a_list_survives(units in ascending(900), others in ascending(300)) {
            let num_units = units.iter().chain(&others).max().map_or(1, |max| max + 1);
            let mut bytes = Vec::new();
            let count = encode(&units, num_units, &mut bytes);
            let list = PostingList::new(bytes[..].into(), count, num_units).unwrap();
            prop_assert_eq!(list.len(), units.len());
            prop_assert_eq!(&list.decode().unwrap(), &units);
            let mut both = others.clone();
            list.retain(&mut both).unwrap();
            let expected: Vec<u32> =
                others.into_iter().filter(|unit| units.binary_search(unit).is_ok()).collect();
            prop_assert_eq!(both, expected);
        }

        #[test]
        fn bitmaps_and_packed_lists_are_intersected(steps in proptest::collection::vec(1u32..30, 1..5), num_units in 1u32..9_000, most in 0usize..1_500) {
            let encoded: Vec<_> = steps.iter().map(|step| {
                let (units, mut bytes): (Vec<_>, _) = ((0..num_units).filter(|it| it % step == 0 || it % 7 == 3 && *step < 9).collect(), Vec::new());
                (encode(&units, num_units, &mut bytes), bytes, units)
            }).collect();
            let lists = encoded.iter().map(|it| PostingList::new(it.1[..].into(), it.0, num_units).unwrap());
            let expected = (0..num_units).filter(|unit| encoded.iter().all(|it| it.2.binary_search(unit).is_ok()));
            let expected: Vec<_> = expected.collect();
            prop_assert_eq!(&intersection(lists.clone().collect(), usize::MAX).unwrap(), &expected);
            let first = intersection(lists.collect(), most).unwrap();
            prop_assert!(first == expected || first.len() > most && expected.starts_with(&first));
        }

        #[test]
        fn garbage_gives_units_in_bounds_or_nothing(
            bytes in proptest::collection::vec(any::<u8>(), 0..400), count: u32, num_units in 1u32..5_000,
        ) {
            let count = (count & BITMAP) | (count % (num_units + 1));
            if let Some(list) = PostingList::new(bytes[..].into(), count, num_units) {
                let units = list.decode().unwrap_or_default();
                prop_assert!(units.iter().all(|unit| *unit < num_units));
                list.retain(&mut vec![0, 1, num_units, u32::MAX]);
            }
        }
    }
}
