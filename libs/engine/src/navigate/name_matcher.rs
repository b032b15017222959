//! Matches a pattern against many symbol names, most of which are short and ASCII.

use super::NameClass;
use crate::{
    EngineError, Result,
    grams::{GramIndex, Units},
    scan::literal::LiteralFinder,
    symbols::NameRun,
};
use ax_query::{
    Pattern, PatternSyntax,
    grams::{Gram, GramLimits, GramQuery, fold, folded_trigrams, plan},
};
use memchr::{memchr, memchr2, memmem};
use regex_automata::meta::Regex;
use regex_syntax::hir::{Look, literal};

/// Size limit for a compiled symbol pattern, in bytes.
const NFA_BYTES: usize = 16 << 20;
/// Maximum number of matches per name to compare when choosing the best.
const MATCHES_PER_NAME: usize = 8;
/// Length of the prefixes to look up. Longer prefixes would be more numerous and barely more
/// selective.
const BEGINNING_BYTES: usize = 4;
/// Maximum number of trigrams to check before running the regex on a name.
const MAX_REQUIRED_GRAMS: usize = 4;
/// Maximum number of prefixes to look up.
const MAX_BEGINNINGS: usize = 256;

/// A compiled symbol name pattern.
pub(super) struct NameMatcher {
    regex: Regex,
    formula: GramQuery,
    /// Trigrams that every match contains. Most names lack one and can be skipped.
    required_grams: Vec<Gram>,
    /// Case-insensitive prefilter that scans many names at once for a required literal. `None` if
    /// no literal is known, or if it is a single letter, which most names contain.
    required_text: Option<LiteralFinder>,
    /// Set if the pattern is a plain word, which can be found in ASCII names without a regex.
    word: Option<Word>,
    /// Case-sensitive finder for the pattern, if the pattern is plain text.
    typed: Option<memmem::Finder<'static>>,
    /// The prefixes that a match can start with; `None` if unknown.
    pub(super) beginnings: Option<Vec<Vec<u8>>>,
    /// The case-folded literals that a match can start with, if there are only a few. Two-byte
    /// literals have no trigram of their own, so they are looked up through the trigrams that
    /// contain them.
    short_texts: Vec<Vec<u8>>,
    /// True if the pattern can only match at the start of a name.
    pub(super) anchored: bool,
}

impl NameMatcher {
    pub(super) fn new(pattern: &Pattern) -> Result<Self> {
        let config = Regex::config().utf8_empty(false).nfa_size_limit(Some(NFA_BYTES));
        let built = Regex::builder().configure(config).build_from_hir(pattern.hir());
        let regex = built.map_err(|error| EngineError::RegexTooLarge(error.to_string()))?;
        let looks = pattern.hir().properties().look_set_prefix();
        // Names contain no line feeds, so a line anchor only matches at the start of a name.
        let anchored = looks.contains(Look::Start) || looks.contains(Look::StartLF);
        let texts = literal::Extractor::new().extract(pattern.hir());
        let formula = plan(pattern.hir(), &GramLimits::default());
        let (required_grams, word) = (required_grams(&formula), Word::of(pattern));
        let required_text = match &word {
            Some(word) => Some(word.text.as_slice()),
            None => required_grams.first().map(|gram| gram.as_slice()),
        };
        Ok(Self {
            regex,
            required_text: required_text
                .filter(|text| text.len() > 1)
                .and_then(LiteralFinder::in_either_case),
            required_grams,
            formula,
            word,
            typed: typed(pattern),
            short_texts: short_texts(&texts),
            beginnings: beginnings(texts),
            anchored,
        })
    }

    /// Returns the symbol runs that may contain a match.
    pub(super) fn units(&self, grams: &GramIndex) -> Result<Units> {
        grams.evaluate(&self.formula)
    }

    /// Returns the symbol runs that may contain a match after the start of a name.
    pub(super) fn units_within(&self, grams: &GramIndex) -> Result<Units> {
        match self.units(grams)? {
            Units::All if !self.short_texts.is_empty() => {
                grams.evaluate(&self.formula_of_short(grams))
            }
            units => Ok(units),
        }
    }

    fn formula_of_short(&self, grams: &GramIndex) -> GramQuery {
        let of_text = |text: &Vec<u8>| match text.as_slice() {
            [a, b] => {
                let with = grams.grams_with([*a, *b]).into_iter().map(GramQuery::Gram);
                GramQuery::or(with.collect())
            }
            longer => {
                let grams = longer.windows(3).map(|gram| [gram[0], gram[1], gram[2]]);
                GramQuery::and(grams.map(GramQuery::Gram).collect())
            }
        };
        GramQuery::or(self.short_texts.iter().map(of_text).collect())
    }

