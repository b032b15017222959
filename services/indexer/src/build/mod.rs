//! Builds segment files from ops. If an op fails because its content is lost or a library panics,
//! it is quarantined and never stalls the shard. See [`isolate`].

mod definition_sources;
mod isolate;

pub(crate) use definition_sources::{KnownSegments, is_worth_looking};

use crate::{
    IndexerError,
    fold::{Op, Planned, Poison},
};
use ax_engine::{Analysers, BuildOptions, BuiltSegment, Doc, KnownSegment, SegmentBuilder};
use ax_model::{
    Code, Content, Epoch, FileVersion, Generation, Offset, OffsetRange, ShardId, SkipReason,
    StoredBlob, Tokenizer,
};
use ax_store::{Store, StoreError};
use ax_telemetry::blocking;
use bytes::Bytes;
use isolate::Isolated;
use std::{
    collections::{BTreeMap, HashMap, hash_map::Entry},
    path::PathBuf,
    sync::Arc,
    time::Duration,
};

/// The parameters of a segment build.
#[derive(Clone)]
pub(crate) struct BuildPlan {
    pub shard: ShardId,
    pub generation: Generation,
    pub epoch: Epoch,
    pub range: OffsetRange,
    pub tokenizer: Tokenizer,
    pub symbols: bool,
    /// The time budget for parsing. If it is too short, the segment is built without definitions.
    pub symbols_within: Duration,
    /// The analysers and their time budget.
    pub analysers: Option<(Analysers, Duration)>,
    pub folder: PathBuf,
    /// Segments from which definitions can be copied.
    pub known: Vec<Arc<KnownSegment>>,
    /// Whether users are waiting for this build. If not, it runs at a lower priority than searches
    /// and other changes.
    pub is_urgent: bool,
    /// Whether to index imported files provisionally. Pushed files are always indexed in full.
    pub is_importing: bool,
    /// Whether the shard already has history segments.
    pub has_history: bool,
}

/// The segments that were built, and the changes that failed.
#[derive(Debug, Default)]
pub(crate) struct Built {
    pub segments: Vec<BuiltSegment>,
    pub poison: Vec<Poison>,
    /// For each repository with blobs lost from the object store, the offset of the last affected
    /// change.
    pub lost_texts: BTreeMap<String, Offset>,
}

/// The content of each blob, or the reason why it is lost, keyed by hash.
type Fetched = HashMap<[u8; 32], Result<Bytes, String>>;

/// Builds segments from `ops`, in order, each with up to about `max_text_bytes` of content.
///
/// Memory use is bounded by the content of one segment. The size of the batch is not a useful
/// bound, because tiny records can reference many large blobs.
pub(crate) async fn build(
    store: &Store,
    plan: &BuildPlan,
    ops: Vec<Planned>,
    max_text_bytes: u64,
) -> Result<Built, IndexerError> {
    let mut built = Built::default();
    let (commits, files) = separate_history(ops, plan.has_history);
    for part in [files, commits].into_iter().flat_map(|ops| split(ops, max_text_bytes)) {
        let fetched = fetch_stored(store, &part).await?;
        for planned in &part {
            if let (Op::Put { key, .. }, Some(poison)) = (&planned.op, lost_text(planned, &fetched))
            {
                let last = built.lost_texts.entry(key.repo.to_string()).or_default();
                *last = poison.record.offset.max(*last);
                built.poison.push(poison);
            }
        }
        let plan = plan.clone();
        let work = move || isolate::build(part, &|part| write(&plan, part, &fetched));
        let Isolated { built: segments, poison } = blocking(work).await??;
        built.segments.extend(segments);
        built.poison.extend(poison);
    }
    Ok(built)
}

/// Returns the ops for history segments, and the ops for the other segments. The deletion of a
/// repository applies to both.
fn separate_history(ops: Vec<Planned>, has_history: bool) -> (Vec<Planned>, Vec<Planned>) {
    let (mut commits, mut files) = (Vec::new(), Vec::new());
    for planned in ops {
        if let Op::DeleteRepository(repo) = &planned.op {
            commits.push(Planned { op: Op::DeleteHistory(repo.clone()), ..planned.clone() });
        }
        if is_history(&planned.op) { commits.push(planned) } else { files.push(planned) }
    }
    if !has_history && !commits.iter().any(|planned| matches!(planned.op, Op::Put { .. })) {
        commits.clear(); // there is nothing to delete
    }
    (commits, files)
}

fn is_history(op: &Op) -> bool {
    match op {
        Op::Put { key, .. } | Op::Delete(key) => key.is_history(),
        Op::DeleteHistory(_) => true,
        Op::DeleteRepository(_) | Op::Repository(_) => false,
    }
}

/// Splits `ops` into runs of at most `max_text_bytes`, with at least one op in each.
fn split(ops: Vec<Planned>, max_text_bytes: u64) -> Vec<Vec<Planned>> {
    let mut parts: Vec<Vec<Planned>> = Vec::new();
    let mut part_bytes = 0;
    for planned in ops {
        let num_bytes = text_bytes(&planned.op);
        match parts.last_mut() {
            Some(part) if part_bytes + num_bytes <= max_text_bytes => part.push(planned),
            _ => {
                parts.push(vec![planned]);
                part_bytes = 0;
            }
        }
        part_bytes += num_bytes;
    }
    parts
}

