//! A server with little memory accepts realistic input, and rejects oversized input with the right
//! error code.

use super::{ADMIN_TOKEN, SIGN_IN};
use ax_e2e::standalone::Standalone;
use reqwest::Method;
use serde_json::json;
use std::time::Duration;

/// Only catches a request that hangs. The limit on the server's CPU time catches excessive work.
const REFUSED_WITHIN: Duration = Duration::from_secs(180);

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn limits_of_size_nesting_and_rate_hold_under_a_cap_on_memory_and_time() {
    let folder = tempfile::tempdir().unwrap();
    let variables = [&SIGN_IN[..], &[("AX_ACCESS__REQUESTS_PER_MINUTE", "60")]].concat();
    let mut server = Standalone::spawn(folder.path(), &[], &variables).await.unwrap();
    server.ready().await.unwrap();
    let pid = server.process().pid().unwrap().to_string();
    let capped = std::process::Command::new("prlimit")
        .args(["--pid", &pid, "--data=1073741824", "--cpu=120"])
        .status();
    assert!(capped.unwrap().success());
    let api = server.api();
    let (admin, ann) = (api.with_token(ADMIN_TOKEN).unwrap(), api.as_person("ann", "").unwrap());
    let names = |num: usize| {
        (0..num).map(|at| format!("github.com/acme/service-{at}-*")).collect::<Vec<_>>()
    };
    let in_groups = |num| {
        api.as_person("ann", &names(num).join(",")).unwrap().request(Method::GET, "/api/v1/me")
    };
    let grant = |globs: Vec<String>| {
        let body = json!({"name": "g", "replace": true, "grant": {"everybody": true, "repositories": globs}});
        admin.request(Method::POST, "/api/v1/grants").json(&body)
    };
    let post = |path, body: String| {
        let request = ann.request(Method::POST, path).header("content-type", "application/json");
        request.header("accept", "application/json, text/event-stream").body(body)
    };
    let search = |query: String| ann.request(Method::GET, &format!("/api/v1/search?q={query}"));
    let cookies =
        |num: usize| api.request(Method::GET, "/api/v1/me").header("cookie", "a=b; ".repeat(num));
    for (what, request, status) in [
        ("2,000 groups", in_groups(2000), 200),
        ("6,000 groups", in_groups(6000), 413),
        ("1,000 globs", grant(names(1000)), 200),
        ("1,001 globs", grant(names(1001)), 400),
        ("nested braces", grant(vec![format!("{}{}", "{a,".repeat(100), "}".repeat(100))]), 400),
        ("many stars", grant(vec!["*a".repeat(250); 100]), 200),
        ("nested JSON", post("/api/v1/keys", format!("{{\"name\": {}", "[".repeat(60_000))), 400),
        ("nested JSON for a tool", post("/mcp", "[".repeat(200_000)), 400),
        ("a large body", post("/api/v1/keys", " ".repeat(100_000)), 413),
        ("a large form", post("/account/create-key", "a=b&".repeat(25_000)), 413),
        ("nested parentheses", search("(".repeat(30_000)), 413),
        ("many cookies", cookies(50_000), 401),
        (
            "a long key",
            api.with_token(&format!("axk_{}", "0".repeat(200_000)))
                .unwrap()
                .request(Method::GET, "/api/v1/me"),
            401,
        ),
        ("a search after all this", search("needle".into()), 200),
    ] {
        let answer = request.timeout(REFUSED_WITHIN).send().await.expect(what);
        assert_eq!(answer.status(), status, "{what}: {:.300}", answer.text().await.unwrap());
    }
    // One user's flood of requests is rejected without affecting other users.
    let status = async |who: &str| {
        let request = api.request(Method::GET, "/api/v1/me").header("x-forwarded-user", who);
        request.timeout(REFUSED_WITHIN).send().await.unwrap().status().as_u16()
    };
    let mut num_refused = 0;
    for number in 0..1000 {
        num_refused += usize::from(status("flood").await == 429);
        assert_eq!(status(&format!("p{number}")).await, 200);
    }
    assert!((1..=1000 - 60).contains(&num_refused), "{num_refused}");
    server.no_panics().unwrap();
}
