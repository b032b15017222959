//! Scans and trends must not find excluded, purged or filtered text, and must report what they skip.

use crate::{
    history::{Redact, id, read},
    support::{Fixture, Repo},
};
use ax_proto::{
    cluster::{PathRules, PurgedContent, PurgedPath},
    search::{
        Branch, HistoryPart, HistoryRequest, HistoryResponse, HistorySearch, Repository, Scan,
        SearchOptions,
    },
};
use std::sync::Arc;

/// Builds a search of `HEAD~`, with `HEAD` as the indexed commit.
pub fn request(repo: &Repo, query: &str, limit: u32) -> HistoryRequest {
    let branches = vec![Branch { name: "main".into(), commit: id(repo, "HEAD") }];
    let search = HistorySearch {
        query: query.into(),
        repository: Some(Repository { branches, ..Default::default() }),
        options: Some(SearchOptions { limit, timeout_ms: 60_000, ..Default::default() }),
        times_ms: vec![i64::MAX],
        branch: "main".into(),
    };
    HistoryRequest { commit: id(repo, "HEAD~"), search: Some(search), ..Default::default() }
}

fn scan(fixture: &Fixture, request: HistoryRequest) -> (Scan, String) {
    let HistoryResponse { scan, next, .. } = read(fixture, HistoryPart::Scan, request).unwrap();
    (scan.unwrap(), next)
}

/// Returns the matching paths, and checks that the trend counts the same files or also has a gap.
pub fn paths(fixture: &Fixture, repo: &Repo, query: &str) -> Vec<String> {
    let (scan, _) = scan(fixture, request(repo, query, 100));
    let trend = read(fixture, HistoryPart::Trend, request(repo, query, 0)).unwrap().trend.unwrap();
    assert_eq!(trend.gap.is_empty(), scan.gaps.is_empty(), "{query}");
    let counted = trend.points.first().map(|point| point.num_files);
    assert_eq!(counted, scan.gaps.is_empty().then_some(scan.files.len() as u64), "{query}");
    scan.files.into_iter().map(|file| file.path).collect()
}

#[tokio::test]
async fn excluded_purged_and_redacted_text_is_not_found() {
    let (repo, all) =
        (Repo::new(), ["by-blob", "glob/a", "ignored-now/a", "ignored-then", "keys/a", "z"]);
    for path in all {
        repo.write(path, format!("secret in {path}\n"));
    }
    repo.write(".axignore", "ignored-then\n").commit("one");
    repo.git(&["rm", "-rq", "."]);
    repo.write(".axignore", "ignored-now/\n").commit("two");
    let mut fixture = Fixture::new(repo.path());
    assert_eq!(paths(&fixture, &repo, "secret"), ["by-blob", "glob/a", "keys/a", "z"]);

    // Each change of the settings must also invalidate the trend's cache.
    fixture.registration.paths =
        Some(PathRules { exclude: vec!["glob".into()], ..Default::default() });
    assert_eq!(paths(&fixture, &repo, "secret"), ["by-blob", "keys/a", "z"]);
    let purged_paths = vec![PurgedPath { path: "keys".into(), ..Default::default() }];
    let blobs = vec![id(&repo, "HEAD~:by-blob")];
    fixture.registration.purged = Some(PurgedContent {
        paths: purged_paths,
        blobs,
        at_ms: ax_model::now_ms(),
        starts: Vec::new(),
    });
    assert_eq!(paths(&fixture, &repo, "secret"), ["z"]);
    fixture.config.filter.plugins = Some(Arc::new(Redact));
    assert_eq!(paths(&fixture, &repo, "secret"), [""; 0]);
    assert_eq!(paths(&fixture, &repo, "\"****** in\""), ["z"]);
}

#[tokio::test]
async fn scan_reads_only_changed_files_and_continues_on_the_next_page() {
    let repo = Repo::new();
    for path in ["a", "b", "c", "unchanged"] {
        repo.write(path, "word\n");
    }
    repo.commit("one").git(&["rm", "-q", "a", "b"]);
    repo.write("c", "other\n").write("new", "word\n").commit("two");
    let fixture = Fixture::new(repo.path());
    let (first, after) = scan(&fixture, request(&repo, "word", 2));
    assert_eq!(first.scope.unwrap().changed_paths, ["a", "b", "c", "new"]);
    let next_page = HistoryRequest { after, ..request(&repo, "word", 2) };
    repo.write("0", "a push between the pages").commit("three");
    let (second, next) = scan(&fixture, next_page);
    let paths: Vec<_> =
        first.files.iter().chain(&second.files).map(|it| it.path.as_str()).collect();
    assert_eq!((paths, next.as_str()), (vec!["a", "b", "c"], ""));
}

#[tokio::test]
async fn files_of_a_push_that_is_being_indexed_are_not_taken_from_the_index() {
    let repo = Repo::new();
    repo.write("a", "1").write("b", "1").commit("one").write("a", "2").commit("two");
    let before_the_push = request(&repo, "1", 10);
    repo.write("b", "2").commit("three");
    let (scan, _) = scan(&Fixture::new(repo.path()), before_the_push);
    assert_eq!(scan.scope.unwrap().changed_paths, ["a", "b"]);
}

#[tokio::test]
async fn changed_submodule_is_reported_and_left_out_of_the_index_search() {
    let repo = Repo::new();
    for digit in ["1", "2"] {
        let entry = format!("160000,{},vendor/lib", digit.repeat(40));
        repo.git(&["update-index", "--add", "--cacheinfo", &entry]);
        repo.git(&["commit", "-qm", digit]);
    }
    let (scan, _) = scan(&Fixture::new(repo.path()), request(&repo, "word", 10));
    assert_eq!(scan.scope.unwrap().changed_paths, ["vendor/lib", "vendor/lib/"]);
    assert_eq!(scan.gaps, ["the submodule `vendor/lib` cannot be searched at this revision"]);
}

#[tokio::test]
async fn date_before_a_shallow_clone_is_unknown_instead_of_zero() {
    let repo = Repo::new();
    repo.write("a", "word")
        .commit("one")
        .write("b", "")
        .commit("two")
        .write("c", "")
        .commit("three");
    std::fs::write(repo.path().join(".git/shallow"), id(&repo, "HEAD~") + "\n").unwrap();
    let mut request = request(&repo, "word", 0);
    request.search.as_mut().unwrap().times_ms.push(0);
    let trend =
        read(&Fixture::new(repo.path()), HistoryPart::Trend, request).unwrap().trend.unwrap();
    assert_eq!(trend.points.len(), 1);
    assert!(trend.gap.contains("shallow clone"), "{}", trend.gap);
}

#[tokio::test]
async fn branch_with_its_own_ignore_file_is_not_used_as_the_base() {
    let repo = Repo::new();
    repo.write("generated", "word").commit("one").write("a", "").write("b", "").commit("two");
    let mut request = request(&repo, "word", 10);
    repo.git(&["checkout", "-qb", "topic", "HEAD~"]);
    repo.write(".axignore", "generated").commit("ignore").git(&["checkout", "-q", "main"]);
    let repository = request.search.as_mut().unwrap().repository.as_mut().unwrap();
    repository.branches.push(Branch { name: "topic".into(), commit: id(&repo, "topic") });
    assert_eq!(scan(&Fixture::new(repo.path()), request).0.scope.unwrap().branch, "main");
}
