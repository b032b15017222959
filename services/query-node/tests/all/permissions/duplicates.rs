//! Identical files in repositories that the caller may not read.

use super::*;

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn copies_in_hidden_repositories_are_neither_listed_nor_counted() {
    let site = Site::of(&["hidden-fork", "web/a", "web/b"]).await;
    let node = site.start(site.config("solo", &[grant("web", "web/*")])).await;
    let ann = Who::Person("ann", "web");
    for path in ["/?q=needle", "/api/v1/search?q=needle&group", "/export?q=needle"] {
        let all = ask(&node, ADMIN, path, &Value::Null).await.text;
        assert!(all.contains("hidden-fork"), "{path}: {all}");
        let own = ask(&node, ann, path, &Value::Null).await.text;
        assert!(own.contains("web/b") && !own.contains("hidden-fork"), "{path}: {own}");
    }
    let page = ask(&node, ann, "/?q=needle", &Value::Null).await.text;
    assert_eq!(page.matches("Also in 1 identical copy<").count(), 4, "{page}");
}
