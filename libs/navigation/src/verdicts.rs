//! Decides which occurrences of a name refer to the cursor's symbol, at a bounded cost.

use super::{ReferenceFile, ReferenceFilter, SourceFile, lookup::ChannelLookup, session::Session};
use ax_api::navigate::Certainty;
use ax_engine::{FileReferences, Occurrence};
use ax_model::CodedError;
use ax_resolve::{FileId, Lookup, Position, Resolution, Resolver, Verdict};
use std::collections::HashSet;

/// Maximum number of files whose occurrences one request resolves.
pub(super) const MAX_RESOLVED_FILES: u32 = 400;
/// Maximum total size of those files.
const MAX_RESOLVED_BYTES: usize = 12 << 20;

/// Limits the files that a request resolves. The limits count files and bytes, so that every page
/// reaches them at the same file. A request that runs out of time first is marked as partial.
pub(super) struct Budget<'a> {
    lookup: &'a ChannelLookup,
    num_files: usize,
    num_bytes: usize,
    /// Whether a file was refused.
    pub(super) is_exceeded: bool,
}

impl<'a> Budget<'a> {
    pub(super) fn new(lookup: &'a ChannelLookup) -> Self {
        Self { lookup, num_files: 0, num_bytes: 0, is_exceeded: false }
    }

    /// Checks whether another file may be resolved, and charges for it.
    pub(super) fn admits(&mut self, file: &FileId) -> bool {
        self.is_exceeded = self.num_files >= self.lookup.limits.cap(MAX_RESOLVED_FILES as usize)
            || self.num_bytes >= MAX_RESOLVED_BYTES
            || self.lookup.must_stop();
        if !self.is_exceeded {
            self.num_files += 1;
            self.num_bytes += self.lookup.read(file).map_or(0, |text| text.len());
        }
        !self.is_exceeded
    }
}

/// The files that still have occurrences after resolution.
pub(super) struct Checked {
    pub(super) files: Vec<ReferenceFile>,
    /// Whether the budget left files unresolved.
    pub(super) is_limited: bool,
}

/// The occurrences in one file that may refer to the symbol.
enum Kept {
    /// The resolver's own list, which includes aliases.
    Listed(Vec<ax_resolve::Occurrence>),
    /// The index's occurrences, with their certainties, and the number that were not fetched.
    Indexed(Vec<(Occurrence, Certainty)>, u64),
}

/// Resolves `candidates` in order, until `wanted` files have occurrences that pass the filter.
pub(super) async fn check(
    session: &Session<'_>,
    candidates: Vec<FileReferences>,
    resolution: Resolution,
    filter: &ReferenceFilter,
    wanted: usize,
) -> Result<Checked, CodedError> {
    let minimum = filter.certainty;
    let (kept, is_limited) = session
        .resolve(move |resolver, lookup| {
            let mut budget = Budget::new(lookup);
            let kept = candidates.into_iter().filter_map(|mut file| {
                let is_admitted = budget.admits(&file_id(&file));
                let kept = keep(is_admitted.then_some(resolver), &mut file, &resolution, minimum);
                (kept.count() > 0).then_some((file, kept))
            });
            let kept: Vec<_> = kept.take(wanted).collect();
            (kept, budget.is_exceeded)
        })
        .await?;
    let mut files = Vec::new();
    for (mut file, kept) in kept {
        file.num_occurrences = kept.count();
        let found = match kept {
            Kept::Indexed(found, _) => found,
            Kept::Listed(found) => {
                let Some(source) = session.file(&file_id(&file)).await else { continue };
                // A push may have changed the file since the index listed it.
                (file.blob, file.branches) = (source.blob.clone(), source.branches.clone());
                let shown = found.iter().take(filter.max_per_file as usize);
                shown.filter_map(|occurrence| with_text(&source, occurrence)).collect()
            }
        };
        let (occurrences, certainties) = found.into_iter().unzip();
        files.push(ReferenceFile { file: FileReferences { occurrences, ..file }, certainties });
    }
    Ok(Checked { files, is_limited })
}

/// Takes the occurrences of one file that have at least the certainty `minimum`. Without a
/// resolver, they are all name matches.
fn keep(
    resolver: Option<&Resolver<'_>>,
    file: &mut FileReferences,
    symbol: &Resolution,
    minimum: Certainty,
) -> Kept {
    let (id, indexed) = (file_id(file), std::mem::take(&mut file.occurrences));
    if let (Some(resolver), Resolution::Resolved(targets)) = (resolver, symbol)
        && let Some(mut listed) = resolver.occurrences(&id, targets)
    {
        // The resolver skips code that is nested too deeply, or that it does not understand.
        let lines: HashSet<_> = listed.iter().map(|known| known.position.line).collect();
        let skipped = indexed.iter().filter(|found| file.by_syntax && !lines.contains(&found.line));
        listed.extend(skipped.zip(targets.first().into_iter().cycle()).map(|(found, target)| {
            ax_resolve::Occurrence {
                position: Position { line: found.line, column: found.column },
                name: target.name.clone(),
                verdict: Verdict::Unknown,
                is_definition: found.is_definition,
            }
        }));
        listed.sort_by_key(|found| (found.position.line, found.position.column));
        listed.retain(|occurrence| certainty(occurrence.verdict) >= Some(minimum));
        return Kept::Listed(listed);
    }
    let unfetched = file.num_occurrences.saturating_sub(indexed.len() as u64);
    let judged = indexed.into_iter().filter_map(|occurrence| {
        let at = Position { line: occurrence.line, column: occurrence.column };
        let found = resolver.map(|resolver| resolver.definitions(&id, at));
        let verdict = found.map_or(Verdict::Unknown, |found| compare(symbol, &found));
        Some((occurrence, certainty(verdict).filter(|certainty| *certainty >= minimum)?))
    });
    let judged: Vec<_> = judged.collect();
    let counts_unfetched = minimum == Certainty::Name;
    Kept::Indexed(judged, if counts_unfetched { unfetched } else { 0 })
}

/// Compares the meaning of an occurrence with that of a symbol that has no indexed definition.
fn compare(symbol: &Resolution, occurrence: &Resolution) -> Verdict {
    use Resolution::{External, Resolved, Unresolved};
    match (symbol, occurrence) {
        (External(library), External(other)) if library == other => Verdict::Same,
        (External(_), External(_) | Resolved(_)) => Verdict::Different,
        (Unresolved, Resolved(found)) if found.iter().all(|target| target.is_local) => {
            Verdict::Different
        }
        _ => Verdict::Unknown,
    }
}

impl Kept {
    fn count(&self) -> u64 {
        match self {
            Self::Listed(found) => found.len() as u64,
            Self::Indexed(found, unfetched) => found.len() as u64 + unfetched,
        }
    }
}

fn certainty(verdict: Verdict) -> Option<Certainty> {
    match verdict {
        Verdict::Same => Some(Certainty::Resolved),
        Verdict::Unknown => Some(Certainty::Name),
        Verdict::Different => None,
    }
}

fn with_text(file: &SourceFile, found: &ax_resolve::Occurrence) -> Option<(Occurrence, Certainty)> {
    let Position { line, column } = found.position;
    Some((
        file.occurrence(line, column, &found.name, found.is_definition),
        certainty(found.verdict)?,
    ))
}

pub(super) fn file_id(file: &FileReferences) -> FileId {
    FileId::new(&file.repo, &file.path)
}
