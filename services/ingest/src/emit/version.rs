//! Builds the versions of a path: one for each distinct content across the branches.

use super::contents::{Contents, Raw};
use crate::{IngestError, plan::Unreadable};
use ax_content::{Decoding, Filtered, Policy, Unfiltered, Withheld};
use ax_git::{
    SourceError,
    generated::is_generated,
    notebook,
    state::Limits,
    tree_diff::{Item, key_path},
};
use ax_model::{BlobId, Content, FileKind, FileVersion, SkipReason, StoredBlob};
use bytes::Bytes;
use gix::{
    ObjectId,
    bstr::{BStr, BString},
};
use std::collections::BTreeSet;

/// Blocking callback that stores a text that is too large for the stream.
pub type PutBlob<'a> = &'a dyn Fn(Bytes) -> Result<StoredBlob, IngestError>;

/// Text bytes and skipped versions at one path.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Default)]
pub struct Weight {
    /// Bytes of text across all versions.
    pub text_bytes: u64,
    /// Number of versions whose text is omitted.
    pub num_skipped: u64,
}

/// A per-thread builder of file versions.
pub struct VersionMaker<'a> {
    /// Reader for file contents.
    pub contents: Contents,
    /// Branch names, indexed as in the walk.
    pub branches: &'a [String],
    /// Branch addition count that the branch names in the versions refer to.
    pub as_of: u32,
    /// Limits that applied to the old state.
    pub old_limits: Limits,
    /// Files that were unreadable in the old state.
    pub unreadable: &'a BTreeSet<Unreadable>,
    /// Maximum inline text per change, in bytes.
    pub inline_limit_bytes: usize,
    /// Callback that stores texts that do not fit inline.
    pub put_blob: PutBlob<'a>,
    /// The purges and content filters.
    pub policy: Policy<'a>,
}

