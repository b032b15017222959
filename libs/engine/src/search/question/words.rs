//! The words of a question, and the forms in which code may spell them.
//!
//! The index is not stemmed. Instead, each word is expanded to the spellings that have its stem.

use crate::words::identifier_parts;
use frostem::{Algorithm, Stemmer};
use rustc_hash::FxHashMap;

pub(super) const MAX_WORDS: usize = 24;
const MAX_FORM_BYTES: usize = 32;

const STOP_WORDS: &str = "a about across an and any are as at be been between but by can code could did do does done \
    during each for from had has have how i if implementation implemented in internally into is it its like me my of on or our s should so t than that the their them \
    then there these they this those through to under us used using via was we were what when where whether which while who why will with work works would you your";
const ENDINGS: [&str; 38] = [
    "", "s", "e", "es", "ed", "ing", "ings", "y", "ies", "ied", "ying", "ion", "ions", "ate",
    "ates", "ated", "ating", "ation", "ations", "ator", "ators", "ize", "ized", "izer", "izing",
    "ization", "ment", "ments", "able", "ity", "al", "ive", "ly", "ent", "ence", "ency", "encies",
    "ic",
];
/// The stemmer separates `parser` from `parse`, but code uses both for the same thing.
const AGENT_ENDINGS: [&str; 4] = ["er", "ers", "or", "ors"];
/// The weights of a form with the same stem, and of an abbreviation such as `config`.
const INFLECTED: f32 = 0.8;
const ABBREVIATED: f32 = 0.4;

/// The lower-case spellings of one word, each with its weight.
pub(super) type Forms = Vec<(String, f32)>;

pub(in crate::search) struct Question {
    /// The question without its stop words.
    pub keywords: String,
    pub(super) words: Vec<Forms>,
    /// For each form, the numbers of its words and its weights.
    by_form: FxHashMap<Vec<u8>, Vec<(usize, f32)>>,
}

/// A word of the question in a text.
#[derive(Debug, Clone, Copy)]
pub(super) struct Occurrence {
    pub start: u32,
    pub end: u32,
    pub word: usize,
    pub weight: f32,
}

impl Question {
    pub fn new(text: &str) -> Self {
        let all =
            text.split(|c: char| !c.is_alphanumeric() && c != '_').filter(|it| !it.is_empty());
        let is_keyword =
            |word: &&str| STOP_WORDS.split(' ').all(|it| !it.eq_ignore_ascii_case(word));
        let mut keywords = all.clone().filter(is_keyword).collect::<Vec<_>>().join(" ");
        if keywords.is_empty() {
            keywords = all.collect::<Vec<_>>().join(" ");
        }
        let mut words: Vec<Forms> = Vec::new();
        for part in identifier_parts(keywords.as_bytes()) {
            let word = String::from_utf8_lossy(part).to_lowercase();
            let is_known =
                words.iter().flatten().any(|(form, weight)| *form == word && *weight >= INFLECTED);
            if !is_known && words.len() < MAX_WORDS {
                words.push(forms(&word));
            }
        }
        for second in 1..words.len() {
            let compound = format!("{}{}", words[second - 1][0].0, words[second][0].0);
            words[second - 1..=second]
                .iter_mut()
                .for_each(|forms| forms.push((compound.clone(), 1.0)));
        }
        let mut by_form = FxHashMap::<_, Vec<_>>::default();
        for (number, forms) in words.iter().enumerate() {
            for (form, weight) in forms {
                by_form.entry(form.clone().into_bytes()).or_default().push((number, *weight));
            }
        }
        Self { keywords, words, by_form }
    }

    /// Finds the words among the parts of a text's identifiers.
    pub(super) fn occurrences(&self, text: &[u8]) -> Vec<Occurrence> {
        let (mut found, mut lower) = (Vec::new(), Vec::new());
        for part in identifier_parts(text).filter(|part| part.len() <= MAX_FORM_BYTES) {
            lower.clear();
            if part.is_ascii() {
                lower.extend(part.iter().map(u8::to_ascii_lowercase));
            } else {
                lower.extend(String::from_utf8_lossy(part).to_lowercase().bytes());
            }
            let start = (part.as_ptr().addr() - text.as_ptr().addr()) as u32;
            for &(word, weight) in self.by_form.get(&lower).into_iter().flatten() {
                found.push(Occurrence { start, end: start + part.len() as u32, word, weight });
            }
        }
        found
    }

