//! A node whose public URL has a path.

use super::*;

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn routes_answer_with_and_without_the_prefix() {
    let site = Site::of(&["hidden", "web/a"]).await;
    let mut config = site.config("solo", &[grant("web", "web/*")]);
    config.access.access.url = "https://search.example.org/code/".into();
    let node = site.start(config).await;
    let ann = Who::Person("ann", "web");
    for prefix in ["", "/code"] {
        let visit =
            async |who, path: &str| ask(&node, who, &format!("{prefix}{path}"), &Value::Null).await;
        let page = visit(ann, "/?q=needle").await.text;
        assert!(page.contains("href=\"/code/file?repo=web/a"), "{page}");
        assert_eq!(page.matches(" href=\"/").count(), page.matches(" href=\"/code/").count());
        assert_eq!(visit(Who::Nobody, "/readyz").await.status, 200);
        assert_eq!(visit(Who::Nobody, "/docs/errors.md").await.status, 200);
        assert_eq!(visit(Who::Nobody, "/api/v1/repos").await.status, 401);
        assert_eq!(visit(ann, "/api/v1/openapi.json").await.json()["servers"][0]["url"], "/code");
    }

    let account = ask(&node, ann, "/code/account", &Value::Null).await.text;
    let token = &account.split("name=\"token\" value=\"").nth(1).unwrap()[..64];
    let form = request(ann, "POST /code/account/end-login")
        .header("origin", "https://search.example.org")
        .body(Body::from(format!("id=none&token={token}")));
    assert_eq!(send(&node, form.unwrap()).await.headers["location"], "/code/account");
}
