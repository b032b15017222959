//! Records the interfaces and a data directory of a new release.

use super::{answers, commands, contracts, names, releases_folder, routes};
use anyhow::{Context as _, ensure};
use ax_e2e::GitRepo;
use std::{fs, path::Path, process::Command, time::Duration};

const STOPPED_WITHIN: Duration = Duration::from_secs(180);
const SEARCHABLE_WITHIN: Duration = Duration::from_secs(180);

/// The files cover two branches, four languages, three encodings, skipped content, deletions and
/// additions.
const FIRST: [(&str, &[u8]); 7] = [
    (
        "src/lock.rs",
        b"//! Locks of the example.\n/// Waits for the lock.\npub fn acquire_lock(name: &str) -> usize { name.len() }\n\
          pub struct LockTable { pub size: usize }\n",
    ),
    (
        "lib/parse.py",
        b"def parse_config(path):\n    \"\"\"Read the configuration.\"\"\"\n    return open(path).read()\nclass ConfigReader:\n    pass\n",
    ),
    ("docs/crlf.txt", b"one needle\r\ntwo needle_crlf\r\n"),
    ("docs/latin1.txt", b"na\xefve caf\xe9 in latin 1\n"),
    ("docs/greek.txt", "\u{3b1}\u{3b2}\u{3b3} in unicode\n".as_bytes()),
    ("blob.bin", b"\0\x01\x02\0"),
    ("gone.txt", b"deleted soon\n"),
];

#[tokio::test(flavor = "multi_thread")]
#[ignore = "not a test: records a new release; run it with AX_RECORD=COMMIT and --ignored"]
async fn record() {
    let name = std::env::var_os("AX_RECORD").expect("set AX_RECORD to the commit of the release");
    record_as(&name.to_string_lossy()).await.unwrap();
}

async fn record_as(name: &str) -> anyhow::Result<()> {
    let release = releases_folder().join(name);
    ensure!(!name.is_empty() && !release.exists(), "{} is there already", release.display());
    let folder = tempfile::tempdir()?;
    write_data(folder.path()).await?;
    fs::create_dir_all(&release)?;
    let archive = release.join("data.tar.xz");
    let mut tar = Command::new("tar");
    tar.arg("-cJf").arg(&archive).arg("-C").arg(folder.path()).arg("data");
    ensure!(tar.status().context("run tar")?.success(), "the data folder cannot be packed");
    let answers = answers::collect(&archive, &answers::requests_to_record(), false).await?;
    fs::write(release.join("http.json"), serde_json::to_vec_pretty(&answers)?)?;
    fs::write(release.join("cli.json"), serde_json::to_vec_pretty(&commands::offered().await?)?)?;
    fs::write(release.join("routes.json"), serde_json::to_vec_pretty(&routes::offered().await?)?)?;
    let config = commands::run(&["config", "show"]).await?;
    ensure!(config.status.success(), "ax config show failed");
    fs::write(release.join("config.toml"), config.stdout)?;
    let names = names::documented()?.into_iter().map(|name| name + "\n");
    fs::write(release.join("names.txt"), names.collect::<String>())?;
    copy_contracts(&releases_folder().join("../../proto"), &release.join("proto"))
}

/// A server's data folder, `data`: an import, a push after it, and a stored object of each kind.
async fn write_data(folder: &Path) -> anyhow::Result<()> {
    let repo = GitRepo::init(folder.join("repo"), "repo").await?;
    for (path, text) in FIRST {
        repo.write(path, text)?;
    }
    repo.commit("first").await?;
    repo.branch("feature").await?;
    repo.write("src/feature.rs", "fn only_on_feature() {}\n")?;
    repo.commit("feature").await?;
    repo.checkout("main").await?;
    let mut server = answers::start_server(&folder.join("data"), &[repo.path()]).await?;
    server.imported("repo").await?;
    repo.remove("gone.txt")?;
    repo.write("lib/config_parse.py", FIRST[1].1)?;
    repo.commit("second").await?;
    server.api().wait_for_count("file:config_parse", 1, SEARCHABLE_WITHIN).await?;
    let admin = server.api().with_token(answers::ADMIN_TOKEN)?;
    for command in [
        "keys create reader --repo repo",
        "grants add everybody --everybody --repo repo",
        "snapshot create first",
        "plugin install secrets",
    ] {
        let output = admin.command(&command.split(' ').collect::<Vec<_>>()).await?;
        ensure!(output.status.success(), "ax {command}: {output:?}");
    }
    ensure!(server.process().terminate(STOPPED_WITHIN).await?.success(), "it did not end well");
    Ok(())
}

fn copy_contracts(from: &Path, to: &Path) -> anyhow::Result<()> {
    for entry in walkdir::WalkDir::new(from) {
        let entry = entry?;
        let place = to.join(entry.path().strip_prefix(from)?);
        match entry.file_type().is_dir() {
            true => fs::create_dir_all(&place)?,
            false => drop(fs::copy(entry.path(), &place)?),
        }
    }
    ensure!(!contracts::read(to)?.is_empty(), "there are no contracts in {}", from.display());
    Ok(())
}
