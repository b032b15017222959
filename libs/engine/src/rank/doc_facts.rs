//! The ranking features of each document, packed into eight bytes. Every candidate is scored, and
//! its full record would occupy two CPU cache lines.
//!
//! The features are not stored. They are computed when a document first becomes a candidate, so
//! improved rules for file roles also apply to old segments.
//!
//! ```text
//! bit   63     62..61  60..57  56..53  52..48  47..32  31..0
//!       known  flags   roles   depth   size    day     repository
//! ```
//!
//! All 64 bits are in use. To add a feature, narrow another field first.

use crate::{Segment, rank::file_role, segment::docs::flag, util::prefetch::prefetch_start};
use std::sync::atomic::Ordering;

const MS_PER_DAY: i64 = 24 * 60 * 60 * 1_000;
const MAX_DEPTH: u8 = 10;
/// File sizes are on a logarithmic scale, from step 0 at 1 KiB to [`LARGEST`] at 64 KiB.
const STEPS_PER_DOUBLING: f32 = 5.0;
pub(super) const LARGEST: u8 = 30;

const RANKED_FLAGS: u8 = flag::GENERATED | flag::VENDORED;

const SIZE: Field = Field { start: 48, len: 5 };
const DEPTH: Field = SIZE.next(4);
const ROLES: Field = DEPTH.next(file_role::role::NUM_BITS);
const FLAGS: Field = ROLES.next(2);
/// Always set, so that computed features are never zero.
const KNOWN: Field = FLAGS.next(1);

const _: () = assert!(KNOWN.start + KNOWN.len <= u64::BITS, "the fields need more than 64 bits");
const _: () = assert!(SIZE.fits(LARGEST) && DEPTH.fits(MAX_DEPTH) && FLAGS.fits(RANKED_FLAGS));

/// The position of a small value in the packed features.
#[derive(Clone, Copy)]
struct Field {
    start: u32,
    len: u32,
}

impl Field {
    const fn next(self, len: u32) -> Self {
        Self { start: self.start + self.len, len }
    }

    const fn fits(self, value: u8) -> bool {
        value >> self.len == 0
    }
}

/// The ranking features of one document.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) struct DocFacts {
    /// The repository's number in the segment.
    pub(super) repo: u32,
    /// The commit time, in days since the Unix epoch.
    pub(super) day: u16,
    /// The size step, up to [`LARGEST`].
    pub(super) size: u8,
    /// The directory depth, up to [`MAX_DEPTH`].
    pub(super) depth: u8,
    /// Bits of [`path::role`].
    pub(super) roles: u8,
    /// The document flags that are in [`RANKED_FLAGS`].
    pub(super) flags: u8,
}

impl DocFacts {
    pub(super) const NUM_KINDS: usize = 1 << (ROLES.len + FLAGS.len);

    /// Returns the roles and flags as one number below [`Self::NUM_KINDS`].
    #[inline]
    pub(super) fn kind(self) -> usize {
        usize::from(self.roles | self.flags << ROLES.len) % Self::NUM_KINDS
    }

    #[inline]
    pub(super) fn of(segment: &Segment, doc: u32) -> Self {
        let place = &segment.facts.0[doc as usize];
        let mut bits = place.load(Ordering::Relaxed);
        if bits == 0 {
            bits = Self::read(segment, doc).to_bits();
            place.store(bits, Ordering::Relaxed);
        }
        Self::from_bits(bits)
    }

    /// Prefetches the features of a document that will be scored soon.
    #[inline]
    pub(super) fn prefetch_data(segment: &Segment, doc: u32) {
        prefetch_start(&segment.facts.0[doc as usize]);
    }

    #[cold]
    fn read(segment: &Segment, doc: u32) -> Self {
        let (docs, (flags, depth)) = (&segment.docs, segment.docs.prior_facts(doc));
        Self {
            repo: docs.repo(doc),
            day: (docs.committed_at_ms(doc) / MS_PER_DAY).clamp(0, u16::MAX.into()) as u16,
            size: size_in_steps(docs.text(doc).len()),
            depth: depth.min(MAX_DEPTH),
            roles: file_role::roles(&String::from_utf8_lossy(segment.keys.path(docs.key(doc)))),
            flags: flags & RANKED_FLAGS,
        }
    }

    fn to_bits(self) -> u64 {
        let Self { repo, day, size, depth, roles, flags } = self;
        let small = [(size, SIZE), (depth, DEPTH), (roles, ROLES), (flags, FLAGS), (1, KNOWN)];
        let large = u64::from(repo) | u64::from(day) << 32;
        small.iter().fold(large, |bits, (value, field)| bits | u64::from(*value) << field.start)
    }

    #[inline]
    fn from_bits(bits: u64) -> Self {
        let small = |Field { start, len }| (bits >> start) as u8 & ((1 << len) - 1);
        let (size, depth, roles, flags) = (small(SIZE), small(DEPTH), small(ROLES), small(FLAGS));
        Self { repo: bits as u32, day: (bits >> 32) as u16, size, depth, roles, flags }
    }
}

fn size_in_steps(num_bytes: usize) -> u8 {
    (((num_bytes as f32 / 1024.0).log2() * STEPS_PER_DOUBLING) as u8).min(LARGEST)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn maximum_of_each_field_survives_packing() {
        let least = DocFacts::from_bits(0);
        for one in [
            least,
            DocFacts { repo: u32::MAX, ..least },
            DocFacts { day: u16::MAX, ..least },
            DocFacts { size: LARGEST, ..least },
            DocFacts { depth: MAX_DEPTH, ..least },
            DocFacts { roles: file_role::role::STUB | file_role::role::TEST, ..least },
            DocFacts { flags: flag::GENERATED | flag::VENDORED, ..least },
        ] {
            assert!(one.to_bits() != 0 && DocFacts::from_bits(one.to_bits()) == one, "{one:?}");
        }
        assert_eq!([0, 1 << 10, 8 << 10, 64 << 10, 1 << 30].map(size_in_steps), [0, 0, 15, 30, 30]);
    }
}
