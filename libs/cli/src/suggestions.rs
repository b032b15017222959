//! Prints the server's query suggestions as commands that the user can copy.

use ax_api::{
    coverage::Coverage,
    search::{AdviceBody, MissingBody},
};
use ax_terminal::out::visible;

/// Prints the suggestions from a search summary to standard error.
pub fn print_suggestions(advice: &[AdviceBody]) {
    for AdviceBody { text, query } in advice {
        eprintln!("{}", advise(text, query));
    }
}

/// Prints the gaps of a response to standard error. An older server reports them only in `missing`.
pub fn print_gaps(coverage: &Coverage, missing: &[MissingBody]) {
    for notice in coverage.or_missing(missing).without_ingest_outage().notices() {
        eprintln!("ax: results may be incomplete: {}", visible(&notice));
    }
}

/// Like [`print_suggestions`], but for `ax symbols`, whose queries omit the `sym:` prefix.
pub fn print_symbol_suggestions(advice: &[AdviceBody]) {
    for AdviceBody { text, query } in advice {
        match query.strip_prefix("sym:") {
            Some(name) => eprintln!("{}", with_command(text, "symbols", name)),
            None => eprintln!("{}", advise(text, query)),
        }
    }
}

/// Formats a suggestion, followed by the `ax search` command that applies it.
pub fn advise(text: &str, query: &str) -> String {
    with_command(text, "search", query)
}

fn with_command(text: &str, command: &str, query: &str) -> String {
    let text = visible(text);
    if query.is_empty() {
        return format!("ax: {text}");
    }
    let dashes = if query.starts_with('-') { "-- " } else { "" };
    format!("ax: {text}\n  ax {command} {dashes}{}", visible(&in_shell(query)))
}

/// Quotes arbitrary text as a single POSIX shell word.
fn in_shell(text: &str) -> String {
    format!("'{}'", text.replace('\'', r"'\''"))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn advice_has_a_command_to_copy() {
        assert_eq!(
            advise("As a regular expression:", "/a|b/"),
            "ax: As a regular expression:\n  ax search '/a|b/'"
        );
        assert_eq!(advise("x", "-it's"), "ax: x\n  ax search -- '-it'\\''s'");
        assert_eq!(advise("There is no such branch.", ""), "ax: There is no such branch.");
    }
}
