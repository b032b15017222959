//! Secrets in configuration, headers, URLs and panics must not appear in any output. Each mock
//! service rejects the secret that it receives, and echoes it in the error.

use super::WITHIN;
use anyhow::ensure;
use ax_e2e::{Api, ax, otlp::Collector, standalone::Standalone};
use ax_harness::{Process, Spec, eventually, free_port};
use axum::{
    Json,
    http::{HeaderMap, StatusCode, Uri},
};
use reqwest::{Method, RequestBuilder};
use serde_json::json;
use std::{cell::RefCell, collections::BTreeSet, path::Path, time::Duration};
use tokio::process::Command;

/// A substring of every secret.
const MARK: &str = "c4n4ry";
const PANIC: &str = "AX_TEST_PANIC";

#[derive(Default)]
struct Canaries {
    kinds: RefCell<BTreeSet<&'static str>>,
    /// Secrets that the server has made.
    made: RefCell<Vec<String>>,
    /// Every captured output, with its source.
    outputs: RefCell<Vec<(String, String)>>,
}

impl Canaries {
    fn of(&self, kind: &'static str) -> String {
        self.kinds.borrow_mut().insert(kind);
        format!("{MARK}-{kind}-0123456789")
    }

    fn note(&self, place: impl Into<String>, text: impl AsRef<[u8]>) {
        self.outputs
            .borrow_mut()
            .push((place.into(), String::from_utf8_lossy(text.as_ref()).into_owned()));
    }

    async fn ask(&self, request: RequestBuilder) -> HeaderMap {
        let answer = request.send().await.unwrap();
        let (place, headers) = (answer.url().path().to_owned(), answer.headers().clone());
        self.note(place, format!("{headers:?}{}", answer.text().await.unwrap()));
        headers
    }

    async fn run(&self, command: &mut Command) {
        let output = command.kill_on_drop(true).output().await.unwrap();
        self.note("a command", [output.stdout, output.stderr].concat());
    }

    /// Returns the backend sections and the remaining configuration. `echo` and `nowhere` are
    /// addresses.
    fn config(&self, folder: &Path, echo: &str, nowhere: &str) -> [String; 2] {
        let file = |kind, text: String| {
            std::fs::write(folder.join(kind), text).unwrap();
            folder.join(kind).display().to_string()
        };
        let backends = format!(
            "[changes]\nbackend = 'kafka'\nbootstrap = '{nowhere}'\nsasl = 'plain'\nusername = 'ax'\npassword = '{}'\n\
             kafka.'ssl.key.password' = '{}'\n\
             [coordination]\nbackend = 'etcd'\nendpoints = ['http://ax:{}@{nowhere}']\nusername = 'ax'\npassword = '{}'\n\
             [store]\nurl = 's3://bucket'\nendpoint = 'http://{echo}'\naccess_key = 'ax'\nsecret_key = '{}'\nsession_token = '{}'\n",
            self.of("kafka-password"),
            self.of("kafka-key-password"),
            self.of("etcd-address"),
            self.of("etcd-password"),
            self.of("s3-secret-key"),
            self.of("s3-session-token"),
        );
        let rest = format!(
            "[cluster]\nadmin_token = '{}'\n[access]\nurl = 'http://localhost'\n[proxy]\npeers = ['127.0.0.1']\ngroups_header = 'X-Forwarded-Groups'\n\
             [oidc]\nissuer = 'http://{echo}'\nclient_id = 'ax'\nclient_secret = '{}'\n\
             [code_hosts.work]\nkind = 'github'\nurl = 'https://{nowhere}'\nclient_id = 'ax'\nclient_secret = '{}'\n\
             [ingest]\nwebhook_secret = '{}'\ncredentials_file = '{}'\n\
             [connections.a]\nkind = 'gitlab'\nurl = 'https://{nowhere}'\norgs = ['a']\ntoken = '{}'\n\
             [connections.b]\nkind = 'github'\nurl = 'https://{nowhere}'\norgs = ['b']\napp_id = 1\ninstallation_id = 1\ntoken_file = '{}'\n",
            self.of("admin-token"),
            self.of("oidc-secret"),
            self.of("oauth-app-secret"),
            self.of("webhook-secret"),
            file("credentials", format!("https://ax:{}@{nowhere}\n", self.of("git-credentials"))),
            self.of("connection-token"),
            file("app", self.of("app-private-key")),
        );
        [backends, rest]
    }

