//! Lets people type queries with a minus: `ax search needle -file:test`, `ax search docker rm -f`.

mod foreign_flags;

pub use foreign_flags::{advice, advice_for_refused};

use std::ffi::OsString;

/// Stands for a minus that is no flag's until the arguments are parsed. Nobody can type it.
const MINUS: char = '\u{1}';
/// Short flags of `ax search` and `ax symbols` that stand alone.
const FLAGS: [char; 3] = ['c', 'i', 'h'];
/// Those with a number.
const NUMBERS: [char; 2] = ['n', 'C'];
/// Their long flags. One that is typed with a single minus is a mistake, and no part of the query.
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

/// The arguments, in which a minus of the query cannot be taken for a flag's.
pub fn arguments(all: impl Iterator<Item = OsString>) -> impl Iterator<Item = OsString> {
    let (mut is_search, mut is_free, mut has_word) = (false, false, false);
    all.enumerate().map(move |(place, argument)| {
        is_search |= place == 1 && (argument == "search" || argument == "symbols");
        is_free |= argument == "--"; // what follows is taken as it stands
        let text = argument.to_str().filter(|_| is_search && !is_free).unwrap_or_default();
        // Before the query's first word, these are flags of another program, as in `grep -w` and `grep -ri`.
        let is_foreign = || !has_word && is_of_grep(text);
        if is_of_query(text) && !is_foreign() {
            return text.replacen('-', &MINUS.to_string(), 1).into();
        }
        has_word |= place > 1 && !text.starts_with('-');
        argument
    })
}

/// The words of a query as they were typed.
pub fn query(words: &[String]) -> String {
    words.join(" ").replace(MINUS, "-")
}

/// Whether an argument negates a part of a query, or is a part of a command that is searched for.
fn is_of_query(text: &str) -> bool {
    let Some(rest) = text.strip_prefix('-') else { return false };
    let first = rest.chars().next().unwrap_or('-');
    let is_filter = rest
        .split_once(':')
        .is_some_and(|(name, _)| !name.is_empty() && name.chars().all(|c| c.is_ascii_alphabetic()));
    let is_arrow = first == '-' && rest[1..].starts_with(|c: char| !c.is_ascii_alphanumeric());
    is_arrow || is_filter || first != '-' && !is_flag(rest)
}

/// Whether an argument is one letter after a minus, or several that are flags of grep.
fn is_of_grep(text: &str) -> bool {
    let letters = text.strip_prefix('-').unwrap_or_default();
    let is_known = letters.len() <= 3 && letters.chars().all(|c| "EFHIPRachilnorsvwx".contains(c));
    is_known && !letters.is_empty()
        || letters.len() == 1 && letters.as_bytes()[0].is_ascii_alphabetic()
}

/// Whether what follows one minus is a flag, as in `-n5` and `-ic`, or a long one that lacks a minus.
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
    fn a_minus_in_a_query_is_no_flag() {
        for (line, flags, words) in [
            ("ax search needle -file:test", vec![], "needle -file:test"),
            ("ax search -content:x needle -c", vec!["-c"], "-content:x needle"),
            ("ax search docker rm -f --all", vec!["--all"], "docker rm -f"),
            ("ax search return -1", vec![], "return -1"),
            ("ax symbols -lang:c main", vec![], "-lang:c main"),
            ("ax search needle -node -cache", vec![], "needle -node -cache"),
            ("ax search -i needle -n5 -ic", vec!["-i", "-n5", "-ic"], "needle"),
            ("ax search -w needle", vec!["-w"], "needle"), // told to be no flag here
            ("ax search -ri needle", vec!["-ri"], "needle"),
            ("ax search -test needle", vec![], "-test needle"),
            ("ax search --> src/main.rs:3:5", vec![], "--> src/main.rs:3:5"),
        ] {
            let flags: Vec<String> = flags.into_iter().map(str::to_owned).collect();
            assert_eq!(read(line), (flags, words.to_owned()), "{line}");
        }
        assert_eq!(read("ax search -json needle").0, ["-json"], "a mistake that is to be told");
        let other: Vec<_> =
            arguments(["ax", "repos", "-x"].map(OsString::from).into_iter()).collect();
        assert_eq!(other, ["ax", "repos", "-x"]);
    }
}
