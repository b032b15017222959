//! Directory listings and the file finder for one shard.

use ax_engine::{FolderQuery, Letters, Snapshot, Stop};
use ax_model::RepoName;
use ax_proto::search::{FoundPath, NavigateResponse, PathQuestion};
use ax_query::Matcher;

pub(super) fn answer(
    question: &PathQuestion,
    snapshot: &Snapshot,
    stop: &Stop,
) -> NavigateResponse {
    let PathQuestion { repo, branch, folder, glob, after, letters, limit, is_suffix } = question;
    let (name, limit) = (RepoName::new(repo.as_str()).ok(), *limit as usize);
    let below = Some(glob).filter(|glob| !glob.is_empty()).and_then(|glob| Matcher::path(glob));
    let found = match &name {
        None if !repo.is_empty() => Vec::new(), // an invalid name matches nothing
        Some(repo) if letters.is_empty() => {
            let query = FolderQuery { repo, branch, folder, below: below.as_ref(), after };
            snapshot.folder(&query, limit + 1, stop)
        }
        repo if *is_suffix => {
            snapshot.paths_ending_with(letters, repo.as_ref(), branch, limit + 1, stop)
        }
        repo => snapshot.find_paths(Letters::new(letters), repo.as_ref(), branch, limit + 1, stop),
    };
    let more = found.len() > limit;
    let paths = found.into_iter().take(limit);
    let paths =
        paths.map(|it| FoundPath { repo: it.repo, path: it.path, score: it.score.0 }).collect();
    NavigateResponse { paths, more, timed_out: stop.is_due(), ..Default::default() }
}
