//! Finds the documents that define a symbol named in the query.
//!
//! A symbol qualifies if its name contains all the words of one query identifier. Its score is the
//! square of the fraction of its parts found in the query, multiplied by the fraction of the query
//! found in the name. For example, `spin lock` scores 1 for `spin_lock`, 4/9 for `spinLockIrq`, and
//! about 0.5 for `spin`. The score is then reduced if the spelling or word order differs, or if the
//! symbol is not a type.

use super::{prior::RepositoryPriors, query_terms::QueryTerms, terms::Identifiers};
use crate::{
    Mask, RankingParameters, Result,
    grams::Units,
    snapshot::LiveSegment,
    symbols::DefinitionLocation,
    util::{
        bit_set::BitSet,
        memo_cache::{MAX_KEPT_RUNS, MemoCache, Memoised},
    },
};
use ax_query::grams::{GramQuery, fold};
use ax_syntax::Kind;

/// Maximum number of 32-name runs to scan per spelling across a snapshot. That is 16,384 names,
/// which takes less than half a millisecond.
const MAX_RUNS: u64 = 512;
/// Minimum run budget for a segment, however small its share of the names.
const MIN_RUNS: u64 = 4;
/// Divisor of the run budget when matching an identifier's words in any order. The fallback, which
/// requires adjacent words, has more trigrams and so selects fewer runs.
const FEWER_IN_ANY_ORDER: usize = 16;
/// Maximum number of definitions to collect per spelling. A more common name is a weak signal.
const MAX_PLACES: usize = 1 << 14;
/// Maximum number of query words in one symbol lookup.
const MAX_WORDS: usize = 8;
/// Score factor for a name that is spelled differently from the query.
const OTHER_SPELLING: f32 = 0.9;
/// Score factor for a name whose words are in a different order.
const OTHER_ORDER: f32 = 0.7;

/// A symbol definition that matches the query.
#[derive(Debug, Clone, Copy, PartialEq)]
pub(crate) struct Definition {
    pub(crate) doc: u32,
    /// Byte offset of the name in the document's text.
    pub(crate) start: u32,
    /// How well the name matches the query, from 0 to 1.
    pub(crate) share: f32,
}

/// Returns a segment's size for budgeting: its number of symbol runs. With a mask, returns the
/// number of visible documents instead, because the runs also contain hidden names.
pub(super) fn size_of(part: &LiveSegment) -> u64 {
    part.mask.as_ref().map_or(part.segment.symbols.num_units().into(), |mask| mask.num_docs)
}

/// Returns the run budget for a segment of `size`, in a snapshot whose total size is `all`. The
/// budget is proportional, so results barely depend on how names are spread over segments.
pub(super) fn most_runs(size: u64, all: u64) -> usize {
    (MAX_RUNS * size / all.max(1)).max(MIN_RUNS) as usize
}

/// A search for definitions in one segment.
pub(super) struct DefinitionSearch<'a> {
    pub(super) part: &'a LiveSegment,
    /// The candidate documents. Definitions in other documents are ignored.
    pub(super) docs: &'a BitSet,
    pub(super) asked: &'a QueryTerms<'a>,
    pub(super) parameters: &'a RankingParameters,
    pub(super) repositories: &'a RepositoryPriors,
    /// Maximum number of runs to scan for each spelling of an identifier.
    pub(super) max_runs: usize,
    /// Cache of earlier unmasked lookups; `None` if caching is disabled.
    pub(super) kept: Option<&'a MemoCache>,
}

/// The score of a symbol name, independent of where it is defined.
#[derive(Clone, Copy)]
struct NameScore {
    strength: f32,
    identifiers: Identifiers,
}

/// The definitions found so far, and the weight of each symbol kind in the segment.
struct Found {
    places: Vec<Definition>,
    /// Length of `places` before the current lookup.
    num_before: usize,
    kinds: Vec<f32>,
}

