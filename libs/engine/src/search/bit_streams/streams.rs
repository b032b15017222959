//! Runs the steps of a program over a piece of text, a whole stream at a time.

use super::program::{AsciiSet, LINE_FEEDS, MAX_CLASSES, MAX_REGISTERS, Program, Step};
use crate::prefetch::{ReadAhead, prefetch};
use pulp::x86::V3;
use std::arch::x86_64::__m256i;

/// The most bytes of a piece: the longest ordinary block. With its streams it fits the processor's nearest cache.
pub(super) const MAX_BYTES: usize = 12 << 10;
/// Bytes of the next piece that are asked for at each step, so that memory delivers while the processor computes.
const ASKED_PER_STEP: usize = 512;

/// Words of 64 bits, each for a byte. The first word stands for what is before the piece, the last for its end.
type Stream = Vec<u64>;

/// The streams of one piece. They are kept from piece to piece.
#[derive(Default)]
pub(super) struct Streams {
    classes: [Stream; MAX_CLASSES],
    registers: [Stream; MAX_REGISTERS],
    spare: Stream,
    beyond_ascii: Stream,
}

/// The bytes of a piece, filled up with line feeds.
struct Chunks<'a> {
    whole: &'a [[u8; 64]],
    last: [u8; 64],
}

/// Sets each word of a stream to the highest bits of an expression in 32 bytes. A closure would not be inlined for sure.
macro_rules! fill {
    ($simd:ident, $stream:expr, $chunks:ident, |$bytes:ident| $bits:expr $(, $ahead:ident)?) => {{
        let (last, words) = $stream[1..].split_last_mut().expect("it has a word for the end");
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
    /// Finds the lines of a piece that match as far as they are ASCII, and those that only the automaton can judge.
    /// Returns a bit at the end of each, and behind a piece's last line feed perhaps some more.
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
        // A bit for each class that has its stream, and for each register that has a marker.
        let (mut known, mut alive) = (0u32, 1u32);
        for &(register, step) in &program.steps {
            let is_alive = |register: usize| alive >> register & 1 == 1;
            let has_markers = match step {
                Step::Copy(other) | Step::Add(other) if is_alive(other) => {
                    let [own, other] =
                        registers.get_disjoint_mut([register, other]).expect("they differ");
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

/// Makes the stream of a class.
#[inline(always)]
fn classify(simd: V3, set: AsciiSet, chunks: &Chunks<'_>, stream: &mut Stream) {
    let V3 { avx, avx2, .. } = simd;
    stream.resize(chunks.whole.len() + 2, 0);
    stream[0] = (set >> b'\n' & 1).wrapping_neg() as u64; // a piece begins a line
    if set.is_power_of_two() {
        let only = avx._mm256_set1_epi8(set.trailing_zeros() as i8);
        return fill!(simd, stream, chunks, |it| avx2._mm256_cmpeq_epi8(it, only));
    }
    // For each lower half of a byte, a bit for each higher half with which it is in the set.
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
        // A byte outside of ASCII is shuffled to 0.
        avx2._mm256_cmpeq_epi8(
            avx2._mm256_and_si256(avx2._mm256_shuffle_epi8(by_low, it), bit),
            bit,
        )
    });
}

/// Takes a step that reads a class. Returns whether a marker is left.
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
        // To add a marker to a run of ones clears the run from there on, and sets the bit behind it.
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
