//! Three coordinators without etcd, and `ax serve` for the other roles: the leader loses its disk, is replaced, and
//! repositories are indexed all along.

use anyhow::{Context as _, Result, ensure};
use ax_e2e::{GitRepo, ax, standalone::Standalone};
use ax_harness::{Authority, Process, eventually, free_port};
use serde_json::Value;
use std::{collections::BTreeMap, fs, path::Path, process::Output, time::Duration};
use tokio::process::Command;

const WITHIN: Duration = Duration::from_secs(180);

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_cluster_without_etcd_outlives_its_leader_and_the_leaders_disk() -> Result<()> {
    let (folder, authority) = (tempfile::tempdir()?, Authority::new()?);
    let (folder, addresses) = (folder.path(), [address()?, address()?, address()?]);
    let config = folder.join("ax.toml");
    fs::write(&config, settings(folder, &addresses, &authority)?)?;
    let mut coordinators = BTreeMap::new();
    for own in &addresses {
        let spec =
            ax::role(own, "coordinator", &config).await?.env("AX_CLUSTER__DATA", folder.join(own));
        let spec =
            spec.env("AX_COORDINATION__LISTEN", own).env("AX_COORDINATOR__LISTEN", address()?);
        let spec = spec.env("AX_CLUSTER__NODE", node_at(own));
        coordinators.insert(own, Process::spawn(spec)?);
    }
    leader(&config).await?;
    let variables = [("AX_CONFIG", config.to_str().context("a plain path")?)];
    let mut server = Standalone::spawn(&folder.join("serve"), &[], &variables).await?;
    server.ready().await?;
    index(&server, folder, "before").await?;

    let lost = leader(&config).await?;
    let process = coordinators.get_mut(&lost).context("one of ours")?;
    process.kill9()?;
    fs::remove_dir_all(folder.join(&lost))?;
    process.start()?;
    process.wait_for_log("ax quorum replace", WITHIN).await?;
    index(&server, folder, "meanwhile").await?;
    assert_eq!(quorum(&config, &["status"]).await?.status.code(), Some(1));
    eventually(WITHIN, "it cannot be added beside its former self", async || {
        let refused = quorum(&config, &["add", &lost]).await?;
        assert!(!refused.status.success(), "{refused:?}");
        ensure!(String::from_utf8_lossy(&refused.stderr).contains("AX-K006"), "{refused:?}");
        Ok(())
    })
    .await?;
    let replaced = quorum(&config, &["replace", &lost]).await?;
    assert!(replaced.status.success(), "{replaced:?}");

    // From here on the majority needs the new member.
    leader(&config).await?;
    let (_, other) = coordinators.iter_mut().find(|(own, _)| ***own != lost).context("another")?;
    assert!(other.terminate(WITHIN).await?.success());
    index(&server, folder, "afterwards").await?;
    eventually(WITHIN, "the second of three voters does not drain", async || {
        let ran = ax::client(server.api().base(), &["drain", &node_at(&lost)]).await?;
        ensure!(String::from_utf8_lossy(&ran.stderr).contains("without a majority"), "{ran:?}");
        Ok(())
    })
    .await?;
    server.no_panics()
}

fn node_at(address: &str) -> String {
    address.replace("127.0.0.1:", "voter")
}

fn address() -> Result<String> {
    Ok(format!("127.0.0.1:{}", free_port()?))
}

/// The election timeout is longer than the default, so that a starved leader is not replaced.
fn settings(folder: &Path, addresses: &[String], authority: &Authority) -> Result<String> {
    let node = authority.sign("node", &["coordinator.automatosx", "query.automatosx"])?;
    let (ca, certificate, key, folder) =
        (authority.file(), node.certificate, node.key, folder.display());
    Ok(format!(
        r#"
cluster = {{ shards = 2, ca_file = {ca:?}, certificate_file = {certificate:?}, key_file = {key:?} }}
coordination = {{ backend = "quorum", endpoints = {addresses:?}, election_ms = 500 }}
store = {{ url = "file://{folder}/store" }}
"#
    ))
}

async fn quorum(config: &Path, args: &[&str]) -> Result<Output> {
    let mut command = Command::new(ax::binary().await?);
    Ok(command
        .arg("quorum")
        .args(args)
        .arg("--config")
        .arg(config)
        .kill_on_drop(true)
        .output()
        .await?)
}

/// Waits for three healthy members, and returns the leader's address.
async fn leader(config: &Path) -> Result<String> {
    eventually(WITHIN, "a healthy quorum", async || {
        let shown = quorum(config, &["status", "--json"]).await?;
        ensure!(shown.status.success(), "{shown:?}");
        let status: Value = serde_json::from_slice(&shown.stdout)?;
        ensure!(status["members"].as_array().map(Vec::len) == Some(3), "{status}");
        Ok(status["leader"].as_str().context("a leader")?.to_owned())
    })
    .await
}

async fn index(server: &Standalone, folder: &Path, name: &str) -> Result<()> {
    let repo = GitRepo::init(folder.join(name), name).await?;
    repo.write("file.txt", format!("written_{name}\n"))?;
    repo.commit("first").await?;
    let source = repo.path().to_string_lossy();
    eventually(WITHIN, "it is registered", async || server.api().register(&source, name).await)
        .await?;
    server.api().wait_for_count(&format!("written_{name}"), 1, WITHIN).await.map(drop)
}
