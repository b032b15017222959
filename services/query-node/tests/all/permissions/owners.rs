//! CODEOWNERS files in repositories that the caller may not read.

use super::*;

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn owner_filter_finds_only_readable_repositories() {
    let site = Site::of(&["hidden", "web/a"]).await;
    let files = [("hidden", "CODEOWNERS", "* @all @secret\n"), ("web/a", "CODEOWNERS", "* @all\n")];
    site.corpus.write(0, &files).await;
    let node = site.start(site.config("solo", &[grant("web", "web/*")])).await;
    let ann = Who::Person("ann", "web");
    for (who, owner, num_files) in
        [(ADMIN, "@all", 8), (ADMIN, "@secret", 4), (ann, "@all", 4), (ann, "@secret", 0)]
    {
        let path = format!("/api/v1/search?q=needle+owner:{owner}&count=true");
        let answer = ask(&node, who, &path, &Value::Null).await.json();
        assert_eq!(answer["summary"]["num_files"], num_files, "{who:?} {owner}: {answer}");
    }
}
