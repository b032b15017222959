//! Conversions between the model's `Change` and the generated protobuf message.

use super::DecodeError;
use ax_model::{
    BlobId, Change, ChangeBody, Content, DocKey, FileKind, FileVersion, SkipReason, StoredBlob,
};
use ax_proto::changes::{self as proto, BranchHead, BranchOrigin, RepositoryInfo};
use bytes::Bytes;
use proto::change::Body;

ax_model::repository_conversions!(RepositoryInfo, BranchHead, BranchOrigin);

/// Converts a change to its protobuf message.
pub(super) fn to_proto(change: &Change) -> proto::Change {
    let body = match &change.body {
        ChangeBody::Put(versions) => {
            Body::Put(proto::Versions { versions: versions.iter().map(version_to).collect() })
        }
        ChangeBody::Delete => Body::Delete(proto::Deletion {}),
        ChangeBody::DeleteRepository => Body::DeleteRepository(proto::RepositoryDeletion {}),
        ChangeBody::DeleteHistory => Body::DeleteHistory(proto::RepositoryDeletion {}),
        ChangeBody::Repository(info) => Body::Repository(repository_to_message(info)),
    };
    proto::Change {
        repo: change.key.repo.as_str().to_owned(),
        path: change.key.path.clone(),
        body: Some(body),
        committed_at_ms: change.committed_at_ms,
        emitted_at_ms: change.emitted_at_ms,
    }
}

/// Validates a message whose record key is `key`, and converts it to a change.
pub(super) fn from_proto(key: DocKey, message: proto::Change) -> Result<Change, DecodeError> {
    if message.repo != key.repo.as_str() || message.path != key.path {
        let value = format!("{}:{}", message.repo, message.path);
        return Err(DecodeError::KeyMismatch { key: key.to_string(), value });
    }
    let body = match message.body.ok_or_else(|| bad("body", "a body of a known kind"))? {
        Body::Put(put) => ChangeBody::Put(versions_from(&key, put)?),
        Body::Delete(_) => ChangeBody::Delete,
        Body::DeleteRepository(_) => ChangeBody::DeleteRepository,
        Body::DeleteHistory(_) => ChangeBody::DeleteHistory,
        Body::Repository(info) => {
            ChangeBody::Repository(repository_from_message(key.repo.clone(), info))
        }
    };
    check_place(&key, &body)?;
    Ok(Change {
        key,
        body,
        committed_at_ms: message.committed_at_ms,
        emitted_at_ms: message.emitted_at_ms,
    })
}

/// Checks that file changes have a path and repository changes do not.
pub(super) fn check_place(key: &DocKey, body: &ChangeBody) -> Result<(), DecodeError> {
    match body {
        ChangeBody::Put(_) | ChangeBody::Delete if key.is_repo() => {
            Err(bad("path", "a non-empty path"))
        }
        ChangeBody::DeleteRepository | ChangeBody::Repository(_) if !key.is_repo() => {
            Err(bad("path", "an empty path for a repository-level change"))
        }
        ChangeBody::DeleteHistory if key.path != ax_model::HISTORY_PREFIX => {
            Err(bad("path", "`/history/` for the deletion of a history"))
        }
        _ => Ok(()),
    }
}

fn bad(field: &'static str, expected: &'static str) -> DecodeError {
    DecodeError::Field { field, expected }
}

fn version_to(version: &FileVersion) -> proto::FileVersion {
    use proto::file_version::Content as Wire;
    let content = match &version.content {
        Content::Inline(text) => Wire::Inline(text.clone()),
        Content::Stored(blob) => Wire::Stored(proto::StoredBlob {
            hash: Bytes::copy_from_slice(&blob.hash),
            num_bytes: blob.num_bytes,
        }),
        Content::Skipped(reason) => Wire::Skipped(reason_to(*reason) as i32),
    };
    proto::FileVersion {
        blob: Bytes::copy_from_slice(&version.blob.0),
        branches: version.branches.clone(),
        content: Some(content),
        kind: kind_to(version.kind) as i32,
        num_bytes: version.num_bytes,
        encoding: version.encoding.clone(),
        generated: version.generated,
        vendored: version.vendored,
        as_of: version.as_of,
        language: version.language.clone(),
    }
}

