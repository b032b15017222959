//! Derives a trigram formula from a regex, bottom-up.

use regex_syntax::hir::{Hir, HirKind, Repetition};

use super::string_set::StringSet;
use super::{GramLimits, GramQuery};

/// Maximum number of copies of a counted repetition to unroll.
const MAX_COPIES: u32 = 16;

/// Returns a formula that every text containing a match of the regex satisfies.
///
/// The running time depends on the tree size and the limits, not on repetition counts.
pub fn plan(hir: &Hir, limits: &GramLimits) -> GramQuery {
    let formula = match analyse(hir, limits) {
        MatchInfo::Exact(strings) => strings.formula(),
        MatchInfo::Partial { formula, .. } => formula,
    };
    formula.within(limits)
}

/// A summary of the strings that a regex can match.
#[derive(Debug, Clone)]
enum MatchInfo {
    /// The matches are exactly these strings.
    Exact(StringSet),
    /// Every match starts with a string in `prefix`, ends with one in `suffix`, and satisfies
    /// `formula`.
    Partial { prefix: StringSet, suffix: StringSet, formula: GramQuery },
}

impl MatchInfo {
    /// Returns the summary of a regex that can match anything.
    fn any() -> Self {
        let (prefix, suffix) = (StringSet::empty_string(), StringSet::empty_string());
        Self::Partial { prefix, suffix, formula: GramQuery::All }
    }

    fn into_partial(self, limits: &GramLimits) -> (StringSet, StringSet, GramQuery) {
        match self {
            Self::Exact(strings) => {
                (strings.prefixes(limits), strings.suffixes(limits), strings.formula())
            }
            Self::Partial { prefix, suffix, formula } => (prefix, suffix, formula),
        }
    }
}

/// Analyses a regex recursively. The parser limits the tree depth, and thus the recursion.
fn analyse(hir: &Hir, limits: &GramLimits) -> MatchInfo {
    match hir.kind() {
        HirKind::Empty | HirKind::Look(_) => MatchInfo::Exact(StringSet::empty_string()),
        HirKind::Literal(literal) => MatchInfo::Exact(StringSet::from_literal(&literal.0)),
        HirKind::Class(class) => {
            StringSet::from_class(class, limits).map_or_else(MatchInfo::any, MatchInfo::Exact)
        }
        HirKind::Capture(capture) => analyse(&capture.sub, limits),
        HirKind::Repetition(repetition) => repeated(repetition, limits),
        HirKind::Concat(subs) => {
            let mut run = Concat::new();
            subs.iter().for_each(|sub| run.append(analyse(sub, limits), limits));
            run.finish(limits)
        }
        HirKind::Alternation(subs) => {
            let share = limits.shared_by(subs.len());
            either(subs.iter().map(|sub| analyse(sub, &share)).collect(), limits)
        }
    }
}

fn either(members: Vec<MatchInfo>, limits: &GramLimits) -> MatchInfo {
    let all_exact: Option<Vec<&StringSet>> = members
        .iter()
        .map(|member| if let MatchInfo::Exact(strings) = member { Some(strings) } else { None })
        .collect();
    if let Some(strings) = all_exact {
        let union = StringSet::union(strings.into_iter());
        if union.fits(limits) {
            return MatchInfo::Exact(union);
        }
    }
    let (mut prefixes, mut suffixes, mut formulas) = (Vec::new(), Vec::new(), Vec::new());
    for member in members {
        let (prefix, suffix, formula) = member.into_partial(limits);
        prefixes.push(prefix);
        suffixes.push(suffix);
        formulas.push(formula);
    }
    MatchInfo::Partial {
        prefix: StringSet::union(prefixes.iter()).prefixes(limits),
        suffix: StringSet::union(suffixes.iter()).suffixes(limits),
        formula: GramQuery::or(formulas).within(limits),
    }
}