    /// Returns the indexes of the names in `run` that may match.
    pub(super) fn candidates(&self, run: &NameRun<'_>) -> impl Iterator<Item = usize> {
        run.with(self.required_text.as_ref())
    }

    /// Returns the class of the best match in `name`, or `None` if it does not match.
    pub(super) fn class(&self, name: &[u8]) -> Option<NameClass> {
        match &self.word {
            Some(word) if name.is_ascii() => {
                let (start, end) = word.find_iter(name).next()?;
                if start == 0 {
                    return Some(NameClass::for_prefix(end == name.len()));
                }
                let text = std::str::from_utf8(name).ok()?;
                NameClass::of(text, word.find_iter(name).take(MATCHES_PER_NAME))
            }
            _ if !self.required_grams.iter().all(|gram| holds(name, *gram)) => None,
            _ => {
                let matches = self.regex.find_iter(name).take(MATCHES_PER_NAME);
                let text = String::from_utf8_lossy(name);
                NameClass::of(&text, matches.map(|m| (m.start(), m.end())))
            }
        }
    }

    /// Checks whether a matching name differs in case from the pattern.
    pub(super) fn is_other_case(&self, name: &[u8]) -> bool {
        self.typed.as_ref().is_some_and(|typed| typed.find(name).is_none())
    }
}

/// An ASCII word to search for in ASCII names.
struct Word {
    text: Vec<u8>,
    case_sensitive: bool,
}

impl Word {
    fn of(pattern: &Pattern) -> Option<Self> {
        let text = pattern.source().as_bytes();
        let is_plain =
            pattern.syntax() == PatternSyntax::Literal && text.is_ascii() && !text.is_empty();
        let case_sensitive = pattern.case_sensitive();
        is_plain.then(|| Self { text: text.to_vec(), case_sensitive })
    }

    /// Returns the non-overlapping matches in `name`.
    fn find_iter<'w>(&'w self, name: &'w [u8]) -> impl Iterator<Item = (usize, usize)> + 'w {
        let mut from = 0;
        std::iter::from_fn(move || {
            let start = self.find(name, from)?;
            from = start + self.text.len();
            Some((start, from))
        })
    }

    fn find(&self, name: &[u8], mut from: usize) -> Option<usize> {
        let first = self.text[0];
        let (small, large) = (first.to_ascii_lowercase(), first.to_ascii_uppercase());
        let last = name.len().checked_sub(self.text.len())?;
        while from <= last {
            let at = match self.case_sensitive {
                true => memchr(first, &name[from..=last])?,
                false => memchr2(small, large, &name[from..=last])?,
            };
            let here = &name[from + at..from + at + self.text.len()];
            let is_here = match self.case_sensitive {
                true => here == self.text,
                false => here.eq_ignore_ascii_case(&self.text),
            };
            if is_here {
                return Some(from + at);
            }
            from += at + 1;
        }
        None
    }
}

fn required_grams(formula: &GramQuery) -> Vec<Gram> {
    let of = |formula: &GramQuery| match formula {
        GramQuery::Gram(gram) => Some(*gram),
        _ => None,
    };
    match formula {
        GramQuery::And(members) => members.iter().filter_map(of).take(MAX_REQUIRED_GRAMS).collect(),
        one => of(one).into_iter().collect(),
    }
}

fn holds(name: &[u8], gram: Gram) -> bool {
    folded_trigrams(name).any(|there| there == gram)
}

/// Builds a case-sensitive finder for a plain-text pattern. If a name matches the pattern but not
/// this finder, it differs in case.
fn typed(pattern: &Pattern) -> Option<memmem::Finder<'static>> {
    let text = pattern.source().trim_start_matches('^').trim_end_matches('$');
    let is_plain = !text.is_empty() && text.chars().all(|c| c == '_' || c.is_alphanumeric());
    is_plain.then(|| memmem::Finder::new(text.as_bytes()).into_owned())
}

