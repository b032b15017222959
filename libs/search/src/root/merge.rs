//! Merges the results of all shards, by relevance or in the requested order. Ties are broken by
//! repository and path.

use crate::leaf::convert::unpack;
use ax_api::coverage::shard_gap;
use ax_engine::unpack_lines;
use ax_model::{Code, CodedError, Generation, Offset, ShardId, VersionToken};
use ax_proto::search::{CommitMatch, FileMatch, Group, ShardAnswer, Summary};
use ax_query::Sort;
use ax_shard_cache::result_cache::ShardReply;
use std::{cmp::Ordering, collections::HashMap};

/// The reply or error from one shard.
pub(crate) type ShardResult = Result<ShardReply, CodedError>;

/// Compares files by relevance. The order is total, so every node produces the same result.
pub(crate) fn best_first(a: &FileMatch, b: &FileMatch) -> Ordering {
    b.score
        .total_cmp(&a.score)
        .then_with(|| a.repo.cmp(&b.repo))
        .then_with(|| a.path.cmp(&b.path))
        .then_with(|| a.commit.cmp(&b.commit))
        .then_with(|| a.branches.cmp(&b.branches))
}

/// Compares files according to `sort`, breaking ties by relevance.
pub(crate) fn in_order(sort: Sort, a: &FileMatch, b: &FileMatch) -> Ordering {
    let asked_for = match sort {
        Sort::Relevance => Ordering::Equal,
        Sort::Recency => b.committed_at_ms.cmp(&a.committed_at_ms),
        Sort::Size => b.num_bytes.cmp(&a.num_bytes),
        Sort::Path => (&a.repo, &a.path).cmp(&(&b.repo, &b.path)),
    };
    asked_for.then_with(|| best_first(a, b))
}

/// Returns the number of bytes that the files take in a response.
pub(crate) fn encoded_size(files: &[FileMatch]) -> usize {
    files.iter().map(prost::Message::encoded_len).sum()
}

/// Limits on the size of a response.
#[derive(Debug, Clone, Copy)]
pub(crate) struct Bounds {
    pub(crate) files: usize,
    /// Total number of matched lines. The file that crosses the limit is truncated.
    pub(crate) lines: usize,
    /// Encoded size of the response, in bytes.
    pub(crate) bytes: usize,
}

/// Sorts the files, and returns the first ones that fit within `bounds`, and whether anything was
/// omitted.
pub(crate) fn best_files(
    mut replies: Vec<Vec<FileMatch>>,
    sort: Sort,
    bounds: Bounds,
) -> (Vec<FileMatch>, bool) {
    // `FileMatch` is large, so sort references and move each file only once.
    let mut files: Vec<&mut FileMatch> = replies.iter_mut().flatten().collect();
    files.sort_by(|a, b| in_order(sort, a, b));
    // Take files in order until one exceeds the remaining bytes. The iterator is lazy, so nothing
    // is measured if there is no byte limit.
    let fitting = files.iter().take(bounds.files).scan(bounds.bytes, |left, file| {
        *left = left.checked_sub(prost::Message::encoded_len(&**file))?;
        Some(())
    });
    let keep = if bounds.bytes == usize::MAX { bounds.files } else { fitting.count() };
    let cut = files.len() > keep;
    let mut files = files.into_iter().take(keep).map(std::mem::take).collect();
    let cut_within = bounds.lines < usize::MAX && cut_lines(&mut files, bounds.lines);
    (files, cut || cut_within)
}

/// Truncates `files` after `max_lines` matched lines. Returns whether anything was removed.
fn cut_lines(files: &mut Vec<FileMatch>, max_lines: usize) -> bool {
    let mut left = max_lines;
    for i in 0..files.len() {
        let file = &mut files[i];
        if let Some(commit) = &mut file.history {
            let had_room = left > 0;
            if keep_lines(commit, &mut left) {
                continue;
            }
            files.truncate(i + usize::from(had_room));
            return true;
        }
        let packed = file.packed_lines.iter().flat_map(unpack_lines).map(|line| line.ranges.len());
        let num_ranges = packed.chain(file.lines.iter().map(|line| line.ranges.len()));
        if let Some(rest) = left.checked_sub(num_ranges.filter(|num| *num > 0).count()) {
            left = rest;
            continue;
        }
        // This file crosses the limit. Keep its lines up to the last allowed match; context lines
        // do not count. Drop all later files, and this one too if no match is allowed.
        unpack(file);
        let mut kept = 0;
        file.lines.retain(|line| {
            let is_within = kept < left;
            kept += usize::from(!line.ranges.is_empty());
            is_within
        });
        files.truncate(i + usize::from(left > 0));
        return true;
    }
    false
}

