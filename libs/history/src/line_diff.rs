//! Finds the changed lines of two texts, with work that is roughly proportional to their size.
//!
//! Git's algorithm (Myers) is used whenever it fits the budget. Its library cannot be interrupted, so
//! the cost is measured first, by a search that can give up. Otherwise, the texts are aligned at
//! the lines that occur once in each, as in a patience diff. That result is still a valid diff: it
//! has every added and removed line, but may also list unchanged lines as replaced.

use gix::bstr::ByteSlice;
use gix_imara_diff::{Algorithm, Diff, Hunk, InternedInput, Token};
use std::{convert::Infallible, ops::Range};

/// The steps that any file may take, which is enough for about 1,400 moved lines.
const BASE_STEPS: usize = 4_000_000;
/// The additional steps for each line.
const STEPS_PER_LINE: usize = 32;
/// Maximum number of lines between two anchors that are compared in detail.
const MAX_GAP_LINES: usize = 256;
/// Number of lines between two checks for an interruption.
const LINES_PER_CHECK: usize = 16_384;

/// The lines of two texts, and the ranges that differ.
pub(crate) struct LineDiff<'a> {
    pub input: InternedInput<&'a [u8]>,
    pub hunks: Vec<Hunk>,
}

/// Compares two texts. Calls `check` regularly, and stops if it fails.
pub(crate) fn compare<'a, E>(
    [old, new]: [&'a [u8]; 2],
    check: impl Fn() -> Result<(), E>,
) -> Result<LineDiff<'a>, E> {
    // Rejected: skipping the equal text at both ends. It is faster, but how often a line occurs
    // in the whole file decides which of several equally short diffs git reports.
    let mut input = InternedInput::default();
    input.interner.reserve(old.len().max(new.len()) / 32);
    for (text, tokens) in [(old, &mut input.before), (new, &mut input.after)] {
        for line in text.lines_with_terminator() {
            if tokens.len().is_multiple_of(LINES_PER_CHECK) {
                check()?;
            }
            tokens.push(input.interner.intern(line));
        }
    }
    let hunks = if fits_budget(&input, &check)? { exact(&input) } else { coarse(&input, &check)? };
    Ok(LineDiff { input, hunks })
}

/// Compares two texts that are small enough to need no deadline.
pub(crate) fn compare_small(texts: [&[u8]; 2]) -> LineDiff<'_> {
    let Ok(diff) = compare(texts, || Ok::<_, Infallible>(()));
    diff
}

fn exact(input: &InternedInput<&[u8]>) -> Vec<Hunk> {
    let mut diff = Diff::compute(Algorithm::Myers, input);
    diff.postprocess_lines(input);
    diff.hunks().collect()
}

/// Runs the forward search of Myers's algorithm, until it reaches the end or the budget.
fn fits_budget<E>(
    input: &InternedInput<&[u8]>,
    check: impl Fn() -> Result<(), E>,
) -> Result<bool, E> {
    let num_lines = input.before.len() + input.after.len();
    if num_lines.saturating_mul(num_lines) / 2 <= BASE_STEPS {
        return Ok(true);
    }
    // The library first removes the equal ends and the lines that only one side has.
    let (counts, Hunk { before, after }) = (count(input), trim(input, whole(input)));
    let [old, new] = [slice(&input.before, &before), slice(&input.after, &after)].map(|side| {
        Vec::from_iter(
            side.iter().map(|token| token.0).filter(|id| !counts[*id as usize].contains(&0)),
        )
    });
    if old.is_empty() || new.is_empty() {
        return Ok(true);
    }
    // `reach[n]` is the furthest position in `old` after `num_edits` edits, of which `n` are removals.
    let (mut reach, mut num_steps) = (Vec::new(), 0);
    while num_steps <= BASE_STEPS + STEPS_PER_LINE * num_lines {
        check()?;
        let (num_edits, mut by_removal) = (reach.len(), 0);
        reach.push(0);
        for (num_removed, furthest) in reach.iter_mut().enumerate() {
            let start: usize = by_removal.max(*furthest);
            by_removal = *furthest + 1;
            let (mut x, mut y) = (start, start + num_edits - 2 * num_removed);
            while x < old.len() && y < new.len() && old[x] == new[y] {
                (x, y) = (x + 1, y + 1);
            }
            if x >= old.len() && y >= new.len() {
                return Ok(true);
            }
            *furthest = x;
            num_steps += 1 + x - start;
        }
    }
    Ok(false)
}

