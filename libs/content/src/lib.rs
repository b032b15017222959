//! The only source of file content from git. It turns a version of a file into [`Text`], or into the
//! reason why it is [`Withheld`].
//!
//! | step | withholds | done by |
//! |---|---|---|
//! | 1. path rules | excluded files | [`Revision`] |
//! | 2. purged paths | versions from before the purge | [`ContentReader`] |
//! | 3. purged blobs | these blobs, at every path | [`Policy::decode`] |
//! | 4. decoding | binary files | [`Policy::decode`] |
//! | 5. filters | whole files, or parts of them | [`Policy::filter`] |
//!
//! [`ContentReader`] runs all steps for history, revisions, trends and monitors. The index starts at
//! step 3: its trees are already pruned by the path rules, and a purge lists the indexed versions of
//! a path as blobs.

mod filter;
pub mod purged_blobs;
mod purged_paths;
mod reader;
mod redactions;

pub use filter::{Filter, Filtered, TextFilter, UsedFilters};
pub use reader::{ContentReader, Revision, Shown};
pub use redactions::redacted_additions;

use ax_git::{charset::Charset, content::classify, notebook};
use ax_model::{Code, CodedError, SkipReason};
use ax_proto::search::OmissionReason;
use bytes::Bytes;
use gix::ObjectId;
use std::collections::BTreeSet;

/// Why a version of a file has no text.
#[derive(Debug, Clone, thiserror::Error)]
#[expect(missing_docs, reason = "the messages describe the variants")]
pub enum Withheld {
    #[error("the file is excluded by the repository's path rules")]
    Excluded,
    #[error("that version of the file was purged")]
    Purged,
    #[error(
        "that version of the file may have been purged, because it was not authored after the purge"
    )]
    MaybePurged,
    #[error("that version of the file is excluded by a filter")]
    Filtered,
    #[error("that version of the file is not text")]
    NotText(SkipReason),
    #[error("the file is larger than {} MiB", max_bytes >> 20)]
    TooLarge { max_bytes: u64 },
    #[error("that version of the file is not available")]
    Unreadable,
    #[error("a filter failed on that version of the file")]
    FilterFailed,
    #[error("{0}")]
    FilterUnavailable(String),
}

/// Decoded text that has not been filtered yet. It must not be stored or sent.
#[derive(Debug, Clone, Default)]
pub struct Unfiltered {
    /// The text, in UTF-8.
    pub bytes: Bytes,
    /// The original encoding; empty for plain UTF-8.
    pub encoding: &'static str,
    /// The language of a notebook's kernel; empty for other files.
    pub notebook_language: &'static str,
}

/// Text that may be stored and sent.
#[derive(Debug, Default)]
pub struct Text {
    /// The text, in UTF-8.
    pub bytes: Bytes,
    /// The language of a notebook's kernel; empty for other files.
    pub notebook_language: &'static str,
    /// Whether the line endings or the encoding were converted.
    pub is_converted: bool,
    /// Whether a filter changed the text.
    pub is_redacted: bool,
}

/// How to decode a file.
#[derive(Clone, Copy, Default)]
pub struct Decoding {
    /// The encoding that the repository declares for the file.
    pub charset: Option<Charset>,
    /// Whether a notebook stays JSON, as it did in older releases.
    pub keeps_notebooks: bool,
}

/// The rules for a repository's content that do not depend on the revision.
pub struct Policy<'a> {
    /// The repository's name.
    pub repo: &'a str,
    /// The active filters.
    pub filter: &'a Filter,
    /// The blobs that purges list.
    pub purged_blobs: BTreeSet<ObjectId>,
}

impl Policy<'_> {
    /// Converts the `data` of a blob to text, unless the blob was purged.
    pub fn decode(
        &self,
        path: &[u8],
        (blob, data): (ObjectId, Vec<u8>),
        decoding: Decoding,
    ) -> Result<Unfiltered, Withheld> {
        if self.is_purged(blob) {
            return Err(Withheld::Purged);
        }
        let text = classify(data, decoding.charset).map_err(Withheld::NotText)?;
        let (text, notebook_language) =
            if decoding.keeps_notebooks { (text, "") } else { notebook::convert(path, text) };
        Ok(Unfiltered { bytes: text.bytes, encoding: text.encoding, notebook_language })
    }

    /// Checks whether a purge lists the blob.
    pub fn is_purged(&self, blob: ObjectId) -> bool {
        self.purged_blobs.contains(&blob)
    }

    /// Filters texts, each with its path. Fails if the filters are unavailable. Blocking.
    pub fn filter(&self, files: Vec<(String, Bytes)>) -> Result<Vec<Filtered>, CodedError> {
        let Some(plugins) = &self.filter.plugins else {
            return Ok(files.into_iter().map(|(_, text)| Ok(text)).collect());
        };
        let num_files = files.len();
        let mut outcomes = plugins.apply(self.repo, files)?;
        outcomes.resize(num_files, Err(SkipReason::FilterFailed));
        Ok(outcomes)
    }

    /// Filters a single text.
    pub fn filter_one(&self, path: &str, text: Bytes) -> Result<Filtered, CodedError> {
        Ok(self.filter(vec![(path.to_owned(), text)])?.swap_remove(0))
    }
}

impl Withheld {
    /// Returns the reason as the index stores it.
    pub fn skip_reason(&self) -> SkipReason {
        match self {
            // Older releases cannot open a segment with a new skip reason.
            Self::Excluded | Self::Purged | Self::MaybePurged | Self::Filtered => {
                SkipReason::Filtered
            }
            Self::NotText(reason) => *reason,
            Self::TooLarge { .. } => SkipReason::TooLarge,
            Self::Unreadable => SkipReason::Unreadable,
            Self::FilterFailed | Self::FilterUnavailable(_) => SkipReason::FilterFailed,
        }
    }

    /// Returns the reason as a diff reports it.
    pub fn omission(&self) -> OmissionReason {
        match self {
            Self::Excluded | Self::Filtered => OmissionReason::Filtered,
            Self::Purged | Self::MaybePurged => OmissionReason::Purged,
            Self::NotText(_) => OmissionReason::NotText,
            Self::TooLarge { .. } => OmissionReason::TooLarge,
            Self::Unreadable => OmissionReason::Unreadable,
            Self::FilterFailed | Self::FilterUnavailable(_) => OmissionReason::FilterFailed,
        }
    }

    /// Returns an error if the text at `path` should be searchable, so that a search without it is
    /// incomplete. For the other reasons, the index has no text either.
    pub fn failure(&self, path: &str) -> Option<CodedError> {
        let message = match self {
            Self::Unreadable => {
                format!("cannot read `{path}`: its git object is missing or corrupt")
            }
            Self::FilterFailed => format!("a filter failed on `{path}`"),
            Self::MaybePurged => format!("`{path}`: {self}"),
            Self::FilterUnavailable(_) => return Some(self.clone().into()),
            Self::Excluded
            | Self::Purged
            | Self::Filtered
            | Self::NotText(_)
            | Self::TooLarge { .. } => return None,
        };
        Some(CodedError::new(Code::NoHistory, message))
    }
}

impl From<Withheld> for CodedError {
    fn from(reason: Withheld) -> Self {
        let is_outage = matches!(reason, Withheld::FilterUnavailable(_));
        Self::new(
            if is_outage { Code::HistoryUnavailable } else { Code::NoHistory },
            reason.to_string(),
        )
    }
}
