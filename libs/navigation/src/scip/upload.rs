//! Converts and stores an upload while it arrives.

use super::ScipIndex;
use ax_model::{Code, CodedError, now_ms};
use ax_proto::scip::{Part, Upload};
use ax_scip::{Converter, retention::series, table::num_parts};
use ax_store::UploadKey;
use ax_telemetry::blocking;
use bytes::Bytes;
use futures::{Stream, TryStreamExt};
use std::{collections::BTreeSet, time::Duration};
use tokio::time::timeout;

/// Maximum number of uploads per repository, across all roots and indexers.
const MAX_UPLOADS_PER_REPO: usize = 2_000;
/// How long an upload waits for the other uploads on this node.
const MAX_WAIT: Duration = Duration::from_secs(120);
/// Maximum time to receive and store an upload.
const MAX_DURATION: Duration = Duration::from_secs(600);
/// Number of bytes to collect before converting them on another thread.
const BATCH_BYTES: usize = 1 << 20;

/// An upload whose parts are stored, but which is not visible yet.
#[must_use]
pub struct ReceivedUpload(Upload);

impl ScipIndex {
    /// Stores the parts of an upload. `wanted` has the repository, the commit and the root. Files
    /// with one of the `withheld` blobs are left out. After an error, no part remains unless the
    /// store has failed.
    pub async fn receive(
        &self,
        wanted: Upload,
        withheld: BTreeSet<String>,
        body: impl Stream<Item = Result<Bytes, CodedError>> + Unpin,
    ) -> Result<ReceivedUpload, CodedError> {
        if self.uploads(&wanted.repo).len() >= MAX_UPLOADS_PER_REPO {
            let message = format!("the repository already has {MAX_UPLOADS_PER_REPO} SCIP uploads");
            return Err(CodedError::new(Code::TooLarge, message)
                .hint("remove the uploads for unused roots with `ax scip remove`"));
        }
        let _turn = timeout(MAX_WAIT, self.upload_turns.acquire()).await.map_err(|_| {
            CodedError::new(Code::Overloaded, "this node is busy with other SCIP uploads")
        })?;
        let upload = Upload { id: uuid::Uuid::new_v4().simple().to_string(), ..wanted };
        let mut writer = PartWriter { index: self, key: UploadKey::from(&upload), num_parts: 0 };
        let written = timeout(MAX_DURATION, writer.convert(Converter::new(upload, withheld), body));
        let result = written.await.unwrap_or_else(|_| {
            let message = format!("the upload was not received within {MAX_DURATION:?}");
            Err(CodedError::new(Code::BadRequest, message))
        });
        if result.is_err() {
            // The coordinator deletes any parts that remain.
            _ = self.store.delete_parts(&writer.key, 0..writer.num_parts).await;
        }
        result.map(ReceivedUpload)
    }

    /// Deletes an upload that must not become visible.
    pub async fn discard(&self, ReceivedUpload(upload): ReceivedUpload) {
        // The coordinator deletes any parts that remain.
        _ = self.store.delete_parts(&UploadKey::from(&upload), 0..num_parts(&upload)).await;
    }

    /// Makes an upload visible. It replaces any upload with the same commit, root and indexer.
    pub async fn publish(
        &self,
        ReceivedUpload(upload): ReceivedUpload,
    ) -> Result<Upload, CodedError> {
        let stored = self.store.parts(Some(&upload.repo)).await?.remove(&UploadKey::from(&upload));
        if stored.is_none_or(|parts| parts.numbers.len() != num_parts(&upload) as usize) {
            let message = "a purge or garbage collection deleted the upload before it was complete";
            return Err(CodedError::new(Code::StoreUnavailable, message).hint("upload it again"));
        }
        self.refresh().await?;
        let mut earlier = self.uploads(&upload.repo);
        let after_ms = earlier.first().map_or(0, |newest| newest.at_ms + 1);
        let upload = Upload { at_ms: now_ms().max(after_ms), ..upload };
        self.store.publish(&upload).await?;
        earlier.retain(|other| other.commit == upload.commit && series(other) == series(&upload));
        // The upload has succeeded. The next refresh and the coordinator repeat these steps.
        _ = self.remove(&earlier).await;
        _ = self.refresh().await;
        Ok(upload)
    }
}

struct PartWriter<'a> {
    index: &'a ScipIndex,
    key: UploadKey,
    /// Number of parts that may have been stored.
    num_parts: u32,
}

impl PartWriter<'_> {
    async fn convert(
        &mut self,
        mut converter: Converter,
        mut body: impl Stream<Item = Result<Bytes, CodedError>> + Unpin,
    ) -> Result<Upload, CodedError> {
        let mut has_ended = false;
        while !has_ended {
            let mut batch = Vec::new();
            while !has_ended && batch.len() < BATCH_BYTES {
                match body.try_next().await? {
                    Some(chunk) => batch.extend_from_slice(&chunk),
                    None => has_ended = true,
                }
            }
            let parts;
            (parts, converter) = blocking(move || (converter.push(&batch), converter)).await?;
            self.write(parts?).await?;
        }
        let (upload, parts) = blocking(move || converter.finish()).await??;
        self.write(parts).await.map(|()| upload)
    }

    async fn write(&mut self, parts: Vec<Part>) -> Result<(), CodedError> {
        for part in parts {
            self.num_parts += 1;
            self.index.store.put_part(&self.key, self.num_parts - 1, part).await?;
        }
        Ok(())
    }
}
