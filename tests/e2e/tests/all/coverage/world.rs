//! A cluster with a library, two repositories that use it, and one that the reader may not see.

use super::reader::Reader;
use crate::insight::model::Model;
use anyhow::ensure;
use ax_e2e::{Api, Cluster, GitRepo, cluster::Settings};
use ax_harness::eventually;
use serde_json::{Value, json};
use std::time::Duration;

pub const WITHIN: Duration = Duration::from_secs(120);
pub const ADMIN_TOKEN: &str = "the-admin-token-of-the-coverage-test";
pub const INDEXERS: [&str; 2] = ["indexer-1", "indexer-2"];
const GATEWAY: &str = "class Gateway:  # markGateway\n    pass\n\n";
const IMPORT: &str = "from pay.api import charge, Gateway\n";

pub struct World {
    pub cluster: Cluster,
    pub admin: Api,
    pub pay: GitRepo,
    model: Model,
}

impl World {
    pub async fn start() -> Self {
        let model = Model::start().await;
        let variables = [
            ("AX_CLUSTER__ADMIN_TOKEN", ADMIN_TOKEN),
            ("AX_ACCESS__REQUIRED", "true"),
            ("AX_ACCESS__REQUESTS_PER_MINUTE", "0"),
            ("AX_MODELS__CHAT_URL", &model.url),
            ("AX_MODELS__CHAT_MODEL", "m"),
            ("AX_PLUGINS__POLL_MS", "200"),
            // The notice about stale sources would mark every response, and so hide a missing gap.
            ("AX_QUERY__INGEST_GRACE_SECONDS", "3600"),
        ];
        let variables = variables.map(|(name, value)| (name, value.to_owned())).into();
        let settings = Settings {
            variables,
            shards: 2,
            lease_ttl: Duration::from_secs(60),
            has_own_broker: true, // a purge waits until Kafka has deleted its records
            ..Settings::default()
        };
        let cluster = Cluster::start("coverage", settings).await.unwrap();
        let admin = cluster.api("query-1").unwrap().with_token(ADMIN_TOKEN).unwrap();
        for (name, call, class) in
            [("shop", "Shop", "Card"), ("till", "Till", "Cash"), ("vault", "Vault", "Vault")]
        {
            let repo = GitRepo::init(cluster.repos().join(name), name).await.unwrap();
            repo.write("use.py", format!("{IMPORT}charge(1)  # mark{call}\n")).unwrap();
            repo.write("kind.py", format!("from pay.api import Gateway\nclass {class}Gateway(Gateway):  # mark{class}\n    pass\n")).unwrap();
            repo.commit("Start").await.unwrap();
        }
        let pay = library(&cluster).await;
        Self { cluster, admin, pay, model }
    }

    /// Runs `ax` as the administrator. `$REPOS` stands for the directory of the repositories.
    pub async fn ax(&self, line: &str) {
        let words: Vec<_> = line
            .split(' ')
            .map(|word| word.replace("$REPOS", self.cluster.repos().to_str().unwrap()))
            .collect();
        let output = self
            .admin
            .command(&words.iter().map(String::as_str).collect::<Vec<_>>())
            .await
            .unwrap();
        assert!(output.status.success(), "{line}: {output:?}");
    }

    /// Creates a key for some repositories.
    pub async fn key(&self, repositories: &[&str]) -> String {
        let key = json!({"name": repositories[0], "scope": "search", "service": true, "repositories": repositories});
        let created =
            self.admin.request(reqwest::Method::POST, "/api/v1/keys").json(&key).send().await;
        created.unwrap().json::<Value>().await.unwrap()["secret"].as_str().unwrap().to_owned()
    }

    pub async fn reader(&self, node: &str, key: &str) -> Reader {
        let api = self.cluster.api(node).unwrap().with_token(key).unwrap();
        let is_serving = async || {
            api.get_ok("/api/v1/me", &[]).await?;
            let listed = api
                .request(reqwest::Method::POST, "/api/v1/x/none")
                .json(&json!({}))
                .send()
                .await?
                .text()
                .await?;
            ensure!(listed.contains("lister"), "{listed}");
            Ok(())
        };
        eventually(WITHIN, "the node knows the key and the plugins", is_serving).await.unwrap();
        Reader::new(api, self.model.clone()).await
    }

    /// Waits until ingest has emitted a repository.
    pub async fn emitted(&self, name: &str) -> String {
        eventually(WITHIN, name, async || self.admin.version_of(name).await).await.unwrap()
    }

    /// Waits until the files, the symbols and the history have this number of matches.
    pub async fn settled(&self, query: &str, count: u64) {
        for (query, count) in [
            (query, count),
            (&format!("type:diff {query}"), count),
            ("sym:nothing", 0),
            ("type:commit nothing", 0),
        ] {
            self.admin.wait_for_count(query, count, WITHIN).await.unwrap();
        }
    }
}

/// Creates three commits on `main`, and a branch `topic` that removes `charge` and adds a token.
async fn library(cluster: &Cluster) -> GitRepo {
    let pay = GitRepo::init(cluster.repos().join("pay"), "pay").await.unwrap();
    let rest = "4Q".repeat(18);
    for (path, text) in [
        ("pay/__init__.py", String::new()),
        ("pay/api.py", format!("{GATEWAY}def charge(card):  # markCharge\n    pass\n")),
        ("old.py", format!("{IMPORT}charge(0)  # markOld\n")),
        ("generated.py", format!("{IMPORT}charge(1)  # markExcluded\n")),
        ("keys.py", format!("{IMPORT}charge('ghp_markFiltered{rest}')\n")),
        ("markBinary.bin", "\0".to_owned()),
    ] {
        pay.write(path, text).unwrap();
    }
    pay.commit("markFirst").await.unwrap();
    pay.git(&["tag", "v1"]).await.unwrap();
    pay.remove("old.py").unwrap();
    pay.commit("markSecond").await.unwrap();
    pay.branch("topic").await.unwrap();
    pay.write("pay/api.py", GATEWAY).unwrap();
    pay.write("markLeak.txt", format!("ghp_{rest}\n")).unwrap();
    pay.commit("Remove a function").await.unwrap();
    pay.checkout("main").await.unwrap();
    commit_settings(&pay, "markPurged").await;
    pay
}

pub async fn commit_settings(pay: &GitRepo, word: &str) {
    pay.write("settings.py", format!("{IMPORT}charge(1)  # {word}\ncharge(2)\ncharge(3)\n"))
        .unwrap();
    pay.commit("markThird").await.unwrap();
    pay.git(&["tag", "v3"]).await.unwrap();
}