/// Aggregates the summaries of all shards.
pub(crate) struct SummaryBuilder {
    summary: Summary,
    version: VersionToken,
    faults: Vec<CodedError>,
    groups: HashMap<String, Group>,
    asks_names: bool,
    analysers: Option<u64>,
}

impl SummaryBuilder {
    /// Creates an empty summary.
    pub(crate) fn new(generation: Generation, request_id: &str) -> Self {
        let summary = Summary { request_id: request_id.to_owned(), ..Default::default() };
        let version = VersionToken::new(generation);
        let (faults, groups, asks_names) = (Vec::new(), HashMap::new(), false);
        Self { summary, version, faults, groups, asks_names, analysers: None }
    }

    /// If `asks_names` is true, reports shards with pending symbol extraction as incomplete.
    pub(crate) fn with_symbol_lookup(self, asks_names: bool) -> Self {
        Self { asks_names, ..self }
    }

    /// Given the stamp of the installed analysers, reports shards that they have not fully analysed
    /// as incomplete.
    pub(crate) fn with_analysers(self, analysers: Option<u64>) -> Self {
        Self { analysers, ..self }
    }

    /// Adds one shard's result, and returns its files for the caller to merge.
    pub(crate) fn add(&mut self, shard: ShardId, result: ShardResult) -> Vec<FileMatch> {
        match result {
            Ok(reply) => self.add_reply(shard, reply),
            Err(fault) => {
                self.miss(shard, fault);
                Vec::new()
            }
        }
    }

    /// Records whether files were omitted.
    pub(crate) fn more(&mut self, more: bool) {
        self.summary.more |= more;
    }

    /// Returns the summary with at most `limit` groups. Fails if no shard responded.
    pub(crate) fn finish(mut self, limit: usize) -> Result<Summary, CodedError> {
        if self.summary.shards.is_empty()
            && let Some(fault) = self.faults.pop()
        {
            return Err(fault);
        }
        self.summary.shards.sort_by_key(|answer| answer.shard);
        self.summary.explanation.sort_by_key(|plan| plan.shard);
        self.summary.missing.sort_by_key(|missing| missing.shard);
        self.summary.partial = !self.summary.missing.is_empty();
        self.summary.version = self.version.to_string();
        let mut groups: Vec<Group> = self.groups.into_values().collect();
        groups.sort_by(|a, b| b.num_files.cmp(&a.num_files).then_with(|| a.name.cmp(&b.name)));
        self.summary.more |= groups.len() > limit;
        groups.truncate(limit);
        self.summary.groups = groups;
        Ok(self.summary)
    }

    fn add_reply(&mut self, shard: ShardId, reply: ShardReply) -> Vec<FileMatch> {
        let of_shard = reply.summary;
        let sum = &mut self.summary;
        sum.num_files += of_shard.num_files;
        sum.num_lines += of_shard.num_lines;
        sum.more |= of_shard.more;
        sum.num_candidates += of_shard.num_candidates;
        sum.num_bytes_verified += of_shard.num_bytes_verified;
        sum.explanation.extend(of_shard.explanation);
        if of_shard.timed_out {
            let reason = "the deadline expired before all of the shard's files were searched";
            self.summary.missing.push(shard_gap(shard.0, Code::QueryDeadline, reason));
        }
        if of_shard.num_unparsable > 0 {
            let (files, names) = (
                ax_common::plural(of_shard.num_unparsable, "file"),
                of_shard.unparsable.join(", "),
            );
            let reason =
                format!("skipped {files} too large or too deeply nested to parse: {names}");
            self.summary.missing.push(shard_gap(shard.0, Code::NotParsed, &reason));
        }
        if let Some(answer) = of_shard.answer {
            self.note(answer);
        }
        for Group { name, num_files, num_lines } in of_shard.groups {
            let sum = self.groups.entry(name.clone()).or_default();
            (sum.name, sum.num_files) = (name, sum.num_files + num_files);
            sum.num_lines += num_lines;
        }
        reply.files
    }

