//! Recognises credentials by their documented prefixes, so that false alarms are rare.
//!
//! `ax plugin new` writes [`TOKENS`] into the `secrets` filter. After you change that list, raise
//! the template's version and run `tests/plugins/bundle.sh`.

use regex::Regex;
use std::sync::LazyLock;

/// The format of a token: a prefix, followed by ASCII letters, digits and some punctuation.
#[derive(Debug, Clone, Copy)]
pub struct TokenFormat {
    /// The name that a report gives such a token.
    pub kind: &'static str,
    /// The alternative prefixes.
    pub prefixes: &'static [&'static str],
    /// Minimum number of characters after the prefix.
    pub min_length: usize,
    /// The allowed punctuation. A hyphen comes last, so that this fits into a character class.
    pub punctuation: &'static str,
}

/// The tokens that reviews report and that the `secrets` filter redacts.
pub const TOKENS: [TokenFormat; 10] = [
    token(AWS_KEY, &["AKIA", "ASIA"], 16, ""),
    token("Google API key", &["AIza"], 35, "_-"),
    token("AutomatosX key", &["axk_"], 30, "_-"),
    token("GitHub token", &["ghp_", "gho_", "ghu_", "ghr_", "ghs_", "github_pat_"], 36, "._-"),
    token("GitLab token", &["glpat-"], 20, "._-"),
    token("package registry token", &["npm_"], 36, ""),
    token("package registry token", &["pypi-"], 50, "_-"),
    token("Stripe key", &["rk_live_", "sk_live_"], 20, "_"),
    token("Slack token", &["xoxa-", "xoxb-", "xoxp-"], 20, "_-"),
    token("model API key", &["sk-ant-", "sk-proj-"], 40, "_-"),
];

const AWS_KEY: &str = "AWS access key";

/// Credentials that are recognised by their surroundings. The filter reads whole files, so it
/// redacts the body of a private key instead of its first line.
const DELIMITED: [(&str, &str); 2] = [
    ("private key", r"-----BEGIN [A-Z ]*PRIVATE KEY[ -~]*"),
    ("password in a URL", r"://[\w.%+-]*:[\w.!+=~-][\w.%!+=~$&*-]{7,}@"),
];

/// Has one group for each of [`TOKENS`], and then one for each of [`DELIMITED`].
static ANY: LazyLock<Regex> = LazyLock::new(|| {
    let tokens = TOKENS.iter().map(|TokenFormat { prefixes, min_length, punctuation, .. }| {
        format!(r"(\b(?:{})[[:alnum:]{punctuation}]{{{min_length},}})", prefixes.join("|"))
    });
    let groups: Vec<_> = tokens.chain(DELIMITED.map(|(_, regex)| format!("({regex})"))).collect();
    Regex::new(&format!("(?-u){}", groups.join("|"))).expect("the regexes are valid")
});

/// Returns the kind of the first credential in a line, such as `GitHub token`. Ignores placeholders.
pub fn kind_in(line: &str) -> Option<&'static str> {
    ANY.captures_iter(line).find_map(|found| {
        let mut kinds = TOKENS.iter().map(|it| it.kind).chain(DELIMITED.map(|(kind, _)| kind));
        let kind = kinds.nth(found.iter().skip(1).position(|group| group.is_some())?)?;
        (!is_false_alarm(kind, &found[0])).then_some(kind)
    })
}

/// Checks whether a text contains anything that looks like a credential, even a placeholder.
pub fn is_in(text: &str) -> bool {
    ANY.is_match(text)
}

/// Replaces everything that [`is_in`] finds with `(secret)`.
pub fn masked(text: &str) -> String {
    ANY.replace_all(text, "(secret)").into_owned()
}

fn is_false_alarm(kind: &str, text: &str) -> bool {
    // `ASIA` also starts ordinary identifiers, so a report needs the exact form of the key.
    let is_identifier = kind == AWS_KEY && (text.len() != 20 || text.contains(char::is_lowercase));
    let lower = text.to_lowercase();
    is_identifier || ["example", ":password@", "xxxxxx"].iter().any(|word| lower.contains(word))
}

const fn token(
    kind: &'static str,
    prefixes: &'static [&'static str],
    min_length: usize,
    punctuation: &'static str,
) -> TokenFormat {
    TokenFormat { kind, prefixes, min_length, punctuation }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn every_token_is_recognised_from_its_minimum_length() {
        for format in TOKENS {
            for prefix in format.prefixes {
                let line = |length| format!("é = '{prefix}{}'", "Q".repeat(length));
                assert_eq!(kind_in(&line(format.min_length)), Some(format.kind));
                assert_eq!(masked(&line(format.min_length)), "é = '(secret)'");
                assert!(!is_in(&line(format.min_length - 1)), "{prefix}");
            }
        }
    }

    #[test]
    fn placeholders_are_not_reported_and_do_not_hide_a_later_secret() {
        let placeholders = "AKIAIOSFODNN7EXAMPLE ASIAPacificRegionSettings db://me:password@host";
        assert_eq!(kind_in(placeholders), None);
        let line = format!("{placeholders} db://me:hunter2222@host");
        assert_eq!(kind_in(&line), Some("password in a URL"));
    }
}
