//! Extracts definitions, comments and strings from a text.

use std::ops::Range;
use std::time::Duration;

use crate::comments_and_strings::comments_and_strings;
use crate::component::{grammar_for, parsed_text};
use crate::grammar::Compiled;
use crate::matches::{Matches, find};
use crate::nest::nest;
use crate::parser::parse;
use crate::quarantine::guard;
use crate::recovery::recover;
use crate::rewrite::rewrite;
use crate::scanners::scanner_for;
use crate::thread_timer::ThreadTimer;
use crate::{Kind, Language, c_family};

/// A symbol definition in a file.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Definition {
    /// The symbol name, with invalid UTF-8 replaced.
    pub name: String,
    /// The symbol kind.
    pub kind: Kind,
    /// The byte offset of the name in the text.
    pub start: usize,
    /// One past the last byte of the name.
    pub end: usize,
    /// One past the last byte of the whole definition.
    pub whole_end: usize,
    /// The name of the enclosing definition, or of the type that this symbol is declared for.
    pub container: Option<String>,
}

/// The definitions, comments and strings in a text.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub struct Outline {
    /// The definitions, ordered by the position of their names.
    pub definitions: Vec<Definition>,
    /// The ascending byte ranges of comments and strings, with code between any two ranges. Code
    /// interpolated into a string is treated as code.
    pub prose: Vec<Range<usize>>,
}

/// Limits for parsing a text.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Budget {
    /// Maximum text size in bytes. Larger texts are not parsed.
    pub max_bytes: usize,
    /// Maximum CPU time of the calling thread, for parsing and extraction combined. Wall-clock time
    /// is used if the system does not report per-thread CPU time.
    pub timeout: Duration,
}

impl Default for Budget {
    fn default() -> Self {
        Self { max_bytes: 4 << 20, timeout: Duration::from_secs(2) }
    }
}

/// The reason a text was not parsed, even though its language has a grammar.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Hash, thiserror::Error)]
pub enum OutlineError {
    /// The text exceeds [`Budget::max_bytes`].
    #[error("the file is too big to parse")]
    TooBig,
    /// Parsing exceeded [`Budget::timeout`].
    #[error("the file took too long to parse")]
    TooSlow,
    /// The text exceeds a limit of its grammar, or is [quarantined](crate::quarantine).
    #[error("the file could not be parsed")]
    ParseFailed,
}

impl OutlineError {
    /// Returns the stable name of the error.
    pub fn as_str(self) -> &'static str {
        match self {
            OutlineError::TooBig => "too-big",
            OutlineError::TooSlow => "too-slow",
            OutlineError::ParseFailed => "parse-failed",
        }
    }
}

/// Extracts the definitions, comments and strings from a text. Returns `None` if the language is
/// not supported. For a text with syntax errors or invalid UTF-8, the result is best effort.
///
/// # Errors
///
/// Returns [`OutlineError`] if the text exceeds the budget. The time is only checked between parser
/// steps, and a step can be slow on pathological input (such as a million open brackets), so a call
/// may take up to twice the timeout.
pub fn outline(
    language: &Language,
    text: &[u8],
    budget: &Budget,
) -> Result<Option<Outline>, OutlineError> {
    if !language.has_definitions() {
        return Ok(None);
    }
    // tree-sitter uses 32-bit byte offsets.
    if text.len() > budget.max_bytes || u32::try_from(text.len()).is_err() {
        return Err(OutlineError::TooBig);
    }
    guard(text, || extract(language, text, budget))?
}

fn extract(
    language: &Language,
    text: &[u8],
    budget: &Budget,
) -> Result<Option<Outline>, OutlineError> {
    if let Some(scan) = scanner_for(language) {
        return Ok(Some(to_outline(scan(text), text)));
    }
    let Some(grammar) = grammar_for(language, text) else {
        return Ok(None);
    };
    if grammar.is_c_family() {
        // The scanner takes linear time, so the size limit is enough.
        return Ok(Some(c_family::outline(text)));
    }
    // Compile before starting the timer, so that a language's first text gets its full budget.
    let compiled = grammar.compiled();
    let text = rewrite(grammar, parsed_text(language, text));
    read(compiled, &text, &ThreadTimer::start(budget.timeout)).map(Some)
}

fn read(compiled: &Compiled, text: &[u8], timer: &ThreadTimer) -> Result<Outline, OutlineError> {
    let tree = parse(compiled.grammar, text, timer)?;
    let matches = find(compiled, &tree, text, timer)?;
    Ok(to_outline(recover(compiled, &tree, text, timer, matches), text))
}

fn to_outline(Matches { found, marks }: Matches, text: &[u8]) -> Outline {
    Outline { definitions: nest(found, text), prose: comments_and_strings(marks, text) }
}

#[cfg(test)]
mod tests {
    use super::*;

    /// The parse time limit excludes the time for which a low-priority thread waits for the CPU.
    #[test]
    #[cfg(any(target_os = "linux", target_os = "macos"))]
    fn a_text_is_not_given_up_because_of_other_threads() {
        let compiled = crate::find_language("go").unwrap().grammar.unwrap().compiled();
        let text = "func f() int { return 1 }\n".repeat(1000);
        let num_within = |timer: &ThreadTimer| {
            let found = read(compiled, text.as_bytes(), timer);
            found.map(|outline| outline.definitions.len())
        };
        let limit = Duration::from_millis(500);
        let timer = ThreadTimer::start(limit);
        crate::thread_timer::tests::while_others_work(limit);
        assert_eq!(num_within(&timer), Ok(1000));
        assert_eq!(
            num_within(&ThreadTimer::start(Duration::ZERO)),
            Err(OutlineError::TooSlow),
            "the timer is checked"
        );
    }
}
