//! Finds whole-word references to a name. In parsed files, comments and strings are excluded.

use super::{
    Distance, MAX_NAME_BYTES, Origin, facts, is_allowed, is_on,
    lazy_sort::LazySorted,
    position::{self, LineAt},
    proximity::ProximityScorer,
};
use crate::{
    Result, Segment, Snapshot, Stop,
    builder::languages,
    grams::Units,
    scheduling::{activity::SEARCHES, cores::CORES},
    segment::syntax_ranges::DocSyntaxRanges,
    snapshot::LiveSegment,
};
use ax_query::grams::{GramLimits, plan};
use ax_syntax::{IdentifierRules, RelatedLanguages};
use memchr::memmem;
use regex_syntax::hir::Hir;
use std::ops::Range;

/// Number of documents, and of matches within a document, between deadline checks.
const DOCS_PER_CHECK: usize = 16;
const PLACES_PER_CHECK: usize = 4096;
/// Memory limit for collected lines, in bytes. No more files are added once it is exceeded.
const MAX_HELD_BYTES: usize = 16 << 20;

/// A query for references.
#[derive(Debug, Clone)]
pub struct ReferenceQuery<'a> {
    /// The exact name.
    pub name: &'a str,
    /// Restricts results to this language and others in its family.
    pub language: Option<&'a str>,
    /// Restricts results to this repository.
    pub repo: Option<&'a str>,
    /// Restricts results to this branch. An empty name means the default branch.
    pub branch: Option<&'a str>,
    /// Maximum number of files to return.
    pub limit: usize,
    /// Maximum number of occurrences to return per file. All occurrences are still counted.
    pub max_per_file: usize,
}

/// The files that refer to a name.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub struct References {
    /// Matching files, closest to the origin first.
    pub files: Vec<FileReferences>,
    /// True if more files match than were returned.
    pub more: bool,
    /// True if the lookup timed out or was cancelled.
    pub timed_out: bool,
}

/// The references in one file.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub struct FileReferences {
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
    /// True if the file was parsed, so comments and strings are excluded. Otherwise, every
    /// whole-word match is included.
    pub by_syntax: bool,
    /// The first occurrences, in file order.
    pub occurrences: Vec<Occurrence>,
    /// Total number of occurrences in the file.
    pub num_occurrences: u64,
    /// Ranking penalty for test, vendored and generated files.
    pub penalty: u8,
}

/// One occurrence of the name.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub struct Occurrence {
    /// Line number, starting at 1.
    pub line: u64,
    /// Column in characters, starting at 1.
    pub column: u32,
    /// Column just past the last character.
    pub end_column: u32,
    /// The text of the line, with surrounding whitespace trimmed.
    pub text: String,
    /// Number of characters trimmed from the start of the line.
    pub indent: u32,
    /// True if this occurrence is a definition of the name.
    pub is_definition: bool,
}

impl FileReferences {
    /// Compares two files, so that the one more relevant to `origin` sorts first.
    pub fn order(a: &Self, b: &Self, origin: &Origin) -> std::cmp::Ordering {
        let rank = |file: &Self| {
            let on_branch = origin.branch.is_empty() || file.branches.contains(&origin.branch);
            let Self { repo, path, language, .. } = file;
            let nearby = super::Nearby { repo, path, language, container: None, on_branch };
            (origin.distance(&nearby), file.penalty)
        };
        rank(a)
            .cmp(&rank(b))
            .then_with(|| (&a.repo, &a.path, &a.blob).cmp(&(&b.repo, &b.path, &b.blob)))
    }
}

/// A document that may contain the name.
struct Candidate<'a> {
    part: &'a LiveSegment,
    /// Index of the document's segment in the snapshot.
    part_number: usize,
    doc: u32,
    /// The document's range in the list of candidate blocks; `None` for all of its blocks.
    blocks: Option<Range<usize>>,
    rank: (Distance, u8, &'a str, &'a str),
}

