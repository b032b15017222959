//! Estimates the size of a regex's NFA from its syntax tree.

use regex_syntax::hir::{Class, Hir, HirKind, Repetition};

/// Cost of an optional part, in states. It is high because planning combines everything before the
/// part with everything after it: 9,000 optional parts take 130 ms, and 9,000 plain ones 8 ms.
const OPTIONAL: usize = 16;

/// Estimates the number of NFA states, saturating on overflow. Runs in time linear in the tree
/// size, regardless of repetition counts, so `((a{999}){999}){999}` is rejected before it is
/// compiled.
pub(crate) fn num_states(hir: &Hir) -> usize {
    match hir.kind() {
        HirKind::Empty => OPTIONAL,
        HirKind::Look(_) => 1,
        HirKind::Literal(literal) => literal.0.len(),
        HirKind::Class(class) => class_states(class),
        HirKind::Capture(capture) => num_states(&capture.sub).saturating_add(2),
        HirKind::Repetition(repetition) => repetition_states(repetition),
        HirKind::Concat(subs) | HirKind::Alternation(subs) => {
            subs.iter().map(num_states).fold(1, usize::saturating_add)
        }
    }
}

/// Estimates the states of a character class. A byte class is one state. A Unicode class is a small
/// UTF-8 automaton with shared suffixes: the 796 ranges of `\w` become 317 states. However, these
/// states take 2.5 times as long to build, and ranges chosen to share nothing need more of them, so
/// we charge one state per range.
fn class_states(class: &Class) -> usize {
    match class {
        Class::Bytes(_) => 1,
        Class::Unicode(class) if class.is_ascii() => 1,
        Class::Unicode(class) => 1 + class.ranges().len(),
    }
}

fn repetition_states(repetition: &Repetition) -> usize {
    // Without an upper bound, the last copy is a loop.
    let copies = repetition.max.unwrap_or(repetition.min).max(1);
    let more = if (repetition.min, repetition.max) == (0, Some(1)) { OPTIONAL } else { 1 };
    num_states(&repetition.sub).saturating_add(more).saturating_mul(copies as usize)
}
