//! Prints the server's query suggestions as commands that the user can copy.

use ax_api::search::{AdviceBody, MissingBody, ShardBody};
use ax_terminal::out::visible;

/// Prints the suggestions from a search summary to standard error.
pub fn print_suggestions(advice: &[AdviceBody]) {
    for AdviceBody { text, query } in advice {
        eprintln!("{}", advise(text, query));
    }
}

/// Prints the shards whose results are missing or incomplete. Skips entries about ingest being down,
/// because the suggestions already report that once.
pub fn print_missing_shards(missing: &[MissingBody], searched: &[ShardBody]) {
    for entry in missing {
        if entry.code != ax_model::Code::IngestDown.as_str() {
            eprintln!("{}", describe_missing(entry, searched));
        }
    }
}

fn describe_missing(missing: &MissingBody, searched: &[ShardBody]) -> String {
    let MissingBody { shard, code, reason } = missing;
    let was_searched = searched.iter().any(|answer| answer.shard == *shard);
    let problem = if was_searched { "results may be incomplete" } else { "not searched" };
    format!("ax: {problem}: shard {shard}: {code}: {}", visible(reason))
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
    fn only_a_shard_without_results_is_reported_as_not_searched() {
        let missing = MissingBody { shard: 1, code: "AX-S008".into(), reason: "rebuilding".into() };
        let searched = |shard| [ShardBody { shard, ..ShardBody::default() }];
        assert_eq!(
            describe_missing(&missing, &searched(1)),
            "ax: results may be incomplete: shard 1: AX-S008: rebuilding"
        );
        assert_eq!(
            describe_missing(&missing, &searched(0)),
            "ax: not searched: shard 1: AX-S008: rebuilding"
        );
    }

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
