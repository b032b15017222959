//! Allows query words to start with a minus: `ax search needle -file:test`,
//! `ax search docker rm -f`.

mod grep_flags;

pub use grep_flags::{advice, advice_for_refused};

use std::ffi::OsString;

/// Placeholder that hides a query word's leading minus from clap. Users cannot type it.
const MINUS: char = '\u{1}';
/// Short flags of `ax search` and `ax symbols` that take no value.
const FLAGS: [char; 3] = ['c', 'i', 'h'];
/// Short flags that take a number.
const NUMBERS: [char; 2] = ['n', 'C'];
/// Long flags of both commands. With a single minus, they are treated as typos, not query words.
const LONG_FLAGS: [&str; 13] = [
    "json",
    "limit",
    "all",
    "lines",
    "max-lines",
    "count",
    "context",
    "ignore-case",
    "wait-for",
    "timeout",
    "no-cache",
    "server",
    "help",
];

/// Escapes the leading minus of query words, so that clap does not parse them as flags.
pub fn arguments(all: impl Iterator<Item = OsString>) -> impl Iterator<Item = OsString> {
    let (mut is_search, mut is_free, mut has_word) = (false, false, false);
    all.enumerate().map(move |(place, argument)| {
        is_search |= place == 1 && (argument == "search" || argument == "symbols");
        is_free |= argument == "--"; // later arguments are passed through unchanged
        let text = argument.to_str().filter(|_| is_search && !is_free).unwrap_or_default();
        // Before the first query word, these are probably grep flags, such as `-w` or `-ri`.
        let is_foreign = || !has_word && is_of_grep(text);
        if is_of_query(text) && !is_foreign() {
            return text.replacen('-', &MINUS.to_string(), 1).into();
        }
        has_word |= place > 1 && !text.starts_with('-');
        argument
    })
}

/// Joins the query words and restores their minus signs.
pub fn query(words: &[String]) -> String {
    words.join(" ").replace(MINUS, "-")
}

/// Checks whether an argument is a negated query term, or literal text such as the `-f` in `rm -f`.
fn is_of_query(text: &str) -> bool {
    let Some(rest) = text.strip_prefix('-') else { return false };
    let first = rest.chars().next().unwrap_or('-');
    let is_filter = rest
        .split_once(':')
        .is_some_and(|(name, _)| !name.is_empty() && name.chars().all(|c| c.is_ascii_alphabetic()));
    let is_arrow = first == '-' && rest[1..].starts_with(|c: char| !c.is_ascii_alphanumeric());
    is_arrow || is_filter || first != '-' && !is_flag(rest)
}

/// Checks whether an argument is a single-letter flag, or a short cluster of grep flags.
fn is_of_grep(text: &str) -> bool {
    let letters = text.strip_prefix('-').unwrap_or_default();
    let is_known = letters.len() <= 3 && letters.chars().all(|c| "EFHIPRachilnorsvwx".contains(c));
    is_known && !letters.is_empty()
        || letters.len() == 1 && letters.as_bytes()[0].is_ascii_alphabetic()
}

/// Checks whether the text after a minus is a short flag (`-n5`, `-ic`) or a mistyped long flag.
fn is_flag(rest: &str) -> bool {
    let with_number = rest.trim_start_matches(FLAGS);
    let number = with_number.strip_prefix(NUMBERS).unwrap_or(with_number);
    let number = number.strip_prefix('=').unwrap_or(number);
    number.bytes().all(|byte| byte.is_ascii_digit())
        && !rest.starts_with(|c: char| c.is_ascii_digit())
        || LONG_FLAGS.contains(&rest)
}

#[cfg(test)]
mod tests {
    use super::*;

    fn read(line: &str) -> (Vec<String>, String) {
        let all = line.split(' ').map(OsString::from);
        let all: Vec<String> = arguments(all).map(|one| one.into_string().unwrap()).collect();
        let flags = all.iter().skip(2).filter(|one| one.starts_with('-')).cloned().collect();
        let words: Vec<String> =
            all.iter().skip(2).filter(|one| !one.starts_with('-')).cloned().collect();
        (flags, query(&words))
    }

    #[test]
    fn negated_query_word_is_not_a_flag() {
        for (line, flags, words) in [
            ("ax search needle -file:test", vec![], "needle -file:test"),
            ("ax search -content:x needle -c", vec!["-c"], "-content:x needle"),
            ("ax search docker rm -f --all", vec!["--all"], "docker rm -f"),
            ("ax search return -1", vec![], "return -1"),
            ("ax symbols -lang:c main", vec![], "-lang:c main"),
            ("ax search needle -node -cache", vec![], "needle -node -cache"),
            ("ax search -i needle -n5 -ic", vec!["-i", "-n5", "-ic"], "needle"),
            ("ax search -w needle", vec!["-w"], "needle"), // clap rejects it
            ("ax search -ri needle", vec!["-ri"], "needle"),
            ("ax search -test needle", vec![], "-test needle"),
            ("ax search --> src/main.rs:3:5", vec![], "--> src/main.rs:3:5"),
        ] {
            let flags: Vec<String> = flags.into_iter().map(str::to_owned).collect();
            assert_eq!(read(line), (flags, words.to_owned()), "{line}");
        }
        assert_eq!(read("ax search -json needle").0, ["-json"], "a typo must be reported");
        let other: Vec<_> =
            arguments(["ax", "repos", "-x"].map(OsString::from).into_iter()).collect();
        assert_eq!(other, ["ax", "repos", "-x"]);
    }
}
