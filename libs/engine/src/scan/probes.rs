//! Tests 64 positions of a text at once for a few bytes of a literal, or for line feeds.

use crate::util::prefetch::ReadAhead;
use std::ops::Range;

/// Number of positions tested at once.
pub(crate) const LANES: usize = 64;

/// A byte of a literal to look for.
#[derive(Debug, Clone, Copy)]
pub(crate) struct Probe {
    pub(crate) offset: usize,
    pub(crate) byte: u8,
    /// The ASCII lowercase bit for a case-insensitive letter, and 0 otherwise.
    pub(crate) fold: u8,
}

/// The conditions that make a position a candidate match.
#[derive(Debug, Clone, Copy)]
pub(crate) struct Probes {
    /// A position is a candidate if all of these match. The first probe has offset 0.
    pub(crate) bytes: [Probe; 3],
    /// A position is also a candidate if it holds one of these non-ASCII bytes.
    pub(crate) partners: [u8; 2],
}

impl Probe {
    #[inline(always)]
    pub(crate) fn is(self, byte: u8) -> bool {
        byte | self.fold == self.byte
    }

    #[inline(always)]
    fn sees(self, text: &[u8], start: usize, end: usize) -> Option<&[[u8; LANES]]> {
        Some(text.get(start + self.offset..end + self.offset)?.as_chunks().0)
    }
}

impl Probes {
    /// Finds the first group of [`LANES`] positions from `start` that contains a candidate. Returns
    /// the group's offset and a bit mask of candidates. `num_places`, the total number of
    /// positions, must be at least one full group.
    #[inline(always)]
    pub(crate) fn next(
        &self,
        vectors: impl Vectors,
        text: &[u8],
        start: usize,
        num_places: usize,
        ahead: ReadAhead,
    ) -> Option<(usize, u64)> {
        let [p, q, r] = self.bytes;
        let [a, b, c] = [
            p.sees(text, start, num_places)?,
            q.sees(text, start, num_places)?,
            r.sees(text, start, num_places)?,
        ];
        let mut at = start;
        for ((a, b), c) in a.iter().zip(b).zip(c) {
            ahead.at(at);
            match vectors.hits(self, [a, b, c]) {
                0 => at += LANES,
                hits => return Some((at, hits)),
            }
        }
        // Test the last positions with a group that overlaps the previous one.
        let last = num_places.checked_sub(LANES).filter(|_| at < num_places)?;
        let [a, b, c] = [
            p.sees(text, last, num_places)?,
            q.sees(text, last, num_places)?,
            r.sees(text, last, num_places)?,
        ];
        Some((at, vectors.hits(self, [a.first()?, b.first()?, c.first()?]) >> (at - last)))
    }
}

/// SIMD operations for one instruction set.
pub(crate) trait Vectors: Copy {
    /// Returns a bit mask of candidate positions. `seen` holds the bytes at each probe's offset.
    fn hits(self, probes: &Probes, seen: [&[u8; LANES]; 3]) -> u64;

    /// Returns the number of line feeds in `range`, and the offset just after the last one.
    #[inline(always)]
    fn line_feeds(self, text: &[u8], range: Range<usize>) -> (usize, Option<usize>) {
        let (start, text) = (range.start, &text[range]);
        let last = memchr::memrchr(b'\n', text);
        (memchr::memchr_iter(b'\n', text).count(), last.map(|at| start + at + 1))
    }

    /// Returns the offset of the first line feed, or the length of the text.
    #[inline(always)]
    fn line_end(self, text: &[u8]) -> usize {
        memchr::memchr(b'\n', text).unwrap_or(text.len())
    }
}

/// A portable implementation that the compiler can auto-vectorise for the baseline instruction set.
#[derive(Clone, Copy)]
pub(crate) struct Portable;

impl Vectors for Portable {
    #[inline(always)]
    fn hits(self, probes: &Probes, [a, b, c]: [&[u8; LANES]; 3]) -> u64 {
        let ([p, q, r], [one, other]) = (probes.bytes, probes.partners);
        let (mut hits, mut any) = ([0; LANES], 0);
        for i in 0..LANES {
            hits[i] =
                u8::from((p.is(a[i]) & q.is(b[i]) & r.is(c[i])) | (a[i] == one) | (a[i] == other));
            any |= hits[i];
        }
        if any == 0 {
            return 0;
        }
        // The multiplication gathers the low bit of each of the eight bytes into the top byte.
        let bits =
            |eight: &[u8; 8]| u64::from_le_bytes(*eight).wrapping_mul(0x0102_0408_1020_4080) >> 56;
        hits.as_chunks().0.iter().rev().fold(0, |all, eight| all << 8 | bits(eight))
    }
}

