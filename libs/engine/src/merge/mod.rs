//! Rewrites segments without their dead documents, either to merge adjacent segments or to convert
//! a segment for a new generation.

mod expunging;
mod policy;

pub use expunging::plan_expunging;
pub use policy::{MergePolicy, plan_merges, plan_settling};

use crate::{
    Analysers, BuildOptions, BuiltSegment, Doc, EngineError, KnownSegment, Result, SegmentBuilder,
    Snapshot,
    builder::{BuildPool, Known, definitions::Definitions},
    segment::{docs::flag, keys::KeyKind},
    snapshot::LiveSegment,
    symbols::{DefinitionLocation, SymbolWithKind},
};
use ax_model::{
    Content, FileVersion, Offset, OffsetRange, RepositoryInfo, ShardId, Sharding, Tokenizer,
};
use bytes::Bytes;
use std::{ops::Range, path::Path, sync::Arc, time::Duration};

/// Merges the segments of `snapshot` at the indexes in `range` (oldest first) into one. The result
/// can replace them in any manifest that contains all of the snapshot's segments, even if it also
/// contains newer ones.
///
/// Tombstones are kept if there are older segments that they could apply to. Definitions are copied
/// rather than parsed again. Postings are rebuilt from the text with the newest segment's
/// tokenizer, within the bounded memory of a [`SegmentBuilder`].
///
/// If `options.symbols` is set, deferred texts are parsed in the background, so merging a single
/// segment completes it. So are all texts of a segment whose definitions come from older rules.
/// Otherwise, deferred documents stay flagged as unparsed, and old definitions are copied.
///
/// # Errors
/// Returns [`EngineError::Unindexable`] if the range is empty or out of bounds.
pub fn merge(
    snapshot: &Snapshot,
    range: Range<usize>,
    options: BuildOptions,
    dest: &Path,
) -> Result<BuiltSegment> {
    merge_with_reuse(snapshot, range, options, (Vec::new(), None), dest)
}

/// Like [`merge`], but copies definitions from the `known` segments where that is cheaper than
/// parsing, and runs `analysers` on documents that they have not processed yet. Without analysers,
/// existing findings are copied.
pub fn merge_with_reuse(
    snapshot: &Snapshot,
    range: Range<usize>,
    options: BuildOptions,
    reuse: (Vec<Arc<KnownSegment>>, Option<Analysers>),
    dest: &Path,
) -> Result<BuiltSegment> {
    rewrite(snapshot, range, options, reuse, false, dest)
}

/// Like [`merge`] without parsing, but [provisional](SegmentBuilder::put_provisional) documents stay
/// provisional, which takes less time and memory. A text without any words also counts as
/// provisional, so use this only if one of the segments is provisional.
pub fn merge_provisional(
    snapshot: &Snapshot,
    range: Range<usize>,
    options: BuildOptions,
    dest: &Path,
) -> Result<BuiltSegment> {
    let options = BuildOptions { symbols: false, ..options };
    rewrite(snapshot, range, options, (Vec::new(), None), true, dest)
}

fn rewrite(
    snapshot: &Snapshot,
    range: Range<usize>,
    options: BuildOptions,
    (known, analysers): (Vec<Arc<KnownSegment>>, Option<Analysers>),
    keeps_provisional: bool,
    dest: &Path,
) -> Result<BuiltSegment> {
    let outside =
        || EngineError::Unindexable(format!("invalid segment range {range:?} for a merge"));
    let parts = snapshot.parts.get(range.clone()).filter(|parts| !parts.is_empty());
    let parts = parts.ok_or_else(outside)?;
    let parse = options.symbols;
    let mut builder = SegmentBuilder::new(options)?;
    builder.reuse(known);
    builder.runs_on(if parse || analysers.is_some() {
        BuildPool::Background
    } else {
        BuildPool::Merges
    });
    if let Some(analysers) = analysers {
        builder.analyse_by(analysers, None);
    }
    builder.tokenize_by(parts[parts.len() - 1].segment.tokenizer());
    for part in parts {
        let reparse = match parse {
            true if has_older_rules(part) => Reparse::All,
            true => Reparse::Unparsed,
            false => Reparse::Nothing,
        };
        copy(part, Copying { reparse, share: None, keeps_provisional }, &mut builder)?;
    }
    if range.start == 0 {
        builder.forget_tombstones();
    }
    builder.finish(hull(parts), dest)
}

/// Rewrites the segment at index `place` of `snapshot` for a shard of another generation, keeping
/// only that shard's keys and using its tokenizer. Converting every segment of a snapshot yields
/// the new shard at the same stream position.
///
/// Nothing is parsed. If [`BuildOptions::symbols`] is set, documents whose definitions are missing
/// or were extracted with an older rules version are flagged as unparsed.
///
/// # Errors
/// Returns [`EngineError::Unindexable`] if `place` is out of bounds.
pub fn convert(
    snapshot: &Snapshot,
    place: usize,
    (sharding, tokenizer): (Sharding, Tokenizer),
    options: BuildOptions,
    dest: &Path,
) -> Result<BuiltSegment> {
    let outside = || EngineError::Unindexable(format!("no segment at index {place} to convert"));
    let part = snapshot.parts.get(place).ok_or_else(outside)?;
    let is_outdated = options.symbols && has_older_rules(part);
    let reparse = if is_outdated { Reparse::All } else { Reparse::Nothing };
    let how = Copying { reparse, share: Some((sharding, options.shard)), keeps_provisional: false };
    let mut builder = SegmentBuilder::new(options)?;
    builder.tokenize_by(tokenizer);
    builder.parse_within(Duration::ZERO);
    builder.runs_on(BuildPool::Background);
    copy(part, how, &mut builder)?;
    builder.finish(part.segment.offsets(), dest)
}

