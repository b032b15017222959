//! The engine's option and result types.

pub(crate) mod explain;
pub(crate) mod lines;
pub(crate) mod ranking_parameters;

use crate::{EngineError, Explanation, Lines, RankingParameters, Signal};
use ax_model::{
    BlobId, DocKey, FileKind, FileVersion, Generation, SegmentEntry, SegmentId, ShardId, SkipReason,
};
use ax_query::Sort;
use bytes::Bytes;
use std::{
    path::PathBuf,
    sync::{
        Arc,
        atomic::{AtomicBool, Ordering},
    },
    time::Instant,
};

/// Options for building a segment.
#[derive(Debug, Clone)]
pub struct BuildOptions {
    /// The shard that the segment belongs to.
    pub shard: ShardId,
    /// The generation that the segment belongs to.
    pub generation: Generation,
    /// The segment ID.
    pub id: SegmentId,
    /// Whether to extract symbol definitions. Extraction takes most of the build time.
    pub symbols: bool,
    /// The directory for temporary files. It should be on the same file system as the `dest` passed
    /// to `finish`.
    pub scratch_dir: PathBuf,
}

/// One version of a file, ready to be indexed.
#[derive(Debug, Clone)]
pub struct Doc {
    /// The file's metadata. Its `content` field is ignored in favour of `text`.
    pub version: FileVersion,
    /// The text, or the reason it was skipped. It should be UTF-8; other bytes are searched
    /// unchanged.
    pub text: Result<Bytes, SkipReason>,
    /// The time of the latest relevant commit, in milliseconds since the Unix epoch.
    pub committed_at_ms: i64,
}

/// A finished segment on the local disk.
#[derive(Debug, Clone)]
pub struct BuiltSegment {
    /// The segment's manifest entry.
    pub entry: SegmentEntry,
    /// The path of the segment file.
    pub path: PathBuf,
    /// Statistics on symbol extraction.
    pub extraction: Extraction,
}

/// Statistics on how a build obtained its definitions. Excludes documents copied by a merge.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq)]
pub struct Extraction {
    /// Texts that were parsed.
    pub parsed: Texts,
    /// Texts whose definitions were copied from an identical text.
    pub reused: Texts,
    /// Texts that were deferred to a later merge.
    pub left: Texts,
}

impl Extraction {
    /// Adds the counts from another part of the build.
    pub(crate) fn add(&mut self, more: &Self) {
        let Self { parsed, reused, left } = self;
        for (sum, more) in [(parsed, more.parsed), (reused, more.reused), (left, more.left)] {
            sum.num += more.num;
            sum.num_bytes += more.num_bytes;
        }
    }
}

/// A count of texts and their total size.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq)]
pub struct Texts {
    /// The number of texts.
    pub num: u64,
    /// The total size in bytes.
    pub num_bytes: u64,
}

impl Texts {
    /// Counts one text of `num_bytes` bytes.
    pub(crate) fn add(&mut self, num_bytes: usize) {
        self.num += 1;
        self.num_bytes += num_bytes as u64;
    }
}

/// Options that control the limits and shape of search results.
#[derive(Debug, Clone)]
pub struct SearchOptions {
    /// Maximum number of files to return; `usize::MAX` for no limit.
    pub limit: usize,
    /// Lines of context before and after each matched line.
    pub context_lines: usize,
    /// Only count files and lines.
    pub count_only: bool,
    /// The order of the files returned.
    pub sort: Sort,
    /// Count files by repository, language or label. If set, no files are returned and `limit` is
    /// ignored.
    pub group_by: Option<GroupBy>,
    /// Maximum number of matched lines to return per file.
    pub max_lines_per_file: usize,
    /// Maximum total number of matched lines to return. The file that exceeds it is truncated.
    pub max_lines: usize,
    /// Maximum bytes of text to return per line. Longer lines are truncated around the first match.
    pub max_line_bytes: usize,
    /// Approximate limit on the bytes of files and lines returned. A search that exceeds it stops
    /// and reports that there are more results.
    pub max_bytes: usize,
    /// The ranking parameters.
    pub ranking: Arc<RankingParameters>,
    /// Today's date in days since the Unix epoch, for ranking by recency. Zero disables recency.
    pub today: u32,
    /// Return an explanation of the search.
    pub explain: bool,
    /// Return the components of each score, even if `explain` is false.
    pub signals: bool,
    /// Bypass each segment's symbol lookup cache: do not read from it or write to it.
    pub no_cache: bool,
    /// Whether to find the comments and strings in the result lines.
    pub prose: bool,
    /// Whether to return only one of the files that have the same name and content.
    pub skip_copies: bool,
    /// Maximum number of shards that this process searches for one request. It sets the length of the
    /// queue for slow searches.
    pub num_shards: usize,
}

