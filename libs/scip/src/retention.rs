//! Decides which uploads of a repository are no longer needed.
//!
//! Uploads with the same root and indexer form a **series**. Older uploads of a series still serve
//! files on other branches, so several are kept.

use ax_proto::scip::Upload;
use std::collections::BTreeMap;

/// Number of commits whose uploads are kept in each series, apart from the heads of branches.
pub const KEPT_PER_SERIES: usize = 10;

/// Returns the root and the indexer, which identify an upload's series within its repository.
pub fn series(upload: &Upload) -> (&str, &str) {
    (&upload.root, &upload.indexer)
}

/// Returns the uploads that a newer upload of the same commit replaces, or that are too old and not
/// for one of the commits in `heads`. `uploads` are from one repository, newest first.
pub fn expired<'a>(
    uploads: impl IntoIterator<Item = &'a Upload>,
    heads: &[String],
) -> Vec<&'a Upload> {
    let mut commits = BTreeMap::<_, Vec<&str>>::new();
    let is_expired = |upload: &&'a Upload| {
        let newer = commits.entry(series(upload)).or_default();
        if newer.contains(&upload.commit.as_str()) {
            return true;
        }
        newer.push(&upload.commit);
        newer.len() > KEPT_PER_SERIES && !heads.contains(&upload.commit)
    };
    uploads.into_iter().filter(is_expired).collect()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn replaced_and_old_uploads_expire_unless_a_branch_needs_them() {
        let upload = |root: &str, commit: usize| Upload {
            root: root.into(),
            commit: commit.to_string(),
            ..Upload::default()
        };
        let mut uploads: Vec<_> = (0..KEPT_PER_SERIES + 2).map(|it| upload("web", it)).collect();
        uploads.extend([upload("api", 0), upload("web", 3)]);
        let found = expired(&uploads, &[KEPT_PER_SERIES.to_string()]);
        assert_eq!(found, [&upload("web", KEPT_PER_SERIES + 1), &upload("web", 3)]);
    }
}
