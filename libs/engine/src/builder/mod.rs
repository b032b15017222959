//! Builds a segment from changes, in bounded memory.
//!
//! The methods of [`SegmentBuilder`] are split across files, each depending only on the earlier
//! ones: `analyse` and `chunk` index pending documents, `put` accepts documents and flushes full
//! chunks, and `finish` writes the file.

mod analyse;
mod chunk;
pub(crate) mod definitions;
mod finish;
pub(crate) mod languages;
mod parse_plan;
mod pending;
mod pool;
mod put;
pub(crate) mod reuse;

use crate::{
    BuildOptions, EngineError, Extraction, Result,
    builder::reuse::KnownSegment,
    grams::{GramBuilder, GramSorter},
    layout::{format::section, sections::SectionWriter},
    segment::{
        block_filters::BlockFiltersBuilder,
        blocks::BlocksBuilder,
        docs::{DocRecord, Interner},
        findings::FindingsBuilder,
        keys::KeysBuilder,
        syntax_ranges::SyntaxRangesBuilder,
    },
    symbols::{SymbolWithKind, SymbolsBuilder},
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
/// Text is written straight to the file, and postings are spilled to disk. The document table, the
/// word index for ranking, the symbols and their positions, the syntax ranges, and one chunk of text
/// with its digests stay in memory. Memory use grows with the amount of text, which the caller must
/// limit (64 MiB by default in the indexer; [`MergePolicy::max_bytes`](crate::MergePolicy) for
/// merges).
///
/// Methods block, and run on a thread pool shared by all builders. Do not call them on the async
/// runtime.
pub struct SegmentBuilder {
    options: BuildOptions,
    file: TempPath,
    out: SectionWriter,
    keys: KeysBuilder,
    docs: Vec<DocRecord>,
    tables: Tables,
    blocks: BlocksBuilder,
    block_filters: BlockFiltersBuilder,
    grams: GramBuilder,
    sorters: Vec<GramSorter>,
    tokenizer: Tokenizer,
    words: WordIndexWriter,
    /// Digests from the previous chunk that have not been added to `words` yet.
    digests: Vec<Digest>,
    symbols: SymbolsBuilder,
    /// The previous chunk's definitions, by document, that have not been added to `symbols` yet.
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
    is_provisional: bool,
    is_history: bool,
}

/// Interned strings that document records refer to.
#[derive(Debug, Default)]
struct Tables {
    repos: Interner,
    languages: Interner,
    encodings: Interner,
    branch_sets: Interner,
    symbol_kinds: Interner,
}

impl SegmentBuilder {
    /// Creates a builder that writes to a temporary file in the scratch directory.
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
            block_filters: BlockFiltersBuilder::default(),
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
            is_provisional: false,
            is_history: false,
            options,
        })
    }

    /// Reuses definitions from the `known` segments for identical texts, where copying is cheaper
    /// than parsing. If several segments contain a text, the last one is used.
    pub fn reuse(&mut self, known: Vec<Arc<KnownSegment>>) {
        self.known = known;
    }

    /// Limits the time spent parsing across all cores. Texts that exceed the budget are flagged and
    /// deferred to a later merge. The time is estimated from language and size rather than
    /// measured, so a busy machine defers no more than an idle one.
    pub fn parse_within(&mut self, limit: Duration) {
        self.budget.limit = Some(limit);
    }

    /// Makes this a segment of commits, which need no languages, definitions or ranking statistics.
    /// Call this before adding the first document.
    pub fn hold_history(&mut self) {
        self.is_history = true;
    }

    /// Sets the tokenizer. Call this before adding the first document.
    pub fn tokenize_by(&mut self, tokenizer: Tokenizer) {
        self.tokenizer = tokenizer;
    }

    /// Runs the build on the merge thread pool, so that it does not delay indexing new changes.
    pub fn give_way(&mut self) {
        self.runs_on(BuildPool::Merges);
    }

    /// Runs the build on `pool`.
    pub(crate) fn runs_on(&mut self, pool: BuildPool) {
        self.pool = pool;
    }

    /// Deletes all earlier data for the repository.
    pub fn delete_repository(&mut self, repo: &RepoName) {
        self.repositories.remove(repo);
        self.keys.delete_repository(DocKey::repo_prefix(repo));
    }

    /// Sets the repository record, replacing any older one. `history.rewritten` never decreases,
    /// because a newer change may come from a release that does not support that field.
    pub fn repository(&mut self, info: &RepositoryInfo) {
        let mut info = info.clone();
        if let Some(older) = self.repositories.get(&info.name) {
            info.history.rewritten = info.history.rewritten.max(older.history.rewritten);
        }
        self.repositories.insert(info.name.clone(), info);
    }

    /// Returns the number of documents added, including those superseded within this segment.
    pub fn num_docs(&self) -> u64 {
        self.docs.len() as u64
    }

    /// Returns the number of text bytes added.
    pub fn text_bytes(&self) -> u64 {
        self.text_bytes
    }

    /// Checks whether the builder has no documents, deletions or repository records.
    pub fn is_empty(&self) -> bool {
        self.keys.is_empty() && self.repositories.is_empty()
    }

    /// Records the version of the extraction rules that produced the definitions added next.
    pub(crate) fn copies_by(&mut self, rules: u32) {
        self.rules.add(rules);
    }

    /// Drops the tombstones. Only valid if there is no older segment that they could apply to.
    pub(crate) fn forget_tombstones(&mut self) {
        self.keys.forget_tombstones();
    }
}
