//! What a partition holds after some changes, in the simplest way: a map.

use crate::{Violation, check};
use ax_model::{Change, ChangeBody, Content, ContentHash, DocKey};
use std::collections::BTreeMap;

/// Git's id of the blob of each `repository/path`.
pub type Files = BTreeMap<String, String>;

/// The fold of a partition whose repositories have one branch each.
#[derive(Default, Clone)]
pub struct Model {
    /// By `repository/path`.
    documents: BTreeMap<String, Document>,
    /// By repository: documents with a smaller number are gone.
    rewritten: BTreeMap<String, u32>,
}

#[derive(Clone)]
struct Document {
    key: DocKey,
    blob: String,
    as_of: u32,
    /// Of a text in the object store.
    stored: Option<ContentHash>,
    /// Its text is in the object store, and may have been swept because a later change replaces it. Or a stalled
    /// ingest appended it after its repository was rewritten, so that it lives until some merge.
    may_be_missing: bool,
}

impl Model {
    /// The large texts that a rebuild would need.
    pub fn stored_texts(&self) -> impl Iterator<Item = ContentHash> {
        self.documents.values().filter_map(|document| document.stored)
    }

    /// Applies the next change.
    pub fn apply(&mut self, Change { key, body, .. }: Change) {
        let (repo, path) = (key.repo.to_string(), format!("{}/{}", key.repo, key.path));
        match body {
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

    /// Compares the files that `origin` has answered with. Its shard `keeps` some keys of the partition.
    pub fn check(
        &self,
        origin: &str,
        found: &Files,
        keeps: impl Fn(&DocKey) -> bool,
    ) -> Result<(), Violation> {
        for (path, blob) in found {
            let expected = self.documents.get(path).filter(|it| keeps(&it.key)).map(|it| &it.blob);
            check!(expected.is_some(), I2, "{origin} shows {path}, which it must not have");
            check!(expected == Some(blob), I7, "{origin} shows another version of {path}");
        }
        for (path, document) in self.documents.iter().filter(|(_, it)| keeps(&it.key)) {
            check!(
                document.may_be_missing || found.contains_key(path),
                I1,
                "{origin} lacks {path}"
            );
        }
        Ok(())
    }
}

/// Collects the repository, path and blob of each file of an answer, in which none may be twice.
pub fn distinct_files<'a>(
    found: impl IntoIterator<Item = (&'a str, &'a str, &'a str)>,
) -> Result<Files, Violation> {
    let mut files = Files::new();
    for (repo, path, blob) in found {
        let is_new = files.insert(format!("{repo}/{path}"), blob.to_owned()).is_none();
        check!(is_new, I7, "an answer has {repo}/{path} twice");
    }
    Ok(files)
}

/// Compares what a node of a quiet cluster has found with what git holds.
pub fn check_pushed(node: &str, found: &Files, pushed: &Files) -> Result<(), Violation> {
    for path in pushed.keys().chain(found.keys()) {
        let (found, pushed) = (found.get(path), pushed.get(path));
        check!(found == pushed, I1, "{path} is {found:?} on {node}, and {pushed:?} in git");
    }
    Ok(())
}
