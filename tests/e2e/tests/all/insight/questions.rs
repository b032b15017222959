//! `type:question`, with and without reranking.

use super::{CLIENT, ax, column, model::Model, repository, serve};
use serde_json::json;

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn question_is_offered_and_returns_the_best_function() {
    let folder = tempfile::tempdir().unwrap();
    let files = [("net.py", CLIENT), ("log.go", "// one request\n"), ("other.py", "x = 1\n")];
    let server =
        serve(folder.path(), &[&repository(folder.path(), "shop", &files).await], &[]).await;
    let search = async |query: &str| server.api().search(query, &[]).await.unwrap();

    let advice = search("Where do we retry failed requests?").await["summary"]["advice"].take();
    let found = search(advice.as_array().unwrap().last().unwrap()["query"].as_str().unwrap()).await;
    assert_eq!(column(&found["files"], "path"), "net.py log.go");
    assert_eq!(column(&found["files"][0]["lines"], "number"), "8 9 10 11");
    assert_eq!(found["files"][0]["definition_line"], 9);
    for (query, paths) in [
        ("lang:go why aren't \"requests (or not type:question", "log.go"),
        ("type:question requests content:sleep", "net.py"),
        ("type:question zebras", ""),
        ("\"a type:question request\"", ""),
    ] {
        assert_eq!(column(&search(query).await["files"], "path"), paths, "{query}");
    }
    let (status, text) = ax(&server, &["ask", "why"]).await;
    assert!(status == 2 && text.contains("no chat model is configured"), "{text}");
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn reranking_is_cached_and_falls_back_to_the_lexical_order() {
    let (folder, model) = (tempfile::tempdir().unwrap(), Model::start().await);
    let shop =
        repository(folder.path(), "shop", &[("a.py", "retry = 1\n"), ("b.py", "retry = 2\n")])
            .await;
    let vault = repository(folder.path(), "vault", &[("c.py", "retry = 'hidden'\n")]).await;
    let settings = [
        ("AX_MODELS__EMBEDDINGS_URL", &*model.url),
        ("AX_MODELS__EMBEDDINGS_MODEL", "m"),
        ("AX_MODELS__EMBEDDINGS_TIMEOUT_MS", "5000"),
        ("AX_MODELS__EXCLUDE", "va*"),
    ];
    let server = serve(folder.path(), &[&shop, &vault], &settings).await;
    let search = async || {
        let found = server.api().search("type:question retry", &[]).await.unwrap();
        let paths = column(&found["files"], "path");
        (paths.find("a.py") < paths.find("b.py"), found["summary"]["advice"].to_string())
    };
    for (reply, cause) in [
        (Some((429, "")), "HTTP 429"),
        (Some((200, r#"{"data": []}"#)), "invalid"),
        (None, "did not respond"),
    ] {
        model.script(reply.map(|(status, body)| (status, body.to_owned())));
        let (is_lexical, advice) = search().await;
        assert!(is_lexical && advice.contains("words only") && advice.contains(cause), "{advice}");
    }
    let vectors = [[1, 0], [0, 1], [2, 0]].map(|it| json!({"embedding": it}));
    model.script([(200, json!({"data": vectors}).to_string())]);
    assert!(!search().await.0 && !search().await.0);
    assert_eq!(
        model.requests(),
        [json!({"model": "m", "input": ["retry", "a.py retry = 1", "b.py retry = 2"]})]
    );
}