fn versions_from(key: &DocKey, put: proto::Versions) -> Result<Vec<FileVersion>, DecodeError> {
    if put.versions.is_empty() {
        return Err(bad("put.versions", "at least one version"));
    }
    let versions: Vec<_> = put.versions.into_iter().map(version_from).collect::<Result<_, _>>()?;
    let is_binary = |it: &FileVersion| matches!(&it.content, Content::Inline(text) if str::from_utf8(text).is_err());
    // A commit's documents are Protocol Buffers messages.
    if !key.is_history() && versions.iter().any(is_binary) {
        return Err(bad("put.versions.inline", "valid UTF-8"));
    }
    Ok(versions)
}

fn version_from(version: proto::FileVersion) -> Result<FileVersion, DecodeError> {
    if !matches!(version.blob.len(), 20 | 32) {
        return Err(bad("put.versions.blob", "20 or 32 bytes"));
    }
    // The model requires sorted branches, but other producers may not sort them.
    let mut branches = version.branches;
    branches.sort_unstable();
    branches.dedup();
    Ok(FileVersion {
        blob: BlobId(version.blob.to_vec()),
        branches,
        content: content_from(version.content)?,
        kind: kind_from(version.kind)?,
        num_bytes: version.num_bytes,
        encoding: version.encoding,
        generated: version.generated,
        vendored: version.vendored,
        as_of: version.as_of,
        language: version.language,
    })
}

fn content_from(content: Option<proto::file_version::Content>) -> Result<Content, DecodeError> {
    use proto::file_version::Content as Wire;
    match content
        .ok_or_else(|| bad("put.versions.content", "inline text, a stored blob or a skip reason"))?
    {
        Wire::Inline(text) => Ok(Content::Inline(text)),
        Wire::Stored(blob) => {
            let hash = blob.hash.as_ref().try_into();
            let hash = hash.map_err(|_| bad("put.versions.stored.hash", "32 bytes"))?;
            Ok(Content::Stored(StoredBlob { hash, num_bytes: blob.num_bytes }))
        }
        Wire::Skipped(number) => reason_from(number).map(Content::Skipped),
    }
}

fn kind_to(kind: FileKind) -> proto::FileKind {
    match kind {
        FileKind::Regular => proto::FileKind::Regular,
        FileKind::Executable => proto::FileKind::Executable,
        FileKind::Symlink => proto::FileKind::Symlink,
        FileKind::Submodule => proto::FileKind::Submodule,
    }
}

fn kind_from(number: i32) -> Result<FileKind, DecodeError> {
    match proto::FileKind::try_from(number) {
        Ok(proto::FileKind::Regular) => Ok(FileKind::Regular),
        Ok(proto::FileKind::Executable) => Ok(FileKind::Executable),
        Ok(proto::FileKind::Symlink) => Ok(FileKind::Symlink),
        Ok(proto::FileKind::Submodule) => Ok(FileKind::Submodule),
        Err(_) => Err(bad("put.versions.kind", "a known file kind")),
    }
}

fn reason_to(reason: SkipReason) -> proto::SkipReason {
    match reason {
        SkipReason::Binary => proto::SkipReason::Binary,
        SkipReason::TooLarge => proto::SkipReason::TooLarge,
        SkipReason::Symlink => proto::SkipReason::Symlink,
        SkipReason::Submodule => proto::SkipReason::Submodule,
        SkipReason::LfsPointer => proto::SkipReason::LfsPointer,
        SkipReason::Undecodable => proto::SkipReason::Undecodable,
        SkipReason::Unreadable => proto::SkipReason::Unreadable,
        SkipReason::Filtered => proto::SkipReason::Filtered,
        SkipReason::FilterFailed => proto::SkipReason::FilterFailed,
    }
}

fn reason_from(number: i32) -> Result<SkipReason, DecodeError> {
    let known = SkipReason::ALL.into_iter().find(|reason| reason_to(*reason) as i32 == number);
    known.ok_or_else(|| bad("put.versions.skipped", "a known skip reason"))
}
