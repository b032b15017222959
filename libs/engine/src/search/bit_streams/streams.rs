//! Runs a program over a chunk of text, applying each step to a whole stream at a time.

use super::program::{AsciiSet, LINE_FEEDS, MAX_CLASSES, MAX_REGISTERS, Program, Step};
use crate::util::prefetch::{ReadAhead, prefetch};
use pulp::x86::V3;
use std::arch::x86_64::__m256i;

/// Maximum chunk size, equal to the largest normal block. A chunk and its streams fit in L1 cache.
pub(super) const MAX_BYTES: usize = 12 << 10;
/// Bytes of the next chunk to prefetch at each step, so that loading overlaps with computation.
const ASKED_PER_STEP: usize = 512;

/// A stream with one bit per byte of text. The first word represents the text before the chunk, and
/// the last word covers the end of the chunk.
type Stream = Vec<u64>;

/// The streams for one chunk. The buffers are reused between chunks.
#[derive(Default)]
pub(super) struct Streams {
    classes: [Stream; MAX_CLASSES],
    registers: [Stream; MAX_REGISTERS],
    spare: Stream,
    beyond_ascii: Stream,
}

/// The text in groups of 64 bytes, padded with line feeds.
struct Chunks<'a> {
    whole: &'a [[u8; 64]],
    last: [u8; 64],
}

/// Fills a stream with the top bit of each byte of `$bits`, which is evaluated 32 bytes at a time.
/// This is a macro because a closure is not guaranteed to be inlined.
macro_rules! fill {
    ($simd:ident, $stream:expr, $chunks:ident, |$bytes:ident| $bits:expr $(, $ahead:ident)?) => {{
        let (last, words) = $stream[1..].split_last_mut().expect("a stream always has a final word");
        for (_at, (word, chunk)) in words.iter_mut().zip($chunks.whole).enumerate() {
            $($ahead.at(64 * _at);)?
            *word = fill!($simd, *chunk, |$bytes| $bits);
        }
        *last = fill!($simd, $chunks.last, |$bytes| $bits);
    }};
    ($simd:ident, $chunk:expr, |$bytes:ident| $bits:expr) => {{
        let [low, high]: [__m256i; 2] = pulp::cast($chunk);
        let $bytes = low;
        let low = $simd.avx2._mm256_movemask_epi8($bits) as u32;
        let $bytes = high;
        u64::from(low) | u64::from($simd.avx2._mm256_movemask_epi8($bits) as u32) << 32
    }};
}

impl Streams {
    /// Returns two streams: the lines that match as ASCII, and the lines that the regex engine must
    /// check. Each line is marked by a bit at its end. There may be spurious bits after the last
    /// line feed.
    #[inline(always)]
    pub(super) fn run(
        &mut self,
        simd: V3,
        program: &Program,
        piece: &[u8],
        following: &[u8],
    ) -> (&[u64], &[u64]) {
        let (whole, rest) = piece.as_chunks();
        let mut chunks = Chunks { whole, last: [b'\n'; 64] };
        chunks.last[..rest.len()].copy_from_slice(rest);
        let Self { classes, registers, spare, beyond_ascii } = self;
        let (len, ahead) = (whole.len() + 2, ReadAhead::new(piece, following));
        let mut unasked = following.chunks(ASKED_PER_STEP).skip(2).take(MAX_BYTES / ASKED_PER_STEP);
        [&mut *spare, beyond_ascii, &mut registers[0]].into_iter().for_each(|it| it.resize(len, 0));
        fill!(simd, beyond_ascii, chunks, |bytes| bytes, ahead);
        registers[0].fill(!0);
        registers[0][0] = 0;
        // `known` has a bit for each class already computed; `alive` for each register with
        // markers.
        let (mut known, mut alive) = (0u32, 1u32);
        for &(register, step) in &program.steps {
            let is_alive = |register: usize| alive >> register & 1 == 1;
            let has_markers = match step {
                Step::Copy(other) | Step::Add(other) if is_alive(other) => {
                    let [own, other] = registers
                        .get_disjoint_mut([register, other])
                        .expect("the registers are distinct");
                    match matches!(step, Step::Add(_)) && is_alive(register) {
                        true => own.iter_mut().zip(&*other).for_each(|(own, other)| *own |= other),
                        false => own.clone_from(other),
                    }
                    true
                }
                Step::Add(_) => is_alive(register),
                Step::Advance(class) | Step::Repeat(class) | Step::Look(class, _)
                    if is_alive(register) =>
                {
                    unasked.next().into_iter().for_each(prefetch);
                    if known >> class & 1 == 0 {
                        classify(simd, program.classes[class], &chunks, &mut classes[class]);
                        known |= 1 << class;
                    }
                    apply(step, &mut registers[register], &classes[class], spare)
                }
                _ => false,
            };
            alive = alive & !(1 << register) | u32::from(has_markers) << register;
        }
        let is_in_doubt = program.is_beyond_ascii && beyond_ascii.iter().fold(0, |a, b| a | b) != 0;
        let has_matches = alive & 1 == 1;
        if (has_matches || is_in_doubt) && known >> LINE_FEEDS & 1 == 0 {
            classify(simd, program.classes[LINE_FEEDS], &chunks, &mut classes[LINE_FEEDS]);
        }
        (
            if has_matches { to_line_ends(&mut registers[0], &classes[LINE_FEEDS]) } else { &[] },
            if is_in_doubt { to_line_ends(beyond_ascii, &classes[LINE_FEEDS]) } else { &[] },
        )
    }
}