impl DefinitionSearch<'_> {
    /// Returns the best definition in each document, in document order.
    pub(super) fn find(&self) -> Result<Vec<Definition>> {
        let kinds =
            self.part.segment.docs.strings.symbol_kinds.iter().map(|it| self.kind_weight(it));
        let (mut found, mut is_any_done) =
            (Found { places: Vec::new(), num_before: 0, kinds: kinds.collect() }, false);
        let (terms, mut all) = (self.asked.terms, Vec::new());
        for (i, term) in terms.identifiers.iter().enumerate() {
            if self.asked.keywords >> i & 1 == 0 {
                let words: Vec<&str> = term.identifier.parts().collect();
                all.extend(&words);
                match self.containing(&term.identifier.typed, &words, &mut found)? {
                    true => is_any_done = true,
                    false => self.exactly(&term.identifier.typed, &mut found)?,
                }
            }
        }
        // Each identifier is too common on its own, but their combination may be rare enough.
        if !is_any_done && terms.identifiers.len() > 1 {
            let is_alone = terms.identifiers.len() == 1 + self.asked.keywords.count_ones() as usize;
            self.collect(&if is_alone { terms.parts() } else { all }, self.max_runs, &mut found)?;
        }
        let best_first = |a: &Definition, b: &Definition| {
            a.doc.cmp(&b.doc).then(b.share.total_cmp(&a.share)).then(a.start.cmp(&b.start))
        };
        found.places.sort_unstable_by(best_first);
        found.places.dedup_by_key(|definition| definition.doc);
        Ok(found.places)
    }

    /// Adds the definitions whose names contain the `words` of an identifier. If there are too
    /// many, requires the words to be adjacent. Returns false if even the `typed` spelling is too
    /// common.
    fn containing(&self, typed: &str, words: &[&str], found: &mut Found) -> Result<bool> {
        if words.len() < 2 {
            return self.collect(words, self.max_runs, found);
        }
        let few = (self.max_runs / FEWER_IN_ANY_ORDER).max(MIN_RUNS as usize);
        if self.collect(words, few, found)? {
            return Ok(true);
        }
        let (others, typed) = (spellings(typed), typed.to_ascii_lowercase());
        for spelling in others.iter().filter(|it| **it != typed) {
            self.collect(&[spelling], self.max_runs, found)?;
        }
        self.collect(&[&typed], self.max_runs, found)
    }

    /// Adds the definitions whose names contain all of `words`. Adds nothing and returns false if
    /// that would exceed `max_runs`.
    fn collect(&self, words: &[&str], max_runs: usize, found: &mut Found) -> Result<bool> {
        found.num_before = found.places.len();
        if words.is_empty() || words.len() > MAX_WORDS {
            return Ok(false);
        }
        let is_done = match &self.part.mask {
            Some(mask) => self.within(mask, words, max_runs, found)?,
            None => self.in_whole(words, max_runs, found)?,
        };
        if !is_done {
            found.places.truncate(found.num_before);
        }
        Ok(is_done)
    }

    /// Scans the runs that contain the words' trigrams, or only the cached runs known to match.
    /// Returns false if there are too many runs.
    fn in_whole(&self, words: &[&str], max_runs: usize, found: &mut Found) -> Result<bool> {
        let (symbols, key) = (&self.part.segment.symbols, words.join(" "));
        match self.kept.and_then(|kept| kept.get(key.as_bytes())) {
            Some(Memoised::Candidates(num, _)) if num > max_runs => return Ok(false),
            Some(Memoised::Candidates(_, Some(runs))) => {
                return Ok(self.scan(&runs, words, usize::MAX, found)?.is_some());
            }
            _ => {}
        }
        let runs = symbols.grams.evaluate_up_to(&formula(words), max_runs)?;
        let Units::Some(runs) = runs else { return Ok(false) };
        let is_few = runs.len() <= max_runs;
        let with_names = if is_few { self.scan(&runs, words, usize::MAX, found)? } else { None };
        if let Some(kept) = self.kept {
            let with_names = with_names.filter(|it| it.len() <= MAX_KEPT_RUNS).map(Box::from);
            kept.insert(key.as_bytes(), Memoised::Candidates(runs.len(), with_names));
        }
        Ok(is_few)
    }

    /// Scans for visible names, however many runs that takes. The budget applies to matching names
    /// instead of runs. Returns false if there are too many names.
    fn within(
        &self,
        mask: &Mask,
        words: &[&str],
        max_names: usize,
        found: &mut Found,
    ) -> Result<bool> {
        let key = format!(" {}", words.join(" "));
        let runs = match mask.kept.get(key.as_bytes()) {
            Some(Memoised::MoreNames(than)) if than >= max_names => return Ok(false),
            Some(Memoised::Runs(runs)) => runs.into(),
            _ => match self.part.segment.symbols.grams.evaluate(&formula(words))? {
                Units::Some(runs) => self.part.visible_runs(runs)?,
                Units::All => return Ok(false), // the words have no trigram
            },
        };
        let Some(with_names) = self.scan(&runs, words, max_names, found)? else {
            mask.kept.insert(key.as_bytes(), Memoised::MoreNames(max_names));
            return Ok(false);
        };
        if runs.len() > MAX_KEPT_RUNS && with_names.len() <= MAX_KEPT_RUNS {
            mask.kept.insert(key.as_bytes(), Memoised::Runs(with_names.into()));
        }
        Ok(true)
    }

    /// Adds the definitions in `runs`. Returns the runs in which a visible name contains all the
    /// words as substrings. Returns `None` as soon as more than `max_names` such names are found.
    fn scan(
        &self,
        runs: &[u32],
        words: &[&str],
        max_names: usize,
        found: &mut Found,
    ) -> Result<Option<Vec<u32>>> {
        let mut of_names = Vec::new();
        if runs.is_empty() {
            return Ok(Some(of_names));
        }
        let is_done = self.part.segment.symbols.sieve(runs, words, |run, named| {
            let (mut is_seen, mut worth) = (false, None);
            named.each_place(|place| {
                is_seen |= self
                    .part
                    .mask
                    .as_ref()
                    .is_none_or(|mask| mask.has(&self.part.segment, place.doc));
                if self.counts(place.doc)
                    && let Some(worth) = *worth.get_or_insert_with(|| self.worth(named.name))
                {
                    self.push(place, worth, found);
                }
            })?;
            of_names.extend(is_seen.then_some(run));
            Ok(of_names.len() <= max_names)
        })?;
        of_names.dedup();
        Ok(is_done.then_some(of_names))
    }

    /// Adds the definitions of the exact name, and of its capitalised form, as used for types.
    fn exactly(&self, typed: &str, found: &mut Found) -> Result<()> {
        let mut capital = typed.as_bytes().to_vec();
        capital.iter_mut().take(1).for_each(u8::make_ascii_uppercase);
        let names = [typed.as_bytes(), &capital];
        for name in &names[..1 + usize::from(names[0] != names[1])] {
            if let Some((_, places)) = self.part.segment.symbols.find(name)?
                && let Some(worth) = self.worth(name)
            {
                places.into_iter().for_each(|place| self.push(place, worth, found));
            }
        }
        Ok(())
    }

    fn worth(&self, name: &[u8]) -> Option<NameScore> {
        let cover = self.asked.words.cover(name);
        let identifiers = &self.asked.terms.identifiers;
        let is_typed = identifiers.iter().any(|it| it.identifier.typed.as_bytes() == name);
        let spelling = if is_typed { 1.0 } else { OTHER_SPELLING };
        let order = if cover.is_in_order || is_typed { 1.0 } else { OTHER_ORDER };
        (cover.identifiers != 0).then(|| NameScore {
            strength: cover.parts.powi(2) * spelling * order,
            identifiers: cover.identifiers,
        })
    }

    fn kind_weight(&self, kind: &str) -> f32 {
        let RankingParameters { function, member, variable, .. } = *self.parameters;
        match Kind::ALL.iter().find(|it| it.as_str() == kind) {
            Some(Kind::Class | Kind::Struct | Kind::Union | Kind::Enum) => 1.0,
            Some(Kind::Trait | Kind::Interface | Kind::Type) => 1.0,
            Some(Kind::Function | Kind::Macro) | None => function,
            Some(Kind::Method | Kind::Constant | Kind::Variant) => member,
            Some(Kind::Variable | Kind::Field | Kind::Module) => variable,
        }
    }

    /// Checks whether to collect definitions from `doc`. With a mask, every visible document counts
    /// towards [`MAX_PLACES`], because hidden documents can influence which ones are candidates.
    fn counts(&self, doc: u32) -> bool {
        self.part
            .mask
            .as_ref()
            .map_or_else(|| self.docs.has(doc), |mask| mask.has(&self.part.segment, doc))
    }

    fn push(&self, place: DefinitionLocation, worth: NameScore, found: &mut Found) {
        let DefinitionLocation { doc, start, kind, .. } = place;
        if found.places.len() < found.num_before + MAX_PLACES && self.counts(doc) {
            let own = self.repositories.own(&self.part.segment, doc);
            let of_query = self.asked.share(worth.identifiers, own);
            let share = worth.strength * of_query * found.kinds.get(kind as usize).unwrap_or(&0.0);
            found.places.push(Definition { doc, start, share });
        }
    }
}

