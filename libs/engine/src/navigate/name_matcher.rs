//! Matches a pattern with many names, most of which are short ASCII.

use super::NameClass;
use crate::{
    EngineError, Result,
    grams::{GramIndex, Units},
    search::literal::LiteralFinder,
    symbols::NameRun,
};
use ax_query::{
    Pattern, PatternSyntax,
    grams::{Gram, GramLimits, GramQuery, fold, grams_of, plan},
};
use memchr::{memchr, memchr2, memmem};
use regex_automata::meta::Regex;
use regex_syntax::hir::{Look, literal};

/// Bytes of the compiled pattern of a name.
const NFA_BYTES: usize = 16 << 20;
/// Matches of one name that are compared to find the best.
const MATCHES_PER_NAME: usize = 8;
/// Bytes of a beginning to look up. Longer ones would be more in number, and find hardly fewer names.
const BEGINNING_BYTES: usize = 4;
/// Trigrams that are checked before a name is searched.
const MAX_REQUIRED_GRAMS: usize = 4;
/// The most beginnings to look up.
const MAX_BEGINNINGS: usize = 256;

/// A compiled pattern of names.
pub(super) struct NameMatcher {
    regex: Regex,
    formula: GramQuery,
    /// Trigrams that every match has. Most names lack one, and are not searched.
    required_grams: Vec<Gram>,
    /// Finds a text that every match has in many names at once, in either case. `None` if no such text is known, or if
    /// it is a single letter, which most names have.
    required_text: Option<LiteralFinder>,
    /// Set for a plain word, which is found in ASCII names without an automaton.
    word: Option<Word>,
    /// Finds the text as it was typed, if it is plain.
    typed: Option<memmem::Finder<'static>>,
    /// The beginnings of all matches at the start of a name; `None` if they are not known.
    pub(super) beginnings: Option<Vec<Vec<u8>>>,
    /// The folded texts that can match, if there are few and some have only two bytes. Those are too short for a
    /// trigram formula, but a longer name has some trigram with both bytes.
    short_texts: Vec<Vec<u8>>,
    /// Matches are only at the start of a name.
    pub(super) anchored: bool,
}

impl NameMatcher {
    pub(super) fn new(pattern: &Pattern) -> Result<Self> {
        let config = Regex::config().utf8_empty(false).nfa_size_limit(Some(NFA_BYTES));
        let built = Regex::builder().configure(config).build_from_hir(pattern.hir());
        let regex = built.map_err(|error| EngineError::RegexTooLarge(error.to_string()))?;
        let looks = pattern.hir().properties().look_set_prefix();
        // names have no line feeds, so that a name's start is the only start of a line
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

    /// The runs of names that may have a match.
    pub(super) fn units(&self, grams: &GramIndex) -> Result<Units> {
        grams.evaluate(&self.formula)
    }

    /// The runs of names that may have a match after the start of a name.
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

    /// The indexes of the names of a run that may match.
    pub(super) fn candidates(&self, run: &NameRun<'_>) -> impl Iterator<Item = usize> {
        run.with(self.required_text.as_ref())
    }

    /// The class of a name's best match; `None` if it does not match.
    pub(super) fn class(&self, name: &[u8]) -> Option<NameClass> {
        match &self.word {
            Some(word) if name.is_ascii() => {
                let (start, end) = word.find_iter(name).next()?;
                if start == 0 {
                    return Some(NameClass::of_beginning(end == name.len()));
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

    /// Whether a name has the typed text in another case only.
    pub(super) fn is_other_case(&self, name: &[u8]) -> bool {
        self.typed.as_ref().is_some_and(|typed| typed.find(name).is_none())
    }
}

/// A word of ASCII, to be found in ASCII names.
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

    /// Its matches in a name, without overlaps.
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
    grams_of(name).any(|there| there == gram)
}

/// Finds plain text in the case in which it was typed. A matching name without it differs in case.
fn typed(pattern: &Pattern) -> Option<memmem::Finder<'static>> {
    let text = pattern.source().trim_start_matches('^').trim_end_matches('$');
    let is_plain = !text.is_empty() && text.chars().all(|c| c == '_' || c.is_alphanumeric());
    is_plain.then(|| memmem::Finder::new(text.as_bytes()).into_owned())
}

/// The first bytes of all matches, in each case. `None` if they are too many, or if a match may be empty. No beginning
/// is the beginning of another.
fn beginnings(mut texts: literal::Seq) -> Option<Vec<Vec<u8>>> {
    texts.keep_first_bytes(BEGINNING_BYTES);
    let literals = texts.literals()?.iter().map(|literal| literal.as_bytes().to_vec());
    let mut all: Vec<Vec<u8>> = literals.collect();
    all.sort_unstable();
    // in sorted order a text follows its own beginning
    all.dedup_by(|longer, shorter| longer.starts_with(shorter));
    let is_some = !all.is_empty() && all.len() <= MAX_BEGINNINGS;
    (is_some && all.iter().all(|beginning| !beginning.is_empty())).then_some(all)
}

/// The folded texts that matches start with. Empty if one has fewer than two bytes, or if they are too many.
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