fn coarse<E>(
    input: &InternedInput<&[u8]>,
    check: impl Fn() -> Result<(), E>,
) -> Result<Vec<Hunk>, E> {
    let (mut hunks, mut from) = (Vec::new(), [0, 0]);
    let end = [input.before.len() as u32, input.after.len() as u32];
    for [old, new] in anchors(input, &check)?.into_iter().chain([end]) {
        let gap = trim(input, Hunk { before: from[0]..old, after: from[1]..new });
        from = [old + 1, new + 1];
        match gap.before.len() + gap.after.len() {
            0 => continue,
            1..=MAX_GAP_LINES => hunks.extend(refine(input, &gap)),
            _ => hunks.push(gap),
        }
        check()?;
    }
    Ok(hunks)
}

fn refine(input: &InternedInput<&[u8]>, gap: &Hunk) -> impl Iterator<Item = Hunk> {
    let (mut part, line) = (InternedInput::default(), |token: &Token| input.interner[*token]);
    part.update_before(slice(&input.before, &gap.before).iter().map(line));
    part.update_after(slice(&input.after, &gap.after).iter().map(line));
    let shift = |range: Range<u32>, by: u32| range.start + by..range.end + by;
    exact(&part).into_iter().map(move |hunk| Hunk {
        before: shift(hunk.before, gap.before.start),
        after: shift(hunk.after, gap.after.start),
    })
}

/// Returns the positions of the longest sequence of unique lines that has the same order in both texts.
fn anchors<E>(
    input: &InternedInput<&[u8]>,
    check: impl Fn() -> Result<(), E>,
) -> Result<Vec<[u32; 2]>, E> {
    let counts = count(input);
    let mut in_new = vec![0; counts.len()];
    (0..).zip(&input.after).for_each(|(at, token)| in_new[token.0 as usize] = at);
    // For each length, the last anchor of the sequence that ends earliest in the new text.
    let mut ends: Vec<[u32; 2]> = Vec::new();
    let mut previous = vec![None; input.before.len()];
    for (old, token) in input.before.iter().enumerate() {
        if old.is_multiple_of(LINES_PER_CHECK) {
            check()?;
        }
        if counts[token.0 as usize] == [1, 1] {
            let anchor = [old as u32, in_new[token.0 as usize]];
            let len = ends.partition_point(|end| end[1] < anchor[1]);
            previous[old] = ends[..len].last().copied();
            if len == ends.len() { ends.push(anchor) } else { ends[len] = anchor }
        }
    }
    let mut found =
        Vec::from_iter(std::iter::successors(ends.pop(), |[old, _]| previous[*old as usize]));
    found.reverse();
    Ok(found)
}

/// Counts how often each line occurs in each text, up to 255.
fn count(input: &InternedInput<&[u8]>) -> Vec<[u8; 2]> {
    let mut counts = vec![[0_u8; 2]; input.interner.num_tokens() as usize];
    for (side, tokens) in [&input.before, &input.after].into_iter().enumerate() {
        for token in tokens {
            let count = &mut counts[token.0 as usize][side];
            *count = count.saturating_add(1);
        }
    }
    counts
}

fn whole(input: &InternedInput<&[u8]>) -> Hunk {
    Hunk { before: 0..input.before.len() as u32, after: 0..input.after.len() as u32 }
}

/// Removes the equal lines at both ends.
fn trim(input: &InternedInput<&[u8]>, Hunk { before, after }: Hunk) -> Hunk {
    let (old, new) = (slice(&input.before, &before), slice(&input.after, &after));
    let head = old.iter().zip(new).take_while(|(a, b)| a == b).count();
    let from_end = old[head..].iter().rev().zip(new[head..].iter().rev());
    let tail = from_end.take_while(|(a, b)| a == b).count();
    let [before, after] = [before, after].map(|it| it.start + head as u32..it.end - tail as u32);
    Hunk { before, after }
}

fn slice<'a>(tokens: &'a [Token], range: &Range<u32>) -> &'a [Token] {
    &tokens[range.start as usize..range.end as usize]
}
