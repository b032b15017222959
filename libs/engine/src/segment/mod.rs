//! A segment that is open for reading.

pub(crate) mod block_filters;
pub(crate) mod blocks;
pub(crate) mod docs;
pub(crate) mod findings;
pub(crate) mod keys;
pub(crate) mod repositories;
mod repository_table;
pub(crate) mod syntax_ranges;

use crate::{
    Result,
    grams::{GramIndex, Units},
    layout::{
        format::{is_read_in_parts, manifest_entry, section},
        on_demand::{LazyBytes, Pager, Pinned},
        sections::Sections,
    },
    segment::{
        block_filters::BlockFilters,
        blocks::Blocks,
        docs::Docs,
        findings::Findings,
        keys::{Keys, read_dead},
        syntax_ranges::SyntaxRanges,
    },
    symbols::Symbols,
    util::{bit_set::BitSet, mmap::map_file},
    words::WordIndex,
};
use ax_model::{
    ContentHash, Generation, OffsetRange, RepositoryInfo, SegmentEntry, SegmentId, ShardId,
    Tokenizer,
};
use ax_proto::changes::{DiffPart, FileChange};
use prost::Message;
use std::{
    path::{Path, PathBuf},
    sync::{Arc, OnceLock, atomic::AtomicU64},
};

/// Maximum number of postings to union. A search cannot check its deadline during that work.
const MAX_POSTINGS_OUTSIDE_ASCII: usize = 4 << 20;

/// A file version whose text is stored in a segment.
#[derive(Debug, Clone, Copy)]
pub struct StoredText<'a> {
    /// The repository's name.
    pub repo: &'a str,
    /// The file's path.
    pub path: &'a [u8],
    /// The git blob ID.
    pub blob: &'a [u8],
    /// See [`ax_model::FileVersion::as_of`].
    pub as_of: u32,
}

/// A memory-mapped segment. Opening it verifies the checksum and structure of every section except
/// the content.
#[derive(Debug)]
pub struct Segment {
    path: PathBuf,
    sections: Sections,
    outside_ascii: OnceLock<Option<BitSet>>,
    pub(crate) content: LazyBytes,
    pub(crate) blocks: Blocks,
    pub(crate) block_filters: Option<BlockFilters>,
    pub(crate) docs: Docs,
    pub(crate) facts: KnownFacts,
    pub(crate) keys: Keys,
    pub(crate) dead: Vec<u32>,
    /// The indexes of the keys that delete a repository.
    pub(crate) deletions: Vec<u32>,
    pub(crate) repositories: Vec<RepositoryInfo>,
    table: repository_table::RepositoryTable,
    pub(crate) symbols: Symbols,
    pub(crate) marks: SyntaxRanges,
    pub(crate) findings: Findings,
    pub(crate) content_grams: GramIndex,
    pub(crate) path_grams: GramIndex,
    pub(crate) words: WordIndex,
    /// The documents whose parsing was abandoned, once a symbol search has needed them.
    pub(crate) docs_without_symbols: std::sync::OnceLock<Vec<u32>>,
}

impl Segment {
    /// Maps and validates the file at `path`. The file may be unlinked while the segment is in use,
    /// but must not be modified. Reads the index (about a fifth of the text size) once, but not the
    /// text.
    ///
    /// # Errors
    /// Returns [`crate::EngineError::Corrupt`] if the file is not a valid segment.
    pub fn open(path: &Path) -> Result<Arc<Self>> {
        let sections = Sections::open(map_file(path)?)?;
        sections.verify(|name| name != section::CONTENT)?;
        Self::read(path, sections)
    }

    /// Maps the partial file at `path`, which must already have the segment's length. Loads the
    /// tables and dictionaries through `pager`. Searches load texts and postings as they need them.
    pub fn open_on_demand(path: &Path, pager: Arc<dyn Pager>) -> Result<Arc<Self>> {
        let is_needed = |name: &str| !is_read_in_parts(name);
        Self::read(path, Sections::open_on_demand(map_file(path)?, pager, is_needed)?)
    }

