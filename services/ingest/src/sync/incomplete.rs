//! Describes the unreadable parts of a repository, and how to fix them.

use crate::{IngestError, plan::UnreadableFiles};
use ax_git::{SourceError, source::Snapshot};

/// Describes the `files` and submodules that are missing from the stream. Empty if there are none.
pub(super) fn describe(snapshot: &Snapshot, files: &UnreadableFiles) -> String {
    let said = [describe_files(&snapshot.repo.to_thread_local(), files), snapshot.lack.clone()];
    said.into_iter().filter(|part| !part.is_empty()).collect::<Vec<_>>().join("; ")
}

fn describe_files(repo: &gix::Repository, files: &UnreadableFiles) -> String {
    let Some(first) = files.listed.first() else { return String::new() };
    let count = files.listed.len();
    let (least, plural) =
        (if files.more { "more than " } else { "" }, if count == 1 { "" } else { "s" });
    let damaged = || "run `git fsck` in the repository to find the corrupt objects".to_owned();
    let remedy = remedy_of_partial(repo).unwrap_or_else(damaged);
    format!("{least}{count} file{plural} cannot be read (first: {}): {remedy}", first.path)
}

/// Adds a remedy to the error if objects are missing because the repository is a partial clone.
pub(super) fn with_remedy(error: IngestError, repo: &gix::ThreadSafeRepository) -> IngestError {
    let IngestError::Source(SourceError::Corrupt(reason)) = error else { return error };
    let remedy = remedy_of_partial(&repo.to_thread_local());
    IngestError::Source(SourceError::Corrupt(
        [Some(reason), remedy].into_iter().flatten().collect::<Vec<_>>().join("; "),
    ))
}

/// Returns instructions for fetching the missing objects, if the repository is a partial clone.
fn remedy_of_partial(repo: &gix::Repository) -> Option<String> {
    let config = repo.config_snapshot();
    let promises =
        |name: &_| config.boolean(format!("remote.{name}.promisor").as_str()) == Some(true);
    let remote = repo.remote_names().into_iter().find(promises)?;
    // A bare clone has no refspec, and would fetch only one branch.
    let of_bare = match repo.is_bare() {
        true => format!(" {remote} '+refs/heads/*:refs/heads/*'"),
        false => String::new(),
    };
    Some(format!(
        "the repository is a partial clone; run `git fetch --refetch --no-filter{of_bare}` in it \
         to fetch the missing objects"
    ))
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::plan::Unreadable;
    use gix::ObjectId;

    #[test]
    fn partial_clone_is_distinguished_from_a_corrupt_repository() {
        let folder = tempfile::tempdir().unwrap();
        let mut files = UnreadableFiles::default();
        let open = || gix::open(folder.path()).unwrap();
        gix::init_bare(folder.path()).unwrap();
        assert_eq!(describe_files(&open(), &files), "");
        files.add(Unreadable {
            path: "src/a.c".into(),
            blob: ObjectId::null(gix::hash::Kind::Sha1),
        });
        let damaged = describe_files(&open(), &files);
        assert!(
            damaged.starts_with("1 file cannot be read (first: src/a.c): run `git fsck`"),
            "{damaged}"
        );
        let config = folder.path().join("config");
        let text = std::fs::read_to_string(&config).unwrap();
        let remote = "[remote \"origin\"]\n\turl = /x\n\tpromisor = true\n";
        std::fs::write(&config, format!("{text}{remote}")).unwrap();
        let partial = describe_files(&open(), &files);
        assert!(partial.contains("--no-filter origin '+refs/heads/*:refs/heads/*'"), "{partial}");
        let without_trees = IngestError::Source(SourceError::Corrupt("no tree".to_owned()));
        let error = with_remedy(without_trees, &open().into_sync()).to_string();
        assert!(error.contains("no tree; the repository is a partial clone"), "{error}");
    }
}
