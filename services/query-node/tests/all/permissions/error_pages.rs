//! Requests that match no route.

use super::*;

const BROWSER: &str = "text/html,application/xhtml+xml,*/*;q=0.8";

async fn accepting(node: &QueryNode, who: Who<'_>, path: &str, types: &str) -> Got {
    let mut request = request(who, path).body(Body::empty()).unwrap();
    request.headers_mut().insert("accept", types.parse().unwrap());
    send(node, request).await
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn unknown_address_is_a_page_for_browsers_and_json_for_other_clients() {
    let site = Site::of(&["web/a"]).await;
    let mut config = site.config("solo", &[grant("web", "web/*")]);
    config.access.access.url = "https://search.example.org/code/".into();
    let node = site.start(config).await;
    let ann = Who::Person("ann", "web");
    for (path, status, code) in
        [("/code/nowhere", 404, "AX-A004"), ("/code/account/sign-out", 405, "AX-A005")]
    {
        for (who, is_signed_in) in [(ann, true), (Who::Nobody, false)] {
            let page = accepting(&node, who, path, BROWSER).await;
            assert_eq!(page.status.as_u16(), status, "{path}");
            assert_eq!(page.headers["content-type"], "text/html; charset=utf-8");
            assert!(page.text.contains(code), "{}", page.text);
            assert_eq!(page.text.contains("Page not found"), status == 404, "{}", page.text);
            assert!(page.text.contains("href=\"/code/assets/ax.css"), "{}", page.text);
            assert_eq!(page.text.contains("href=\"/code/account\""), is_signed_in);
        }
        assert_eq!(accepting(&node, ann, path, "*/*").await.json()["code"], code);
    }
    let of_api = accepting(&node, ann, "/code/api/v1/nowhere", BROWSER).await;
    assert_eq!(of_api.json()["code"], "AX-A004");
}
