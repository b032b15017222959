//! Adds commits to the index of a test.

use crate::support::{Corpus, doc};
use ax_engine::Doc;
use ax_model::{DocKey, RepoName};
use ax_proto::changes::{CommitHeader, DiffPart, FileChange};
use prost::Message;

/// Returns a commit that adds a file, and has the file's text as its message.
pub fn commit(repo: &str, author: &str, path: &str, text: &str) -> (DocKey, Vec<Doc>) {
    let committed_at_ms = text.len() as i64 * 1000;
    let header = CommitHeader {
        author: author.into(),
        message: text.into(),
        committed_at_ms,
        ..Default::default()
    };
    let runs = vec![2, text.lines().count() as u32, text.len() as u32];
    let file =
        FileChange { path: path.into(), text: text.to_owned().into(), runs, ..Default::default() };
    let documents = [header.encode_to_vec(), DiffPart { files: vec![file] }.encode_to_vec()];
    let key = DocKey::for_commit(RepoName::new(repo).unwrap(), blake3::hash(&documents[1]));
    (
        key,
        documents
            .map(|bytes| Doc { text: Ok(bytes.into()), committed_at_ms, ..doc(Ok("")) })
            .into(),
    )
}

pub async fn write(corpus: &Corpus, shard: u32, commits: Vec<(DocKey, Vec<Doc>)>) {
    if commits.is_empty() {
        return;
    }
    corpus
        .write_with(shard, commits.len() as u64, |builder| {
            builder.hold_history();
            commits.into_iter().for_each(|(key, docs)| builder.put(&key, docs).unwrap());
        })
        .await;
}
