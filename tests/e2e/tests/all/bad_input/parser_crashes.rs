//! Files that crash a parser. The tests of `ax-syntax` check that a real crash is recorded.

use super::{NOTICED_WITHIN, good_repo};
use anyhow::ensure;
use ax_e2e::standalone::Standalone;
use ax_harness::eventually;
use ax_syntax::quarantine::Fingerprint;
use std::fs;

const TEXT: &str = "report('crashed')\n";

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn recorded_and_guarded_files_are_plain_text() {
    let folder = tempfile::tempdir().unwrap();
    let repo = good_repo(folder.path()).await.unwrap();
    let nested: String = (1..=520).map(|level| format!("if a:\n{:level$}", "")).collect();
    repo.write("nested.py", nested + "report('deep')\n").unwrap();
    repo.write("crashed.py", TEXT).unwrap();
    repo.commit("second").await.unwrap();
    let data = folder.path().join("data");
    fs::create_dir(&data).unwrap();
    let record = data.join("parser-crashes");
    fs::write(&record, format!("{}\n", Fingerprint::new(TEXT.as_bytes()))).unwrap();
    let mut server = Standalone::start(&data, &[repo.path()]).await.unwrap();
    server.imported("good").await.unwrap();
    check(&server).await.unwrap();

    // A node without the file reads the record from the coordination store.
    fs::remove_file(record).unwrap();
    server.kill_and_restart().await.unwrap();
    eventually(NOTICED_WITHIN, "the crash is known", async || check(&server).await).await.unwrap();
}

async fn check(server: &Standalone) -> anyhow::Result<()> {
    let shown = String::from_utf8(server.client(&["repos", "show", "good"]).await?.stdout)?;
    ensure!(shown.contains("crashed a parser") && shown.contains("crashed.py"), "{shown}");
    ensure!(server.api().count("content:report").await? == 2);
    let found = server.api().search("type:structural report($A)", &[]).await?.to_string();
    ensure!(found.contains("good:crashed.py") && found.contains("good:nested.py"), "{found}");
    Ok(())
}
