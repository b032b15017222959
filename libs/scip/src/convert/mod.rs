//! Converts an upload to its stored parts while it arrives. Memory holds the list of files, one
//! document, one part and the tables, each of which has a limit.

use crate::{
    MAX_INDEX_BYTES,
    import::{decode, default_unit, import},
    index_too_large,
    listing::{self, Listing},
    malformed,
    messages::{Metadata, index},
    table, wire,
};
use ax_model::{Code, CodedError};
use ax_proto::scip::{ColumnUnit, File, Part, Upload};
use prost::Message;
use std::collections::BTreeSet;

/// Larger documents are skipped. They describe generated files.
const MAX_DOCUMENT_BYTES: u64 = 16 << 20;
/// A part is complete when its documents reach this size.
const PART_BYTES: usize = 512 << 10;

/// Returns the URI of the folder that was indexed, given the first bytes of an index.
pub fn project_root(mut start: &[u8]) -> Option<String> {
    let (header, payload) = wire::take_field(&mut start).ok()?;
    let metadata: Metadata = decode(payload).ok().filter(|_| header.number == index::METADATA)?;
    Some(metadata.project_root)
}

/// Converts one upload: the list of a commit's files, followed by a SCIP index.
#[derive(Default)]
pub struct Converter {
    upload: Upload,
    listing: Listing,
    num_index_bytes: u64,
    /// The incomplete last field of the index.
    pending: Vec<u8>,
    /// Number of bytes that remain of a field that is not needed.
    num_to_skip: u64,
    /// The default unit of columns. It is `None` until the metadata has been read.
    unit: Option<ColumnUnit>,
    /// The path of the first document that is not in the list.
    first_unlisted: Option<String>,
    part: Part,
    part_bytes: usize,
    complete: Vec<Part>,
    tables: table::Builder,
}

impl Converter {
    /// Starts a conversion. The paths in the index are relative to `upload.root`. Files with one of
    /// the `withheld` blobs are skipped.
    pub fn new(upload: Upload, withheld: BTreeSet<String>) -> Self {
        Self { upload, listing: Listing::without(withheld), ..Self::default() }
    }

    /// Reads the next bytes, and returns the parts that they complete. Parts are numbered from zero
    /// in the order in which they are returned.
    pub fn push(&mut self, bytes: &[u8]) -> Result<Vec<Part>, CodedError> {
        let bytes = self.listing.read(bytes)?;
        self.num_index_bytes += bytes.len() as u64;
        if self.num_index_bytes > MAX_INDEX_BYTES {
            return Err(index_too_large());
        }
        let mut pending = std::mem::take(&mut self.pending);
        pending.extend_from_slice(bytes);
        let num_left = self.read_fields(&pending)?;
        pending.drain(..pending.len() - num_left);
        self.pending = pending;
        Ok(std::mem::take(&mut self.complete))
    }

    /// Checks that the upload is complete. Returns its description and the remaining parts.
    pub fn finish(mut self) -> Result<(Upload, Vec<Part>), CodedError> {
        if !self.listing.is_complete {
            return Err(listing::invalid());
        }
        if self.num_index_bytes == 0 {
            return Err(malformed("it is empty"));
        }
        if !self.pending.is_empty() || self.num_to_skip > 0 {
            return Err(malformed("it is truncated"));
        }
        if self.upload.num_files == 0 {
            return Err(no_files(self.first_unlisted));
        }
        if !self.part.documents.is_empty() {
            self.complete_part();
        }
        self.complete.extend(self.tables.finish(&mut self.upload));
        Ok((self.upload, self.complete))
    }

    /// Reads the complete fields, and returns the number of bytes that are left.
    fn read_fields(&mut self, mut bytes: &[u8]) -> Result<usize, CodedError> {
        loop {
            let num_skipped = self.num_to_skip.min(bytes.len() as u64);
            self.num_to_skip -= num_skipped;
            bytes = &bytes[num_skipped as usize..];
            let Some(header) = wire::header(bytes)? else { return Ok(bytes.len()) };
            if self.unit.is_none() && header.number != index::METADATA {
                return Err(malformed("it does not start with metadata"));
            }
            // The only other field describes the symbols of dependencies. It is not stored, because
            // they may come from a repository with different permissions.
            let is_needed = matches!(header.number, index::METADATA | index::DOCUMENT);
            if !is_needed || header.payload_len > MAX_DOCUMENT_BYTES {
                self.upload.num_skipped += u64::from(header.number == index::DOCUMENT);
                (bytes, self.num_to_skip) = (&bytes[header.len..], header.payload_len);
            } else if header.payload_len > (bytes.len() - header.len) as u64 {
                return Ok(bytes.len());
            } else {
                let (_, payload) = wire::take_field(&mut bytes)?;
                match self.unit.filter(|_| header.number == index::DOCUMENT) {
                    Some(unit) => self.read_document(payload, unit)?,
                    None => self.read_metadata(decode(payload)?),
                }
            }
        }
    }

    fn read_metadata(&mut self, metadata: Metadata) {
        let tool = metadata.tool.unwrap_or_default();
        self.unit = Some(default_unit(&tool.name));
        self.upload.indexer = format!("{:.64}", tool.name);
        self.upload.indexer_version = format!("{:.64}", tool.version);
    }

    fn read_document(&mut self, bytes: &[u8], unit: ColumnUnit) -> Result<(), CodedError> {
        let (relative, document) = import(bytes, unit)?;
        let path = listing::join(&self.upload.root, &relative).unwrap_or(relative);
        let Some((document, blob)) = document.zip(self.listing.take(&path)) else {
            self.upload.num_skipped += 1;
            self.first_unlisted.get_or_insert(path);
            return Ok(());
        };
        let (part, index) = (self.upload.num_document_parts, self.part.documents.len() as u32);
        self.tables.add(File { path, blob, part, document: index }, &document)?;
        self.upload.num_files += 1;
        self.upload.num_occurrences += document.occurrences.len() as u64;
        self.part_bytes += document.encoded_len();
        self.part.documents.push(document);
        if self.part_bytes >= PART_BYTES {
            self.complete_part();
        }
        Ok(())
    }

    fn complete_part(&mut self) {
        self.complete.push(std::mem::take(&mut self.part));
        self.upload.num_document_parts += 1;
        self.part_bytes = 0;
    }
}

fn no_files(first_unlisted: Option<String>) -> CodedError {
    let Some(path) = first_unlisted else {
        return CodedError::new(Code::ScipInvalid, "the SCIP index has no documents")
            .hint("check the indexer's output for errors");
    };
    let message = format!("no file of the SCIP index is in the commit; the first is `{path:.200}`");
    CodedError::new(Code::ScipInvalid, message)
        .in_field("root")
        .hint("set --root to the folder that the indexer ran in, and commit any changed files")
}

#[cfg(test)]
mod tests;
