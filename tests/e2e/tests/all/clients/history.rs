//! Compares file history with git.

use ax_e2e::{GitRepo, standalone::Standalone};
use std::collections::BTreeSet;

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn history_has_both_sides_of_a_merge_unless_it_is_off() {
    let folder = tempfile::tempdir().unwrap();
    let repo = GitRepo::init(folder.path().join("shop"), "shop").await.unwrap();
    let change = async |path: &str, top: u32, end: u32| {
        repo.write(path, format!("{top}\na\nb\nc\n{end}\n")).unwrap();
        repo.commit("change").await.unwrap();
    };
    change("f", 0, 0).await;
    repo.branch("side").await.unwrap();
    change("f", 0, 1).await;
    change("other", 0, 0).await;
    repo.checkout("main").await.unwrap();
    for top in 1..60 {
        change("f", top, 0).await;
    }
    repo.git(&["merge", "--no-edit", "side"]).await.unwrap();
    let of_git = repo.git(&["log", "--format=%H", "--", "f"]).await.unwrap();
    for (is_on, expected) in [("true", of_git.as_str()), ("false", "")] {
        let variables = [("AX_INGEST__HISTORY", is_on)];
        let mut server = Standalone::spawn(&folder.path().join(is_on), &[repo.path()], &variables)
            .await
            .unwrap();
        server.ready().await.unwrap();
        server.imported("shop").await.unwrap();
        let listed: BTreeSet<_> = history(&server).await.into_iter().collect();
        assert_eq!(listed, expected.lines().map(String::from).collect());
    }
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn history_continues_past_the_deletion_of_a_recreated_file() {
    let folder = tempfile::tempdir().unwrap();
    let repo = GitRepo::init(folder.path().join("shop"), "shop").await.unwrap();
    // The file is recreated with its last content. In between, a directory has its name.
    for life in [["1", "2"], ["2", "3"], ["4", "5"]] {
        for (path, texts) in [("f/inner", ["a", "b"]), ("f", life)] {
            repo.git(&["rm", "-r", "--ignore-unmatch", "f"]).await.unwrap();
            for text in texts {
                repo.write(path, text).unwrap();
                repo.commit("change").await.unwrap();
            }
        }
    }
    let of_git = ["log", "--format=%H", "--diff-filter=AM", "--", "f", ":!f/inner"];
    let of_git = repo.git(&of_git).await.unwrap();
    assert_eq!(of_git.lines().count(), 6);
    let mut server = Standalone::start(&folder.path().join("data"), &[repo.path()]).await.unwrap();
    server.imported("shop").await.unwrap();
    assert_eq!(history(&server).await, of_git.lines().collect::<Vec<_>>());
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn earlier_version_has_its_matches_highlighted() {
    let folder = tempfile::tempdir().unwrap();
    let repo = GitRepo::init(folder.path().join("shop"), "shop").await.unwrap();
    let text = format!("fn lock() {{}}\r\n\r\nstruct Lock; // é lock\r\n//{}far", " ".repeat(9000));
    for text in [text.as_str(), "// nothing of it"] {
        repo.write("a.rs", text).unwrap();
        repo.commit("change").await.unwrap();
    }
    let commit = repo.git(&["rev-parse", "HEAD^"]).await.unwrap();
    let mut server = Standalone::start(&folder.path().join("data"), &[repo.path()]).await.unwrap();
    server.imported("shop").await.unwrap();
    for (query, expected) in [
        ("lock", "1:lock 3:Lock 3:lock"),
        ("case:yes Lock -fn lang:rust", "3:Lock"),
        ("far OR é", "3:é 4:far"),
        ("/lock$/", "3:lock"),
        (r"/k\n\W/", "3:k 4:/"),
        ("sym:/^lo/", "1:lo 3:Lo"),
        ("sym:lock symkind:struct", "3:Lock"),
        ("nothing", ""),
        ("", ""),
    ] {
        let asked = [("repo", "shop"), ("path", "a.rs"), ("commit", commit.trim()), ("q", query)];
        let (_, page) = server.api().get_text("/file", &asked).await.unwrap();
        assert!(page.contains("This is an earlier version"), "{query}: {page}");
        let marks = page.split(" id=\"L").enumerate().flat_map(|(number, row)| {
            let marks = row.split("<mark>").skip(1);
            marks.map(move |mark| format!("{number}:{}", mark.split('<').next().unwrap()))
        });
        assert_eq!(marks.collect::<Vec<_>>().join(" "), expected, "{query}");
    }
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn blame_follows_a_rename_and_a_link_outlives_it() {
    let folder = tempfile::tempdir().unwrap();
    let repo = GitRepo::init(folder.path().join("shop"), "shop").await.unwrap();
    repo.write("old.txt", "one\ntwo\nthree\nfour\n").unwrap();
    repo.commit("first").await.unwrap();
    let first = repo.git(&["rev-parse", "HEAD"]).await.unwrap();
    repo.git(&["mv", "old.txt", "new.txt"]).await.unwrap();
    repo.commit("move").await.unwrap();
    repo.write("new.txt", "one\n2\nthree\nfour\n").unwrap();
    repo.commit("change").await.unwrap();
    let mut server = Standalone::start(&folder.path().join("data"), &[repo.path()]).await.unwrap();
    server.imported("shop").await.unwrap();

    let link = [("repo", "shop"), ("path", "old.txt"), ("commit", first.trim())];
    let (_, page) = server.api().get_text("/file", &link).await.unwrap();
    assert!(page.contains("has since been moved or deleted") && page.contains(">two<"), "{page}");

    let of_git = repo.git(&["blame", "-l", "-s", "--root", "new.txt"]).await.unwrap();
    let mut of_git: Vec<_> = of_git.lines().map(|line| &line[..8]).collect();
    of_git.dedup();
    let asked = [("repo", "shop"), ("path", "new.txt"), ("blame", "true")];
    let (_, page) = server.api().get_text("/file", &asked).await.unwrap();
    let shown: Vec<_> = page.split("<p class=\"origin\">").skip(1).collect();
    assert_eq!((shown.len(), of_git.len()), (3, 3), "{page}");
    for (shown, commit) in shown.iter().zip(of_git) {
        assert!(shown.split("</p>").next().unwrap().contains(commit), "{commit}: {page}");
    }
}

/// The commits that all pages of the history of `f` list.
async fn history(server: &Standalone) -> Vec<String> {
    let (mut listed, mut from) = (Vec::new(), Some(String::new()));
    while let Some(commit) = from {
        let (_, page) = server
            .api()
            .get_text("/log", &[("repo", "shop"), ("path", "f"), ("commit", &commit)])
            .await
            .unwrap();
        let value = |rest: &str| rest.split(['"', '&']).next().unwrap().to_owned();
        listed.extend(page.split(";rev=").skip(1).map(value));
        from = page.split(";commit=").nth(1).map(value);
    }
    listed
}