impl VersionMaker<'_> {
    /// Returns the memory that [`VersionMaker::make`] needs, in bytes: the largest file, both raw
    /// and converted, plus the inline texts.
    pub fn num_bytes_needed(&self, path: &BStr, items: &[(usize, Item)]) -> usize {
        let sizes = distinct(items).into_iter().map(|(item, _)| self.contents.size(path, &item));
        let (largest, sum) = sizes
            .fold((0, 0), |(max, sum): (u64, u64), size| (max.max(size), sum.saturating_add(size)));
        let largest = usize::try_from(largest).unwrap_or(usize::MAX);
        let carried = usize::try_from(sum).unwrap_or(usize::MAX).min(self.inline_limit_bytes);
        largest.saturating_mul(2).saturating_add(carried)
    }

    /// Builds one version per distinct blob, in branch priority order. Returns none if the file has
    /// since been deleted. Texts are inlined for as long as they fit. The caller must still pass
    /// inline texts through [`VersionMaker::filter_inline`].
    pub fn make(
        &self,
        path: &BStr,
        items: &[(usize, Item)],
    ) -> Result<Vec<FileVersion>, IngestError> {
        let mut left = self.inline_limit_bytes;
        let mut versions = Vec::new();
        for (item, branches) in distinct(items) {
            versions.extend(self.version(path, &item, branches, &mut left)?);
        }
        Ok(versions)
    }

    /// Filters the inline texts of several paths in one call.
    pub fn filter_inline(
        &self,
        paths: &mut [(BString, Vec<FileVersion>)],
    ) -> Result<(), IngestError> {
        if self.policy.filter.plugins.is_none() {
            return Ok(());
        }
        let (mut files, mut contents) = (Vec::new(), Vec::new());
        for (path, versions) in paths {
            for content in versions.iter_mut().map(|version| &mut version.content) {
                let Content::Inline(text) = &*content else { continue };
                files.push((key_path(path.as_ref()), text.clone()));
                *content = Content::Skipped(SkipReason::FilterFailed); // until the filter returns a result
                contents.push(content);
            }
        }
        let outcomes = self.policy.filter(files).map_err(IngestError::Filter)?;
        for (content, outcome) in contents.into_iter().zip(outcomes) {
            *content = outcome.map_or_else(Content::Skipped, Content::Inline);
        }
        Ok(())
    }

    fn filtered(&self, path: &BStr, text: Bytes) -> Result<Filtered, IngestError> {
        self.policy.filter_one(&key_path(path), text).map_err(IngestError::Filter)
    }

    /// Computes the weight that this path had in an old state.
    pub fn weigh_old(&self, path: &BStr, items: &[(usize, Item)]) -> Result<Weight, IngestError> {
        let mut weight = Weight::default();
        for (item, _) in distinct(items) {
            if self.unreadable.contains(&Unreadable { path: path.to_owned(), blob: item.id }) {
                weight.num_skipped += 1; // it was skipped then, even if it is readable now
                continue;
            }
            match self.contents.read_up_to(path, &item, self.old_limits.max_file_bytes) {
                Raw::Bytes { id, bytes } => {
                    let keeps_notebooks = !self.old_limits.converts_notebooks();
                    let decoding = Decoding { charset: item.flags.encoding, keeps_notebooks };
                    if let Ok(text) = self.policy.decode(path, (id, bytes), decoding)
                        && let Ok(text) = self.filtered(path, text.bytes)?
                    {
                        weight.text_bytes += text.len() as u64;
                    } else {
                        weight.num_skipped += 1;
                    }
                }
                Raw::Skipped { .. } => weight.num_skipped += 1,
                Raw::Gone | Raw::Vanished => {}
            }
        }
        Ok(weight)
    }

    fn version(
        &self,
        path: &BStr,
        item: &Item,
        branches: Vec<usize>,
        left: &mut usize,
    ) -> Result<Option<FileVersion>, IngestError> {
        let mut generated = item.flags.generated;
        let mut language = item.flags.language.unwrap_or_default();
        let (id, num_bytes, content, encoding) = match self.contents.read(path, item) {
            Raw::Gone => return Ok(None),
            // Fail instead of skipping the file, or the state would be recorded as fully emitted.
            Raw::Vanished => {
                let place = self.contents.place();
                let reason = "HEAD is missing".to_owned();
                return Err(IngestError::Source(SourceError::Vanished { place, reason }));
            }
            Raw::Skipped { id, reason, num_bytes } => (id, num_bytes, Content::Skipped(reason), ""),
            Raw::Bytes { id, bytes } => {
                let num_bytes = bytes.len() as u64;
                let decoding = Decoding { charset: item.flags.encoding, keeps_notebooks: false };
                let classified = self.policy.decode(path, (id, bytes), decoding);
                let kernel = classified.as_ref().map_or("", |text| text.notebook_language);
                // An attribute overrides the kernel, unless it only marks the file as a notebook.
                if !kernel.is_empty() && matches!(language, "" | notebook::LANGUAGE) {
                    language = kernel;
                }
                generated |= !item.flags.handwritten
                    && classified.as_ref().is_ok_and(|text| is_generated(path, &text.bytes));
                let (content, encoding) = self.place(path, classified, left)?;
                (id, num_bytes, content, encoding)
            }
        };
        Ok(Some(FileVersion {
            blob: blob_id(id),
            branches: self.names(branches),
            content,
            kind: item.kind,
            num_bytes,
            encoding: encoding.to_owned(),
            generated,
            vendored: item.flags.vendored,
            language: language.to_owned(),
            as_of: self.as_of,
        }))
    }

    /// Inlines a text in the change if it fits, or else writes it to the object store.
    fn place(
        &self,
        path: &BStr,
        classified: Result<Unfiltered, Withheld>,
        left: &mut usize,
    ) -> Result<(Content, &'static str), IngestError> {
        let text = match classified {
            Ok(text) => text,
            Err(reason) => return Ok((Content::Skipped(reason.skip_reason()), "")),
        };
        if text.bytes.len() <= *left {
            *left -= text.bytes.len();
            return Ok((Content::Inline(text.bytes), text.encoding));
        }
        Ok(match self.filtered(path, text.bytes)? {
            Ok(bytes) => (Content::Stored((self.put_blob)(bytes)?), text.encoding),
            Err(reason) => (Content::Skipped(reason), ""),
        })
    }

    /// Returns the sorted branch names. A plain directory has none.
    fn names(&self, branches: Vec<usize>) -> Vec<String> {
        let mut names: Vec<String> = branches
            .into_iter()
            .filter_map(|branch| self.branches.get(branch))
            .filter(|name| !name.is_empty())
            .cloned()
            .collect();
        names.sort();
        names
    }
}

/// Computes the weight of the emitted versions.
pub fn weigh(versions: &[FileVersion]) -> Weight {
    let mut weight = Weight::default();
    for version in versions {
        match &version.content {
            Content::Inline(text) => weight.text_bytes += text.len() as u64,
            Content::Stored(blob) => weight.text_bytes += blob.num_bytes,
            Content::Skipped(_) => weight.num_skipped += 1,
        }
    }
    weight
}

/// Returns the distinct contents, each with its branches. A symlink and a file with the same blob
/// are distinct. An executable and a regular file are not: the first branch determines the mode and
/// attributes that are shown.
fn distinct(items: &[(usize, Item)]) -> Vec<(Item, Vec<usize>)> {
    let mut found: Vec<(Item, Vec<usize>)> = Vec::new();
    for (branch, item) in items {
        let same = |known: &Item| known.id == item.id && class(known.kind) == class(item.kind);
        match found.iter_mut().find(|(known, _)| same(known)) {
            Some((_, branches)) => branches.push(*branch),
            None => found.push((*item, vec![*branch])),
        }
    }
    found
}

fn class(kind: FileKind) -> u8 {
    match kind {
        FileKind::Regular | FileKind::Executable => 0,
        FileKind::Symlink => 1,
        FileKind::Submodule => 2,
    }
}

fn blob_id(id: ObjectId) -> BlobId {
    BlobId(id.as_slice().to_vec())
}
