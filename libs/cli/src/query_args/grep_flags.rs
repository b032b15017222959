//! Suggests `ax search` equivalents for unsupported grep and ripgrep flags.

use super::MINUS;

/// Placeholders in a suggestion for the search term and the flag's value.
const WORD: &str = "WORD";
const VALUE: &str = "VALUE";

/// Short grep flags, their meaning, and the equivalent `ax search` arguments.
const FLAGS: &[(&str, &str, &str)] = &[
    ("w", "whole words", r"'/\bWORD\b/'"),
    ("x", "whole lines", "'/^WORD$/'"),
    ("EPe", "a regular expression", "'/WORD/'"),
    ("F", "a literal string", "'\"WORD\"'"),
    ("A", "lines after a match", "WORD -C VALUE"),
    ("B", "lines before a match", "WORD -C VALUE"),
    ("m", "the first matches in each file", "WORD --lines VALUE"),
    ("l", "file names only", "WORD type:file"),
    ("t", "files in one language", "WORD lang:VALUE"),
    ("g", "a file name filter", "WORD file:VALUE"),
    ("v", "an inverted match", "'-WORD'"),
];

/// Long grep flags and their short forms. `--exclude` has no short form and is handled separately.
const LONG_FLAGS: &[(&str, char)] = &[
    ("word-regexp", 'w'),
    ("line-regexp", 'x'),
    ("fixed-strings", 'F'),
    ("regexp", 'e'),
    ("after-context", 'A'),
    ("before-context", 'B'),
    ("max-count", 'm'),
    ("files-with-matches", 'l'),
    ("type", 't'),
    ("include", 'g'),
    ("glob", 'g'),
    ("invert-match", 'v'),
];

/// Grep flags whose behaviour is already the default.
const UNNEEDED: [char; 7] = ['r', 'R', 'H', 'n', 'I', 'a', 's'];

/// Language names that make an argument such as `-tgo` a flag rather than a negated word.
const LANGUAGES: [&str; 14] =
    ["c", "cpp", "cs", "css", "go", "html", "java", "js", "json", "md", "php", "py", "rust", "ts"];

/// Returns a suggestion, without a full stop, if the first negated word looks like a grep flag. In
/// a query, a leading minus excludes the files that contain the word.
pub fn advice(words: &[String]) -> Option<String> {
    let (place, flag) =
        words.iter().enumerate().find_map(|(at, word)| Some((at, word.strip_prefix(MINUS)?)))?;
    let (before, after) = (&words[..place], &words[place + 1..]);
    let searched = before.iter().chain(after).find(|word| !word.contains([MINUS, ':']))?;
    let instead = suggest_equivalent(flag, searched, after.first())?;
    Some(format!("-{flag} excludes files that contain `{flag}`. {instead}"))
}

/// Returns a suggestion for a flag that the parser rejected, as in `ax search -w WORD`.
pub fn advice_for_refused(flag: &str) -> Option<String> {
    let Some(long) = flag.strip_prefix("--") else {
        let letters = flag.strip_prefix('-')?;
        let is_unneeded = letters.starts_with(UNNEEDED);
        let unneeded =
            "Omit this flag: ax always searches all files and prints line numbers".to_owned();
        return if is_unneeded { Some(unneeded) } else { suggest_equivalent(letters, WORD, None) };
    };
    match long.split(['=', ' ']).next()? {
        "exclude" | "exclude-dir" => {
            Some("To exclude files, use: ax search WORD -file:VALUE".to_owned())
        }
        // The user probably typed `-n WORD`, as in grep.
        "limit" => {
            Some("-n limits the number of files; line numbers are always printed".to_owned())
        }
        long => {
            let (_, letter) = LONG_FLAGS.iter().find(|(known, _)| *known == long)?;
            suggest_equivalent(&letter.to_string(), WORD, None)
        }
    }
}

fn suggest_equivalent(flag: &str, word: &str, next: Option<&String>) -> Option<String> {
    let letter = flag.chars().next()?;
    let (_, what, here) = FLAGS.iter().find(|(letters, ..)| letters.contains(letter))?;
    let own = flag[letter.len_utf8()..].trim_start_matches('=');
    let takes_value = here.contains(VALUE);
    let is_number = !own.is_empty() && own.bytes().all(|byte| byte.is_ascii_digit());
    // `-test` and `-main` are negated words; `-tgo` and `-A3` are flags with a value.
    let is_flag =
        own.is_empty() || is_number && takes_value || letter == 't' && LANGUAGES.contains(&own);
    let value = match own {
        "" => next.map_or(if "ABm".contains(letter) { "N" } else { VALUE }, |next| next.as_str()),
        own => own,
    };
    let here = here.replace(WORD, word).replace(VALUE, value);
    is_flag.then(|| format!("For {what}, use: ax search {here}"))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn grep_flags_get_a_suggestion() {
        for (typed, expected) in [
            ("Order \u{1}w", r"ax search '/\bOrder\b/'"),
            ("\u{1}A3 kafka", "ax search kafka -C 3"),
            ("kafka \u{1}B 2", "ax search kafka -C 2"),
            ("ctx \u{1}tgo", "ax search ctx lang:go"),
            ("ctx \u{1}m1", "ax search ctx --lines 1"),
            ("ctx \u{1}l", "ax search ctx type:file"),
        ] {
            let words: Vec<String> = typed.split(' ').map(str::to_owned).collect();
            let advice = advice(&words).expect(typed);
            assert!(advice.ends_with(expected), "{typed}: {advice}");
        }
        for typed in ["docker rm \u{1}f", "lock \u{1}test", "lock \u{1}file:x", "a - b", "lock"] {
            let words: Vec<String> = typed.split(' ').map(str::to_owned).collect();
            assert_eq!(advice(&words), None, "{typed}");
        }
        let refused = advice_for_refused("-w").unwrap();
        assert_eq!(refused, r"For whole words, use: ax search '/\bWORD\b/'");
        assert_eq!(advice_for_refused("--frob"), None);
        for (flag, expected) in [
            ("-r", "searches all files and prints line numbers"),
            ("--include=*.go", "WORD file:VALUE"),
            ("--exclude-dir", "WORD -file:VALUE"),
            ("--limit <N>", "line numbers are always printed"),
        ] {
            assert!(advice_for_refused(flag).unwrap().ends_with(expected), "{flag}");
        }
    }
}
