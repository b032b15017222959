//! Models receive only the code that the caller may read, and the audit log names the caller.

use super::{
    CLIENT,
    model::{Model, calls, says},
    repository,
};
use ax_e2e::standalone::Standalone;
use serde_json::{Value, json};

const ADMIN: &str = "an-admin-token-that-is-long-enough-1234";

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn models_receive_nothing_that_the_caller_cannot_read() {
    let (folder, chat, embeddings) =
        (tempfile::tempdir().unwrap(), Model::start().await, Model::start().await);
    let shop =
        repository(folder.path(), "shop", &[("net.py", CLIENT), ("b.py", "retry = 2\n")]).await;
    let vault = repository(folder.path(), "vault", &[("key.py", "retry = 'hunter2'\n")]).await;
    let audit = folder.path().join("audit.log");
    let settings = [
        ("AX_CLUSTER__ADMIN_TOKEN", ADMIN),
        ("AX_CLUSTER__LEASE_TTL_MS", "60000"),
        ("AX_ACCESS__REQUIRED", "true"),
        ("AX_ACCESS__REQUESTS_PER_MINUTE", "0"),
        ("AX_ACCESS__AUDIT_LOG", audit.to_str().unwrap()),
        ("AX_MODELS__CHAT_URL", &chat.url),
        ("AX_MODELS__CHAT_MODEL", "m"),
        ("AX_MODELS__EMBEDDINGS_URL", &embeddings.url),
        ("AX_MODELS__EMBEDDINGS_MODEL", "m"),
        ("AX_MODELS__EMBEDDINGS_TIMEOUT_MS", "60000"),
    ];
    let mut server =
        Standalone::spawn(&folder.path().join("data"), &[shop.path(), vault.path()], &settings)
            .await
            .unwrap();
    server.ready().await.unwrap();
    let admin = server.api().with_token(ADMIN).unwrap();
    // The key that may read the secret shows that these requests would reveal it.
    for (name, glob, may_read) in [("clerk", "shop", false), ("banker", "*", true)] {
        let key = json!({"name": name, "scope": "search", "service": true, "repositories": [glob]});
        let created = admin.request(reqwest::Method::POST, "/api/v1/keys").json(&key).send().await;
        let created: Value = created.unwrap().json().await.unwrap();
        let caller = server.api().with_token(created["secret"].as_str().unwrap()).unwrap();
        let is_indexed = async || {
            anyhow::ensure!(admin.count("retry").await? == 3);
            anyhow::ensure!(caller.count("retry").await? == 2 + u64::from(may_read));
            Ok(())
        };
        ax_harness::eventually(std::time::Duration::from_secs(180), "the import", is_indexed)
            .await
            .unwrap();
        embeddings.script([(500, String::new())]);
        chat.script([
            calls("read_file", json!({"repo": "vault", "path": "key.py"})),
            calls("read_diff", json!({"repo": "vault"})),
            calls("search_code", json!({"query": "retry = $A", "mode": "structural"})),
            says("[vault:key.py:1]"),
        ]);
        let answer = caller.command(&["ask", "retry"]).await.unwrap();
        assert!(answer.status.success(), "{answer:?}");
        assert_eq!(String::from_utf8_lossy(&answer.stdout).contains("not in the index"), !may_read);
        for model in [&chat, &embeddings] {
            let sent = json!(model.requests()).to_string();
            assert!(sent.contains("retry = 2") && sent.contains("hunter2") == may_read, "{sent}");
        }
        let log = std::fs::read_to_string(&audit).unwrap();
        let entry = log.lines().rfind(|line| line.contains("model embeddings")).unwrap();
        assert!(entry.contains(name) && entry.contains("shop:b.py"), "{entry}");
        assert_eq!(entry.contains("vault:key.py"), may_read, "{entry}");
    }
}