/// Returns the prefixes that a match can start with, in every case variant. No prefix starts with
/// another. Returns `None` if there are too many, or if a match can be empty.
fn beginnings(mut texts: literal::Seq) -> Option<Vec<Vec<u8>>> {
    texts.keep_first_bytes(BEGINNING_BYTES);
    let literals = texts.literals()?.iter().map(|literal| literal.as_bytes().to_vec());
    let mut all: Vec<Vec<u8>> = literals.collect();
    all.sort_unstable();
    // After sorting, each string comes after its own prefixes.
    all.dedup_by(|longer, shorter| longer.starts_with(shorter));
    let is_some = !all.is_empty() && all.len() <= MAX_BEGINNINGS;
    (is_some && all.iter().all(|beginning| !beginning.is_empty())).then_some(all)
}

/// Returns the case-folded literals that a match can start with. Returns an empty list if there are
/// too many, or if any is shorter than two bytes.
fn short_texts(texts: &literal::Seq) -> Vec<Vec<u8>> {
    let literals = texts.literals().unwrap_or_default();
    let folded = |literal: &literal::Literal| literal.as_bytes().iter().map(|b| fold(*b)).collect();
    let mut all: Vec<Vec<u8>> = literals.iter().map(folded).collect();
    all.sort_unstable();
    all.dedup();
    let is_short = all.len() <= MAX_BEGINNINGS && all.iter().all(|text| text.len() >= 2);
    if is_short { all } else { Vec::new() }
}

#[cfg(test)]
mod tests {
    use super::*;
    use ax_query::{Atom, Expr, Limits};

    fn matcher(text: &str) -> NameMatcher {
        let query = ax_query::parse(text, &Limits::default()).unwrap();
        match query.expr {
            Expr::Atom(Atom::Sym { pattern, .. }) => NameMatcher::new(&pattern).unwrap(),
            other => panic!("{other:?}"),
        }
    }

    #[test]
    fn a_word_is_found_as_its_expression_is() {
        for text in
            ["sym:ab", "sym:AB", "sym:a case:yes", "sym:aa", "sym:_", "sym:\"a.b\"", "sym:k"]
        {
            let matcher = matcher(text);
            assert!(matcher.word.is_some(), "{text}");
            let plain = NameMatcher { word: None, ..self::matcher(text) };
            for name in [
                "ab",
                "AB",
                "aB_ab",
                "xab",
                "a",
                "",
                "aaa",
                "aAaa",
                "a.b",
                "axb",
                "_a_b",
                "K",
                "sKy",
                "k\u{e9}",
                "\u{212a}",
                "caf\u{e9}ab",
            ] {
                let name = name.as_bytes();
                assert_eq!(matcher.class(name), plain.class(name), "{text} {name:?}");
            }
        }
    }

    #[test]
    fn names_without_what_every_match_has_are_not_searched() {
        let texts =
            ["lock$", "/[a-z]+_probe$/", "/^spin_.*irq/", "/(ab|c)+def/", "init", "/x{3}y?/"];
        let names = [
            "lock",
            "spin_LOCK",
            "loc\u{212a}",
            "locks",
            "a_probe",
            "A_PROBE",
            "_probe",
            "probe",
            "spin_unlock_irq",
            "spinirq",
            "cdef",
            "ABDEF",
            "def",
            "\u{130}n\u{131}t",
            "inIT",
            "xxx",
            "xx",
        ];
        for text in texts {
            let matcher = matcher(&format!("sym:{text}"));
            let searched = NameMatcher {
                required_grams: Vec::new(),
                word: None,
                ..self::matcher(&format!("sym:{text}"))
            };
            assert!(!matcher.required_grams.is_empty(), "{text}");
            for name in names.map(str::as_bytes) {
                assert_eq!(matcher.class(name), searched.class(name), "{text} {name:?}");
            }
        }
    }

    #[test]
    fn beginnings_are_those_of_every_match() {
        let of = |text: &str| matcher(text).beginnings.map(|all| all.len());
        assert_eq!(of("sym:Lock"), Some(1));
        assert_eq!(of("sym:a"), Some(2));
        assert_eq!(of("sym:/^spin_.*/ case:yes"), Some(1));
        assert_eq!(of("sym:/(foo|foobar|x)/ case:yes"), Some(2), "foobar begins with foo");
        for unknown in ["sym:/.x/", "sym:/x*/", "sym:/[^a]b/", "sym:/(a|)/"] {
            assert_eq!(of(unknown), None, "{unknown}");
        }
        let kelvin = matcher("sym:k").beginnings.unwrap();
        assert!(kelvin.contains(&"\u{212a}".as_bytes().to_vec()), "{kelvin:?}");
        assert!(matcher("sym:^lock").anchored && matcher("sym:/^a|^b/").anchored);
        assert!(!matcher("sym:lock$").anchored && !matcher("sym:/^a|b/").anchored);
    }
}
