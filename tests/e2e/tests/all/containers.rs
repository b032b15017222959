//! Qualified symbol names and nested outlines, through the CLI, the API and the web UI.

use ax_e2e::{GitRepo, standalone::Standalone};
use std::time::Duration;

const GO: &str = "package list\ntype List struct{}\ntype Set struct{}\nfunc (l *List) Push() {}
func (s *Set) Push() {}\nfunc (t Tree) Walk() {}\n";
const RUST: &str = "impl Store { fn open() {} }\nimpl Door { fn open() {} }\nfn create() {}\n";
const PHP: &str = "<?php\nnamespace App;\nclass Order {}\n";

/// Returns the text between each `start` and the next `end`.
fn between<'a>(page: &'a str, start: &str, end: &str) -> Vec<&'a str> {
    page.split(start).skip(1).map(|rest| rest.split(end).next().unwrap()).collect()
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn members_are_found_and_listed_by_their_container() {
    let folder = tempfile::tempdir().unwrap();
    let repo = GitRepo::init(folder.path().join("shop"), "shop").await.unwrap();
    for (path, text) in [("list.go", GO), ("file.rs", RUST), ("order.php", PHP)] {
        repo.write(path, text).unwrap();
    }
    repo.commit("first").await.unwrap();
    let server = Standalone::start(&folder.path().join("data"), &[repo.path()]).await.unwrap();
    let api = server.api();
    api.wait_for_count("sym:/./", 3, Duration::from_secs(180)).await.unwrap();

    for (name, location) in [
        ("Store::open", "file.rs:1"),
        ("Door#open", "file.rs:2"),
        ("file::create", "file.rs:3"),
        ("^Set.Push$", "list.go:5"),
        (r"App\Order", "order.php:3"),
    ] {
        for args in [["search", &format!("sym:{name}")], ["symbols", name]] {
            let output = server.client(&args).await.unwrap();
            let text = String::from_utf8_lossy(&output.stdout);
            let found: Vec<_> = text.lines().filter(|line| line.contains("shop:")).collect();
            assert!(found.len() == 1 && found[0].contains(location), "{args:?}: {output:?}");
        }
    }
    for (path, q) in [("/symbols", "Set.Push"), ("/", "sym:Set.Push")] {
        let (_, page) = api.get_text(path, &[("q", q)]).await.unwrap();
        // `List.Push` is on line 4, so it would come first if it matched.
        assert_eq!(between(&page, "#L", "\"").first(), Some(&"5"), "{page}");
    }

    let (_, page) = api.get_text("/file", &[("repo", "shop"), ("path", "list.go")]).await.unwrap();
    let outline = between(&page, "id=\"outline\"", "</nav>")[0];
    let levels = between(outline, "aria-level=\"", "\"");
    let rows = levels.iter().zip(between(outline, "href=\"#L", "\""));
    let rows: Vec<_> = rows.map(|(level, line)| format!("{level}:{line}")).collect();
    assert!(rows.join(" ").ends_with("1:2 2:4 1:3 2:5 1:6 2:6"), "{outline}");
}