    fn read(path: &Path, sections: Sections) -> Result<Arc<Self>> {
        let content = sections.lazy(section::CONTENT)?;
        let text_len = content.len() as u64;
        let keys = Keys::open(&sections)?;
        let docs = Docs::open(&sections, keys.num(), text_len)?;
        let blocks = Blocks::open(&sections, text_len, docs.num())?;
        check_blocks(&docs, &blocks)?;
        Ok(Arc::new(Self {
            path: path.to_owned(),
            outside_ascii: OnceLock::new(),
            content,
            dead: read_dead(&sections)?,
            deletions: keys.deletions(),
            repositories: repositories::read(&sections)?,
            table: Default::default(),
            symbols: Symbols::open(&sections)?,
            docs_without_symbols: Default::default(),
            marks: SyntaxRanges::open(&sections, docs.num())?,
            findings: Findings::open(&sections, docs.num())?,
            content_grams: GramIndex::open(&sections, "content", blocks.num())?,
            path_grams: GramIndex::open(&sections, "path", keys.num())?,
            block_filters: BlockFilters::open(&sections, &blocks)?,
            words: WordIndex::open(&sections)?,
            facts: KnownFacts::new(docs.num()),
            keys,
            docs,
            blocks,
            sections,
        }))
    }

    /// Verifies the checksum of every section, including the content. Reads the whole file.
    pub fn verify(&self) -> Result<()> {
        self.sections.verify(|_| true)
    }

    /// Builds the segment's manifest entry from the file alone. Hashes the whole file.
    pub fn entry(&self) -> Result<SegmentEntry> {
        let file = self.sections.file();
        let checksum = ContentHash::of(&file.pin(0..file.len())?);
        let entry = manifest_entry(self.sections.footer());
        Ok(SegmentEntry { num_bytes: self.num_bytes(), checksum, ..entry })
    }

    /// Returns the blocks that may contain a non-ASCII byte. The first call computes them as the
    /// union of the posting lists of all non-ASCII trigrams.
    pub(crate) fn blocks_outside_ascii(&self) -> Result<Units> {
        if self.outside_ascii.get().is_none() {
            let mut found = self.content_grams.units_outside_ascii(MAX_POSTINGS_OUTSIDE_ASCII)?;
            if let Some(found) = &mut found {
                let has_no_trigram = |block: &u32| self.blocks.range(*block).len() < 3;
                (0..self.blocks.num()).filter(has_no_trigram).for_each(|block| found.insert(block));
            }
            self.outside_ascii.get_or_init(|| found);
        }
        let known = self.outside_ascii.get().and_then(Option::as_ref);
        Ok(known.map_or(Units::All, |blocks| Units::Some(blocks.to_vec())))
    }

    /// Checks whether the segment holds commits instead of files.
    pub fn is_history(&self) -> bool {
        self.sections.footer().is_history
    }

    /// Returns the segment ID.
    pub fn id(&self) -> SegmentId {
        SegmentId(self.sections.footer().id.clone())
    }

    /// Returns the shard that the segment was built for.
    pub fn shard(&self) -> ShardId {
        ShardId(self.sections.footer().shard)
    }

    /// Returns the generation that the segment was built for.
    pub fn generation(&self) -> Generation {
        Generation(self.sections.footer().generation)
    }

    /// Returns the version of the symbol extraction rules, or zero if versions are mixed.
    pub fn rules(&self) -> u32 {
        self.sections.footer().rules
    }

    /// Returns the segment's tokenizer. An unknown tokenizer from a newer release falls back to the
    /// default, which only affects ranking.
    pub fn tokenizer(&self) -> Tokenizer {
        match self.sections.footer().tokenizer.as_str() {
            "" => Tokenizer::default(),
            name => name.parse().unwrap_or_default(),
        }
    }

    /// Returns the range of change stream offsets that the segment covers.
    pub fn offsets(&self) -> OffsetRange {
        manifest_entry(self.sections.footer()).range
    }

    /// Returns the path that the segment was opened from.
    pub fn path(&self) -> &Path {
        &self.path
    }

    /// Returns the file size in bytes.
    pub fn num_bytes(&self) -> u64 {
        self.sections.num_bytes() as u64
    }

