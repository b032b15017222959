//! Adds documents and deletions to a builder.

use super::{
    SegmentBuilder,
    pending::{Known, PendingDoc},
};
use crate::{
    Doc, EngineError, Result,
    builder::languages,
    rank::file_role,
    segment::{
        docs::{DocRecord, flag, is_storable},
        keys::KeyKind,
    },
};
use ax_model::DocKey;
use bytes::Bytes;

/// Bytes of text to buffer before indexing, for each trigram sorter. There is one sorter per core,
/// up to four. A chunk's trigrams, words and definitions need several times its size in memory.
const CHUNK_BYTES_PER_SORTER: usize = 4 << 20;
/// Maximum number of documents to buffer before indexing, regardless of their size.
const CHUNK_DOCS: usize = 1 << 15;
/// Maximum number of documents per segment. Leaves room for sentinel values in 32 bits.
const MAX_DOCS: usize = 1 << 30;
/// Maximum text size per segment. Keeps the posting lists well below 4 GiB.
const MAX_TEXT_BYTES: u64 = 8 << 30;

impl SegmentBuilder {
    /// Replaces all live versions of `key`, in this segment and older ones. An empty list deletes
    /// the key.
    ///
    /// # Errors
    /// Returns [`EngineError::Unindexable`] if `key` is a repository key or a text exceeds 4 GiB,
    /// and leaves the builder unchanged. After any other error, the builder must be discarded.
    pub fn put(&mut self, key: &DocKey, versions: Vec<Doc>) -> Result<()> {
        let versions = versions.into_iter().map(|doc| (doc, Known::default())).collect();
        self.put_known(key, versions)
    }

    /// Like [`Self::put`], but does only the work that finding the text needs, which takes about a
    /// third of the time. The documents have no definitions, and their text does not contribute to
    /// their score. The segment is marked as provisional, and a merge that parses completes it.
    ///
    /// # Errors
    /// The same as [`Self::put`].
    pub fn put_provisional(&mut self, key: &DocKey, versions: Vec<Doc>) -> Result<()> {
        let known = || Known { is_provisional: true, ..Known::default() };
        self.put_known(key, versions.into_iter().map(|doc| (doc, known())).collect())
    }

    /// Like [`Self::put`], but accepts existing definitions, so that a merge does not parse again.
    pub(crate) fn put_known(&mut self, key: &DocKey, versions: Vec<(Doc, Known)>) -> Result<()> {
        if versions.is_empty() {
            return self.delete(key);
        }
        self.check(key, &versions)?;
        let first = self.docs.len() as u32;
        let number =
            self.keys.set(key.encode(), KeyKind::Put, first..first + versions.len() as u32);
        for (doc, known) in versions {
            self.add_doc(key, number, doc, known);
        }
        let chunk_bytes = CHUNK_BYTES_PER_SORTER * self.sorters.len();
        if self.pending_bytes >= chunk_bytes || self.pending.len() >= CHUNK_DOCS {
            self.flush()?;
        }
        Ok(())
    }

    /// Deletes the key on every branch.
    ///
    /// # Errors
    /// Returns [`EngineError::Unindexable`] if `key` is a repository key.
    pub fn delete(&mut self, key: &DocKey) -> Result<()> {
        check_is_file(key)?;
        self.keys.set(key.encode(), KeyKind::Deleted, 0..0);
        Ok(())
    }

    fn check(&self, key: &DocKey, versions: &[(Doc, Known)]) -> Result<()> {
        check_is_file(key)?;
        let mut text_bytes = self.text_bytes;
        for (doc, _) in versions {
            let len = doc.text.as_ref().map_or(0, Bytes::len);
            if u32::try_from(len).is_err() {
                return Err(EngineError::Unindexable(format!(
                    "{key}: text is too large ({len} bytes)"
                )));
            }
            if !is_storable(&doc.version.blob) {
                return Err(EngineError::Unindexable(format!("{key}: blob id is too long")));
            }
            text_bytes += len as u64;
        }
        if text_bytes > MAX_TEXT_BYTES && !self.docs.is_empty() {
            return Err(EngineError::SegmentFull("reached the limit of 8 GiB of text"));
        }
        if self.docs.len() + versions.len() > MAX_DOCS {
            return Err(EngineError::SegmentFull("reached the limit of a billion documents"));
        }
        Ok(())
    }

    fn add_doc(&mut self, key: &DocKey, number: u32, doc: Doc, known: Known) {
        let Doc { version, text, committed_at_ms } = doc;
        let (text, skip) = match text {
            Ok(text) => (text, None),
            Err(reason) => (Bytes::new(), Some(reason)),
        };
        let language = languages::named(&version.language);
        let end = self.text_bytes + text.len() as u64;
        let mut flags = file_role::flags(&key.path);
        flags |= if version.generated { flag::GENERATED } else { 0 };
        flags |= if version.vendored { flag::VENDORED } else { 0 };
        let id = self.docs.len() as u32;
        self.docs.push(DocRecord {
            key: number,
            repo: self.tables.repos.intern(key.repo.as_str()),
            text: self.text_bytes..end,
            first_block: 0,
            branches: self.tables.branch_sets.intern(&version.branches.join("\0")),
            as_of: version.as_of,
            language: 0, // set when the chunk is indexed, like `first_block`
            encoding: self.tables.encodings.intern(&version.encoding),
            kind: version.kind,
            skip,
            flags,
            depth: file_role::depth(&key.path),
            blob: version.blob,
            num_bytes: version.num_bytes,
            committed_at_ms,
        });
        self.text_bytes = end;
        self.pending_bytes += text.len();
        let (path, Known { definitions: known, findings, is_provisional }) =
            (key.path.clone(), known);
        self.is_provisional |= is_provisional;
        self.pending.push(PendingDoc {
            doc: id,
            path,
            text,
            language,
            known,
            findings,
            is_provisional: is_provisional || self.is_history,
        });
    }
}

fn check_is_file(key: &DocKey) -> Result<()> {
    if key.is_repo() {
        return Err(EngineError::Unindexable(format!("{key}: the path is empty")));
    }
    Ok(())
}
