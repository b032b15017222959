//! Picks a literal that every match of a regex contains, so that the regex only runs on lines with
//! that literal.
//!
//! The `regex` crate prefers to scan for a prefix, however common it is. For example, it scans for
//! `static` in `static\s+int\s+\w+_probe\(`.

use regex_syntax::hir::{Class, Hir, HirKind};

/// Minimum literal length. Shorter literals occur on too many lines.
const MIN_BYTES: usize = 4;

/// Returns the longest required ASCII literal, in lower case. Returns `None` if it is too short or
/// the regex starts with it.
pub(super) fn inner_literal(hir: &Hir) -> Option<Vec<u8>> {
    let mut bytes = Vec::new();
    spell(hir, &mut bytes);
    let (place, longest) = bytes.split(Option::is_none).enumerate().max_by_key(|it| it.1.len())?;
    (place > 0 && longest.len() >= MIN_BYTES).then(|| longest.iter().flatten().copied().collect())
}

/// Checks whether the regex engine can skip most of a text, because the regex has a literal of at
/// least two characters, or its first literal character is rare in code.
#[cfg(target_arch = "x86_64")]
pub(super) fn has_selective_literal(hir: &Hir) -> bool {
    const FREQUENT: &[u8] = b"acdeinorst _-0";
    let mut bytes = Vec::new();
    spell(hir, &mut bytes);
    let is_below = |it: &Hir| match it.kind() {
        HirKind::Literal(literal) => literal.0.len() > 1,
        HirKind::Class(_) => false,
        _ => has_selective_literal(it),
    };
    bytes.iter().flatten().next().is_some_and(|first| !FREQUENT.contains(first))
        || bytes.split(Option::is_none).any(|run| run.len() > 1)
        || hir.kind().subs().iter().any(is_below)
}

/// Appends the characters of a match, using `None` for anything but a known ASCII character.
fn spell(hir: &Hir, bytes: &mut Vec<Option<u8>>) {
    match hir.kind() {
        HirKind::Empty | HirKind::Look(_) => {}
        HirKind::Literal(literal) => {
            bytes.extend(literal.0.iter().map(|it| folded(char::from(*it))))
        }
        HirKind::Capture(capture) => spell(&capture.sub, bytes),
        HirKind::Concat(members) => members.iter().for_each(|it| spell(it, bytes)),
        HirKind::Class(Class::Unicode(class)) => {
            let mut letters = class.iter().flat_map(|it| it.start()..=it.end()).map(folded);
            bytes.push(
                letters
                    .next()
                    .filter(|first| first.is_some() && letters.all(|it| it == *first))
                    .flatten(),
            );
        }
        _ => bytes.push(None),
    }
}

fn folded(letter: char) -> Option<u8> {
    match letter {
        '\u{212a}' => Some(b'k'),
        '\u{17f}' => Some(b's'),
        _ => letter.is_ascii().then(|| letter.to_ascii_lowercase() as u8),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    #[cfg(target_arch = "x86_64")]
    fn two_characters_or_a_rare_first_one_are_telling() {
        let is_telling = |regex: &str| has_selective_literal(&regex_syntax::parse(regex).unwrap());
        for regex in [r"\w+@\w+", "q.*a", "(?i)a.*to", r"\w(8|16)", "err|warn"] {
            assert!(is_telling(regex), "{regex}");
        }
        for regex in ["a.*z", r"\d{3}-\d{4}", r"^\s*$", "[A-Z]{20,}"] {
            assert!(!is_telling(regex), "{regex}");
        }
    }

    #[test]
    fn it_is_the_longest_literal_that_each_match_has() {
        for (regex, expected) in [
            (r"^static\s+int\s+\w+_probe\(", Some("_probe(")),
            (r"(?i)\w+_(Lock)s\b;", Some("_locks;")),
            (r"\d[Aa]bc[Dd][ab]e", Some("abcd")),
            (r"größe_max\d", Some("e_max")),
            (r"\bstruct\s+name", None),
            (r"\w+abc", None),
            (r"\w(longer)?(either|or_that)(many)*", None),
            (r"\wlonger|x", None),
        ] {
            let found = inner_literal(&regex_syntax::parse(regex).unwrap());
            assert_eq!(found.as_deref(), expected.map(str::as_bytes), "{regex}");
        }
    }
}
