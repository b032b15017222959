//! Extracts definitions, comments and strings from a text.

use crate::comments_and_strings::comments_and_strings;
use crate::component::{grammar_for, parsed_text};
use crate::grammar::{Compiled, Grammar};
use crate::language_row::{Scanner, Symbols};
use crate::matches::{Matches, find};
use crate::nest::nest;
use crate::parser::parse;
use crate::quarantine::guard;
use crate::recovery::recover;
use crate::scanners::{perl, sql};
use crate::thread_timer::ThreadTimer;
use crate::{Budget, Language, Outline, OutlineError, c_family};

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
    if let Symbols::Scanner(scanner) = language.symbols {
        // A scanner takes linear time, so the size limit is enough.
        return Ok(Some(match scanner {
            Scanner::CFamily => c_family::outline(text),
            Scanner::Perl => to_outline(perl::scan(text), text),
            Scanner::Sql => to_outline(sql::scan(text), text),
        }));
    }
    // Compile before starting the timer, so that a language's first text gets its full budget.
    let Some(compiled) = grammar_for(language, text).and_then(Grammar::compiled) else {
        return Ok(None);
    };
    let text = compiled.rewriter.apply(parsed_text(language, text));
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
    use std::time::Duration;

    /// The parse time limit excludes the time for which a low-priority thread waits for the CPU.
    #[test]
    #[cfg(any(target_os = "linux", target_os = "macos"))]
    fn time_limit_excludes_the_work_of_other_threads() {
        let compiled = crate::find_language("go").unwrap().grammar.unwrap().compiled().unwrap();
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
