//! The inverted word index, used only for ranking and never for matching. It is a tantivy index
//! that holds the segment's documents in the same order.

mod bigrams;
mod identifiers;
mod line_tokenizer;
mod section_directory;

pub(crate) use bigrams::spaced;
pub(crate) use identifiers::{
    Digester, Identifier, MAX_WHOLE, identifier_parts, query_identifiers,
};

use crate::{
    EngineError, Result,
    layout::{
        format::INDEX_PREFIX,
        sections::{SectionWriter, Sections},
    },
};
use line_tokenizer::LineTokenizer;
use section_directory::SectionDirectory;
use std::{path::Path, sync::Arc};
use tantivy::{
    Index, IndexBuilder, IndexSettings, InvertedIndexReader, SegmentReader, TantivyDocument,
    directory::{Directory, RamDirectory},
    fieldnorm::FieldNormReader,
    indexer::SingleSegmentIndexWriter,
    schema::{Field, IndexRecordOption, Schema, TextFieldIndexing, TextOptions},
    store::Compressor,
    tokenizer::TokenizerManager,
};

const TOKENIZER: &str = "ax_words";
/// The memory budget for the initial hash table, which grows on demand.
const FIRST_TABLE_BUDGET: usize = 3_000_000;

/// The index fields. Each stores term frequencies and field lengths, but no positions.
#[derive(Debug, Clone, Copy)]
pub(crate) struct Fields {
    /// Words in the file contents.
    pub(crate) text: Field,
    /// Words in the path.
    pub(crate) path: Field,
    /// Words in symbol names.
    pub(crate) symbol: Field,
}

fn schema() -> (Schema, Fields) {
    let mut schema = Schema::builder();
    let indexing = TextFieldIndexing::default()
        .set_tokenizer(TOKENIZER)
        .set_index_option(IndexRecordOption::WithFreqs);
    let options = TextOptions::default().set_indexing_options(indexing);
    let text = schema.add_text_field("text", options.clone());
    let path = schema.add_text_field("path", options.clone());
    let symbol = schema.add_text_field("symbol", options);
    (schema.build(), Fields { text, path, symbol })
}

/// The words in each field of a document, one per line.
#[derive(Debug)]
pub(crate) struct Digest {
    pub(crate) text: String,
    pub(crate) path: String,
    /// Words in symbol names.
    pub(crate) symbol: String,
}

/// Builds the index in memory, one document at a time.
pub(crate) struct WordIndexWriter {
    writer: SingleSegmentIndexWriter,
    fields: Fields,
}

impl WordIndexWriter {
    /// Creates an empty index. The finished index is about a tenth of the size of the text.
    pub(crate) fn new() -> Result<Self> {
        let (schema, fields) = schema();
        let tokenizers = TokenizerManager::default();
        tokenizers.register(TOKENIZER, LineTokenizer::default());
        let settings = IndexSettings {
            docstore_compression: Compressor::None,
            docstore_compress_dedicated_thread: false,
            ..IndexSettings::default()
        };
        let writer = IndexBuilder::new()
            .schema(schema)
            .settings(settings)
            .tokenizers(tokenizers)
            .single_segment_index_writer(RamDirectory::create(), FIRST_TABLE_BUDGET)?;
        Ok(Self { writer, fields })
    }

    /// Adds the next documents.
    pub(crate) fn add_all(&mut self, digests: Vec<Digest>) -> Result<()> {
        digests.into_iter().try_for_each(|digest| self.add(&digest))
    }

    fn add(&mut self, digest: &Digest) -> Result<()> {
        let Digest { text, path, symbol } = digest;
        let mut doc = TantivyDocument::default();
        doc.add_text(self.fields.text, text);
        doc.add_text(self.fields.path, path);
        doc.add_text(self.fields.symbol, symbol);
        Ok(self.writer.add_document(doc)?)
    }

    /// Completes the index.
    pub(crate) fn finish(self) -> Result<BuiltWordIndex> {
        Ok(BuiltWordIndex(self.writer.finalize()?))
    }
}

/// A complete index in memory.
pub(crate) struct BuiltWordIndex(Index);

impl BuiltWordIndex {
    /// Writes each file of the index as a section.
    pub(crate) fn write(self, out: &mut SectionWriter) -> Result<()> {
        let directory = self.0.directory();
        let mut files: Vec<_> = directory.list_managed_files().into_iter().collect();
        files.push(Path::new("meta.json").to_owned());
        files.sort_unstable();
        files.dedup();
        for file in files {
            let exists = directory.exists(&file).map_err(tantivy::TantivyError::from)?;
            if exists {
                let bytes = directory.atomic_read(&file).map_err(tantivy::TantivyError::from)?;
                out.section(format!("{INDEX_PREFIX}{}", file.display()), &bytes)?;
            }
        }
        Ok(())
    }
}

/// The word index of a memory-mapped segment.
pub(crate) struct WordIndex {
    /// Readers indexed by field ID. Cached because tantivy would look them up for every word.
    readers: Vec<FieldReader>,
    pub(crate) fields: Fields,
}

/// The readers for one field of the index.
pub(crate) struct FieldReader {
    pub(crate) index: Arc<InvertedIndexReader>,
    pub(crate) lengths: FieldNormReader,
}

impl WordIndex {
    /// Opens the index stored in the segment's sections. Verify their checksums first, because
    /// tantivy may panic on corrupt data.
    pub(crate) fn open(sections: &Sections) -> Result<Self> {
        let index = Index::open(SectionDirectory::new(sections.clone()))?;
        let (expected, fields) = schema();
        let segments = index.searchable_segments()?;
        let [segment] = segments.as_slice() else {
            return Err(EngineError::corrupt("index", "expected exactly one tantivy segment"));
        };
        if index.schema() != expected {
            return Err(EngineError::corrupt("index", "unexpected schema"));
        }
        let reader = SegmentReader::open(segment)?;
        if u64::from(reader.max_doc()) != sections.footer().num_docs {
            return Err(EngineError::corrupt("index", "document count does not match the footer"));
        }
        let open = |(field, _)| {
            let (index, lengths) =
                (reader.inverted_index(field)?, reader.get_fieldnorms_reader(field)?);
            Ok(FieldReader { index, lengths })
        };
        Ok(Self { readers: expected.fields().map(open).collect::<Result<_>>()?, fields })
    }

    /// Returns the reader for one of the index's `fields`.
    pub(crate) fn field(&self, field: Field) -> &FieldReader {
        &self.readers[field.field_id() as usize]
    }
}

impl std::fmt::Debug for WordIndex {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        write!(f, "WordIndex({} documents)", self.field(self.fields.text).lengths.num_docs())
    }
}
