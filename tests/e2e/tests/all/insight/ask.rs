//! `ax ask`: tools, citations, exclusions, budgets and failures.

use super::{
    CLIENT, ax,
    model::{Model, calls, says, stream},
    repository, serve,
};
use ax_e2e::standalone::Standalone;
use serde_json::json;

async fn start(settings: &[(&str, &str)]) -> (tempfile::TempDir, Model, Standalone) {
    let (folder, model) = (tempfile::tempdir().unwrap(), Model::start().await);
    let shop =
        repository(folder.path(), "shop", &[("net.py", CLIENT), ("other.py", "x = 1\n")]).await;
    let vault = repository(folder.path(), "vault", &[("key.py", "retry = 'hunter2'\n")]).await;
    let own = [
        ("AX_MODELS__CHAT_URL", &*model.url),
        ("AX_MODELS__CHAT_MODEL", "m"),
        ("AX_MODELS__EXCLUDE", "vault"),
    ];
    let server = serve(folder.path(), &[&shop, &vault], &[&own, settings].concat()).await;
    (folder, model, server)
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn citations_are_checked_and_excluded_code_never_reaches_the_model() {
    let audit = tempfile::NamedTempFile::new().unwrap();
    let (_folder, model, server) =
        start(&[("AX_ACCESS__AUDIT_LOG", audit.path().to_str().unwrap())]).await;
    model.script([
        (429, String::new()),
        calls("read_file", json!({"repo": "vault", "path": "key.py"})),
        calls("read_diff", json!({"repo": "vault"})),
        calls("search_code", json!({"query": "retry rev:main~0", "mode": "query"})),
        calls("remove_repository", json!({"repo": "shop"})),
        says("\u{1b}[2J\nSee [shop:net.py:9-11], net.py:4, [shop:net.py:99] [shop:made/up.py:1] [shop:other.py:1] [vault:key.py:1] \
            [shop:net.py] [shop:nope.go] [shop:net.py:1-2, 800-900]"),
    ]);
    let (status, text) = ax(&server, &["ask", "where do we retry?"]).await;
    let marked = "See [shop:net.py:9-11], net.py:4, [shop:net.py:99] (the file has no such lines) [shop:made/up.py:1] (not in the index) \
        [shop:other.py:1] (the model did not read this file) [vault:key.py:1] (not in the index) \
        [shop:net.py] [shop:nope.go] (not in the index) [shop:net.py:1-2, 800-900 (the file has no such lines)]";
    assert!(
        status == 0
            && text.contains(marked)
            && text.contains("#L9-L11")
            && !text.contains('\u{1b}'),
        "{text}"
    );
    let sent = json!(model.requests()).to_string();
    assert!(
        sent.contains("def retrying") && sent.contains("unknown tool") && !sent.contains("hunter2"),
        "{sent}"
    );
    let log = std::fs::read_to_string(audit.path()).unwrap();
    assert!(log.contains("where do we retry?") && log.contains("read_diff"), "{log}");

    model.script([]);
    assert!(ax(&server, &["ask", "--explain", "vault:key.py"]).await.1.contains("models.exclude"));
    let forged =
        server.api().request(reqwest::Method::POST, "/ask").header("sec-fetch-site", "cross-site");
    assert_eq!(forged.body("q=why").send().await.unwrap().status(), 403);
    assert!(model.requests().is_empty());
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn failures_are_reported_and_the_budget_ends_a_loop() {
    let (_folder, model, server) =
        start(&[("AX_MODELS__ANSWER_TIMEOUT_SECONDS", "8"), ("AX_MODELS__ANSWER_BUDGET", "20000")])
            .await;
    for (replies, cause) in [
        (vec![(429, String::new()); 3], "HTTP 429"),
        (
            vec![stream(&[json!({"choices": [{"delta": {"content": "It is "}}]})])],
            "before the answer was complete",
        ),
        (vec![stream(&[json!({"error": {"message": "overloaded"}})])], "in the middle"),
        (vec![], "longer than 8 s"),
    ] {
        model.script(replies);
        let (status, text) = ax(&server, &["ask", "retry"]).await;
        assert!(status == 2 && text.contains(cause), "{text}");
    }
    model.script(vec![calls("list_repos", json!({})); 20]);
    ax(&server, &["ask", "retry"]).await;
    let sent = model.requests();
    assert!(sent[0]["tools"].is_array() && sent.last().unwrap()["tools"].is_null());
    assert!(json!(sent).to_string().len() < 3 * 20_000);
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn anthropic_tool_call_gets_its_result() {
    let (_folder, model, server) = start(&[("AX_MODELS__CHAT_API", "anthropic")]).await;
    let delta = |delta| json!({"type": "content_block_delta", "index": 0, "delta": delta});
    let input = |part| delta(json!({"type": "input_json_delta", "partial_json": part}));
    let (block, stop) = (
        json!({"type": "tool_use", "id": "t", "name": "read_file"}),
        json!({"type": "message_stop"}),
    );
    let begin = json!({"type": "content_block_start", "index": 0, "content_block": block});
    model.script([
        stream(&[
            begin,
            input(r#"{"repo": "shop", "#),
            input(r#""path": "other.py"}"#),
            stop.clone(),
        ]),
        stream(&[delta(json!({"type": "text_delta", "text": "Done."})), stop]),
    ]);
    let (status, text) = ax(&server, &["ask", "--explain", "shop:net.py:4-5"]).await;
    assert!(status == 0 && text.starts_with("Done."), "{text}");
    let messages = &model.requests()[1]["messages"];
    let (first, result) = (messages[0].to_string(), &messages[2]["content"][0]);
    assert!(first.contains("def connect") && !first.contains("retrying"), "{first}");
    assert!(result["tool_use_id"] == "t" && result.to_string().contains("x = 1"), "{result}");
}
