//! Decides how to obtain the symbol definitions of each document in a chunk.
//!
//! | document | definitions |
//! |---|---|
//! | already has definitions (from a merged segment) | used unchanged |
//! | has no text or grammar, or extraction is disabled | none |
//! | has the same text as a document in a known segment | copied, if that is cheaper than parsing |
//! | has the same text as another document in the chunk | shared with that document |
//! | any other, if the parse budget allows | parsed |
//! | any other | flagged and deferred to a later merge |
//!
//! Parsing is all or nothing for each chunk. A segment with any deferred text must be rewritten
//! anyway, so it is better to publish it immediately.

use super::pending::PendingDoc;
use crate::{
    Extraction, Result,
    builder::{
        definitions::{Definitions, SourceText},
        reuse::KnownSegment,
    },
};
use ax_model::BlobId;
use rustc_hash::FxHashMap;
use std::{sync::Arc, time::Duration};

/// The version of the extraction rules shared by all definitions in a segment.
#[derive(Debug, Clone, Copy, Default)]
pub(super) struct CommonRules(Option<u32>);

impl CommonRules {
    /// Records that some definitions were extracted with version `rules`.
    pub(super) fn add(&mut self, rules: u32) {
        self.0 = Some(if self.0.is_none_or(|known| known == rules) { rules } else { 0 });
    }

    /// Returns the shared version: zero if mixed, or the current one if there are no definitions.
    pub(super) fn get(self) -> u32 {
        self.0.unwrap_or(ax_syntax::RULES_VERSION)
    }
}

/// Where a document's definitions come from.
pub(super) enum DefinitionSource {
    /// The document has no definitions.
    Nothing,
    /// The definitions are already available.
    Known(Definitions),
    /// The text must be parsed, and is unique within the chunk.
    Parse,
    /// The text is parsed once for several documents. Holds the chunk index of the first.
    Shared(usize),
    /// Parsing is deferred to a later merge.
    Later,
}

/// The time that a build may spend parsing.
#[derive(Debug, Clone, Copy, Default)]
pub(super) struct ParseBudget {
    /// `None` for no limit.
    pub(super) limit: Option<Duration>,
    spent: Duration,
}

impl ParseBudget {
    /// Charges `cost`, a single-core time, spread over `cores`. Returns false, and charges nothing,
    /// if that would exceed the limit.
    fn spend(&mut self, cost: Duration, cores: usize) -> bool {
        let spent = self.spent + cost / u32::try_from(cores).unwrap_or(u32::MAX).max(1);
        let is_enough = self.limit.is_none_or(|limit| spent <= limit);
        if is_enough {
            self.spent = spent;
        }
        is_enough
    }
}