    fn note(&mut self, mut answer: ShardAnswer) {
        let analysed = std::mem::take(&mut answer.analysed);
        if self.analysers.is_some_and(|stamp| analysed.iter().any(|other| *other != stamp)) {
            let reason = "the installed analysers have not processed all of the shard's files yet";
            self.summary.missing.push(shard_gap(answer.shard, Code::AnalysisLag, reason));
        }
        self.version.raise(ShardId(answer.shard), Offset(answer.position));
        self.summary.missing.extend(answer.stale.clone());
        if self.asks_names && answer.num_unparsed > 0 {
            let ShardAnswer { shard, num_unparsed, unparsed_bytes, .. } = answer;
            let files = ax_common::plural(num_unparsed, "file");
            let bytes = ax_common::plural(unparsed_bytes, "byte");
            let reason = format!("symbols have not been extracted yet from {files} ({bytes})");
            self.summary.missing.push(shard_gap(shard, Code::SymbolsLag, &reason));
        }
        self.summary.shards.push(answer);
    }

    fn miss(&mut self, shard: ShardId, fault: CodedError) {
        self.summary.missing.push(shard_gap(shard.0, fault.code, &fault.message));
        self.faults.push(fault);
    }
}

/// Keeps up to `left` lines of a commit, and subtracts them. Returns false if any were removed.
pub(crate) fn keep_lines(commit: &mut CommitMatch, left: &mut usize) -> bool {
    let mut is_whole = true;
    let mut take = |num: usize| {
        let taken = num.min(*left);
        (*left, is_whole) = (*left - taken, is_whole && taken == num);
        taken
    };
    commit.message.truncate(take(commit.message.len()));
    commit.files.retain_mut(|file| {
        let num = file.lines.len();
        file.lines.truncate(take(num));
        num == 0 || !file.lines.is_empty()
    });
    is_whole
}

#[cfg(test)]
mod tests {
    use super::*;
    use ax_proto::search::{LeafSummary, Line, PackedLines, Span};
    use proptest::prelude::*;

    fn file(score: f64, path: &str) -> FileMatch {
        FileMatch { score, path: path.into(), ..Default::default() }
    }

    fn reply(shard: u32, position: u64) -> ShardReply {
        let answer = ShardAnswer { shard, position, manifest_version: 1, ..Default::default() };
        let summary =
            LeafSummary { answer: Some(answer), num_files: 2, num_lines: 3, ..Default::default() };
        ShardReply::new(vec![], summary)
    }

    #[test]
    fn counts_are_summed_and_missing_shards_are_reported() {
        let mut builder = SummaryBuilder::new(Generation(1), "r");
        builder.add(ShardId(2), Ok(reply(2, 7)));
        builder.add(ShardId(0), Ok(reply(0, 42)));
        builder.add(ShardId(1), Err(CodedError::new(Code::ShardUnavailable, "gone")));
        let mut slow = reply(3, 1);
        slow.summary.timed_out = true;
        builder.add(ShardId(3), Ok(slow));
        let summary = builder.finish(50).unwrap();
        assert_eq!((summary.num_files, summary.num_lines), (6, 9));
        assert_eq!(summary.version, "g1.0:42,2:7,3:1");
        assert!(summary.partial);
        let missing: Vec<_> = summary.missing.iter().map(|m| (m.shard, m.code.as_str())).collect();
        assert_eq!(missing, [(1, "AX-S001"), (3, "AX-Q006")]);
    }

    #[test]
    fn a_stale_shard_makes_an_answer_partial() {
        let mut builder = SummaryBuilder::new(Generation(1), "r");
        let mut stale = reply(1, 7);
        let hole = shard_gap(1, Code::ShardRebuilding, "it is being rebuilt");
        stale.summary.answer.as_mut().unwrap().stale = Some(hole.clone());
        builder.add(ShardId(0), Ok(reply(0, 42)));
        builder.add(ShardId(1), Ok(stale));
        let summary = builder.finish(50).unwrap();
        assert!(summary.partial);
        assert_eq!((summary.missing, summary.num_files), (vec![hole], 4));
    }

    #[test]
    fn unparsed_files_are_a_gap_in_symbol_searches() {
        for asks_names in [false, true] {
            let mut builder =
                SummaryBuilder::new(Generation(1), "r").with_symbol_lookup(asks_names);
            let mut young = reply(1, 7);
            young.summary.answer.as_mut().unwrap().num_unparsed = 3;
            builder.add(ShardId(0), Ok(reply(0, 42)));
            builder.add(ShardId(1), Ok(young));
            let summary = builder.finish(50).unwrap();
            assert_eq!(summary.partial, asks_names);
            let missing: Vec<_> = summary.missing.iter().map(|m| (m.shard, &*m.code)).collect();
            assert_eq!(missing, if asks_names { vec![(1, "AX-S009")] } else { vec![] });
        }
    }

