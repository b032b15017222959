//! Finds definitions by name.

use super::{
    NameClass, Origin, SymbolName, SymbolQuery,
    definition_filter::DefinitionFilter,
    facts, is_allowed, is_on,
    name_search::{MatchedName, NameRank, NameSearch},
    position,
    proximity::{Distance, ProximityScorer},
};
use crate::{
    Result, Snapshot, Stop,
    scheduling::{activity::SEARCHES, cores::CORES},
    search::{definition_matcher::DefinitionMatcher, path_filter::PathFilter},
    snapshot::LiveSegment,
    symbols::{DefinitionLocation, QualifierChecker},
};
use ax_query::QualifiedName;
use std::ops::ControlFlow;

/// Symbol kinds that rank below other definitions with the same name.
const MINOR_KINDS: [&str; 3] = ["field", "variant", "variable"];

/// A symbol definition.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub struct Symbol {
    /// Repository name.
    pub repo: String,
    /// File path.
    pub path: String,
    /// Branches that contain this version of the file.
    pub branches: Vec<String>,
    /// Language name; empty when unknown.
    pub language: String,
    /// Git blob ID in hex.
    pub blob: String,
    /// Symbol name.
    pub name: String,
    /// Symbol kind, such as `function`.
    pub kind: String,
    /// Name of the enclosing definition.
    pub container: Option<String>,
    /// Line number of the name, starting at 1.
    pub line: u64,
    /// Column of the name in characters, starting at 1.
    pub column: u32,
    /// Last line of the definition. Equal to `line` if the end is unknown.
    pub end_line: u64,
    /// The line that contains the name, with surrounding whitespace trimmed.
    pub signature: String,
    /// How much of the name matches.
    pub class: NameClass,
    /// True if the name differs in case from the query.
    pub other_case: bool,
    /// Ranking penalty for test, vendored and generated files.
    pub penalty: u8,
}

/// The results of a symbol search.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub struct FoundSymbols {
    /// Matching definitions, most likely first.
    pub symbols: Vec<Symbol>,
    /// True if more definitions match than were returned.
    pub more: bool,
    /// True if the search timed out or was cancelled.
    pub timed_out: bool,
}

/// Sort key for definitions. Fields are compared in order.
#[derive(Debug, PartialEq, Eq, PartialOrd, Ord)]
struct Rank<'a> {
    name: NameRank<'a>,
    of_name: PlaceRank<'a>,
}

/// Sort key for definitions that have the same name.
#[derive(Debug, PartialEq, Eq, PartialOrd, Ord)]
struct PlaceRank<'a> {
    distance: Distance,
    is_minor: bool,
    penalty: u8,
    repo: &'a str,
    path: &'a str,
    line: u64,
    column: u32,
}

impl Symbol {
    /// Compares two definitions, so that the more likely target from `origin` sorts first.
    pub fn order(a: &Self, b: &Self, origin: &Origin) -> std::cmp::Ordering {
        a.rank(origin).cmp(&b.rank(origin))
    }

    fn rank(&self, origin: &Origin) -> Rank<'_> {
        let Self { repo, path, language, container, name, .. } = self;
        let on_branch = origin.branch.is_empty() || self.branches.contains(&origin.branch);
        let container = container.as_deref();
        let nearby = super::Nearby { repo, path, language, container, on_branch };
        let (class, other_case) = (self.class, self.other_case);
        Rank {
            name: NameRank { class, len: name.len(), other_case, name: name.as_bytes() },
            of_name: PlaceRank {
                distance: origin.distance(&nearby),
                is_minor: MINOR_KINDS.contains(&self.kind.as_str()),
                penalty: self.penalty,
                repo,
                path,
                line: self.line,
                column: self.column,
            },
        }
    }
}

impl Snapshot {
    /// Finds symbol definitions, most likely first. Results are ordered by how well the name
    /// matches, then by proximity to `origin`, and then with types and functions before fields.
    ///
    /// # Errors
    /// Fails if the pattern is too large or a segment is corrupt.
    pub fn symbols(
        &self,
        query: &SymbolQuery<'_>,
        origin: &Origin,
        limit: usize,
        stop: &Stop,
    ) -> Result<FoundSymbols> {
        let _active = (SEARCHES.enter(), CORES.take());
        let qualified = match query.name {
            SymbolName::Matching(pattern) => QualifiedName::of(pattern),
            SymbolName::Exact(_) => None,
        };
        let name =
            qualified.as_ref().map_or(query.name, |name| SymbolName::Matching(name.candidates()));
        let (names, scorer) = (NameSearch::new(&name)?, ProximityScorer::new(origin));
        let num = query.files.len();
        let files = query.files.iter().map(|matcher| PathFilter::new(matcher, num));
        let files = files.collect::<Result<Vec<_>>>()?;
        let rest =
            query.rest.as_ref().map(|(query, rest)| DefinitionMatcher::new(query, rest, stop));
        let mut rest = rest.transpose()?;
        let mut qualifiers = qualified.clone().map(QualifierChecker::new);
        let (mut answers, mut candidates) = (Vec::new(), Vec::new());
        for part in &self.parts {
            let filter = DefinitionFilter::new(part, query, &files, stop)?;
            let mut collector = DefinitionCollector::new(&filter, &scorer);
            names.each(&part.segment.symbols, &filter, stop, |number, name| {
                let passes = |place: &DefinitionLocation| {
                    if let Some(rest) = &mut rest
                        && (!rest.matches(part, &name.name, place)? || stop.is_due())
                    {
                        return Ok(false);
                    }
                    let Some(qualifiers) = &mut qualifiers else { return Ok(true) };
                    Ok(qualifiers.matches(&part.segment, &name.name, place)? && !stop.is_due())
                };
                if collector.add(number, answers.len(), passes)? {
                    answers.push(name);
                }
                // Names arrive best first, so later definitions cannot outrank these.
                let is_enough = collector.found.len() > limit || stop.is_due();
                Ok(if is_enough { ControlFlow::Break(()) } else { ControlFlow::Continue(()) })
            })?;
            candidates.append(&mut collector.found);
        }
        let rank = |of: &Candidate<'_>| answers[of.name].rank();
        candidates.sort_by(|a, b| rank(a).cmp(&rank(b)).then_with(|| a.rank.cmp(&b.rank)));
        let more = candidates.len() > limit;
        candidates.truncate(limit);
        candidates.iter().for_each(|found| found.part.segment.request_with_marks(found.place.doc));
        let symbols = candidates.into_iter().map(|of| of.symbol(&answers[of.name]));
        let mut symbols = symbols.collect::<Result<Vec<_>>>()?;
        symbols.sort_by(|a, b| Symbol::order(a, b, origin)); // the order in which the root merges shards
        Ok(FoundSymbols { symbols, more, timed_out: stop.is_due() })
    }
}