/// Returns the total size of the file contents in an op.
pub(crate) fn text_bytes(op: &Op) -> u64 {
    let Op::Put { versions, .. } = op else { return 0 };
    versions
        .iter()
        .map(|version| match &version.content {
            Content::Inline(text) => text.len() as u64,
            Content::Stored(blob) => blob.num_bytes,
            Content::Skipped(_) => 0,
        })
        .sum()
}

/// Fetches the blobs that were too large for the stream. Fails if the store is unavailable, but not
/// if a blob is missing or damaged.
async fn fetch_stored(store: &Store, ops: &[Planned]) -> Result<Fetched, IndexerError> {
    let mut fetched = Fetched::new();
    for blob in ops.iter().flat_map(|planned| stored_blobs(&planned.op)) {
        if let Entry::Vacant(place) = fetched.entry(blob.hash) {
            place.insert(match store.get_blob(blob).await {
                Ok(text) => Ok(text),
                Err(error @ (StoreError::NotFound { .. } | StoreError::SegmentCorrupt { .. })) => {
                    Err(error.to_string())
                }
                Err(error) => return Err(error.into()),
            });
        }
    }
    Ok(fetched)
}

/// Returns the record to quarantine if one of the op's blobs is lost. The file is then indexed as
/// unreadable.
fn lost_text(planned: &Planned, fetched: &Fetched) -> Option<Poison> {
    let why = stored_blobs(&planned.op).find_map(|blob| fetched.get(&blob.hash)?.as_ref().err())?;
    let reason = format!("{}: {why}", isolate::subject(&planned.op));
    Some(Poison { record: planned.record.clone(), code: Code::ChangeUnindexable, reason })
}

fn stored_blobs(op: &Op) -> impl Iterator<Item = &StoredBlob> {
    let versions = match op {
        Op::Put { versions, .. } => versions.as_slice(),
        _ => &[],
    };
    versions.iter().filter_map(|version| match &version.content {
        Content::Stored(blob) => Some(blob),
        _ => None,
    })
}

fn write(
    plan: &BuildPlan,
    ops: &[Planned],
    fetched: &Fetched,
) -> Result<BuiltSegment, IndexerError> {
    let id = ax_store::segment_id(plan.epoch, uuid::Uuid::now_v7());
    let path = plan.folder.join(format!("{id}.seg"));
    let mut builder = SegmentBuilder::new(BuildOptions {
        shard: plan.shard,
        generation: plan.generation,
        id,
        symbols: plan.symbols,
        scratch_dir: plan.folder.clone(),
    })?;
    builder.tokenize_by(plan.tokenizer);
    builder.reuse(plan.known.clone());
    builder.parse_within(plan.symbols_within);
    let has_commits = ops.iter().any(|planned| is_history(&planned.op));
    if has_commits {
        builder.hold_history();
    } else if let Some((analysers, within)) = plan.analysers.clone() {
        builder.analyse_by(analysers, Some(within));
    }
    if !plan.is_urgent {
        builder.give_way();
    }
    for planned in ops {
        apply(
            &mut builder,
            &planned.op,
            plan.is_importing && planned.is_import && !has_commits,
            fetched,
        )?;
    }
    let mut built = builder.finish(plan.range, &path)?;
    if ops
        .iter()
        .any(|planned| matches!(planned.op, Op::DeleteRepository(_) | Op::DeleteHistory(_)))
    {
        built.entry.removed_to = plan.range.to;
    }
    Ok(built)
}

fn apply(
    builder: &mut SegmentBuilder,
    op: &Op,
    is_provisional: bool,
    fetched: &Fetched,
) -> Result<(), IndexerError> {
    match op {
        Op::Put { key, versions, committed_at_ms } => {
            let docs = versions.iter().map(|v| document(v.clone(), *committed_at_ms, fetched));
            if is_provisional {
                builder.put_provisional(key, docs.collect())?;
            } else {
                builder.put(key, docs.collect())?;
            }
        }
        Op::Delete(key) => builder.delete(key)?,
        Op::DeleteHistory(repo) | Op::DeleteRepository(repo) => builder.delete_repository(repo),
        Op::Repository(info) => builder.repository(info),
    }
    Ok(())
}

fn document(mut version: FileVersion, committed_at_ms: i64, fetched: &Fetched) -> Doc {
    let content = std::mem::replace(&mut version.content, Content::Inline(Bytes::new()));
    let text = match content {
        Content::Inline(text) => Ok(text),
        Content::Stored(blob) => match fetched.get(&blob.hash) {
            Some(Ok(text)) => Ok(text.clone()),
            _ => Err(SkipReason::Unreadable),
        },
        Content::Skipped(reason) => Err(reason),
    };
    Doc { version, text, committed_at_ms }
}

#[cfg(test)]
mod tests {
    use super::isolate::tests::put;
    use super::*;

    #[test]
    fn parts_are_bounded_but_never_empty() {
        let put = |num_bytes| put("f", &"x".repeat(num_bytes));
        let sizes = |ops| split(ops, 10).iter().map(Vec::len).collect::<Vec<_>>();
        assert_eq!(sizes(vec![]), Vec::<usize>::new());
        assert_eq!(sizes(vec![put(4), put(6), put(1)]), [2, 1]);
        assert_eq!(sizes(vec![put(40), put(40), put(1), put(9)]), [1, 1, 2]);
    }
}