    /// Compares a file name with the question. Returns the share of the question that is in the
    /// name, and the share of the name that is in the question. Names often join their words.
    pub(super) fn overlap(&self, name: &str, shares: &[f32]) -> (f32, f32) {
        let (mut found, lower) = (self.occurrences(name.as_bytes()), name.to_ascii_lowercase());
        for (word, forms) in self.words.iter().enumerate() {
            for (form, weight) in forms.iter().filter(|(form, _)| form.len() > 3) {
                let within = |at: usize| Occurrence {
                    start: at as u32,
                    end: (at + form.len()) as u32,
                    word,
                    weight: weight * weight * INFLECTED,
                };
                found.extend(lower.find(form).map(within));
            }
        }
        (question_share(&found, shares), name_share(name.as_bytes(), &found))
    }
}

/// Returns the weighted share of the question's words that occur.
fn question_share(found: &[Occurrence], shares: &[f32]) -> f32 {
    let mut best = [0f32; MAX_WORDS];
    found.iter().for_each(|it| best[it.word] = best[it.word].max(it.weight));
    best.iter().zip(shares).map(|(weight, share)| weight.sqrt() * share).sum()
}

/// Returns the share of the letters in `name` that the occurrences cover.
fn name_share(name: &[u8], found: &[Occurrence]) -> f32 {
    let letters = (0..).zip(name).filter(|(_, byte)| !byte.is_ascii_punctuation());
    let covered =
        letters.clone().filter(|(at, _)| found.iter().any(|it| (it.start..it.end).contains(at)));
    covered.count() as f32 / letters.count().max(1) as f32
}

fn forms(word: &str) -> Forms {
    let mut forms = vec![(word.to_owned(), 1.0)];
    if !(3..MAX_FORM_BYTES).contains(&word.len())
        || !word.bytes().all(|byte| byte.is_ascii_lowercase())
    {
        return forms;
    }
    let mut add = |form: String, weight| {
        if forms.iter().all(|(known, _)| *known != form) {
            forms.push((form, weight));
        }
    };
    let stemmer = Stemmer::new(Algorithm::English);
    let verb = AGENT_ENDINGS.iter().find_map(|it| word.strip_suffix(it)).filter(|it| it.len() > 3);
    for relative in [word.to_owned()].into_iter().chain(verb.map(|it| format!("{it}ing"))) {
        let stem = stemmer.stem(&relative);
        // An ending may replace or double the last letter, as in `caching` and `mapping`.
        let (shorter, last) = stem.split_at(stem.len() - 1);
        for base in [&*stem, shorter, &format!("{stem}{last}")] {
            let has_stem = |ending: &str| stemmer.stem(&format!("{base}{ending}")) == stem;
            let agents = AGENT_ENDINGS.iter().take(if has_stem("ing") { usize::MAX } else { 0 });
            for ending in ENDINGS.iter().filter(|it| has_stem(it)).chain(agents) {
                add(format!("{base}{ending}"), INFLECTED);
            }
        }
    }
    (3..word.len() - 1)
        .filter(|_| word.len() > 5)
        .for_each(|len| add(word[..len].to_owned(), ABBREVIATED));
    forms
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn words_match_their_inflections_abbreviations_and_compounds() {
        for (question, text, expected) in [
            ("where do we retry?", "we maxRetries retrying retro", "Retries retrying"),
            ("caching parsers", "cache parse_all Parser partial", "cache parse Parser"),
            ("configuration mapping", "config Mapper maps maple", "config Mapper maps"),
            ("web socket", "websocket", "websocket websocket"),
            ("where", "Where", "Where"),
            ("Größe", "GRÖSSE größe", "größe"),
        ] {
            let found = Question::new(question).occurrences(text.as_bytes());
            let found: Vec<_> =
                found.iter().map(|it| &text[it.start as usize..it.end as usize]).collect();
            assert_eq!(found.join(" "), expected);
        }
    }
}
