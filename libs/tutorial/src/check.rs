//! Compares the result of a command with the page.

use crate::page::Command;

/// Describes each difference from the expected result. The command has passed if there is none.
pub fn differences(command: &Command, status: u8, output: &str) -> Vec<String> {
    let mut found = Vec::new();
    let expected_status = command.rules.status;
    if status != expected_status {
        found.push(format!("The exit status is {status}, but should be {expected_status}."));
    }
    for expected in &command.expected {
        if !output.lines().any(|line| line_matches(expected, line)) {
            found.push(format!("The output lacks this line: {expected}"));
        }
    }
    if command.rules.exact {
        let lines = output.lines().filter(|line| !line.trim().is_empty());
        let extra = lines.filter(|line| !is_expected(command, line));
        found.extend(extra.map(|line| format!("The page does not show this line: {line}")));
    }
    found
}

/// Whether the page shows this line of output.
pub fn is_expected(command: &Command, line: &str) -> bool {
    command.expected.iter().any(|expected| line_matches(expected, line))
}

/// Whether `line` contains `expected`, in which `…` matches any text.
fn line_matches(expected: &str, line: &str) -> bool {
    let (expected, line) = (collapse_spaces(expected), collapse_spaces(line));
    let mut parts = expected.split('…');
    parts.try_fold(line.as_str(), |rest, part| Some(rest.split_once(part)?.1)).is_some()
}

fn collapse_spaces(text: &str) -> String {
    text.split_whitespace().collect::<Vec<_>>().join(" ")
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::page::Rules;

    #[test]
    fn lines_match_with_wildcards_and_any_spacing() {
        for (expected, line, is_match) in [
            ("b c", "a b \t c d", true),
            ("…a…c…", "abc", true),
            ("c…a", "abc", false),
            ("a.c", "abc", false),
            ("ab…bc", "abc", false),
        ] {
            assert_eq!(line_matches(expected, line), is_match, "{expected} in {line}");
        }
    }

    #[test]
    fn status_and_lines_are_both_checked() {
        let expected = vec!["one".to_owned(), "two".to_owned()];
        let mut command = Command { text: String::new(), expected, rules: Rules::default() };
        assert!(differences(&command, 0, "two\nthree\none\n").is_empty());
        assert_eq!(differences(&command, 0, "one\n"), ["The output lacks this line: two"]);
        assert_eq!(differences(&command, 2, "one two"), ["The exit status is 2, but should be 0."]);
        command.rules.exact = true;
        let found = differences(&command, 0, "two\n\nthree\none\n");
        assert_eq!(found, ["The page does not show this line: three"]);
    }
}