/// Returns an identifier in lower case, both without underscores and in snake case.
fn spellings(typed: &str) -> [String; 2] {
    let (typed, mut snake) = (typed.trim_matches('_'), String::new());
    for (at, letter) in typed.char_indices() {
        let is_inside = typed[..at].ends_with(char::is_alphanumeric);
        if is_inside && letter.is_ascii_uppercase() {
            let ends_capitals = typed[at + 1..].starts_with(|it: char| it.is_ascii_lowercase());
            let follows_small = typed[..at].trim_end_matches(|it: char| it.is_ascii_digit());
            let follows_small = follows_small.ends_with(char::is_lowercase);
            snake.extend((follows_small || ends_capitals).then_some('_'));
        }
        snake.push(letter.to_ascii_lowercase());
    }
    [snake.replace('_', ""), snake]
}

/// Builds a trigram query for the runs in which a name may contain all of `words`.
fn formula(words: &[&str]) -> GramQuery {
    let folded = |gram: &[u8]| [fold(gram[0]), fold(gram[1]), fold(gram[2])];
    let grams = words.iter().flat_map(|word| word.as_bytes().windows(3));
    GramQuery::and(grams.map(|gram| GramQuery::Gram(folded(gram))).collect())
}

#[cfg(test)]
mod tests {
    use super::spellings;

    #[test]
    fn an_identifier_is_spelled_as_people_write_names() {
        for (typed, joined, snake) in [
            ("Sha256Update", "sha256update", "sha256_update"),
            ("utf8_decode", "utf8decode", "utf8_decode"),
            ("EndToEnd", "endtoend", "end_to_end"),
            ("parseHTTPHeader", "parsehttpheader", "parse_http_header"),
            ("__I2C_BUS", "i2cbus", "i2c_bus"),
            ("caféAuLait", "caféaulait", "café_au_lait"),
        ] {
            assert_eq!(spellings(typed), [joined, snake]);
        }
    }
}