impl Snapshot {
    /// Finds the files whose code contains the name as a whole word, closest to `origin` first.
    ///
    /// Candidates are selected by trigrams and ordered using only the index. They are then read in
    /// order until there are enough results, so a common name takes no longer than a rare one.
    pub fn references(
        &self,
        query: &ReferenceQuery<'_>,
        origin: &Origin,
        stop: &Stop,
    ) -> Result<References> {
        let _active = (SEARCHES.enter(), CORES.take());
        let mut found = References::default();
        if query.name.is_empty() || query.name.len() > MAX_NAME_BYTES {
            return Ok(found);
        }
        let formula = plan(&Hir::literal(query.name.as_bytes()), &GramLimits::default());
        let mut of_parts = Vec::with_capacity(self.parts.len());
        for part in &self.parts {
            of_parts.push((part, part.blocks_with(&formula)?));
        }
        let mut candidates: Vec<Candidate<'_>> = Vec::new();
        let scorer = ProximityScorer::new(origin);
        for (number, (part, units)) in of_parts.iter().enumerate() {
            let (mut of_part, mut shows) = (Vec::new(), query.branch.map(|name| part.shows(name)));
            add_candidates((number, part), units, query, &scorer, &mut of_part);
            of_part.retain(|candidate| {
                query.repo.is_none_or(|repo| repo == facts(part, candidate.doc).repo)
            });
            of_part.retain(|candidate| shows.as_mut().is_none_or(|shows| shows(candidate.doc)));
            let mut is_allowed = is_allowed(part, origin);
            candidates.extend(of_part.into_iter().filter(|candidate| is_allowed(candidate.doc)));
        }
        let mut candidates = LazySorted::new(candidates, |a: &Candidate<'_>, b: &Candidate<'_>| {
            let place = |of: &Candidate<'_>| (of.part_number, of.doc);
            a.rank.cmp(&b.rank).then_with(|| place(a).cmp(&place(b)))
        });
        let finder = memmem::Finder::new(query.name);
        let mut defined = vec![None; of_parts.len()];
        let request = |batch: &[Candidate<'_>]| {
            batch
                .iter()
                .for_each(|candidate| candidate.part.segment.request_with_marks(candidate.doc));
        };
        let (mut looked_at, mut held) = (0usize, 0usize);
        while let Some(candidate) = candidates.next_with_read_ahead(request) {
            if looked_at.is_multiple_of(DOCS_PER_CHECK) && stop.is_due() {
                found.timed_out = true;
                break;
            }
            looked_at += 1;
            let (_, units) = &of_parts[candidate.part_number];
            let defined = match &mut defined[candidate.part_number] {
                Some(known) => known,
                unknown => unknown.insert(definitions(&candidate.part.segment, query.name)?),
            };
            let options =
                ReadOptions { finder: &finder, units, defined, max: query.max_per_file, stop };
            let file = match candidate.read(&options)? {
                ReadResult::Nothing => continue,
                ReadResult::Late => {
                    found.timed_out = true;
                    break;
                }
                ReadResult::File(file) => *file,
            };
            if found.files.len() == query.limit || held > MAX_HELD_BYTES {
                found.more = true;
                break;
            }
            let bytes_of = |one: &Occurrence| size_of::<Occurrence>() + one.text.len();
            held += file.occurrences.iter().map(bytes_of).sum::<usize>();
            found.files.push(file);
        }
        Ok(found)
    }
}

/// Returns the sorted (document, byte offset) pairs at which a segment defines `name`.
fn definitions(segment: &Segment, name: &str) -> Result<Vec<(u32, u32)>> {
    let places = segment.symbols.find(name.as_bytes())?.map(|(_, places)| places);
    let mut found: Vec<_> =
        places.into_iter().flatten().map(|place| (place.doc, place.start)).collect();
    found.sort_unstable();
    Ok(found)
}

fn add_candidates<'a>(
    (part_number, part): (usize, &'a LiveSegment),
    units: &Units,
    query: &ReferenceQuery<'_>,
    scorer: &ProximityScorer<'_>,
    found: &mut Vec<Candidate<'a>>,
) {
    let language = query.language.map(languages::canonical);
    let wanted = language.as_deref().map(RelatedLanguages::new);
    let mut is_on = is_on(part, scorer);
    let mut add = |doc: u32, blocks: Option<Range<usize>>| {
        let facts = facts(part, doc);
        if !part.live.has(doc) || wanted.is_some_and(|wanted| !wanted.contains(facts.language)) {
            return;
        }
        let distance = scorer.distance(&facts.nearby(None, is_on(doc)));
        let rank = (distance, facts.penalty, facts.repo, facts.path);
        found.push(Candidate { part, part_number, doc, blocks, rank });
    };
    match units {
        Units::All => part.live.iter().for_each(|doc| add(doc, None)),
        Units::Some(units) => {
            let owner = |unit: &u32| part.segment.blocks.doc(*unit);
            let mut start = 0;
            for run in units.chunk_by(|a, b| owner(a) == owner(b)) {
                add(owner(&run[0]), Some(start..start + run.len()));
                start += run.len();
            }
        }
    }
}

/// Options for scanning a document.
struct ReadOptions<'r> {
    finder: &'r memmem::Finder<'r>,
    units: &'r Units,
    /// Positions at which the document's segment defines the name.
    defined: &'r [(u32, u32)],
    /// Maximum number of occurrences to return.
    max: usize,
    stop: &'r Stop,
}

