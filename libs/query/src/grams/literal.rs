//! Plans the most common kind of pattern: a case-insensitive ASCII literal.
//!
//! `k` and `s` have non-ASCII case variants, so the general analysis would double its string set at
//! each of them.

use super::{Gram, GramQuery, fold};

const KELVIN_SIGN: Gram = [0xe2, 0x84, 0xaa];
const LONG_S: [u8; 2] = [0xc5, 0xbf];

/// Returns a formula that every text containing the ASCII literal, in any case, satisfies.
pub fn plan_in_either_case(literal: &[u8]) -> GramQuery {
    GramQuery::and(
        literal.windows(3).map(|it| trigram_formula([it[0], it[1], it[2]].map(fold))).collect(),
    )
}

/// Returns the formula for three letters, allowing a Kelvin sign for `k` and a long s for `s`.
fn trigram_formula(letters: Gram) -> GramQuery {
    if !letters.iter().any(|it| matches!(it, b'k' | b's')) {
        return GramQuery::Gram(letters);
    }
    let ([a, b, c], [first, second]) = (letters, LONG_S);
    let each = [
        (true, letters),
        (letters.contains(&b'k'), KELVIN_SIGN),
        (a == b's', [first, second, b]),
        (a == b's' && b == b's', [first, second, first]),
        (b == b's', [a, first, second]),
        (c == b's', [b, first, second]),
    ];
    GramQuery::or(each.into_iter().filter(|it| it.0).map(|it| GramQuery::Gram(it.1)).collect())
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::grams::folded_trigrams;

    fn holds(literal: &[u8], text: &str) -> bool {
        plan_in_either_case(literal)
            .matches(&|gram| folded_trigrams(text.as_bytes()).any(|it| it == gram))
    }

    #[test]
    fn every_spelling_satisfies_it_and_another_word_does_not() {
        let letters =
            [(b'a', 'A'), (b'K', 'k'), (b'k', '\u{212a}'), (b's', 's'), (b'S', '\u{17f}')];
        for number in 0..625 {
            let four = [1, 5, 25, 125].map(|step| letters[number / step % 5]);
            let (literal, text): (Vec<u8>, String) = four.into_iter().unzip();
            assert!(holds(&literal, &text), "{text}");
        }
        assert!(!holds(b"task", "tas ak") && holds(b"ab", ""));
    }
}
