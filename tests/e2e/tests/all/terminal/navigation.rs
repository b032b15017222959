//! `ax cat`, `ax def` and `ax refs`.

use super::Shop;

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn cat_prints_the_requested_version() {
    let shop = Shop::start().await;
    assert_eq!(shop.ax(&["cat", "shop:lib/retry.go"]).await.stdout, "package a\nfunc Retry() {}\n");
    let topic = shop.ax(&["cat", "shop@topic:lib/retry.go"]).await;
    assert!(
        topic.stdout.ends_with("func OnlyOnTopic() {}\n") && topic.stderr.is_empty(),
        "{topic:?}"
    );
    assert_eq!(
        shop.ax(&["cat", "shop:lib/retry.go", "--branch", "topic"]).await.stdout,
        topic.stdout
    );
    for (file, error) in [
        ("shop:logo.png", "not indexed: binary"),
        ("shop:missing.go", "AX-A003"),
        ("missing:a.go", "AX-A002"),
        ("a.go", "expected REPO:PATH"),
    ] {
        let done = shop.ax(&["cat", file]).await;
        assert!(done.status == Some(2) && done.stderr.contains(error), "{file}: {done:?}");
    }
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn refs_lists_uses_but_not_comments() {
    let shop = Shop::start().await;
    let local = shop.ax(&["refs", "Retry", "--local", "--vimgrep"]).await;
    let mut lines: Vec<&str> = local.stdout.lines().collect();
    lines.sort_unstable();
    assert_eq!(
        lines,
        ["app/use it.go:4:17: println(\"é\"); Retry()", "lib/retry.go:2:6:func Retry() {}"]
    );
    let all = shop.ax(&["refs", "Retry"]).await;
    assert_eq!(all.stdout.lines().count(), 3, "{all:?}");
    assert!(all.stdout.contains("notes:plan.go:2:"), "{all:?}");
    let first = shop.ax(&["refs", "Retry", "--json", "-n", "1"]).await;
    assert!(first.stdout.lines().count() == 1 && first.stderr.contains("--limit"), "{first:?}");
    assert_eq!(shop.ax(&["refs", "Missing"]).await.status, Some(1));
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn local_position_is_relative_to_the_current_directory() {
    let shop = Shop::start().await;
    let app = shop.repo.path().join("app");
    let found = shop.ax_in(&app, &["def", "--local", "../lib/retry.go:2:6"]).await;
    assert!(found.stdout.contains("\n../lib/retry.go:2:6  resolved"), "{found:?}");
    let outside = shop.ax_in(&app, &["refs", "--local", "../../notes/plan.go:2:6"]).await;
    assert!(outside.status == Some(2) && outside.stderr.contains("outside"), "{outside:?}");
}
