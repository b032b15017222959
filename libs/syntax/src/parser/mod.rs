//! Runs tree-sitter's parser within a time limit, and guards against the known defects of grammars.

pub(crate) mod masking;
pub(crate) mod scanner_state;
pub(crate) mod stack_limit;

use std::cell::RefCell;
use std::ops::{ControlFlow, Range};

use tree_sitter::{ParseOptions, Parser, Point, Tree};

use crate::OutlineError;
use crate::grammar::Grammar;
use crate::language_row::Guard;
use crate::thread_timer::ThreadTimer;
use scanner_state::HAS_OVERFLOWED;
use stack_limit::StackLimit;

thread_local! {
    // The parser holds buffers that are worth reusing.
    static PARSER: RefCell<Parser> = RefCell::new(Parser::new());
}

/// Parses a whole text.
pub(crate) fn parse(
    grammar: Grammar,
    text: &[u8],
    timer: &ThreadTimer,
) -> Result<Tree, OutlineError> {
    parse_parts(grammar, text, &[], timer)
}

/// Parses the ascending `parts` of a text as if they were adjacent, or the whole text if there are
/// none. Byte offsets in the tree refer to the whole text, but its line numbers are meaningless.
pub(crate) fn parse_parts(
    grammar: Grammar,
    text: &[u8],
    parts: &[Range<usize>],
    timer: &ThreadTimer,
) -> Result<Tree, OutlineError> {
    parse_until(grammar, text, parts, &|| timer.is_over())
}

/// Like [`parse_parts`], but stops when `is_due` returns true.
pub(crate) fn parse_until(
    grammar: Grammar,
    text: &[u8],
    parts: &[Range<usize>],
    is_due: &dyn Fn() -> bool,
) -> Result<Tree, OutlineError> {
    let masked = match grammar.rules().guard {
        Guard::Mask(find) if parts.is_empty() => find(text, std::slice::from_ref(&(0..text.len()))),
        Guard::Mask(find) => find(text, parts),
        Guard::None | Guard::Wrap(_) => Vec::new(),
    };
    let read = |at: usize| match masked.get(masked.partition_point(|masked| *masked < at)) {
        Some(&next) if next == at => masking::MASK,
        Some(&next) => &text[at..next],
        None => text.get(at..).unwrap_or_default(),
    };
    run_parser(&grammar.language(), &read, parts, is_due)
}

fn run_parser<'a>(
    language: &tree_sitter::Language,
    read: &dyn Fn(usize) -> &'a [u8],
    parts: &[Range<usize>],
    is_due: &dyn Fn() -> bool,
) -> Result<Tree, OutlineError> {
    let included = |part: &Range<usize>| tree_sitter::Range {
        start_byte: part.start,
        end_byte: part.end,
        start_point: Point::new(part.start, 0),
        end_point: Point::new(part.end, 0),
    };
    let parts: Vec<_> = parts.iter().map(included).collect();
    PARSER.with_borrow_mut(|parser| {
        parser.set_language(language).map_err(|_| OutlineError::ParseFailed)?;
        parser.set_included_ranges(&parts).map_err(|_| OutlineError::ParseFailed)?;
        HAS_OVERFLOWED.set(false);
        let (stack, mut late) = (StackLimit::start(), false);
        let mut progress = |_: &_| {
            late = is_due();
            let must_stop = late || HAS_OVERFLOWED.get() || stack.is_exceeded();
            if must_stop { ControlFlow::Break(()) } else { ControlFlow::Continue(()) }
        };
        let options = ParseOptions::new().progress_callback(&mut progress);
        let tree = parser.parse_with_options(&mut |at, _| read(at), None, Some(options));
        // Otherwise, the next call would resume parsing this text.
        parser.reset();
        if HAS_OVERFLOWED.get() {
            return Err(OutlineError::ParseFailed);
        }
        tree.ok_or(if late { OutlineError::TooSlow } else { OutlineError::ParseFailed })
    })
}

/// Tells tree-sitter to stop if the time is over, and records that in `late`.
pub(crate) fn check(timer: &ThreadTimer, late: &mut bool) -> ControlFlow<()> {
    *late = timer.is_over();
    if *late { ControlFlow::Break(()) } else { ControlFlow::Continue(()) }
}

#[cfg(test)]
mod tests;