/// Plans each document in a chunk. `texts` is `None` for documents that need no extraction.
pub(super) fn plan(
    chunk: &mut [PendingDoc],
    texts: &[Option<SourceText<'_>>],
    known: &[Arc<KnownSegment>],
    budget: &mut ParseBudget,
) -> (Vec<DefinitionSource>, Extraction) {
    let given = chunk.iter_mut().map(|one| one.known.take());
    let mut sources: Vec<DefinitionSource> =
        given.map(|one| one.map_or(DefinitionSource::Nothing, DefinitionSource::Known)).collect();
    let firsts = firsts(texts);
    let mut missing: Vec<usize> = (0..chunk.len()).filter(|i| firsts[*i] == Some(*i)).collect();
    let mut found: FxHashMap<usize, Definitions> = FxHashMap::default();
    for segment in known.iter().rev() {
        let missing_texts: Vec<_> = missing.iter().filter_map(|i| Some((*i, texts[*i]?))).collect();
        found.extend(copied(segment, &missing_texts));
        missing.retain(|i| !found.contains_key(i));
    }
    let costs = missing.iter().filter_map(|i| texts[*i]).map(|one| one.parsing_time());
    let may_parse = budget.spend(costs.sum(), rayon::current_num_threads());
    let mut done = Extraction::default();
    let mut num_equal = vec![0u32; chunk.len()];
    firsts.iter().flatten().for_each(|first| num_equal[*first] += 1);
    for (i, first) in firsts.into_iter().enumerate() {
        let Some(first) = first else { continue };
        let (source, count) = match found.get(&first) {
            Some(copied) => (DefinitionSource::Known(copied.clone()), &mut done.reused),
            None if !may_parse => (DefinitionSource::Later, &mut done.left),
            None if num_equal[first] == 1 => (DefinitionSource::Parse, &mut done.parsed),
            None if first == i => (DefinitionSource::Shared(first), &mut done.parsed),
            None => (DefinitionSource::Shared(first), &mut done.reused),
        };
        count.add(chunk[i].text.len());
        sources[i] = source;
    }
    (sources, done)
}

/// Returns, for each text, the index of the first identical text.
fn firsts(texts: &[Option<SourceText<'_>>]) -> Vec<Option<usize>> {
    let mut seen: FxHashMap<&BlobId, Vec<usize>> = FxHashMap::default();
    let mut firsts = vec![None; texts.len()];
    for (i, one) in texts.iter().enumerate() {
        let Some(one) = one else { continue };
        let same_blob = seen.entry(one.blob).or_default();
        let is_equal = |place: &usize| texts[*place].is_some_and(|other| other.is_equal(one));
        firsts[i] = same_blob.iter().copied().find(is_equal).or(Some(i));
        if firsts[i] == Some(i) {
            same_blob.push(i);
        }
    }
    firsts
}

/// Copies the definitions of `texts` from a known segment. If the segment is corrupt, the texts are
/// parsed instead. The build need not fail, as corruption is detected when the segment is served.
fn copied(
    segment: &KnownSegment,
    texts: &[(usize, SourceText<'_>)],
) -> FxHashMap<usize, Definitions> {
    let copied: Result<_> = segment.reusable_definitions(texts);
    copied.unwrap_or_else(|error| {
        tracing::warn!(%error, "cannot read definitions from a local segment; parsing instead");
        FxHashMap::default()
    })
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn equal_texts_are_found_by_their_bytes() {
        let (a, b, none) = (BlobId(vec![1; 20]), BlobId(vec![2; 20]), BlobId::default());
        let wanted = |blob, language, text: &'static str| {
            let language = ax_syntax::find_language(language).unwrap();
            Some(SourceText { blob, language, text: text.as_bytes() })
        };
        let texts = [
            wanted(&a, "C", "one"),
            None,
            wanted(&a, "C", "one"),
            wanted(&a, "C++", "one"),
            wanted(&b, "C", "one"),
            wanted(&a, "C", "other"),
            wanted(&a, "C", "other"),
            wanted(&none, "C", "one"),
        ];
        let found = firsts(&texts);
        assert_eq!(found, [Some(0), None, Some(0), Some(3), Some(4), Some(5), Some(5), Some(7)]);
    }

    #[test]
    fn a_budget_is_spent_and_not_overdrawn() {
        let mut budget = ParseBudget::default();
        assert!(budget.spend(Duration::from_secs(9000), 1), "as long as it takes");
        let mut budget =
            ParseBudget { limit: Some(Duration::from_secs(2)), ..ParseBudget::default() };
        let seconds = [(3, true), (2, false), (1, true), (1, false), (0, true)];
        for (seconds, is_enough) in seconds {
            let cost = Duration::from_secs(seconds);
            assert_eq!(budget.spend(cost, 2), is_enough, "{seconds} s on two cores");
        }
    }

    #[test]
    fn rules_are_common_or_none() {
        let common = |all: &[u32]| {
            let mut rules = CommonRules::default();
            all.iter().for_each(|one| rules.add(*one));
            rules.get()
        };
        assert_eq!(common(&[]), ax_syntax::RULES_VERSION);
        assert_eq!(common(&[7, 7]), 7);
        assert_eq!(common(&[7, 8]), 0);
        assert_eq!(common(&[7, 8, 7]), 0);
        assert_eq!(common(&[0, 7]), 0);
    }
}