    async fn send(&self, api: &Api, webhooks: &Api, echo: &str, nowhere: &str) {
        let (admin, ann) =
            (api.with_token(&self.of("admin-token")).unwrap(), api.as_person("ann", "").unwrap());
        for (name, value) in [
            ("authorization", format!("Bearer {}", self.of("wrong-bearer"))),
            ("authorization", format!("Bearer axk_{}", self.of("mistyped-key"))),
            ("authorization", format!("Basic {}", self.of("basic"))),
            ("proxy-authorization", format!("Basic {}", self.of("proxy-basic"))),
            ("cookie", format!("ax_session={}", self.of("cookie"))),
            ("x-forwarded-access-token", self.of("forwarded-token")),
        ] {
            for (method, path) in [
                (Method::GET, "/api/v1/search?q=a"),
                (Method::DELETE, "/api/v1/repos/a"),
                (Method::GET, "/"),
            ] {
                self.ask(api.request(method, path).header(name, &value)).await;
            }
        }
        self.ask(
            webhooks
                .request(Method::POST, "/webhooks/gitlab")
                .header("x-gitlab-token", self.of("wrong-webhook-token"))
                .body("{}"),
        )
        .await;
        self.ask(api.request(
            Method::GET,
            &format!("/api/v1/search?access_token={}", self.of("token-in-query")),
        ))
        .await;
        for (begin, end, code) in [
            ("/auth/login", "/auth/callback", "oidc-code"),
            ("/auth/link/work", "/auth/callback/work", "oauth-code"),
        ] {
            let away = self.ask(ann.request(Method::GET, begin)).await;
            let [location, cookie] =
                ["location", "set-cookie"].map(|header| away[header].to_str().unwrap());
            let state = location
                .split(['&', '?'])
                .find(|parameter| parameter.starts_with("state="))
                .unwrap();
            let back = ann.request(Method::GET, &format!("{end}?{state}&code={}", self.of(code)));
            self.ask(back.header("cookie", cookie.split(';').next().unwrap())).await;
        }
        let connection = |token| json!({"name": "c", "settings": {"kind": "gitea", "url": format!("https://{nowhere}"), "orgs": ["c"], "token": token}});
        let listed = json!({"kind": "list", "urls": [format!("https://ax:{}@{nowhere}/l", self.of("listed-address"))]});
        for (path, body) in [
            (
                "repos",
                json!({"source": format!("http://ax:{}@{echo}/a.git", self.of("password-in-source"))}),
            ),
            (
                "repos",
                json!({"source": format!("https://{}@{nowhere}/b.git", self.of("token-in-source"))}),
            ),
            ("repos", json!({"source": format!("https://{nowhere}/c.git")})),
            ("connections", connection(json!(self.of("api-connection-token")))),
            ("connections", json!({"name": "d", "settings": listed})),
            (
                "jobs",
                json!({"copy_snapshot": {"name": "a", "to": format!("s3://ax:{}@other", self.of("store-in-job"))}}),
            ),
        ] {
            self.ask(admin.request(Method::POST, &format!("/api/v1/{path}")).json(&body)).await;
        }
        let pasted = format!("/api/v1/keys/axk_{}", self.of("key-in-path"));
        admin.request(Method::DELETE, &pasted).send().await.unwrap();
        let key = ann
            .request(Method::POST, "/api/v1/keys")
            .json(&json!({"name": "k"}))
            .send()
            .await
            .unwrap();
        let key =
            key.json::<serde_json::Value>().await.unwrap()["secret"].as_str().unwrap().to_owned();
        self.ask(api.with_token(&key).unwrap().request(Method::DELETE, "/api/v1/repos/a")).await;
        self.made.borrow_mut().push(key[13..40].to_owned());
        let all_have_failed = async || {
            let (repos, connections) = (
                admin.get_ok("/api/v1/repos", &[]).await?,
                admin.get_ok("/api/v1/connections", &[]).await?,
            );
            ensure!(
                repos["repositories"]
                    .as_array()
                    .unwrap()
                    .iter()
                    .filter(|entry| entry["failing"] == true)
                    .count()
                    >= 3,
                "{repos}"
            );
            ensure!(
                connections["connections"]
                    .as_array()
                    .unwrap()
                    .iter()
                    .filter(|connection| connection["state"]["failure"] != "")
                    .count()
                    >= 3,
                "{connections}"
            );
            Ok(())
        };
        eventually(WITHIN, "each secret was used", all_have_failed).await.unwrap();
        for path in "/metrics / /api/v1/status /api/v1/repos /api/v1/connections /api/v1/keys /api/v1/people".split(' ') {
            self.ask(admin.request(Method::GET, path)).await;
        }
        self.ask(admin.request(Method::POST, "/debug/heap?seconds=1").json(&json!({}))).await;
    }
}

/// Starts a mock identity provider, bucket and git server, which rejects and echoes every request.
async fn start_echo() -> String {
    let listener = tokio::net::TcpListener::bind("127.0.0.1:0").await.unwrap();
    let address = listener.local_addr().unwrap().to_string();
    let base = format!("http://{address}");
    let answer = move |uri: Uri, headers: HeaderMap, body: axum::body::Bytes| {
        std::future::ready(match uri.path().contains("well-known") {
            true => (
                StatusCode::OK,
                Json(
                    json!({"issuer": base, "authorization_endpoint": base, "token_endpoint": base}),
                ),
            ),
            false => (
                StatusCode::FORBIDDEN,
                Json(
                    json!({"error": "invalid_client", "error_description": format!("{headers:?} {body:?}")}),
                ),
            ),
        })
    };
    let router = axum::Router::new().fallback(answer);
    tokio::spawn(async { axum::serve(listener, router).await });
    address
}