fn repeated(repetition: &Repetition, limits: &GramLimits) -> MatchInfo {
    let sub = analyse(&repetition.sub, limits);
    if repetition.min == 0 {
        return match (sub, repetition.max) {
            (exact @ MatchInfo::Exact(_), Some(1)) => {
                either(vec![exact, MatchInfo::Exact(StringSet::empty_string())], limits)
            }
            _ => MatchInfo::any(),
        };
    }
    let copies = repetition.min.min(MAX_COPIES);
    let mut run = Concat::new();
    // The first copy's formula does not need to be repeated for the other copies.
    let bare = match &sub {
        MatchInfo::Exact(_) => sub.clone(),
        MatchInfo::Partial { prefix, suffix, .. } => MatchInfo::Partial {
            prefix: prefix.clone(),
            suffix: suffix.clone(),
            formula: GramQuery::All,
        },
    };
    run.append(sub, limits);
    (1..copies).for_each(|_| run.append(bare.clone(), limits));
    let known = run.finish(limits);
    if repetition.max == Some(copies) {
        return known;
    }
    // More copies may follow, but a match still starts with the first and ends with the last.
    let (prefix, suffix, formula) = known.into_partial(limits);
    MatchInfo::Partial { prefix, suffix, formula }
}

/// A concatenation, analysed from left to right.
struct Concat {
    /// Possible prefixes of a match, or `None` while `tail` is the whole match.
    prefix: Option<StringSet>,
    /// Known suffixes of a match so far. Their trigrams are not in `formulas` yet.
    tail: StringSet,
    formulas: Vec<GramQuery>,
    /// Number of trigrams in `formulas`. No more are added once this reaches the limit.
    num_grams: usize,
}

impl Concat {
    fn new() -> Self {
        let tail = StringSet::empty_string();
        Self { prefix: None, tail, formulas: Vec::new(), num_grams: 0 }
    }

    fn append(&mut self, next: MatchInfo, limits: &GramLimits) {
        match next {
            MatchInfo::Exact(strings) => self.append_exact(strings, limits),
            MatchInfo::Partial { prefix, suffix, formula } => {
                self.flush(&prefix, limits);
                self.demand(|| formula, limits);
                self.tail = suffix;
            }
        }
    }

    fn append_exact(&mut self, strings: StringSet, limits: &GramLimits) {
        if self.num_grams >= limits.max_grams {
            self.tail = strings;
            return;
        }
        if let Some(longer) = self.tail.times(&strings, limits) {
            self.tail = longer;
            return;
        }
        self.flush(&strings.prefixes(limits), limits);
        let over_edge = self.tail.suffixes(limits).times(&strings, limits);
        self.tail = over_edge.unwrap_or(strings);
    }

    /// Adds the tail's trigrams to the formulas, including those that extend into `next`.
    fn flush(&mut self, next: &StringSet, limits: &GramLimits) {
        let longer = self.tail.times(next, limits);
        if self.prefix.is_none() {
            self.prefix = Some(longer.as_ref().unwrap_or(&self.tail).prefixes(limits));
        }
        match longer {
            // This formula implies the formula of the tail alone.
            Some(longer) => self.demand(|| longer.formula(), limits),
            None => {
                let tail = self.tail.formula();
                self.demand(|| tail, limits);
                if let Some(over_edge) = self.tail.suffixes(limits).times(next, limits) {
                    self.demand(|| over_edge.formula(), limits);
                }
            }
        }
    }

    fn demand(&mut self, formula: impl FnOnce() -> GramQuery, limits: &GramLimits) {
        if self.num_grams < limits.max_grams {
            let formula = formula();
            self.num_grams += formula.num_grams();
            self.formulas.push(formula);
        }
    }

    fn finish(mut self, limits: &GramLimits) -> MatchInfo {
        let Some(prefix) = self.prefix.take() else {
            return MatchInfo::Exact(self.tail);
        };
        let tail = self.tail.formula();
        self.demand(|| tail, limits);
        let suffix = self.tail.suffixes(limits);
        MatchInfo::Partial { prefix, suffix, formula: GramQuery::and(self.formulas).within(limits) }
    }
}