    /// Returns the number of documents, live or dead.
    pub fn num_docs(&self) -> u64 {
        self.sections.footer().num_docs
    }

    /// Returns the total size of the text in bytes.
    pub fn text_bytes(&self) -> u64 {
        self.sections.footer().text_bytes
    }

    /// Iterates over every document that has text, including dead documents.
    pub fn stored_texts(&self) -> impl Iterator<Item = StoredText<'_>> {
        let docs = &self.docs;
        (0..docs.num()).filter(|doc| !docs.text(*doc).is_empty()).map(|doc| StoredText {
            repo: &docs.strings.repos[docs.repo(doc) as usize],
            path: self.keys.path(docs.key(doc)),
            blob: docs.blob(doc),
            as_of: docs.as_of(doc),
        })
    }

    /// Calls `visit` with the repository and each file that a commit changed, including dead commits.
    pub fn for_each_changed_file(&self, mut visit: impl FnMut(&str, FileChange)) -> Result<()> {
        let keys = 0..if self.is_history() { self.keys.num() } else { 0 };
        for doc in keys.flat_map(|key| self.keys.docs(key).skip(1)) {
            let part = DiffPart::decode(&self.text(doc)?[..]).map_err(|error| {
                crate::EngineError::corrupt(section::CONTENT, error.to_string())
            })?;
            let repo = &self.docs.strings.repos[self.docs.repo(doc) as usize];
            part.files.into_iter().for_each(|file| visit(repo, file));
        }
        Ok(())
    }

    /// Checks whether the segment's file is partial, so that reads may wait for the object store.
    pub(crate) fn is_on_demand(&self) -> bool {
        self.content.is_on_demand()
    }

    /// Returns the stored text of a document.
    #[inline]
    pub(crate) fn text(&self, doc: u32) -> Result<Pinned<'_>> {
        self.content.pin(self.docs.text(doc))
    }

    /// Starts loading the texts of documents that will be read soon.
    pub(crate) fn request_texts(&self, docs: impl Iterator<Item = u32>) {
        self.content.request(docs.map(|doc| self.docs.text(doc)));
    }

    /// Starts loading the text and the marks of a document that will be read soon.
    pub(crate) fn request_with_marks(&self, doc: u32) {
        self.request_texts(std::iter::once(doc));
        self.marks.request(std::iter::once(doc));
    }

    /// Returns the memory of a block for CPU prefetching. Do not read it.
    pub(crate) fn block_for_prefetch(&self, block: u32) -> &[u8] {
        self.content.for_prefetch(self.blocks.range(block))
    }

    /// Returns the range of blocks that belong to a document.
    pub(crate) fn blocks_of(&self, doc: u32) -> std::ops::Range<u32> {
        let end = if doc + 1 < self.docs.num() {
            self.docs.first_block(doc + 1)
        } else {
            self.blocks.num()
        };
        self.docs.first_block(doc)..end
    }
}

/// Checks that the block and document tables agree, so that no line can span two files.
fn check_blocks(docs: &Docs, blocks: &Blocks) -> Result<()> {
    let bad =
        || crate::EngineError::corrupt(section::BLOCKS, "blocks do not match the document table");
    let mut block = 0;
    for doc in 0..docs.num() {
        let (text, first) = (docs.text(doc), docs.first_block(doc));
        if first != block {
            return Err(bad());
        }
        let mut at = text.start;
        while block < blocks.num() && blocks.doc(block) == doc {
            let range = blocks.range(block);
            if range.start != at || range.is_empty() {
                return Err(bad());
            }
            at = range.end;
            block += 1;
        }
        if at != text.end {
            return Err(bad());
        }
    }
    if block == blocks.num() { Ok(()) } else { Err(bad()) }
}

/// The packed features of a segment's documents. Zero means not computed yet.
#[derive(Debug)]
pub(crate) struct KnownFacts(pub(crate) Vec<AtomicU64>);

impl KnownFacts {
    pub(crate) fn new(num_docs: u32) -> Self {
        Self((0..num_docs).map(|_| AtomicU64::new(0)).collect())
    }
}
