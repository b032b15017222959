//! Splits Chinese, Japanese and Korean text, which has no spaces between words, into overlapping
//! pairs of characters (bigrams).
//!
//! Per-language dictionaries were rejected: they take tens of megabytes, and different versions
//! could split a query differently from the index.

use ax_model::Tokenizer;
use std::borrow::Cow;

/// Inserts spaces between the identifiers that `tokenizer` recognises. Borrows `text` if unchanged.
pub(crate) fn spaced(tokenizer: Tokenizer, text: &str) -> Cow<'_, str> {
    let is_changed = |c| is_cjk_letter(c) || is_cjk_punctuation(c);
    if tokenizer == Tokenizer::Code || text.is_ascii() || !text.chars().any(is_changed) {
        return Cow::Borrowed(text);
    }
    let mut out = String::with_capacity(text.len() * 2);
    let (mut chars, mut is_in_run) = (text.chars().peekable(), false);
    while let Some(c) = chars.next() {
        let next = chars.peek().copied().filter(|next| is_cjk_letter(*next));
        match (is_cjk_letter(c), next) {
            (true, Some(next)) => out.extend([' ', c, next]),
            (true, None) if is_in_run => out.push(' '),
            (true, None) => out.extend([' ', c, ' ']),
            (false, _) => out.push(if is_cjk_punctuation(c) { ' ' } else { c }),
        }
        is_in_run = is_cjk_letter(c);
    }
    Cow::Owned(out)
}

fn is_cjk_letter(c: char) -> bool {
    let is_in_block = matches!(c,
        '\u{1100}'..='\u{11ff}' | '\u{3130}'..='\u{318f}' | '\u{ac00}'..='\u{d7af}' // Hangul
        | '\u{3040}'..='\u{30ff}' | '\u{31f0}'..='\u{31ff}' | '\u{ff66}'..='\u{ff9f}' // kana
        | '\u{3005}'..='\u{3007}' | '\u{3400}'..='\u{9fff}' | '\u{f900}'..='\u{faff}' | '\u{20000}'..='\u{3ffff}' // Han
    );
    is_in_block && c.is_alphanumeric()
}

/// Checks for CJK punctuation, including the quotation marks and dashes shared with other scripts.
fn is_cjk_punctuation(c: char) -> bool {
    matches!(c, '\u{2010}'..='\u{2027}' | '\u{3000}'..='\u{30ff}' | '\u{ff00}'..='\u{ff65}')
        && !c.is_alphanumeric()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn runs_become_pairs_and_all_else_stays() {
        for (text, words) in [
            ("用户登录", "用户 户登 登录"),
            ("调用getUser方法，见“图”。", "调用 getUser 方法 见 图"),
            ("ユーザー・ID", "ユー ーザ ザー ID"),
            ("사용자를 찾음", "사용 용자 자를 찾음"),
            ("naïve snake_case", "naïve snake_case"),
        ] {
            let found = spaced(Tokenizer::Cjk, text);
            assert_eq!(found.split_whitespace().collect::<Vec<_>>().join(" "), words);
            assert_eq!(spaced(Tokenizer::Code, text), text);
        }
    }
}