/// The property to group file counts by.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum GroupBy {
    /// Group by repository.
    Repo,
    /// Group by language.
    Language,
    /// Group by label. A file is counted once for each of its labels.
    Label,
}

impl Default for SearchOptions {
    fn default() -> Self {
        Self {
            limit: 50,
            context_lines: 0,
            count_only: false,
            sort: Sort::default(),
            group_by: None,
            max_lines_per_file: usize::MAX,
            max_lines: usize::MAX,
            max_line_bytes: 4096,
            max_bytes: usize::MAX,
            ranking: Arc::default(),
            today: 0,
            explain: false,
            signals: false,
            no_cache: false,
            prose: false,
            skip_copies: false,
            num_shards: 1,
        }
    }
}

/// The conditions for stopping a search early. Checked between documents and within large ones.
#[derive(Debug, Clone, Default)]
pub struct Stop {
    /// The time at which to stop.
    pub deadline: Option<Instant>,
    /// Set to true to cancel the search.
    pub cancel: Option<Arc<AtomicBool>>,
    /// Called if the search turns out to be long-running.
    pub on_long: Option<LongSearchCallback>,
}

/// A callback that a long search invokes once, before it queues behind other long searches. Callers
/// use it to release the search's permit, so that long searches do not block short ones.
#[derive(Clone)]
pub struct LongSearchCallback(Arc<dyn Fn() + Send + Sync>);

impl LongSearchCallback {
    /// Wraps a function.
    pub fn new(tell: impl Fn() + Send + Sync + 'static) -> Self {
        Self(Arc::new(tell))
    }
}

impl std::fmt::Debug for LongSearchCallback {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        f.write_str("LongSearchCallback")
    }
}

impl Stop {
    /// Never stops early.
    pub fn never() -> Self {
        Self::default()
    }

    /// Stops at `deadline`.
    pub fn at(deadline: Instant) -> Self {
        Self { deadline: Some(deadline), ..Self::default() }
    }

    /// Checks whether the search should stop.
    pub fn is_due(&self) -> bool {
        self.is_cancelled() || self.deadline.is_some_and(|deadline| Instant::now() >= deadline)
    }

    /// Checks whether the search should stop at time `now`.
    pub(crate) fn is_due_at(&self, now: Instant) -> bool {
        self.is_cancelled() || self.deadline.is_some_and(|deadline| now >= deadline)
    }

    fn is_cancelled(&self) -> bool {
        self.cancel.as_ref().is_some_and(|cancel| cancel.load(Ordering::Relaxed))
    }

    pub(crate) fn notify_long_search(&self) {
        if let Some(LongSearchCallback(tell)) = &self.on_long {
            tell();
        }
    }
}

/// The results of a search.
#[derive(Debug, Clone, Default, PartialEq)]
pub struct SearchOutcome {
    /// The matching files, best first; empty when only counting.
    pub files: Vec<FileHit>,
    /// The number of matching files. If `more` or `timed_out` is true, there may be others.
    pub num_files: u64,
    /// The number of matched lines in those files.
    pub num_lines: u64,
    /// The counts per group, sorted by name; empty unless `group_by` is set.
    pub groups: Vec<GroupCount>,
    /// Whether there is at least one more matching file.
    pub more: bool,
    /// Whether the search stopped early because of its deadline or a cancellation.
    pub timed_out: bool,
    /// The files that a structural search could not parse, as `REPO:PATH`.
    pub unparsed: std::collections::BTreeSet<String>,
    /// The number of documents whose text was verified.
    pub num_candidates: u64,
    /// The number of text bytes that were verified.
    pub num_bytes_verified: u64,
    /// The explanation, if requested.
    pub explanation: Option<Box<Explanation>>,
}

