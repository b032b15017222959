//! Questions, answers, structural search, rewrites and reviews, through a real server.

mod ask;
pub mod model;
mod permissions;
mod questions;
mod review;
mod structure;

use ax_e2e::{GitRepo, standalone::Standalone};
use serde_json::Value;
use std::path::Path;

const CLIENT: &str = "import time\n\n\ndef connect(host):\n    return host\n\n\n# Waits longer after each failure.\ndef retrying(request):\n    time.sleep(1)\n    return request.send()\n";

pub async fn repository(folder: &Path, name: &str, files: &[(&str, &str)]) -> GitRepo {
    let repo = GitRepo::init(folder.join(name), name).await.unwrap();
    files.iter().for_each(|(path, text)| repo.write(path, text).unwrap());
    repo.commit("First").await.unwrap();
    repo
}

pub async fn serve(folder: &Path, repos: &[&GitRepo], settings: &[(&str, &str)]) -> Standalone {
    let paths: Vec<_> = repos.iter().map(|repo| repo.path()).collect();
    let settings = [settings, &[("AX_CLUSTER__LEASE_TTL_MS", "60000")]].concat();
    let mut server = Standalone::spawn(&folder.join("data"), &paths, &settings).await.unwrap();
    server.ready().await.unwrap();
    for path in paths {
        server.imported(path.file_name().unwrap().to_str().unwrap()).await.unwrap();
    }
    let parsed =
        ax_harness::eventually(std::time::Duration::from_secs(120), "symbols", async || {
            anyhow::ensure!(
                server.api().search("sym:a", &[]).await?["summary"]["partial"] == false
            );
            Ok(())
        });
    parsed.await.unwrap();
    server
}

/// Returns the exit status, and the output followed by the errors.
pub async fn ax(server: &Standalone, arguments: &[&str]) -> (i32, String) {
    let output = server.client(arguments).await.unwrap();
    (
        output.status.code().unwrap(),
        String::from_utf8([output.stdout, output.stderr].concat()).unwrap(),
    )
}

/// Joins one field of all items with spaces.
fn column(items: &Value, field: &str) -> String {
    let values =
        items.as_array().unwrap().iter().map(|item| item[field].to_string().replace('"', ""));
    values.collect::<Vec<_>>().join(" ")
}
