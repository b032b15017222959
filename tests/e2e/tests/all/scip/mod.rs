//! SCIP uploads, with indexes that scip-typescript wrote for a library and for its user.

mod navigation;
mod storage;

use ax_e2e::{GitRepo, ax, standalone::Standalone};
use ax_harness::eventually;
use serde_json::Value;
use std::{
    path::{Path, PathBuf},
    time::Duration,
};
use tempfile::TempDir;

const WITHIN: Duration = Duration::from_secs(180);
/// The call of the library's `format`, after characters of two and four bytes.
const CALL: &str = "repo=shop&path=src/cart.ts&line=9&col=33";
const DEFINITION: &str = "money:src/price.ts:6:17";

struct World {
    server: Standalone,
    money: GitRepo,
    shop: GitRepo,
    folder: TempDir,
}

impl World {
    /// Starts a server that has imported both repositories, and has no uploads.
    async fn start() -> Self {
        let folder = tempfile::tempdir().unwrap();
        let money = repo(folder.path(), "money", &["src/price.ts"]).await;
        let shop = repo(folder.path(), "shop", &["src/cart.ts", "src/date.ts"]).await;
        let mut server = serve(&folder.path().join("data"), &[money.path(), shop.path()]).await;
        for name in ["money", "shop"] {
            server.imported(name).await.unwrap();
        }
        Self { server, money, shop, folder }
    }

    async fn with_uploads() -> Self {
        let world = Self::start().await;
        for repo in [&world.money, &world.shop] {
            world.upload(repo).await;
        }
        world
    }

    /// Runs `ax` in a directory, checks its exit status, and returns all of its output.
    async fn ax(&self, directory: &Path, arguments: &str, status: i32) -> String {
        let mut command = tokio::process::Command::new(ax::binary().await.unwrap());
        command.args(arguments.split(' ')).env("AX_SERVER", self.server.api().base());
        let output = command.current_dir(directory).output().await.unwrap();
        let text = String::from_utf8([output.stdout, output.stderr].concat()).unwrap();
        assert_eq!(output.status.code(), Some(status), "ax {arguments}: {text}");
        text
    }

    async fn upload(&self, repo: &GitRepo) -> String {
        repo.write("index.scip", recorded(repo.name(), "index.scip")).unwrap();
        self.ax(repo.path(), "scip upload", 0).await
    }
}

async fn serve(data: &Path, repos: &[&Path]) -> Standalone {
    let backup = data.with_file_name("backup");
    let variables = [
        ("AX_COORDINATOR__COLLECT_SECONDS", "1"),
        ("AX_CLUSTER__LEASE_TTL_MS", "5000"),
        ("AX_STORE__OTHERS", backup.to_str().unwrap()),
    ];
    let mut server = Standalone::spawn(data, repos, &variables).await.unwrap();
    server.ready().await.unwrap();
    server
}

fn recorded(repo: &str, path: &str) -> Vec<u8> {
    let folder = Path::new(env!("CARGO_MANIFEST_DIR")).join("testdata/scip");
    std::fs::read(folder.join(repo).join(path)).unwrap()
}

async fn repo(folder: &Path, name: &str, sources: &[&str]) -> GitRepo {
    let repo = GitRepo::init(folder.join(name), name).await.unwrap();
    for path in sources.iter().chain(&["package.json"]) {
        repo.write(path, recorded(name, path)).unwrap();
    }
    repo.write(".gitignore", "index.scip\n").unwrap();
    repo.commit("first").await.unwrap();
    repo
}

async fn get(server: &Standalone, route: &str, query: &str) -> anyhow::Result<Value> {
    let query: Vec<_> = query.split('&').filter_map(|pair| pair.split_once('=')).collect();
    server.api().get_ok(&format!("/api/v1/{route}"), &query).await
}

/// Returns the sorted locations of the precise results of a navigation route.
async fn precise(server: &Standalone, route: &str, query: &str) -> anyhow::Result<Vec<String>> {
    let answer = get(server, route, query).await?;
    let list = |value: &Value| value.as_array().cloned().unwrap_or_default();
    let mut found = Vec::new();
    for file in [list(&answer[route]), list(&answer["files"])].concat() {
        let occurrences = file.get("occurrences").map_or(vec![file.clone()], list);
        for it in occurrences.iter().filter(|it| it["certainty"] == "precise") {
            let location =
                format!("{}:{}:{}:{}", file["repo"], file["path"], it["line"], it["col"]);
            found.push(location.replace('"', ""));
        }
    }
    found.sort();
    Ok(found)
}

async fn until_precise(server: &Standalone, route: &str, query: &str, expected: &[&str]) {
    let is_expected = async || {
        let found = precise(server, route, query).await?;
        anyhow::ensure!(found == expected, "{found:?}");
        Ok(())
    };
    eventually(WITHIN, &format!("{route}?{query} gives {expected:?}"), is_expected).await.unwrap();
}

/// Returns the files below a directory of a store.
fn objects(store: &Path, folder: &str) -> Vec<PathBuf> {
    let entries = walkdir::WalkDir::new(store.join(folder)).sort_by_file_name().into_iter();
    entries.flatten().filter(|it| it.file_type().is_file()).map(|it| it.into_path()).collect()
}