/// The match counts for one repository, language or label.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct GroupCount {
    /// The repository, language or label name; empty for files of unknown language.
    pub name: String,
    /// The number of matching files.
    pub num_files: u64,
    /// The number of matched lines in those files.
    pub num_lines: u64,
}

/// A matching file.
#[derive(Debug, Clone, PartialEq)]
pub struct FileHit {
    /// Repository and path.
    pub key: DocKey,
    /// The branches that contain this version.
    pub branches: Vec<String>,
    /// Language name; empty when unknown.
    pub language: String,
    /// The git blob ID.
    pub blob: BlobId,
    /// The ranking score; higher is better.
    pub score: f64,
    /// Matched lines and context lines, in order. Context lines have no ranges.
    pub lines: Lines,
    /// The number of matched lines in the whole file.
    pub num_matched_lines: u64,
    /// The 1-based line that defines a symbol named in the query; zero if there is none.
    pub definition_line: u64,
    /// Size in bytes of the text, or of the blob if there is no text.
    pub num_bytes: u64,
    /// The time of the latest relevant commit, in milliseconds since the Unix epoch.
    pub committed_at_ms: i64,
    /// The matches in the path, as `[start, end)` byte ranges.
    pub path_ranges: Vec<(u32, u32)>,
    /// The components of the score, if requested.
    pub signals: Vec<Signal>,
    /// The labels added by analysers, sorted.
    pub labels: Vec<String>,
    /// The comments and strings in `lines`, if they were requested and the file has been parsed.
    pub prose: Option<ax_proto::search::Prose>,
}

impl FileHit {
    /// Returns the approximate memory usage in bytes.
    pub(crate) fn memory_bytes(&self) -> usize {
        let names = self.key.path.len()
            + self.branches.iter().chain(&self.labels).map(String::len).sum::<usize>();
        size_of::<Self>() + names + self.lines.memory_bytes()
    }
}

/// A file whose text is not searchable.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct SkippedDoc {
    /// The file path.
    pub path: String,
    /// The branches that contain the file.
    pub branches: Vec<String>,
    /// The name of a [`SkipReason`], or [`ax_syntax::quarantine::REASON`] for a text that is indexed
    /// but never parsed.
    pub reason: &'static str,
    /// The size of the git blob in bytes.
    pub num_bytes: u64,
}

/// One version of a file, for display.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct FileView {
    /// Repository and path.
    pub key: DocKey,
    /// The stored text, or the reason it was skipped.
    pub text: Result<Vec<u8>, SkipReason>,
    /// The blob size in bytes, even if there is no text; zero if unknown.
    pub num_bytes: u64,
    /// The branches that contain this version.
    pub branches: Vec<String>,
    /// Language name; empty when unknown.
    pub language: String,
    /// The git blob ID.
    pub blob: BlobId,
    /// The type of the tree entry.
    pub kind: FileKind,
    /// The original encoding; empty for UTF-8.
    pub encoding: String,
}

/// A live document. Replaying all changes in order yields the same set of documents.
#[derive(Debug, Clone, PartialEq, Eq, PartialOrd, Ord)]
pub struct LiveDoc {
    /// Repository and path.
    pub key: DocKey,
    /// The git blob ID.
    pub blob: BlobId,
    /// The branches that contain the document.
    pub branches: Vec<String>,
    /// The reason the text was skipped, if it was.
    pub skip: Option<SkipReason>,
}

/// Size statistics for a snapshot.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq)]
pub struct Stats {
    /// The number of segments.
    pub num_segments: u64,
    /// The number of live documents, which are visible to searches.
    pub live_docs: u64,
    /// The number of documents replaced or deleted by newer changes.
    pub dead_docs: u64,
    /// The total text size in bytes of all documents, live or dead.
    pub text_bytes: u64,
    /// The total size in bytes of the segment files, including text.
    pub index_bytes: u64,
}

/// The result type for this crate.
pub type Result<T, E = EngineError> = std::result::Result<T, E>;

/// A file to search that is not in any segment.
#[derive(Debug, Clone, Copy)]
pub struct UnindexedFile<'a> {
    /// The path in the repository.
    pub path: &'a str,
    /// The text, which is empty for a binary file.
    pub text: &'a [u8],
    /// The size of the text, or of the blob if there is no text.
    pub num_bytes: u64,
    /// The language of a notebook's cells, or empty for any other file.
    pub notebook_language: &'a str,
}
