//! Suggestions for words that form one phrase, such as code, a command or a message. Phrases can
//! contain `-`, `not` and `or`, which are operators in a query.

use super::{Parts, Suggestion, is_code, quoted};
use crate::{Atom, Limits, PatternSyntax, Query, parse};

/// In a text of up to this many words, `or` and `and` are assumed to be intended as operators.
const LONG_SENTENCE: usize = 4;

/// Maximum number of words before the message in a log line.
const MOST_OF_PREFIX: usize = 4;
/// Log levels.
const LEVELS: [&str; 8] = ["trace", "debug", "info", "warn", "warning", "error", "fatal", "panic"];

/// Suggests searching for the words as one phrase, quoting `not`, or spelling out `||` and `&&`.
pub(super) fn readings(text: &str, query: &Query) -> Vec<Suggestion> {
    let parts = Parts::of(text);
    let typed = parts.core.trim();
    let around = |core: String| {
        let text = parts.around(&core);
        parse(&text, &Limits::default()).is_ok().then_some(text)
    };
    let signs = with_words_for_signs(typed).and_then(around);
    let signs = signs.map(|text| Suggestion::new("With `or` and `and` instead of || and &&", text));
    let mut found: Vec<Suggestion> = signs.into_iter().collect();
    let Some(core) = core_of_words(&parts, query) else { return found };
    let atoms = core.atoms();
    // Something that looks like a trailing filter may be the end of a regex.
    let as_text = |why| around(quoted(typed)).map(|text| Suggestion::new(why, text));
    let has = |operator: &str| words_before(typed, operator).is_some();
    let is_sentence = typed.split_whitespace().count() > LONG_SENTENCE && (has("or") || has("and"));
    let has_signs = typed.starts_with('/') || [" /", "*", ": "].iter().any(|it| typed.contains(it));
    if atoms.iter().any(|(_, negated)| *negated) {
        found.extend(as_text("A minus or `not` excludes files. Search for the exact text"));
        if let Some(text) = with_not_as_word(typed).and_then(around) {
            found.push(Suggestion::new("With `not` as a word", text));
        }
    } else if is_sentence {
        found.extend(as_text("`or` and `and` are operators. Search for the exact text"));
    } else if atoms.len() > 1 && (is_code(typed) || has_signs) {
        found.extend(
            as_text("Each word can match anywhere in a file. Search for the exact text")
                .map(Suggestion::for_part),
        );
    }
    found
}

/// Removes the variable parts of a message, so that `Field created_at not found` and
/// `Field x not found` give the same query.
pub(super) fn without_values(parts: &Parts<'_>) -> Option<String> {
    let typed = parts.core.trim();
    let is_plain = |word: &&str| {
        let word = word.trim_matches(|c: char| c.is_ascii_punctuation());
        !word.is_empty() && word.chars().all(char::is_alphabetic)
    };
    let all: Vec<&str> = typed.split_whitespace().collect();
    // Skip the log prefix before the message, and the cause after it.
    let is_prefix =
        |word: &&str| word.ends_with([':', ']']) || LEVELS.contains(&word.to_lowercase().as_str());
    let start = all.iter().take(MOST_OF_PREFIX).rposition(is_prefix).map_or(0, |at| at + 1);
    let cause = all[start..].iter().position(|word| word.ends_with(':'));
    let end = cause.map_or(all.len(), |at| start + at + 1);
    let words: Vec<&str> = all[start..end].iter().copied().filter(is_plain).collect();
    let text = words.join(" ");
    let text = text.trim_end_matches(':').to_owned();
    let text = with_not_as_word(&text).unwrap_or(text);
    (words.len() > 2 && text != typed).then(|| parts.around(&text))
}

/// Returns the query between the filters if it consists only of words.
fn core_of_words(parts: &Parts<'_>, query: &Query) -> Option<Query> {
    let core = match parts.has_filters() {
        true => parse(parts.core, &Limits::default()).ok()?,
        false => query.clone(),
    };
    let is_word = |atom: &Atom| match atom {
        Atom::Text { pattern, .. } => pattern.syntax() == PatternSyntax::Literal,
        _ => false,
    };
    let is_of_words = core.atoms().iter().all(|(atom, _)| is_word(atom));
    (is_of_words && !parts.core.trim().starts_with('"')).then_some(core)
}

/// Returns the words before `operator`, or `None` if the operator does not occur.
fn words_before<'a>(typed: &'a str, operator: &str) -> Option<Vec<&'a str>> {
    let words: Vec<&str> = typed.split_whitespace().collect();
    let at = words.iter().position(|word| word.eq_ignore_ascii_case(operator))?;
    Some(words[..at].to_vec())
}

fn with_not_as_word(text: &str) -> Option<String> {
    let quoted = |word: &str| match word.eq_ignore_ascii_case("not") {
        true => format!("\"{word}\""),
        false => word.to_owned(),
    };
    let changed = text.split_whitespace().map(quoted).collect::<Vec<_>>().join(" ");
    (changed != text).then_some(changed)
}

/// Replaces `||` with `or`, and `&&` with `and`.
fn with_words_for_signs(text: &str) -> Option<String> {
    let words = text.split_whitespace().map(|word| match word {
        "||" | "|" => "or",
        "&&" | "&" => "and",
        word => word,
    });
    let with_words = words.collect::<Vec<_>>().join(" ");
    let is_changed = with_words != text.split_whitespace().collect::<Vec<_>>().join(" ");
    is_changed.then(|| format!("({with_words})"))
}
