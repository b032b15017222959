//! Reads the text of old blobs and commit messages, and applies purges and content filters to it.

use super::{gone, lacks};
use crate::{Filter, purged_blobs::purged_blob_ids};
use ax_ingest_git::{content, notebook};
use ax_model::{CodedError, SkipReason};
use ax_proto::{cluster::Registration, search::HistoryResponse};
use bytes::Bytes;
use gix::{ObjectId, Repository};
use std::collections::BTreeSet;

/// Maximum size of a file that can be read.
const MAX_BYTES: u64 = 4 << 20;
/// Maximum size of a file whose text is searched, which is the default limit of the index.
const MAX_SEARCHED_BYTES: u64 = 64 << 20;
/// The path under which filters receive a commit message.
const MESSAGE_PATH: &str = ".git/COMMIT_EDITMSG";

/// A file as the index would store it.
#[derive(Debug, Default)]
pub(super) struct Searchable {
    /// The filtered text. Empty if the index would have only the file's path.
    pub text: Bytes,
    /// The size of the text, or of the blob if there is no text.
    pub num_bytes: u64,
    pub notebook_language: &'static str,
    /// Whether the line endings or the encoding were converted.
    pub is_converted: bool,
    /// Whether a filter or the conversion of a notebook changed the text.
    pub is_rewritten: bool,
}

/// The only source of file content in a history response.
pub(super) struct Texts<'a> {
    repo: &'a Repository,
    registration: &'a Registration,
    filter: &'a Filter,
    purged_blobs: BTreeSet<ObjectId>,
}

impl<'a> Texts<'a> {
    pub fn new(repo: &'a Repository, registration: &'a Registration, filter: &'a Filter) -> Self {
        Self { repo, registration, filter, purged_blobs: purged_blob_ids(registration) }
    }

    /// Returns the text or the image in `blob`, which is a version of the file at `path`.
    pub fn read(&self, path: &str, blob: ObjectId) -> Result<HistoryResponse, CodedError> {
        if self.is_purged(path, blob) {
            return Err(lacks("that version of the file was purged"));
        }
        self.require_within_limit(blob)?;
        let data = self.repo.find_blob(blob).map_err(|_| gone())?.take_data();
        let found = text_or_image(data, &self.registration.name, path, self.filter)?;
        Ok(HistoryResponse { blob: blob.to_string(), ..found })
    }

    /// Returns the text to search in a regular file, or `None` if the file was purged.
    pub fn searchable(&self, path: &str, blob: ObjectId) -> Result<Option<Searchable>, CodedError> {
        if self.is_purged(path, blob) {
            return Ok(None);
        }
        let missing =
            |_| lacks(&format!("cannot read `{path}`: its git object is missing or corrupt"));
        let num_bytes = self.repo.find_header(blob).map_err(missing)?.size();
        let without_text = Ok(Some(Searchable { num_bytes, ..Searchable::default() }));
        if num_bytes > MAX_SEARCHED_BYTES {
            return without_text;
        }
        let data = self.repo.find_blob(blob).map_err(missing)?.take_data();
        let Ok(text) = content::classify(data, None) else { return without_text };
        let (text, notebook_language) = notebook::convert(path.as_bytes(), text);
        let (decoded, is_recoded) = (text.bytes.clone(), !text.encoding.is_empty());
        let filtered = self.filter.apply_to(&self.registration.name, path, text.bytes);
        match filtered.map_err(|error| lacks(&error.message))? {
            Ok(text) => {
                let is_converted = is_recoded || decoded.len() as u64 != num_bytes;
                let is_rewritten = !notebook_language.is_empty()
                    || text.as_ptr_range() != decoded.as_ptr_range() && text != decoded;
                Ok(Some(Searchable {
                    num_bytes: text.len() as u64,
                    text,
                    notebook_language,
                    is_converted,
                    is_rewritten,
                }))
            }
            Err(SkipReason::FilterFailed) => Err(lacks(&format!("a filter failed on `{path}`"))),
            Err(_) => without_text,
        }
    }

    /// Returns the blob that `file` was converted from, if both have the same lines.
    pub fn unconverted(&self, file: &Searchable, blob: ObjectId) -> Option<Bytes> {
        if file.is_rewritten {
            return None;
        }
        let data = self.repo.find_blob(blob).ok()?.take_data();
        let num_lines = |text: &[u8]| gix::bstr::ByteSlice::lines_with_terminator(text).count();
        (!data.contains(&0) && num_lines(&data) == num_lines(&file.text)).then(|| data.into())
    }

    /// Returns a number that changes whenever the output of the filters can change.
    pub fn filter_stamp(&self) -> u64 {
        self.filter.stamp()
    }

    /// Filters commit messages. An excluded message becomes empty.
    pub fn filter_messages(
        &self,
        messages: impl Iterator<Item = String>,
    ) -> Result<Vec<String>, CodedError> {
        let Some(plugins) = &self.filter.plugins else { return Ok(messages.collect()) };
        let files = messages.map(|text| (MESSAGE_PATH.to_owned(), text.into())).collect();
        let filtered = plugins.apply(&self.registration.name, files);
        let texts = filtered.map_err(|error| lacks(&error.message))?.into_iter();
        Ok(texts.map(|text| String::from_utf8_lossy(&text.unwrap_or_default()).into()).collect())
    }

    fn require_within_limit(&self, blob: ObjectId) -> Result<(), CodedError> {
        match self.repo.find_header(blob).map_err(|_| gone())?.size() {
            ..=MAX_BYTES => Ok(()),
            _ => Err(lacks("the file is larger than 4 MiB")),
        }
    }

    fn is_purged(&self, path: &str, blob: ObjectId) -> bool {
        let mut paths = self.registration.purged.iter().flat_map(|purged| &purged.paths);
        paths.any(|purged| ax_cluster::is_within(path, &purged.path))
            || self.purged_blobs.contains(&blob)
    }
}

/// Returns the filtered text of a blob, or the unchanged bytes of an image. Filters accept only
/// text, so they receive an image as an empty file, which they can exclude by its path.
fn text_or_image(
    data: Vec<u8>,
    repo: &str,
    path: &str,
    filter: &Filter,
) -> Result<HistoryResponse, CodedError> {
    let filtered = |text: Bytes| -> Result<Bytes, CodedError> {
        let outcome = filter.apply_to(repo, path, text).map_err(|it| lacks(&it.message))?;
        outcome.map_err(|_| lacks("that version of the file is excluded by a filter"))
    };
    let image = has_image_signature(&data).then(|| Bytes::copy_from_slice(&data));
    match (content::classify(data, None), image) {
        (Ok(text), _) => {
            let (text, language) = notebook::convert(path.as_bytes(), text);
            Ok(HistoryResponse {
                text: filtered(text.bytes)?,
                notebook_language: language.to_owned(),
                ..Default::default()
            })
        }
        (Err(_), Some(image)) => {
            filtered(Bytes::new()).map(|_| HistoryResponse { text: image, ..Default::default() })
        }
        (Err(_), None) => Err(lacks("that version of the file is not text")),
    }
}

/// Checks for the first bytes of a PNG, JPEG, GIF or WebP file.
fn has_image_signature(data: &[u8]) -> bool {
    data.starts_with(b"\x89PNG")
        || data.starts_with(b"\xff\xd8\xff")
        || data.starts_with(b"GIF8")
        || data.starts_with(b"RIFF") && data.get(8..).is_some_and(|it| it.starts_with(b"WEBP"))
}
