//! Runs tree-sitter's parser within a time limit.

use std::cell::RefCell;
use std::ops::{ControlFlow, Range};

use tree_sitter::{ParseOptions, Parser, Point, Tree};

use crate::OutlineError;
use crate::thread_timer::ThreadTimer;

thread_local! {
    // The parser holds buffers that are worth reusing.
    static PARSER: RefCell<Parser> = RefCell::new(Parser::new());
}

/// Parses a whole text.
pub(crate) fn parse(
    language: &tree_sitter::Language,
    text: &[u8],
    timer: &ThreadTimer,
) -> Result<Tree, OutlineError> {
    parse_parts(language, text, &[], timer)
}

/// Parses the ascending `parts` of a text as if they were adjacent, or the whole text if there are
/// none. Byte offsets in the tree refer to the whole text, but its line numbers are meaningless.
pub(crate) fn parse_parts(
    language: &tree_sitter::Language,
    text: &[u8],
    parts: &[Range<usize>],
    timer: &ThreadTimer,
) -> Result<Tree, OutlineError> {
    parse_until(language, text, parts, &|| timer.is_over())
}

/// Like [`parse_parts`], but stops when `is_due` returns true.
pub(crate) fn parse_until(
    language: &tree_sitter::Language,
    text: &[u8],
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
        let mut late = false;
        let mut progress = |_: &_| {
            late = is_due();
            if late { ControlFlow::Break(()) } else { ControlFlow::Continue(()) }
        };
        let options = ParseOptions::new().progress_callback(&mut progress);
        let mut read = |at: usize, _| text.get(at..).unwrap_or_default();
        let tree = parser.parse_with_options(&mut read, None, Some(options));
        // Otherwise, the next call would resume parsing this text.
        parser.reset();
        tree.ok_or(if late { OutlineError::TooSlow } else { OutlineError::ParseFailed })
    })
}

/// Tells tree-sitter to stop if the time is over, and records that in `late`.
pub(crate) fn check(timer: &ThreadTimer, late: &mut bool) -> ControlFlow<()> {
    *late = timer.is_over();
    if *late { ControlFlow::Break(()) } else { ControlFlow::Continue(()) }
}
