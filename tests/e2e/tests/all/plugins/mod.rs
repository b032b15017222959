//! Plugins in real processes, managed through the CLI. `tests/plugins` covers plugins built with
//! real toolchains.

mod authors;
mod cluster;
mod filters;
#[path = "../../../../plugins/guests.rs"]
mod guests;
mod hostile;
mod indexing;
mod queries;
mod registry;

use anyhow::ensure;
use ax_e2e::{Api, GitRepo, standalone::Standalone};
use ax_harness::eventually;
use guests::Guest;
use serde_json::Value;
use std::{path::PathBuf, time::Duration};
use tempfile::TempDir;
use tokio::process::Command;

const WITHIN: Duration = Duration::from_secs(120);
/// These settings prevent ranker timeouts and lease expiry on a busy machine.
const VARIABLES: [(&str, &str); 2] =
    [("AX_PLUGINS__POLL_MS", "200"), ("AX_PLUGINS__RANKER_MS", "10000")];

/// A user who runs commands against a server.
struct Person {
    home: TempDir,
    api: Api,
    token: &'static str,
}

impl Person {
    fn new(api: &Api) -> Self {
        Self { home: tempfile::tempdir().unwrap(), api: api.clone(), token: "" }
    }

    async fn command(&self, line: &str) -> Command {
        let mut command = Command::new(ax_e2e::ax::binary().await.unwrap());
        command.args(line.split(' ')).current_dir(self.home.path()).kill_on_drop(true);
        command.env("XDG_CONFIG_HOME", self.home.path()).env("DOCKER_CONFIG", self.home.path());
        command.env("AX_SERVER", self.api.base()).env("AX_TOKEN", self.token);
        command
    }

    /// Runs a command, and returns its exit status and output.
    async fn try_to(&self, line: &str) -> (i32, String) {
        let output = self.command(line).await.output().await.unwrap();
        (
            output.status.code().unwrap(),
            String::from_utf8([output.stdout, output.stderr].concat()).unwrap(),
        )
    }

    async fn ax(&self, line: &str) -> String {
        let (status, printed) = self.try_to(line).await;
        assert_eq!(status, 0, "ax {line}: {printed}");
        printed
    }

    /// Checks that the command fails, with these words.
    async fn is_refused(&self, line: &str, words: &str) {
        let (status, printed) = self.try_to(line).await;
        assert!(status == 2 && printed.contains(words), "ax {line}: {status} {printed}");
    }

    /// Writes a plugin into the folder `plugin`.
    fn write(&self, guest: &Guest) -> PathBuf {
        let folder = self.home.path().join("plugin");
        std::fs::create_dir_all(folder.join("tests")).unwrap();
        std::fs::write(folder.join("plugin.toml"), &guest.manifest).unwrap();
        std::fs::write(folder.join("plugin.wat"), &guest.text).unwrap();
        folder
    }

    async fn publish(&self, guest: Guest, id: &str) {
        self.write(&guest.named(id));
        self.ax("plugin build --in plugin").await;
        self.ax("plugin publish --in plugin").await;
    }

    async fn install(&self, guest: Guest, id: &str) {
        self.publish(guest, id).await;
        let printed = self.ax(&format!("plugin install {id} --grant log,config,search,http")).await;
        assert!(printed.contains(&format!("{id} is running")), "{printed}");
    }

    /// Waits until a complete answer has these paths, in any order.
    async fn finds(&self, query: &str, expected: &str) {
        let has_them = async || {
            let answer = self.api.search(query, &[]).await?;
            let mut found = paths(&answer);
            found.sort_unstable();
            ensure!(
                answer["summary"]["partial"] == false && found.join(" ") == expected,
                "{answer}"
            );
            Ok(())
        };
        eventually(WITHIN, query, has_them).await.unwrap();
    }

    /// Waits until a plugin's catalogue entry satisfies a condition, and returns the entry.
    async fn sees(&self, name: &str, holds: impl Fn(&Value) -> bool) -> Value {
        let look = async || {
            let all = self.api.get_ok("/api/v1/plugins", &[]).await?;
            let found = all["plugins"]
                .as_array()
                .unwrap()
                .iter()
                .find(|plugin| plugin["manifest"]["name"] == name);
            found.filter(|plugin| holds(plugin)).cloned().ok_or_else(|| anyhow::anyhow!("{all}"))
        };
        eventually(WITHIN, name, look).await.unwrap()
    }
}

/// Installs the command `lister`, which prints the repository of each file that matches a query.
pub async fn install_lister(api: &Api, token: &'static str) {
    Person { token, ..Person::new(api) }.install(guests::lister(), "lister@1.0.0").await;
}

fn paths(answer: &Value) -> Vec<&str> {
    answer["files"].as_array().unwrap().iter().map(|file| file["path"].as_str().unwrap()).collect()
}

/// A standalone server of the repository `shop`.
struct Shop {
    server: Standalone,
    repo: GitRepo,
    folder: TempDir,
}

async fn shop(files: &[(&str, &str)], variables: &[(&str, &str)]) -> (Shop, Person) {
    let folder = tempfile::tempdir().unwrap();
    let repo = GitRepo::init(folder.path().join("shop"), "shop").await.unwrap();
    files.iter().for_each(|(path, text)| repo.write(path, text).unwrap());
    repo.commit("first").await.unwrap();
    let variables = [&VARIABLES[..], &[("AX_CLUSTER__LEASE_TTL_MS", "10000")], variables].concat();
    let mut server =
        Standalone::spawn(&folder.path().join("data"), &[repo.path()], &variables).await.unwrap();
    server.ready().await.unwrap();
    let person = Person::new(server.api());
    (Shop { server, repo, folder }, person)
}