/// Options that select the data to copy from a segment.
#[derive(Clone, Copy)]
struct Copying {
    reparse: Reparse,
    /// Restricts the copy to keys that belong to this shard; `None` copies everything.
    share: Option<(Sharding, ShardId)>,
    /// Whether documents without word statistics are copied as provisional documents.
    keeps_provisional: bool,
}

/// Selects the documents whose definitions are not copied, so the builder must extract them again.
#[derive(Clone, Copy, PartialEq, Eq)]
enum Reparse {
    Nothing,
    Unparsed,
    All,
}

/// Checks whether a segment's rules version is older than the current one, or mixed.
fn has_older_rules(part: &LiveSegment) -> bool {
    part.segment.rules() < ax_syntax::RULES_VERSION
}

fn hull(parts: &[LiveSegment]) -> OffsetRange {
    let ranges = parts.iter().map(|part| part.segment.offsets());
    let from = ranges.clone().map(|range| range.from).min();
    let to = ranges.map(|range| range.to).max();
    OffsetRange { from: from.unwrap_or(Offset(0)), to: to.unwrap_or(Offset(0)) }
}

/// Adds a segment's live content to `builder`. Repository deletions go first, because they only
/// apply to older segments. The other keys are unique, so their order does not matter.
fn copy(part: &LiveSegment, how: Copying, builder: &mut SegmentBuilder) -> Result<()> {
    if part.segment.is_history() {
        builder.hold_history();
    }
    let keys = &part.segment.keys;
    for key in &part.segment.deletions {
        builder.delete_repository(&keys.decode(*key)?.repo);
    }
    let is_copy =
        how.share.is_some_and(|(sharding, shard)| shard != sharding.partition_for_shard(shard));
    for info in &part.segment.repositories {
        builder.repository(&RepositoryInfo { is_copy: info.is_copy || is_copy, ..info.clone() });
    }
    let symbols = part.segment.symbols.by_doc()?;
    if !part.live.is_empty() && how.reparse != Reparse::All {
        builder.copies_by(part.segment.rules());
    }
    for place in (0..keys.num()).filter(|place| keys.kind(*place) != KeyKind::RepositoryDeleted) {
        let key = keys.decode(place)?;
        if how.share.is_some_and(|(sharding, shard)| !sharding.keeps(shard, &key)) {
            continue;
        }
        if keys.kind(place) == KeyKind::Deleted {
            builder.delete(&key)?;
            continue;
        }
        let live = keys.docs(place).filter(|doc| part.live.has(*doc));
        let versions = live.map(|doc| read(part, doc, how, &symbols));
        let versions = versions.collect::<Result<Vec<_>>>()?;
        // A key with no live documents also appears in the newer segment that replaced them.
        if !versions.is_empty() {
            builder.put_known(&key, versions)?;
        }
    }
    Ok(())
}

fn read(
    part: &LiveSegment,
    doc: u32,
    Copying { reparse, keeps_provisional, .. }: Copying,
    symbols: &[(u32, DefinitionLocation)],
) -> Result<(Doc, Known)> {
    let segment = &part.segment;
    let record = segment.docs.record(doc)?;
    let encoding = segment.docs.strings.encodings.get(record.encoding as usize);
    let text = Bytes::from_owner(segment.content.owned(segment.docs.text(doc))?);
    let named = segment.docs.strings.branches(record.branches);
    let version = FileVersion {
        blob: record.blob,
        branches: named.map(str::to_owned).collect(),
        as_of: record.as_of,
        content: Content::Inline(Bytes::new()), // unused: the text is passed separately
        kind: record.kind,
        num_bytes: record.num_bytes,
        encoding: encoding.cloned().unwrap_or_default(),
        generated: record.flags & flag::GENERATED != 0,
        vendored: record.flags & flag::VENDORED != 0,
        language: segment.docs.strings.language(record.language).to_owned(),
    };
    let text = record.skip.map_or(Ok(text), Err);
    let unparsed = record.flags & flag::UNPARSED != 0;
    let known = Definitions {
        symbols: doc_symbols(part, doc, symbols)?,
        marks: segment.marks.bytes(doc)?.to_vec(),
        given_up: record.flags & flag::NO_SYMBOLS != 0,
        unparsed,
    };
    let is_copied = reparse == Reparse::Nothing || reparse == Reparse::Unparsed && !unparsed;
    let findings = segment.findings.of(doc).to_vec();
    let num_words = &segment.words.field(segment.words.fields.text).lengths;
    let is_provisional = keeps_provisional && num_words.fieldnorm(doc) == 0;
    let known = Known { definitions: is_copied.then_some(known), findings, is_provisional };
    Ok((Doc { version, text, committed_at_ms: record.committed_at_ms }, known))
}

fn doc_symbols(
    part: &LiveSegment,
    doc: u32,
    symbols: &[(u32, DefinitionLocation)],
) -> Result<Vec<SymbolWithKind>> {
    let start = symbols.partition_point(|(_, place)| place.doc < doc);
    let of_doc = symbols[start..].iter().take_while(|(_, place)| place.doc == doc);
    let segment = &part.segment;
    let kinds = &segment.docs.strings.symbol_kinds;
    let of_analysers = segment.findings.defined(doc);
    of_doc
        .filter(|(_, place)| of_analysers.binary_search(&place.start).is_err())
        .map(|(name, place)| segment.symbols.restore(segment.symbols.name(*name)?, *place, kinds))
        .collect()
}