    #[test]
    fn merge_fails_if_every_shard_is_missing() {
        let mut builder = SummaryBuilder::new(Generation(1), "r");
        builder.add(ShardId(0), Err(CodedError::new(Code::Overloaded, "full")));
        assert_eq!(builder.finish(50).unwrap_err().code, Code::Overloaded);
    }

    #[test]
    fn response_is_truncated_at_the_byte_limit() {
        let one = prost::Message::encoded_len(&file(1.0, "a"));
        let (files, cut) = best_files(
            vec![vec![file(1.0, "a"), file(2.0, "b")]],
            Sort::Relevance,
            Bounds { files: 10, lines: 9, bytes: one },
        );
        assert_eq!(files, vec![file(2.0, "b")]);
        assert!(cut);
    }

    #[test]
    fn packed_lines_are_truncated_like_unpacked_lines() {
        let layout = [&[1, 1, 2, 0, 1][..], &[2, 1, 0], &[3, 1, 2, 0, 1]].concat();
        let packed_lines = Some(PackedLines { text: "a-b".into(), layout });
        for (max_lines, expected) in [(1, "a"), (2, "a-b"), (3, "a-ba"), (4, "a-ba-b")] {
            let mut files =
                vec![FileMatch { packed_lines: packed_lines.clone(), ..file(1.0, "") }; 2];
            assert_eq!(cut_lines(&mut files, max_lines), max_lines < 4);
            files.iter_mut().for_each(unpack);
            let texts: String =
                files.iter().flat_map(|file| &file.lines).map(|line| &*line.text).collect();
            assert_eq!((&*texts, files.len()), (expected, max_lines.div_ceil(2)));
        }
    }

    #[test]
    fn groups_are_summed_across_shards_and_the_largest_are_returned() {
        let mut builder = SummaryBuilder::new(Generation(1), "r");
        let group = |name: &str, num_files| Group { name: name.into(), num_files, num_lines: 1 };
        for (shard, groups) in
            [vec![group("a", 1), group("b", 2)], vec![group("c", 2), group("a", 2)]]
                .into_iter()
                .enumerate()
        {
            let mut of_shard = reply(shard as u32, 1);
            of_shard.summary.groups = groups;
            builder.add(ShardId(shard as u32), Ok(of_shard));
        }
        let summary = builder.finish(2).unwrap();
        let a = Group { name: "a".into(), num_files: 3, num_lines: 2 };
        assert_eq!(summary.groups, [a, group("b", 2)]);
        assert!(summary.more);
    }

    proptest! {
        #[test]
        fn merging_top_files_of_each_shard_gives_the_global_top_files(
            files in proptest::collection::vec((0u8..5, "[a-c]{1,2}", 0u8..4), 0..40),
            limit in 0usize..12,
            max_lines in 0usize..20,
            sort in proptest::sample::select(vec![
                Sort::Relevance, Sort::Recency, Sort::Size, Sort::Path,
            ]),
        ) {
            let of = |(score, path, facts): &(u8, String, u8)| {
                // Metadata that the sort order ignores would make tied files differ.
                let facts = if matches!(sort, Sort::Recency | Sort::Size) { *facts } else { 0 };
                let (committed_at_ms, num_bytes) = (facts.into(), facts.into());
                let lines = vec![Line { ranges: vec![Span::default()], ..Line::default() }; path.len()];
                FileMatch { committed_at_ms, num_bytes, lines, ..file(f64::from(*score), path) }
            };
            let mut all: Vec<_> = files.iter().map(of).collect();
            let mut shards = vec![Vec::new(); 3];
            for (i, file) in all.iter().enumerate() {
                shards[i % 3].push(file.clone());
            }
            for shard in &mut shards {
                shard.sort_by(|a, b| in_order(sort, a, b));
                shard.truncate(limit);
                cut_lines(shard, max_lines);
            }
            all.sort_by(|a, b| in_order(sort, a, b));
            all.truncate(limit);
            cut_lines(&mut all, max_lines);
            let bounds = Bounds { files: limit, lines: max_lines, bytes: usize::MAX };
            prop_assert_eq!(best_files(shards, sort, bounds).0, all);
        }
    }
}
