//! Appends generated repositories to the change stream as ingest would, but without git. The scale benchmark uses
//! this, because importing 100,000 repositories from git takes hours on a small machine.
//!
//! Usage: `feed BOOTSTRAP SHARDS`. Each line of the input is `{"name": NAME, "files": {PATH: TEXT}}`.

use anyhow::Context as _;
use ax_changes::{
    ChangeLog as _, NewRecord, codec,
    kafka::{KafkaConfig, KafkaLog},
};
use ax_model::{
    BlobId, BranchHead, Change, ChangeBody, Content, ContentHash, DocKey, FileKind, FileVersion,
    RepoName, RepositoryInfo, Router, now_ms,
};
use serde::Deserialize;
use std::collections::BTreeMap;

const BRANCH: &str = "main";
/// The default of `ingest.spread`.
const SPREAD: u32 = 4;
const RECORDS_PER_BATCH: usize = 20_000;

#[derive(Deserialize)]
struct Repository {
    name: String,
    files: BTreeMap<String, String>,
}

#[tokio::main]
async fn main() -> anyhow::Result<()> {
    let mut arguments = std::env::args().skip(1);
    let (bootstrap, shards) =
        arguments.next().zip(arguments.next()).context("usage: feed BOOTSTRAP SHARDS")?;
    let router = Router::new(shards.parse()?);
    let log = KafkaLog::connect(KafkaConfig::new(bootstrap, "ax.changes", router.shards())).await?;
    let mut batch = Vec::new();
    for line in std::io::stdin().lines() {
        add_records(serde_json::from_str(&line?)?, router, &mut batch)?;
        if batch.len() >= RECORDS_PER_BATCH {
            log.append(std::mem::take(&mut batch)).await?;
        }
    }
    log.append(batch).await?;
    Ok(())
}

fn add_records(
    repository: Repository,
    router: Router,
    batch: &mut Vec<NewRecord>,
) -> anyhow::Result<()> {
    let (name, now) = (RepoName::new(repository.name)?, now_ms());
    let mut add = |key, body, shard| {
        batch.push(codec::encode(
            &Change { key, body, committed_at_ms: now, emitted_at_ms: now },
            shard,
            None,
        ));
    };
    let info = RepositoryInfo {
        name: name.clone(),
        source: String::new(),
        default_branch: BRANCH.to_owned(),
        branches: vec![BranchHead { name: BRANCH.to_owned(), commit: "0".repeat(40) }],
        history: Default::default(),
        branches_left_out: Vec::new(),
        num_files: repository.files.len() as u64,
        num_bytes: repository.files.values().map(|text| text.len() as u64).sum(),
        num_skipped: 0,
        spread: SPREAD,
        committed_at_ms: now,
        indexed_at_ms: now,
        facts: Default::default(),
        is_copy: false,
    };
    for (path, text) in repository.files {
        let key = DocKey::new(name.clone(), path)?;
        let shard = router.shard_for_key(&key, SPREAD);
        add(key, ChangeBody::Put(vec![version(text)]), shard);
    }
    for (place, shard) in router.shards_of_repo(&name, SPREAD).into_iter().enumerate() {
        let info = RepositoryInfo { is_copy: place > 0, ..info.clone() };
        add(DocKey::for_repo(name.clone()), ChangeBody::Repository(info), shard);
    }
    Ok(())
}

fn version(text: String) -> FileVersion {
    FileVersion {
        blob: BlobId(ContentHash::of(text.as_bytes()).0[..20].to_vec()),
        branches: vec![BRANCH.to_owned()],
        as_of: 0,
        num_bytes: text.len() as u64,
        content: Content::Inline(text.into()),
        kind: FileKind::Regular,
        encoding: String::new(),
        generated: false,
        vendored: false,
        language: String::new(),
    }
}
