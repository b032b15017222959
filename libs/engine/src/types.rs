//! The options and results of the engine.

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

/// How a segment is built.
#[derive(Debug, Clone)]
pub struct BuildOptions {
    /// The shard that it belongs to.
    pub shard: ShardId,
    /// The generation that it belongs to.
    pub generation: Generation,
    /// Its name.
    pub id: SegmentId,
    /// Whether definitions are extracted. That takes most of the time of a build.
    pub symbols: bool,
    /// The folder of temporary files. `dest` of `finish` should be on the same file system.
    pub scratch_dir: PathBuf,
}

/// One version of a file, ready to be indexed.
#[derive(Debug, Clone)]
pub struct Doc {
    /// Its facts. `content` is ignored, since `text` has the content.
    pub version: FileVersion,
    /// The text, or the reason why there is none. It should be UTF-8; other bytes are searched as they are.
    pub text: Result<Bytes, SkipReason>,
    /// Time of the newest commit involved, in milliseconds since 1970.
    pub committed_at_ms: i64,
}

/// A finished segment on the local disk.
#[derive(Debug, Clone)]
pub struct BuiltSegment {
    /// Its entry for the manifest.
    pub entry: SegmentEntry,
    /// The file.
    pub path: PathBuf,
    /// Where its definitions come from.
    pub extraction: Extraction,
}

/// How a build got the definitions of its documents. Documents that a merge copies are not counted.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq)]
pub struct Extraction {
    /// Texts that were parsed.
    pub parsed: Texts,
    /// Texts whose definitions were copied from an equal text.
    pub reused: Texts,
    /// Texts that were left for a later merge.
    pub left: Texts,
}

impl Extraction {
    /// Adds the counts of another part of the build.
    pub(crate) fn add(&mut self, more: &Self) {
        let Self { parsed, reused, left } = self;
        for (sum, more) in [(parsed, more.parsed), (reused, more.reused), (left, more.left)] {
            sum.num += more.num;
            sum.num_bytes += more.num_bytes;
        }
    }
}

/// A number of texts, and their size.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq)]
pub struct Texts {
    /// The number of texts.
    pub num: u64,
    /// Bytes of all of them.
    pub num_bytes: u64,
}

impl Texts {
    /// Adds a text of `num_bytes`.
    pub(crate) fn add(&mut self, num_bytes: usize) {
        self.num += 1;
        self.num_bytes += num_bytes as u64;
    }
}

/// The limits and the form of a search's results.
#[derive(Debug, Clone)]
pub struct SearchOptions {
    /// The most files to return; `usize::MAX` for all.
    pub limit: usize,
    /// Lines of context before and after each matched line.
    pub context_lines: usize,
    /// Only count files and lines.
    pub count_only: bool,
    /// The order of the files returned.
    pub sort: Sort,
    /// Count files by repository or language. Then no files are returned, and `limit` is ignored.
    pub group_by: Option<GroupBy>,
    /// The most matched lines to return per file.
    pub max_lines_per_file: usize,
    /// The most matched lines to return in all. The file that exceeds it is cut.
    pub max_lines: usize,
    /// The most bytes of a line's text to return. A longer line is cut around its first match.
    pub max_line_bytes: usize,
    /// The approximate most bytes of files and lines to return. A search that exceeds it ends, and tells that there is
    /// more.
    pub max_bytes: usize,
    /// The parameters of the ranking.
    pub ranking: Arc<RankingParameters>,
    /// Today's date for the ranking by age, in days since 1970. With zero, age does not count.
    pub today: u32,
    /// Return an explanation of the search.
    pub explain: bool,
    /// Return the parts of each score, also without an explanation.
    pub signals: bool,
    /// Neither use nor keep what a segment knows of a word's names from earlier searches.
    pub no_cache: bool,
}

/// The property by which files are counted.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum GroupBy {
    /// Their repository.
    Repo,
    /// Their language.
    Language,
    /// Each of their labels.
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
        }
    }
}

/// When a search stops early. Checked between documents, and within large ones.
#[derive(Debug, Clone, Default)]
pub struct Stop {
    /// The time at which to stop.
    pub deadline: Option<Instant>,
    /// Set to true to cancel the search.
    pub cancel: Option<Arc<AtomicBool>>,
    /// Called when the search turns out to take long.
    pub on_long: Option<LongSearchCallback>,
}

/// A function that a long search calls once, before it queues behind other long searches. Callers release the search's
/// permit in it, so that long searches do not keep quick ones waiting.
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

    /// Whether it is time to stop.
    pub fn is_due(&self) -> bool {
        self.is_cancelled() || self.deadline.is_some_and(|deadline| Instant::now() >= deadline)
    }

    /// Whether it is time to stop at `now`.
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