/// The result of reading a document.
enum ReadResult {
    Nothing,
    File(Box<FileReferences>),
    /// The search was stopped before the whole document was read.
    Late,
}

impl Candidate<'_> {
    /// Counts the references in the document and collects the first `options.max` of them.
    fn read(&self, options: &ReadOptions<'_>) -> Result<ReadResult> {
        let (segment, doc, len) = (&*self.part.segment, self.doc, options.finder.needle().len());
        let text = &*segment.text(doc)?;
        let is_defined = |at: usize| options.defined.binary_search(&(doc, at as u32)).is_ok();
        let rules = IdentifierRules::for_language(facts(self.part, doc).language);
        let is_whole = |at: &usize| rules.is_whole(text, &(*at..*at + len));
        // Load syntax ranges only on the first whole-word match: that costs more than the search.
        let mut marks = None;
        let (mut first, mut num_occurrences, mut num_seen) = (Vec::new(), 0, 0usize);
        for range in self.ranges(options.units) {
            for at in options.finder.find_iter(&text[range.clone()]).map(|at| range.start + at) {
                num_seen += 1;
                if num_seen.is_multiple_of(PLACES_PER_CHECK) && options.stop.is_due() {
                    return Ok(ReadResult::Late);
                }
                if !is_whole(&at) {
                    continue;
                }
                let marks = match &mut marks {
                    Some(known) => known,
                    unknown => unknown.insert(segment.marks.of(doc)?),
                };
                if is_prose(marks.as_ref(), at)
                    && !is_defined(at)
                    && !segment.findings.is_reference(doc, at as u32)
                {
                    continue;
                }
                num_occurrences += 1;
                if first.len() < options.max {
                    first.push(at);
                }
            }
        }
        if num_occurrences == 0 {
            return Ok(ReadResult::Nothing);
        }
        let record = segment.docs.record(doc)?;
        let key = segment.keys.decode(record.key)?;
        let mut lines = LineReader { segment, doc, text, line: None };
        let occurrence = |at: &usize| lines.occurrence(*at, len, is_defined(*at));
        Ok(ReadResult::File(Box::new(FileReferences {
            repo: key.repo.into(),
            path: key.path,
            branches: self.part.branches_to_show(doc),
            language: segment.docs.strings.language(record.language).to_owned(),
            blob: record.blob.to_string(),
            by_syntax: marks.flatten().is_some(),
            occurrences: first.iter().map(occurrence).collect(),
            num_occurrences,
            penalty: self.rank.1,
        })))
    }

    /// Returns the byte ranges of the text that may contain the name.
    fn ranges(&self, units: &Units) -> Vec<Range<usize>> {
        let segment = &self.part.segment;
        let text = segment.docs.text(self.doc);
        match (&self.blocks, units) {
            (Some(of_doc), Units::Some(blocks)) => {
                let ranges =
                    blocks[of_doc.clone()].iter().map(|block| segment.blocks.range(*block));
                ranges.map(|range| range.start - text.start..range.end - text.start).collect()
            }
            _ => Vec::from([Range { start: 0, end: text.len() }]),
        }
    }
}

fn is_prose(marks: Option<&DocSyntaxRanges>, at: usize) -> bool {
    marks.is_some_and(|marks| marks.is_prose(u32::try_from(at).unwrap_or(u32::MAX)))
}

/// Converts ascending byte offsets in a document to occurrences. Each line is read only once,
/// because a single line may be as large as the whole file.
struct LineReader<'s> {
    segment: &'s Segment,
    doc: u32,
    text: &'s [u8],
    line: Option<ReadLine>,
}

struct ReadLine {
    at: LineAt,
    text: String,
    indent: u32,
    /// The last offset in this line whose column was computed, and that column.
    counted: (usize, u32),
}

impl LineReader<'_> {
    /// Returns the occurrence of `len` bytes at `at`. Offsets must be passed in ascending order.
    fn occurrence(&mut self, at: usize, len: usize, is_definition: bool) -> Occurrence {
        let document = self.text;
        let line = match self.line.take().filter(|line| at < line.at.range.end) {
            Some(line) => line,
            None => self.read(at),
        };
        let line = self.line.insert(line);
        let (from, column) = line.counted;
        let column = column + (position::column(&document[from..at], at - from) - 1);
        line.counted = (at, column);
        Occurrence {
            line: line.at.number,
            column,
            end_column: column + (position::column(&document[at..at + len], len) - 1),
            text: line.text.clone(),
            indent: line.indent,
            is_definition,
        }
    }

    fn read(&self, at: usize) -> ReadLine {
        let at = position::line_at(self.segment, self.doc, self.text, at);
        let (text, indent) = position::shown(&self.text[at.range.clone()]);
        ReadLine { counted: (at.range.start, 1), at, text, indent }
    }
}
