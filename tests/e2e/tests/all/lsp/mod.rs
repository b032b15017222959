//! `ax lsp` against a real server, driven by a test client and by Neovim.

mod editor;
mod failures;
mod navigation;
mod neovim;

use ax_e2e::{GitRepo, standalone::Standalone};
use ax_harness::eventually;
use editor::Editor;
use serde_json::json;
use std::{
    path::{Path, PathBuf},
    time::Duration,
};
use tempfile::TempDir;
use tokio::process::Command;

const WITHIN: Duration = Duration::from_secs(180);

const MAIN: &str = "package main\r\n\r\nimport \"example.com/billing\"\r\n\r\nfunc main() {\r\n\
                    \tprintln(\"é😀\"); billing.ChargeCard()\r\n\tGreet()\r\n}\r\n";
const CHARGE: &str = "package billing\n\n// ChargeCard takes a payment.\n\
                      func ChargeCard() { println(\"é😀\"); Audit() }\n";
const KIOSK: &str = "package main\n\nimport \"example.com/billing\"\n\nfunc main() {\n\
                     \tbilling.ChargeCard()\n}\n\nfunc Greet() {}\n";
const GATEWAY: &str = "package com.shop;\n\npublic interface Gateway {}\n";
const CASH: &str = "package com.kiosk;\n\nimport com.shop.Gateway;\n\n\
                    class Cash implements Gateway {}\n";

/// A server with the library `billing`, and with `shop` and `kiosk`, which use it.
struct Company {
    home: Home,
    shop: GitRepo,
    server: Standalone,
}

/// The home directory of a user who has no settings.
struct Home {
    _folder: TempDir,
    path: PathBuf,
}

impl Company {
    async fn start() -> Self {
        let home = Home::new();
        let billing =
            [("charge é.go", CHARGE), ("audit.go", "package billing\n/* é😀 */ func Audit() {}\n")];
        let billing = home.repository("billing", &billing).await;
        let kiosk =
            home.repository("kiosk", &[("main.go", KIOSK), ("com/kiosk/Cash.java", CASH)]).await;
        let shop = [
            ("app/main.go", MAIN),
            ("app/greet.go", "package main\n\nfunc Greet() {}\n"),
            ("com/shop/Gateway.java", GATEWAY),
        ];
        let shop = home.repository("shop", &shop).await;
        let repos = [billing.path(), kiosk.path(), shop.path()];
        let server = Standalone::start(&home.path.join("data"), &repos).await.unwrap();
        let indexed = eventually(WITHIN, "the symbols are indexed", async || {
            let found = server.api().count("sym:/./ (lang:go or lang:java)").await?;
            anyhow::ensure!(found == 7, "{found} files");
            Ok(())
        });
        indexed.await.unwrap();
        Self { home, shop, server }
    }

    /// Starts an initialised language server for a folder.
    async fn editor(&self, folder: &Path, args: &[&str]) -> Editor {
        let mut editor = self.home.editor(self.server.api().base(), args).await;
        editor.initialize(folder, json!({})).await;
        editor
    }
}

impl Home {
    fn new() -> Self {
        let folder = tempfile::tempdir().unwrap();
        Self { path: folder.path().canonicalize().unwrap(), _folder: folder }
    }

    async fn repository(&self, name: &str, files: &[(&str, &str)]) -> GitRepo {
        let repo = GitRepo::init(self.path.join(name), name).await.unwrap();
        let require = if name == "billing" { "" } else { "require example.com/billing v1.0.0\n" };
        repo.write("go.mod", format!("module example.com/{name}\n{require}")).unwrap();
        for (path, text) in files {
            repo.write(path, text).unwrap();
        }
        repo.commit("first").await.unwrap();
        repo
    }

    fn command(&self, program: &Path, server: &str) -> Command {
        let mut command = Command::new(program);
        command.env_clear().env("PATH", std::env::var_os("PATH").unwrap()).env("HOME", &self.path);
        command.env("AX_SERVER", server).kill_on_drop(true);
        command
    }

    /// Starts a language server, with a timeout that a busy machine cannot reach.
    async fn editor(&self, server: &str, args: &[&str]) -> Editor {
        let mut command = self.command(ax_e2e::ax::binary().await.unwrap(), server);
        Editor::spawn(command.args(["lsp", "--timeout", "10m"]).args(args))
    }
}