/// The answer to a search.
#[derive(Debug, Clone, Default, PartialEq)]
pub struct SearchOutcome {
    /// Best files first; empty when only counting.
    pub files: Vec<FileHit>,
    /// The number of matching files. If `more` or `timed_out` is true, there may be others.
    pub num_files: u64,
    /// The number of matched lines in those files.
    pub num_lines: u64,
    /// The counts by repository or language, in order of name; empty without `group_by`.
    pub groups: Vec<GroupCount>,
    /// There is at least one more matching file.
    pub more: bool,
    /// The search stopped early, by deadline or cancellation.
    pub timed_out: bool,
    /// Documents whose text was verified.
    pub num_candidates: u64,
    /// Bytes of text that were verified.
    pub num_bytes_verified: u64,
    /// The explanation, if it was asked for.
    pub explanation: Option<Box<Explanation>>,
}

/// The number of matches in one repository or language.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct GroupCount {
    /// The repository or the language; empty for files of no known language.
    pub name: String,
    /// Matching files.
    pub num_files: u64,
    /// Matched lines in those files.
    pub num_lines: u64,
}

/// A file that matches.
#[derive(Debug, Clone, PartialEq)]
pub struct FileHit {
    /// Repository and path.
    pub key: DocKey,
    /// Branches that show this version.
    pub branches: Vec<String>,
    /// Language name; empty when unknown.
    pub language: String,
    /// Git's id of the blob.
    pub blob: BlobId,
    /// Rank; larger is better.
    pub score: f64,
    /// Matched lines in order, and lines of context, which have no ranges.
    pub lines: Lines,
    /// Matched lines in the whole file.
    pub num_matched_lines: u64,
    /// The line that defines a name of the query, from 1; zero when there is none.
    pub definition_line: u64,
    /// Size in bytes of the text, or of the blob if there is no text.
    pub num_bytes: u64,
    /// Time of the newest commit involved, in milliseconds since 1970.
    pub committed_at_ms: i64,
    /// Matches in the path, `[start, end)` in bytes.
    pub path_ranges: Vec<(u32, u32)>,
    /// The parts of the score, if an explanation was asked for.
    pub signals: Vec<Signal>,
    /// What analysers say of it; sorted.
    pub labels: Vec<String>,
}

impl FileHit {
    /// The approximate memory that it takes.
    pub(crate) fn memory_bytes(&self) -> usize {
        let names = self.key.path.len()
            + self.branches.iter().chain(&self.labels).map(String::len).sum::<usize>();
        size_of::<Self>() + names + self.lines.memory_bytes()
    }
}

/// A file whose text is not searchable.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct SkippedDoc {
    /// Path.
    pub path: String,
    /// Branches that show it.
    pub branches: Vec<String>,
    /// The reason.
    pub reason: SkipReason,
    /// Size in bytes as git stores it.
    pub num_bytes: u64,
}

/// One version of a file, for display.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct FileView {
    /// Repository and path.
    pub key: DocKey,
    /// The text as stored, or the reason why there is none.
    pub text: Result<Vec<u8>, SkipReason>,
    /// Size of the blob in bytes, also if there is no text; zero if it is unknown.
    pub num_bytes: u64,
    /// Branches that show it.
    pub branches: Vec<String>,
    /// Language name; empty when unknown.
    pub language: String,
    /// Git's id of the blob.
    pub blob: BlobId,
    /// What the tree entry is.
    pub kind: FileKind,
    /// The original encoding; empty for UTF-8.
    pub encoding: String,
}

/// A live document. Applying all changes in order gives the same documents.
#[derive(Debug, Clone, PartialEq, Eq, PartialOrd, Ord)]
pub struct LiveDoc {
    /// Repository and path.
    pub key: DocKey,
    /// Git's id of the blob.
    pub blob: BlobId,
    /// Branches that show it.
    pub branches: Vec<String>,
    /// The reason why it has no text, if it has none.
    pub skip: Option<SkipReason>,
}

/// The size of a snapshot.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq)]
pub struct Stats {
    /// The number of segments.
    pub num_segments: u64,
    /// Live documents, which searches see.
    pub live_docs: u64,
    /// Documents that newer changes replaced or deleted.
    pub dead_docs: u64,
    /// Bytes of text of all documents, live or dead.
    pub text_bytes: u64,
    /// Bytes of the segments' files, with the text.
    pub index_bytes: u64,
}

/// The result of this crate's functions.
pub type Result<T, E = EngineError> = std::result::Result<T, E>;