#[cfg(target_arch = "x86_64")]
impl Vectors for pulp::x86::V3 {
    #[inline(always)]
    fn line_feeds(self, text: &[u8], range: Range<usize>) -> (usize, Option<usize>) {
        let chunks = text[range.start..].as_chunks::<LANES>().0;
        let Some((last, whole)) = chunks.get(..=range.len() / LANES).and_then(<[_]>::split_last)
        else {
            return Portable.line_feeds(text, range);
        };
        let (avx2, feed) = (self.avx2, self.avx._mm256_set1_epi8(b'\n' as i8));
        macro_rules! feeds {
            ($chunk:expr) => {{
                let [low, high]: [std::arch::x86_64::__m256i; 2] = pulp::cast(*$chunk);
                let low = avx2._mm256_movemask_epi8(avx2._mm256_cmpeq_epi8(low, feed));
                let high = avx2._mm256_movemask_epi8(avx2._mm256_cmpeq_epi8(high, feed));
                u64::from(low as u32) | u64::from(high as u32) << 32
            }};
        }
        let mut feeds = feeds!(last) & ((1 << (range.len() % LANES)) - 1);
        let (mut num, mut at) = (feeds.count_ones() as usize, whole.len());
        for chunk in whole {
            num += feeds!(chunk).count_ones() as usize;
        }
        while feeds == 0 && at > 0 {
            at -= 1;
            feeds = feeds!(&whole[at]);
        }
        (num, (num > 0).then_some(range.start + (at + 1) * LANES - feeds.leading_zeros() as usize))
    }

    #[inline(always)]
    fn line_end(self, text: &[u8]) -> usize {
        let (chunks, feeds) = (text.as_chunks::<32>().0, self.avx._mm256_set1_epi8(b'\n' as i8));
        for (i, chunk) in chunks.iter().enumerate() {
            let found = self.avx2._mm256_cmpeq_epi8(pulp::cast(*chunk), feeds);
            match self.avx2._mm256_movemask_epi8(found) {
                0 => {}
                found => return 32 * i + found.trailing_zeros() as usize,
            }
        }
        32 * chunks.len() + Portable.line_end(&text[32 * chunks.len()..])
    }

    #[inline(always)]
    fn hits(self, probes: &Probes, [a, b, c]: [&[u8; LANES]; 3]) -> u64 {
        use std::arch::x86_64::__m256i;

        let ([p, q, r], [one, other], avx2) = (probes.bytes, probes.partners, self.avx2);
        let (a, b, c): ([__m256i; 2], [__m256i; 2], [__m256i; 2]) =
            (pulp::cast(*a), pulp::cast(*b), pulp::cast(*c));
        // Use macros, because a closure that is not inlined would be compiled without AVX2.
        macro_rules! equal {
            ($bytes:expr, $byte:expr) => {
                avx2._mm256_cmpeq_epi8($bytes, self.avx._mm256_set1_epi8($byte as i8))
            };
        }
        macro_rules! is {
            ($probe:expr, $bytes:expr) => {
                equal!(
                    avx2._mm256_or_si256($bytes, self.avx._mm256_set1_epi8($probe.fold as i8)),
                    $probe.byte
                )
            };
        }
        // Partners are non-ASCII, so they can be ruled out if no byte has its top bit set.
        let (mut all, mut any) = (a, avx2._mm256_or_si256(a[0], a[1]));
        for i in 0..2 {
            all[i] = avx2
                ._mm256_and_si256(avx2._mm256_and_si256(is!(p, a[i]), is!(q, b[i])), is!(r, c[i]));
            any = avx2._mm256_or_si256(any, all[i]);
        }
        if avx2._mm256_movemask_epi8(any) == 0 {
            return 0;
        }
        let mut hits = 0;
        for (i, all) in all.into_iter().enumerate() {
            let partner = avx2._mm256_or_si256(equal!(a[i], one), equal!(a[i], other));
            hits |= u64::from(avx2._mm256_movemask_epi8(avx2._mm256_or_si256(all, partner)) as u32)
                << (32 * i);
        }
        hits
    }
}

#[cfg(all(test, target_arch = "x86_64"))]
mod tests {
    use super::*;
    use proptest::{prelude::*, sample::Index};

    proptest! {
        #[test]
        fn line_feeds_are_the_same_on_each_processor(text in "(x{0,150}\n{0,2}){0,9}", a: Index, b: Index) {
            let (text, [a, b]) = (text.as_bytes(), [a, b].map(|it| it.index(text.len() + 1)));
            if let Some(avx2) = pulp::x86::V3::try_new() {
                let range = a.min(b)..a.max(b);
                prop_assert_eq!(avx2.line_feeds(text, range.clone()), Portable.line_feeds(text, range));
            }
        }
    }
}
