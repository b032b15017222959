//! Building a segment from changes, in bounded memory.
//!
//! The methods of [`SegmentBuilder`] are in several files, each of which uses only those before it: `analyse` and
//! `chunk` index the documents that wait, `put` takes documents and indexes them once there are many, `finish` writes the file.

mod analyse;
mod chunk;
mod finish;
mod parse_plan;
mod pending;
mod pool;
mod put;

use crate::{
    BuildOptions, EngineError, Extraction, Result,
    blocks::BlocksBuilder,
    docs::{DocRecord, Interner},
    findings::FindingsBuilder,
    format::section,
    grams::{GramBuilder, GramSorter},
    keys::KeysBuilder,
    reuse::KnownSegment,
    sections::SectionWriter,
    symbols::{SymbolWithKind, SymbolsBuilder},
    syntax_ranges::SyntaxRangesBuilder,
    words::{Digest, WordIndexWriter},
};
use ax_model::{DocKey, RepoName, RepositoryInfo, Tokenizer};
use parse_plan::{CommonRules, ParseBudget};
pub(crate) use pending::Known;
use pending::PendingDoc;
pub(crate) use pool::BuildPool;
use std::{collections::BTreeMap, sync::Arc, time::Duration};
use tempfile::TempPath;

/// Builds one segment.
///
/// Text is written to its file at once, and postings are spilled to disk. These stay in memory: the table of
/// documents, the words for ranking, names with their places, the marks, and a chunk of 32 MiB with its
/// digests. They grow with the text, whose size the caller limits (64 MiB by default in the indexer; for merges
/// [`MergePolicy::max_bytes`](crate::MergePolicy)).
///
/// Methods block, and work on a pool of threads that all builders share: call them outside of the async runtime.
pub struct SegmentBuilder {
    options: BuildOptions,
    file: TempPath,
    out: SectionWriter,
    keys: KeysBuilder,
    docs: Vec<DocRecord>,
    tables: Tables,
    blocks: BlocksBuilder,
    grams: GramBuilder,
    sorters: Vec<GramSorter>,
    tokenizer: Tokenizer,
    words: WordIndexWriter,
    /// Digests of the last chunk, not added to `words` yet.
    digests: Vec<Digest>,
    symbols: SymbolsBuilder,
    /// Definitions of the last chunk by document, not added to `symbols` yet.
    names: Vec<(u32, Vec<SymbolWithKind>)>,
    marks: SyntaxRangesBuilder,
    analysis: Option<analyse::Analysis>,
    findings: FindingsBuilder,
    known: Vec<Arc<KnownSegment>>,
    rules: CommonRules,
    budget: ParseBudget,
    extraction: Extraction,
    pool: BuildPool,
    repositories: BTreeMap<RepoName, RepositoryInfo>,
    pending: Vec<PendingDoc>,
    pending_bytes: usize,
    text_bytes: u64,
}

/// The strings that records share.
#[derive(Debug, Default)]
struct Tables {
    repos: Interner,
    languages: Interner,
    encodings: Interner,
    branch_sets: Interner,
    symbol_kinds: Interner,
}

impl SegmentBuilder {
    /// Opens a temporary file in the scratch directory.
    pub fn new(options: BuildOptions) -> Result<Self> {
        let scratch = options.scratch_dir.clone();
        let file = tempfile::Builder::new()
            .prefix("segment-")
            .tempfile_in(&scratch)
            .map_err(EngineError::io(&scratch))?;
        let (file, path) = file.into_parts();
        let mut out = SectionWriter::new(file, &path);
        out.begin(section::CONTENT);
        let num_sorters = rayon::current_num_threads().clamp(1, 4);
        Ok(Self {
            out,
            file: path,
            keys: KeysBuilder::default(),
            docs: Vec::new(),
            tables: Tables::default(),
            blocks: BlocksBuilder::default(),
            grams: GramBuilder::new(&scratch),
            sorters: (0..num_sorters).map(|_| GramSorter::new()).collect(),
            tokenizer: Tokenizer::default(),
            words: WordIndexWriter::new()?,
            digests: Vec::new(),
            symbols: SymbolsBuilder::default(),
            names: Vec::new(),
            marks: SyntaxRangesBuilder::default(),
            analysis: None,
            findings: FindingsBuilder::default(),
            known: Vec::new(),
            rules: CommonRules::default(),
            budget: ParseBudget::default(),
            extraction: Extraction::default(),
            pool: BuildPool::Foreground,
            repositories: BTreeMap::new(),
            pending: Vec::new(),
            pending_bytes: 0,
            text_bytes: 0,
            options,
        })
    }

    /// Copies definitions of texts that are also in `known`, where that costs less than to parse them. The last
    /// segment that has a text provides them.
    pub fn reuse(&mut self, known: Vec<Arc<KnownSegment>>) {
        self.known = known;
    }

    /// Limits the time for parsing, on all cores. Texts that would take longer are left for a later merge, and
    /// their documents are flagged. The time is estimated from languages and sizes, so that a busy machine leaves
    /// no more than an idle one.
    pub fn parse_within(&mut self, limit: Duration) {
        self.budget.limit = Some(limit);
    }

    /// Chooses the tokenizer. To be called before the first document is put.
    pub fn tokenize_by(&mut self, tokenizer: Tokenizer) {
        self.tokenizer = tokenizer;
    }

    /// Works on the threads of merges, so that builds of new changes do not wait for it.
    pub fn give_way(&mut self) {
        self.runs_on(BuildPool::Merges);
    }

    /// Works on the threads of `pool`.
    pub(crate) fn runs_on(&mut self, pool: BuildPool) {
        self.pool = pool;
    }

    /// Deletes everything of the repository that came before this.
    pub fn delete_repository(&mut self, repo: &RepoName) {
        self.repositories.remove(repo);
        self.keys.delete_repository(DocKey::prefix_of(repo));
    }

    /// Sets the repository's record, which replaces an older one. The number as of which the repository was rewritten
    /// never goes back: a newer change may come from a release that does not know it.
    pub fn repository(&mut self, info: &RepositoryInfo) {
        let mut info = info.clone();
        if let Some(older) = self.repositories.get(&info.name) {
            info.history.rewritten = info.history.rewritten.max(older.history.rewritten);
        }
        self.repositories.insert(info.name.clone(), info);
    }

    /// Documents so far, with those superseded within this segment.
    pub fn num_docs(&self) -> u64 {
        self.docs.len() as u64
    }

    /// Bytes of text so far.
    pub fn text_bytes(&self) -> u64 {
        self.text_bytes
    }

    /// Whether the builder has no documents, deletions or records of repositories.
    pub fn is_empty(&self) -> bool {
        self.keys.is_empty() && self.repositories.is_empty()
    }

    /// Notes that definitions which are put from now on were extracted by these rules.
    pub(crate) fn copies_by(&mut self, rules: u32) {
        self.rules.add(rules);
    }

    /// Drops the deletions: right if there is no older segment that they could apply to.
    pub(crate) fn forget_tombstones(&mut self) {
        self.keys.forget_tombstones();
    }
}
