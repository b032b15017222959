//! Makes the versions of a path: its different contents in the branches.

use super::contents::{Contents, Raw};
use crate::{
    Filter, Filtered, IngestError, content,
    plan::Unreadable,
    snapshot::{Item, key_path},
};
use ax_model::{BlobId, Content, FileKind, FileVersion, SkipReason, StoredBlob};
use bytes::Bytes;
use gix::{
    ObjectId,
    bstr::{BStr, BString},
};
use std::collections::BTreeSet;

/// Stores a text that is too large for the stream, and waits for it.
pub type PutBlob<'a> = &'a dyn Fn(Bytes) -> Result<StoredBlob, IngestError>;

/// Text bytes and skipped versions at one path.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Default)]
pub struct Weight {
    /// Bytes of text over all versions.
    pub text_bytes: u64,
    /// Versions whose text is left out.
    pub num_skipped: u64,
}

/// Makes versions. Each thread has one.
pub struct VersionMaker<'a> {
    /// Reads the contents.
    pub contents: Contents,
    /// Branch names, as numbered in the walk.
    pub branches: &'a [String],
    /// The number of branch additions as of which versions name their branches.
    pub as_of: u32,
    /// Largest file that counted as text in the old state, in bytes.
    pub old_max_file_bytes: u64,
    /// Files that counted as unreadable in the old state.
    pub unreadable: &'a BTreeSet<Unreadable>,
    /// Blobs whose text is left out.
    pub purged: &'a BTreeSet<ObjectId>,
    /// Most bytes of text in one change.
    pub inline_limit_bytes: usize,
    /// Stores the texts that do not fit.
    pub put_blob: PutBlob<'a>,
    /// The repository's name.
    pub repo: &'a str,
    /// What texts go through.
    pub filter: &'a Filter,
}

impl VersionMaker<'_> {
    /// Memory that [`VersionMaker::make`] needs, in bytes: the largest file as stored and as converted, and the texts
    /// in the change.
    pub fn num_bytes_needed(&self, path: &BStr, items: &[(usize, Item)]) -> usize {
        let sizes = distinct(items).into_iter().map(|(item, _)| self.contents.size(path, &item));
        let (largest, sum) = sizes
            .fold((0, 0), |(max, sum): (u64, u64), size| (max.max(size), sum.saturating_add(size)));
        let largest = usize::try_from(largest).unwrap_or(usize::MAX);
        let carried = usize::try_from(sum).unwrap_or(usize::MAX).min(self.inline_limit_bytes);
        largest.saturating_mul(2).saturating_add(carried)
    }

    /// One version for each distinct blob, in the branches' order of preference. Empty when the file is gone meanwhile.
    /// The first texts are in the change itself, as long as they fit; these have yet to go through
    /// [`VersionMaker::filter_inline`].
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

    /// Filters the texts within the changes of several paths, in one call.
    pub fn filter_inline(
        &self,
        paths: &mut [(BString, Vec<FileVersion>)],
    ) -> Result<(), IngestError> {
        let Some(filter) = &self.filter.plugins else { return Ok(()) };
        let (mut files, mut contents) = (Vec::new(), Vec::new());
        for (path, versions) in paths {
            for content in versions.iter_mut().map(|it| &mut it.content) {
                let Content::Inline(text) = &*content else { continue };
                files.push((key_path(path.as_ref()), text.clone()));
                *content = Content::Skipped(SkipReason::FilterFailed); // unless the filter says otherwise
                contents.push(content);
            }
        }
        let outcomes = filter.apply(self.repo, files).map_err(IngestError::Filter)?;
        for (content, outcome) in contents.into_iter().zip(outcomes) {
            *content = outcome.map_or_else(Content::Skipped, Content::Inline);
        }
        Ok(())
    }

    fn filtered(&self, path: &BStr, text: Bytes) -> Result<Filtered, IngestError> {
        self.filter.apply_to(self.repo, &key_path(path), text).map_err(IngestError::Filter)
    }

    /// The weight that this path had in an old state.
    pub fn weigh_old(&self, path: &BStr, items: &[(usize, Item)]) -> Result<Weight, IngestError> {
        let mut weight = Weight::default();
        for (item, _) in distinct(items) {
            if self.unreadable.contains(&Unreadable { path: path.to_owned(), blob: item.id }) {
                weight.num_skipped += 1; // it counted as skipped then, even if it can be read now
                continue;
            }
            match self.contents.read_up_to(path, &item, self.old_max_file_bytes) {
                Raw::Bytes { id, .. } if self.purged.contains(&id) => weight.num_skipped += 1,
                Raw::Bytes { bytes, .. } => match content::classify(bytes, item.flags.encoding) {
                    Ok(text) => match self.filtered(path, text.bytes)? {
                        Ok(text) => weight.text_bytes += text.len() as u64,
                        Err(_) => weight.num_skipped += 1,
                    },
                    Err(_) => weight.num_skipped += 1,
                },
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
        let (id, num_bytes, content, encoding) = match self.contents.read(path, item) {
            Raw::Gone => return Ok(None),
            // Not a skipped file, since the state would then count as emitted.
            Raw::Vanished => {
                let place = self.contents.place();
                let reason = "its HEAD is gone".to_owned();
                return Err(IngestError::Vanished { place, reason });
            }
            Raw::Skipped { id, reason, num_bytes } => (id, num_bytes, Content::Skipped(reason), ""),
            // It has no reason of its own, because earlier releases could not open a segment with one.
            Raw::Bytes { id, bytes } if self.purged.contains(&id) => {
                (id, bytes.len() as u64, Content::Skipped(SkipReason::Filtered), "")
            }
            Raw::Bytes { id, bytes } => {
                let num_bytes = bytes.len() as u64;
                let (content, encoding) =
                    self.place(path, content::classify(bytes, item.flags.encoding), left)?;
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
            generated: item.flags.generated,
            vendored: item.flags.vendored,
            language: item.flags.language.unwrap_or_default().to_owned(),
            as_of: self.as_of,
        }))
    }

    /// Puts a text into the change if there is room, and else into the object store.
    fn place(
        &self,
        path: &BStr,
        classified: Result<content::Text, SkipReason>,
        left: &mut usize,
    ) -> Result<(Content, &'static str), IngestError> {
        let text = match classified {
            Ok(text) => text,
            Err(reason) => return Ok((Content::Skipped(reason), "")),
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

    /// The sorted names of branches; none for a plain directory.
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

/// Weight of emitted versions.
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

/// Distinct contents, each with its branches. A link and a file with the same blob are distinct. An executable and an
/// ordinary file are not: the first branch decides which of the two is shown, and with which attributes.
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
