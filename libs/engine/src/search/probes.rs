//! Checks 64 places of a text at once for a few bytes of a literal.

/// Places checked together.
pub(super) const LANES: usize = 64;

/// A byte of a literal to look for.
#[derive(Debug, Clone, Copy)]
pub(super) struct Probe {
    offset: usize,
    byte: u8,
    /// The bit that makes a letter lower case; 0 for other bytes.
    fold: u8,
}

/// What makes a place worth a look.
#[derive(Debug, Clone, Copy)]
pub(super) struct Probes {
    /// All of these, of which the first has the offset 0,
    pub(super) bytes: [Probe; 3],
    /// or one of these.
    pub(super) partners: [u8; 2],
}

impl Probe {
    /// Of a literal in lower case.
    pub(super) fn of(needle: &[u8], offset: usize) -> Self {
        let byte = needle[offset];
        Self { offset, byte, fold: if byte.is_ascii_lowercase() { 0x20 } else { 0 } }
    }

    #[inline(always)]
    pub(super) fn is(self, byte: u8) -> bool {
        byte | self.fold == self.byte
    }

    #[inline(always)]
    fn sees(self, text: &[u8], start: usize) -> Option<&[u8; LANES]> {
        text.get(start + self.offset..)?.first_chunk()
    }
}

/// The instructions of a processor.
pub(super) trait Vectors: Copy {
    /// A bit for each of the places from `start` on that is worth a look; `None` if the text ends too soon.
    fn hits(self, probes: &Probes, text: &[u8], start: usize) -> Option<u64>;
}

/// Written so that the compiler uses the vectors that every processor of its kind has.
#[derive(Clone, Copy)]
pub(super) struct Portable;

impl Vectors for Portable {
    #[inline(always)]
    fn hits(self, probes: &Probes, text: &[u8], start: usize) -> Option<u64> {
        let ([p, q, r], [one, other]) = (probes.bytes, probes.partners);
        let (a, b, c) = (p.sees(text, start)?, q.sees(text, start)?, r.sees(text, start)?);
        let (mut hits, mut any) = ([0; LANES], 0);
        for i in 0..LANES {
            hits[i] =
                u8::from((p.is(a[i]) & q.is(b[i]) & r.is(c[i])) | (a[i] == one) | (a[i] == other));
            any |= hits[i];
        }
        if any == 0 {
            return Some(0);
        }
        // the product has the lowest bits of eight bytes in its highest byte
        let bits =
            |eight: &[u8; 8]| u64::from_le_bytes(*eight).wrapping_mul(0x0102_0408_1020_4080) >> 56;
        Some(hits.as_chunks().0.iter().rev().fold(0, |all, eight| all << 8 | bits(eight)))
    }
}

#[cfg(target_arch = "x86_64")]
impl Vectors for pulp::x86::V3 {
    #[inline(always)]
    fn hits(self, probes: &Probes, text: &[u8], start: usize) -> Option<u64> {
        use std::arch::x86_64::{__m256i, _MM_HINT_T0};
        /// The processor does not read ahead into the next page by itself.
        const AHEAD: usize = 1024;

        let ([p, q, r], [one, other], avx2) = (probes.bytes, probes.partners, self.avx2);
        let (a, b, c) = (p.sees(text, start)?, q.sees(text, start)?, r.sees(text, start)?);
        self.sse._mm_prefetch::<_MM_HINT_T0>(a.as_ptr().wrapping_add(AHEAD).cast());
        let (a, b, c): ([__m256i; 2], [__m256i; 2], [__m256i; 2]) =
            (pulp::cast(*a), pulp::cast(*b), pulp::cast(*c));
        // no closures: one that is not inlined would not have the instructions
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
        let mut hits = 0;
        for i in 0..2 {
            let all = avx2
                ._mm256_and_si256(avx2._mm256_and_si256(is!(p, a[i]), is!(q, b[i])), is!(r, c[i]));
            let partner = avx2._mm256_or_si256(equal!(a[i], one), equal!(a[i], other));
            hits |= u64::from(avx2._mm256_movemask_epi8(avx2._mm256_or_si256(all, partner)) as u32)
                << (32 * i);
        }
        Some(hits)
    }
}