/// Panics as a server does when a library repeats its input in the message. This needs a process of its
/// own, because it installs a panic hook.
#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
#[ignore = "not a test: the canary test runs it as a child process"]
async fn child_that_panics() {
    let message = std::env::var_os(PANIC).expect("only the canary test may run this helper");
    let message = message.into_string().unwrap();
    ax_telemetry::hide_in_panics([message.split(' ').next().unwrap().to_owned()]);
    let panicked = ax_telemetry::blocking(move || panic!("cannot use {message:?}")).await;
    eprintln!("{}", panicked.map(|()| 0).unwrap_err());
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn no_secret_is_in_a_log_a_metric_a_trace_an_error_or_a_dump() {
    let (folder, canaries, echo) =
        (tempfile::tempdir().unwrap(), Canaries::default(), start_echo().await);
    let [nowhere, ingest] = [(); 2].map(|()| format!("127.0.0.1:{}", free_port().unwrap()));
    let [backends, rest] = canaries.config(folder.path(), &echo, &nowhere);
    let write = |name: &str, text: String| {
        std::fs::write(folder.path().join(name), text).unwrap();
        folder.path().join(name).display().to_string()
    };
    let (alone, whole) = (write("alone.toml", rest.clone()), write("whole.toml", backends + &rest));
    let collector = Collector::start(free_port().unwrap()).await.unwrap();
    let otlp_headers = format!("authorization={}", canaries.of("collector-token"));
    let variables = [
        ("AX_CONFIG", alone.as_str()),
        ("AX_INGEST__LISTEN", &ingest),
        ("AX_TELEMETRY__LOG_FILTER", "debug"),
        ("AX_TELEMETRY__OTLP_ENDPOINT", collector.address()),
        ("OTEL_EXPORTER_OTLP_HEADERS", &otlp_headers),
    ];
    let mut server = Standalone::spawn(&folder.path().join("data"), &[], &variables).await.unwrap();
    let program = ax::binary().await.unwrap();
    let node = Spec::new("ax query", program)
        .args(["query", "--config", &whole])
        .env("AX_TELEMETRY__LOG_FILTER", "debug");
    let node = node
        .env("AX_CLUSTER__DATA", folder.path().join("node"))
        .env("AX_QUERY__GRPC_LISTEN", "127.0.0.1:0");
    let mut node =
        Process::spawn(node.env("AX_QUERY__LISTEN", format!("127.0.0.1:{}", free_port().unwrap())))
            .unwrap();
    server.ready().await.unwrap();
    canaries
        .send(server.api(), &Api::new(format!("http://{ingest}")).unwrap(), &echo, &nowhere)
        .await;

    let wrong = write(
        "wrong.toml",
        format!("[keys.a]\nhashes = 'axk_{}'\nscope = 'admin'", canaries.of("key-in-config")),
    );
    let unquoted = write(
        "unquoted.toml",
        format!("[oidc]\nclient_secret = {}", canaries.of("unquoted-secret")),
    );
    for config in [&whole, &wrong, &unquoted] {
        canaries.run(Command::new(program).args(["config", "show", "--config", config])).await;
    }
    let unreachable = format!("http://ax:{}@{nowhere}", canaries.of("password-of-server"));
    canaries
        .run(
            Command::new(program)
                .args(["status", "--server", &unreachable])
                .env("AX_TOKEN", canaries.of("client-token")),
        )
        .await;
    let message = format!(
        "{} Bearer {} https://ax:{}@host/a axk_{} ghs_{}",
        canaries.of("panic-setting"),
        canaries.of("panic-header"),
        canaries.of("panic-address"),
        canaries.of("panic-key"),
        canaries.of("panic-host-token"),
    );
    let mut this = Command::new(std::env::current_exe().unwrap());
    this.args(["--nocapture", "--ignored", "--exact", "access::canary::child_that_panics"]);
    canaries.run(this.env(PANIC, message)).await;

    node.wait_for_log("coordination", WITHIN).await.unwrap();
    server.process().terminate(Duration::from_secs(60)).await.unwrap();
    canaries.note("the log", server.log().unwrap() + &node.log().unwrap());
    canaries.note("the traces", format!("{:?}", collector.spans()));
    assert!(!collector.spans().is_empty());
    let (outputs, made) = (canaries.outputs.take(), &canaries.made.take());
    for expected in [
        "panicked at",
        "\"audit\"",
        "(hidden)",
        "ax_query_http_requests_total",
        "webhook",
        "403 Forbidden",
    ] {
        assert!(outputs.iter().any(|output| output.1.contains(expected)), "nothing has {expected}");
    }
    let leaks = outputs.iter().flat_map(|(place, text)| {
        text.lines()
            .filter(|line| line.contains(MARK) || made.iter().any(|secret| line.contains(secret)))
            .map(move |line| format!("{place}: {line:.900}"))
    });
    assert_eq!(leaks.take(10).collect::<Vec<_>>().join("\n"), "");
    let num_kinds = canaries.kinds.take().len();
    println!("{num_kinds} kinds of secret are in none of {} outputs", outputs.len());
    assert!(num_kinds >= 30);
}
