//! Chosen tags are indexed like branches, and any tag can be resolved.

use crate::{
    history::{id, read},
    support::{Fixture, Repo},
};
use ax_proto::search::{HistoryPart, HistoryRequest};

/// Syncs, and returns the indexed names and the names that are left out.
async fn names(fixture: &Fixture) -> (String, String) {
    fixture.sync().await;
    let fold = fixture.fold();
    let info = fold.info(&fixture.name()).unwrap();
    let indexed: Vec<_> = info.branches.iter().map(|branch| branch.name.as_str()).collect();
    (indexed.join(" "), info.branches_left_out.join(" "))
}

fn resolve(fixture: &Fixture, revision: &str) -> Option<String> {
    let request = HistoryRequest { commit: revision.into(), ..Default::default() };
    read(fixture, HistoryPart::Resolve, request).unwrap().commits.pop().map(|commit| commit.id)
}

#[tokio::test(flavor = "multi_thread")]
async fn matching_tags_are_indexed_and_follow_the_source() {
    for is_remote in [false, true] {
        let repo = Repo::new();
        repo.write("old", "1").commit("one").git(&["tag", "-a", "-m", "release", "v1"]);
        repo.git(&["rm", "-q", "old"]);
        repo.write("new", "2").commit("two").git(&["tag", "other"]);
        repo.git(&["tag", "v-of-a-tree", "HEAD^{tree}"]);
        repo.git(&["tag", "-a", "-m", "key", "v-of-a-blob", "HEAD:new"]);
        let scheme = if is_remote { "file://" } else { "" };
        let mut fixture = Fixture::of(&format!("{scheme}{}", repo.path().display()));
        assert_eq!(names(&fixture).await, ("main".into(), String::new()));
        assert_eq!(resolve(&fixture, "v1"), Some(id(&repo, "HEAD~")));
        assert_eq!(resolve(&fixture, "v-of-a-tree"), None);

        fixture.registration.branches = vec!["refs/tags/v*".into()];
        assert_eq!(names(&fixture).await, ("main v1".into(), String::new()));
        assert!(fixture.fold().shown(&fixture.name())["old"].keys().eq(["v1"]));

        repo.git(&["tag", "--force", "v1"]);
        fixture.sync().await;
        assert!(!fixture.fold().shown(&fixture.name()).contains_key("old"));

        // The new tag's name needs a directory where the old tag was a file.
        repo.git(&["tag", "--delete", "v1"]);
        repo.git(&["tag", "v1/final"]);
        assert_eq!(names(&fixture).await.0, "main v1/final");
        assert_eq!(resolve(&fixture, "v1"), None);
    }
}

#[tokio::test(flavor = "multi_thread")]
async fn tags_have_their_own_limit_and_never_replace_a_branch() {
    let repo = Repo::new();
    repo.write("a", "1").commit("one").git(&["branch", "a"]);
    for tag in ["a", "b", "c"] {
        repo.git(&["tag", tag]);
    }
    let mut fixture = Fixture::new(repo.path());
    fixture.registration.branches = vec!["refs/tags/*".into()];
    fixture.config.max_branches = 3;
    assert_eq!(names(&fixture).await, ("main a b c tags/a".into(), String::new()));
    fixture.config.max_branches = 2;
    assert_eq!(names(&fixture).await, ("main a b c".into(), String::new()));
}

#[tokio::test]
async fn branch_cannot_be_reached_through_the_name_of_a_tag() {
    let repo = Repo::new();
    repo.write("a", "1").commit("one").git(&["branch", "private"]);
    repo.git(&["branch", "refs/tags/odd"]);
    let fixture = Fixture::new(repo.path());
    for name in ["private", "refs/heads/private", "../heads/private", "odd"] {
        assert_eq!(resolve(&fixture, name), None, "{name}");
    }
}