/// Computes the stream for a character class.
#[inline(always)]
fn classify(simd: V3, set: AsciiSet, chunks: &Chunks<'_>, stream: &mut Stream) {
    let V3 { avx, avx2, .. } = simd;
    stream.resize(chunks.whole.len() + 2, 0);
    stream[0] = (set >> b'\n' & 1).wrapping_neg() as u64; // a chunk starts on a new line
    if set.is_power_of_two() {
        let only = avx._mm256_set1_epi8(set.trailing_zeros() as i8);
        return fill!(simd, stream, chunks, |it| avx2._mm256_cmpeq_epi8(it, only));
    }
    // For each low nibble, a bit mask of the high nibbles that form a byte in the set.
    let (mut by_low, mut rest) = ([0u8; 16], set);
    while rest != 0 {
        by_low[rest.trailing_zeros() as usize % 16] |= 1 << (rest.trailing_zeros() / 16);
        rest &= rest - 1;
    }
    let by_low: __m256i = pulp::cast([by_low; 2]);
    let by_high: __m256i = pulp::cast([u64::from_le_bytes([1, 2, 4, 8, 16, 32, 64, 128]); 4]);
    let half = avx._mm256_set1_epi8(15);
    fill!(simd, stream, chunks, |it| {
        let high = avx2._mm256_and_si256(avx2._mm256_srli_epi16::<4>(it), half);
        let bit = avx2._mm256_shuffle_epi8(by_high, high);
        // The shuffle maps non-ASCII bytes to 0.
        avx2._mm256_cmpeq_epi8(
            avx2._mm256_and_si256(avx2._mm256_shuffle_epi8(by_low, it), bit),
            bit,
        )
    });
}

/// Applies a step that reads a class. Returns whether any markers remain.
#[inline(always)]
fn apply(step: Step, markers: &mut Stream, class: &[u64], spare: &mut Stream) -> bool {
    let mut any = 0;
    match step {
        Step::Advance(_) => {
            let (before, own) = (markers.iter().zip(class), markers[1..].iter().zip(&class[1..]));
            for ((moved, before), own) in spare[1..].iter_mut().zip(before).zip(own) {
                *moved = (own.0 & own.1) << 1 | (before.0 & before.1) >> 63;
                any |= *moved;
            }
            std::mem::swap(markers, spare);
        }
        Step::Look(_, fits) => {
            let [[neither, behind], [before, both]] =
                fits.map(|row| row.map(|it| u64::from(it).wrapping_neg()));
            for ((word, last), own) in markers[1..].iter_mut().zip(class).zip(&class[1..]) {
                let shifted = own << 1 | last >> 63;
                *word &= shifted & (own & both | !own & before)
                    | !shifted & (own & behind | !own & neither);
                any |= *word;
            }
        }
        // Adding a marker to a run of ones clears the rest of the run and sets the bit after it.
        _ => {
            let mut carry = false;
            for (word, class) in markers.iter_mut().zip(class) {
                let sum;
                (sum, carry) = (*word & class).carrying_add(*class, carry);
                *word |= sum ^ class;
            }
            any = 1;
        }
    }
    any != 0
}

/// Moves each marker to the next line feed.
#[inline(always)]
fn to_line_ends<'a>(markers: &'a mut [u64], feeds: &[u64]) -> &'a [u64] {
    let mut carry = false;
    for (word, feeds) in markers.iter_mut().zip(feeds) {
        let sum;
        (sum, carry) = (*word & !feeds).carrying_add(!feeds, carry);
        *word = (sum | *word) & feeds;
    }
    &markers[1..]
}
