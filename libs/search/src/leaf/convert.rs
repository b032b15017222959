//! Converts engine results to protobuf messages.

use super::explain;
use ax_engine::{
    FileHit, FileView, GroupCount, LineHit, SearchOutcome, SkippedDoc, prefetch, prefetching,
    unpack_lines,
};
use ax_model::{RepositoryInfo, ShardId};
use ax_proto::search as pb;
use ax_shard_cache::result_cache::ShardReply;

/// Builds the reply for a search outcome. The caller adds the shard version metadata.
pub(super) fn reply(mut outcome: SearchOutcome, shard: ShardId, is_packed: bool) -> ShardReply {
    let files =
        prefetching(std::mem::take(&mut outcome.files).into_iter(), |file| prefetch(&file.blob.0));
    let mut files: Vec<_> = files.map(|hit| file_match(hit, shard.0)).collect();
    if !is_packed {
        files.iter_mut().for_each(unpack);
    }
    ShardReply::new(files, summary(&outcome, shard))
}

/// Builds the reply for a history search.
pub(super) fn history_reply(mut outcome: ax_engine::HistoryOutcome, shard: ShardId) -> ShardReply {
    outcome.commits.iter_mut().for_each(|commit| commit.shard = shard.0);
    ShardReply::new(outcome.commits, summary(&outcome.totals, shard))
}

fn summary(outcome: &SearchOutcome, shard: ShardId) -> pb::LeafSummary {
    pb::LeafSummary {
        answer: None,
        num_files: outcome.num_files,
        num_lines: outcome.num_lines,
        more: outcome.more,
        timed_out: outcome.timed_out,
        num_candidates: outcome.num_candidates,
        num_bytes_verified: outcome.num_bytes_verified,
        groups: outcome.groups.iter().map(group).collect(),
        explanation: explain::plan(outcome, shard),
        applied_owners: false,
        applied_scope: false,
        applied_inversion: false,
        num_unparsable: outcome.unparsed.len() as u64,
        unparsable: outcome.unparsed.iter().take(5).cloned().collect(),
    }
}

fn file_match(hit: FileHit, shard: u32) -> pb::FileMatch {
    pb::FileMatch {
        repo: hit.key.repo.into(),
        path: hit.key.path,
        branches: hit.branches,
        language: hit.language,
        blob: hit.blob.to_string(),
        score: hit.score,
        lines: Vec::new(),
        packed_lines: (!hit.lines.is_empty()).then(|| hit.lines.into_packed()),
        num_matched_lines: hit.num_matched_lines,
        definition_line: hit.definition_line,
        num_bytes: hit.num_bytes,
        path_ranges: spans(hit.path_ranges),
        labels: hit.labels,
        shard,
        commit: String::new(),
        history: None,
        prose: hit.prose,
        committed_at_ms: hit.committed_at_ms,
        signals: hit.signals.into_iter().map(explain::signal).collect(),
    }
}

/// Converts a repository record for clients, omitting its branch history.
pub(super) fn repository(info: &RepositoryInfo) -> pb::Repository {
    pb::Repository {
        source: ax_model::without_secrets(&info.source), // older versions stored secrets
        num_additions: 0,
        rewritten: 0,
        origins: Vec::new(),
        ..ax_engine::repository_to_proto(info)
    }
}

pub(super) fn skipped(doc: SkippedDoc) -> pb::SkippedFile {
    pb::SkippedFile {
        path: doc.path,
        branches: doc.branches,
        reason: doc.reason.to_owned(),
        num_bytes: doc.num_bytes,
    }
}

pub(super) fn file(found: Option<FileView>, answer: pb::ShardAnswer) -> pb::FileResponse {
    let response = pb::FileResponse { answer: Some(answer), ..Default::default() };
    let Some(view) = found else { return response };
    let (text, num_bytes, skipped) = match view.text {
        Ok(text) => {
            let num_bytes = text.len() as u64;
            (text, num_bytes, String::new())
        }
        Err(reason) => (Default::default(), view.num_bytes, reason.as_str().to_owned()),
    };
    pb::FileResponse {
        found: true,
        text: text.into(),
        num_bytes,
        skipped,
        branches: view.branches,
        language: view.language,
        blob: view.blob.to_string(),
        encoding: view.encoding,
        ..response
    }
}

fn group(group: &GroupCount) -> pb::Group {
    let GroupCount { name, num_files, num_lines } = group.clone();
    pb::Group { name, num_files, num_lines }
}

/// Replaces a file's `packed_lines` with the equivalent `lines`.
pub(crate) fn unpack(file: &mut pb::FileMatch) {
    if let Some(packed) = file.packed_lines.take() {
        file.lines = unpack_lines(&packed).map(line).collect();
    }
}

/// Converts a matched line to its protobuf message.
pub fn line(hit: LineHit<'_>) -> pb::Line {
    let ranges = hit.ranges.iter().map(|&[start, end]| pb::Span { start, end }).collect();
    pb::Line { number: hit.number, text: hit.text.to_owned(), ranges, cut: hit.cut }
}

fn spans(ranges: Vec<(u32, u32)>) -> Vec<pb::Span> {
    ranges.into_iter().map(|(start, end)| pb::Span { start, end }).collect()
}
