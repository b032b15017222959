//! A reference model of a partition's contents, implemented as a simple map.

use crate::{Violation, check};
use ax_model::{Change, ChangeBody, Content, ContentHash, DocKey};
use std::collections::BTreeMap;

/// Git blob ids, keyed by `repository/path`.
pub type Files = BTreeMap<String, String>;

/// The replayed state of a partition whose repositories have one branch each.
#[derive(Default, Clone)]
pub struct Model {
    /// Keyed by `repository/path`.
    documents: BTreeMap<String, Document>,
    /// Latest rewrite number of each repository. Documents with a lower `as_of` were deleted.
    rewritten: BTreeMap<String, u32>,
}

#[derive(Clone)]
struct Document {
    key: DocKey,
    blob: String,
    as_of: u32,
    /// Content hash, if the text is in the object store.
    stored: Option<ContentHash>,
    /// Whether the index may omit this document. Its text may have been garbage collected from the
    /// object store because a later change replaces it. Or a stalled ingest process appended it
    /// after its repository was rewritten, so it survives only until a merge removes it.
    may_be_missing: bool,
}

impl Model {
    /// Returns the hashes of the large texts that a rebuild would need from the object store.
    pub fn stored_texts(&self) -> impl Iterator<Item = ContentHash> {
        self.documents.values().filter_map(|document| document.stored)
    }

    /// Applies the next change.
    pub fn apply(&mut self, Change { key, body, .. }: Change) {
        let (repo, path) = (key.repo.to_string(), format!("{}/{}", key.repo, key.path));
        match body {
            ChangeBody::DeleteHistory => {}
            _ if key.is_history() => {} // a search for files never returns commits
            ChangeBody::Put(versions) => {
                let (blob, as_of) = (versions[0].blob.to_string(), versions[0].as_of);
                let stored = match &versions[0].content {
                    Content::Stored(text) => Some(ContentHash(text.hash)),
                    _ => None,
                };
                let may_be_missing = stored.is_some() || Some(&as_of) < self.rewritten.get(&repo);
                self.documents.insert(path, Document { key, blob, as_of, stored, may_be_missing });
            }
            ChangeBody::Delete => drop(self.documents.remove(&path)),
            ChangeBody::DeleteRepository => {
                self.documents.retain(|_, document| document.key.repo != key.repo);
                self.rewritten.remove(&repo);
            }
            ChangeBody::Repository(info) => {
                let (known, number) =
                    (self.rewritten.entry(repo).or_default(), info.history.rewritten);
                if number > *known {
                    *known = number;
                    self.documents.retain(|_, it| it.key.repo != key.repo || it.as_of >= number);
                }
            }
        }
    }

    /// Compares the files returned by `origin` with the model. `keeps` selects the partition's keys
    /// that belong to the shard.
    pub fn check(
        &self,
        origin: &str,
        found: &Files,
        keeps: impl Fn(&DocKey) -> bool,
    ) -> Result<(), Violation> {
        for (path, blob) in found {
            let expected = self.documents.get(path).filter(|it| keeps(&it.key)).map(|it| &it.blob);
            check!(expected.is_some(), I2, "{origin} returned {path}, which should not exist");
            check!(expected == Some(blob), I7, "{origin} returned the wrong version of {path}");
        }
        for (path, document) in self.documents.iter().filter(|(_, it)| keeps(&it.key)) {
            check!(
                document.may_be_missing || found.contains_key(path),
                I1,
                "{origin} is missing {path}"
            );
        }
        Ok(())
    }
}

/// Collects the repository, path and blob of each file in a response. Fails on duplicates.
pub fn distinct_files<'a>(
    found: impl IntoIterator<Item = (&'a str, &'a str, &'a str)>,
) -> Result<Files, Violation> {
    let mut files = Files::new();
    for (repo, path, blob) in found {
        let is_new = files.insert(format!("{repo}/{path}"), blob.to_owned()).is_none();
        check!(is_new, I7, "the response contains {repo}/{path} twice");
    }
    Ok(files)
}

/// Compares the files found by a node of an idle cluster with the files in git.
pub fn check_pushed(node: &str, found: &Files, pushed: &Files) -> Result<(), Violation> {
    for path in pushed.keys().chain(found.keys()) {
        let (found, pushed) = (found.get(path), pushed.get(path));
        check!(found == pushed, I1, "{path} is {found:?} on {node}, but {pushed:?} in git");
    }
    Ok(())
}