/// A definition whose source text has not been read yet.
struct Candidate<'a> {
    part: &'a LiveSegment,
    place: DefinitionLocation,
    /// Index into the list of matching names.
    name: usize,
    rank: PlaceRank<'a>,
}

/// Collects the matching definitions in one segment.
struct DefinitionCollector<'a, 'q> {
    filter: &'q DefinitionFilter<'a, 'q>,
    scorer: &'q ProximityScorer<'a>,
    is_on: Box<dyn FnMut(u32) -> bool + 'a>,
    is_allowed: Box<dyn FnMut(u32) -> bool + 'a>,
    found: Vec<Candidate<'a>>,
}

impl<'a, 'q> DefinitionCollector<'a, 'q> {
    fn new(filter: &'q DefinitionFilter<'a, 'q>, scorer: &'q ProximityScorer<'a>) -> Self {
        let is_on = Box::new(is_on(filter.part(), scorer));
        let is_allowed = Box::new(is_allowed(filter.part(), scorer.origin()));
        Self { filter, scorer, is_on, is_allowed, found: Vec::new() }
    }

    /// Adds the definitions of a name that pass the filter, and returns whether there were any.
    /// `number` is the name's index in the segment, and `name` is its index among the matches.
    fn add(
        &mut self,
        number: u32,
        name: usize,
        mut passes: impl FnMut(&DefinitionLocation) -> Result<bool>,
    ) -> Result<bool> {
        let part = self.filter.part();
        let mut places = part.segment.symbols.places(number)?;
        self.filter.with_checker(|checker| places.retain(|place| checker.is_wanted(place)));
        places.retain(|place| (self.is_allowed)(place.doc));
        let num_before = self.found.len();
        for place in places {
            if passes(&place)? {
                let rank = self.rank(&place)?;
                self.found.push(Candidate { part, place, name, rank });
            }
        }
        Ok(self.found.len() > num_before)
    }

    /// Returns the sort key of a definition.
    fn rank(&mut self, place: &DefinitionLocation) -> Result<PlaceRank<'a>> {
        let part = self.filter.part();
        let kinds = &part.segment.docs.strings.symbol_kinds;
        let kind = kinds.get(place.kind as usize).map_or("", String::as_str);
        let facts = facts(part, place.doc);
        // The container only matters in the origin's file, and is slow to load for every result.
        let container = match self.scorer.is_at(facts.repo, facts.path) {
            true => container(part, place)?,
            false => None,
        };
        let nearby = facts.nearby(container.as_deref(), (self.is_on)(place.doc));
        Ok(PlaceRank {
            distance: self.scorer.distance(&nearby),
            is_minor: MINOR_KINDS.contains(&kind),
            penalty: facts.penalty,
            repo: facts.repo,
            path: facts.path,
            line: u64::from(place.start), // the offset sorts like the line, which is not known yet
            column: 0,
        })
    }
}

fn container(part: &LiveSegment, place: &DefinitionLocation) -> Result<Option<String>> {
    let name = place.container.map(|name| part.segment.symbols.name(name)).transpose()?;
    Ok(name.map(|name| String::from_utf8_lossy(&name).into_owned()))
}

impl Candidate<'_> {
    fn symbol(&self, named: &MatchedName) -> Result<Symbol> {
        let Self { part, place, rank, .. } = self;
        let segment = &*part.segment;
        let start = place.start as usize;
        let text = &*segment.text(place.doc)?;
        let line = position::line_at(segment, place.doc, text, start);
        let bytes = &text[line.range.clone()];
        let marks = segment.marks.of(place.doc)?;
        let end = marks.and_then(|marks| marks.definition_end(place.start));
        // Use the last byte of the definition, because its exclusive end may be on the next line.
        let last = end.map(|end| (end as usize).saturating_sub(1).max(start));
        let end_line = last
            .map_or(line.number, |last| position::line_at(segment, place.doc, text, last).number);
        let record = segment.docs.record(place.doc)?;
        let strings = &segment.docs.strings;
        Ok(Symbol {
            repo: rank.repo.to_owned(),
            path: rank.path.to_owned(),
            branches: part.branches_to_show(place.doc),
            language: strings.language(record.language).to_owned(),
            blob: record.blob.to_string(),
            name: String::from_utf8_lossy(&named.name).into_owned(),
            kind: strings.symbol_kinds.get(place.kind as usize).cloned().unwrap_or_default(),
            container: container(part, place)?,
            line: line.number,
            column: position::column(bytes, start.saturating_sub(line.range.start)),
            end_line,
            signature: position::shown(bytes).0,
            class: named.class,
            other_case: named.other_case,
            penalty: rank.penalty,
        })
    }
}
