//! Response types for uploads of SCIP indexes.

use ax_proto::scip::Upload;
use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

/// The content type of an upload's body.
pub const UPLOAD_MEDIA_TYPE: &str = "application/octet-stream";

/// An uploaded SCIP index.
#[derive(Debug, Clone, Default, Serialize, Deserialize, JsonSchema)]
#[serde(default)]
#[schemars(!default)]
pub struct ScipUploadBody {
    /// ID of the upload.
    pub id: String,
    /// Name of the repository.
    pub repo: String,
    /// ID of the commit that was indexed.
    pub commit: String,
    /// The folder that the indexer ran in, or empty for the top of the repository. Null if the
    /// caller may manage the repository but not read it.
    pub root: Option<String>,
    /// Name of the indexer, such as `scip-typescript`.
    pub indexer: String,
    /// Version of the indexer.
    pub indexer_version: String,
    /// Time of the upload, in milliseconds since 1970.
    pub uploaded_at_ms: i64,
    /// Number of files with precise data.
    pub num_files: u64,
    /// Number of files that were left out: not in the commit, repeated, purged or too large.
    pub num_skipped: u64,
    /// Number of definitions and references.
    pub num_occurrences: u64,
}

/// The SCIP uploads of a repository.
#[derive(Debug, Clone, Default, Serialize, Deserialize, JsonSchema)]
#[serde(default)]
#[schemars(!default)]
pub struct ScipUploadsBody {
    /// The uploads, newest first.
    pub uploads: Vec<ScipUploadBody>,
}

impl From<&Upload> for ScipUploadBody {
    fn from(upload: &Upload) -> Self {
        Self {
            id: upload.id.clone(),
            repo: upload.repo.clone(),
            commit: upload.commit.clone(),
            root: Some(upload.root.clone()),
            indexer: upload.indexer.clone(),
            indexer_version: upload.indexer_version.clone(),
            uploaded_at_ms: upload.at_ms,
            num_files: upload.num_files,
            num_skipped: upload.num_skipped,
            num_occurrences: upload.num_occurrences,
        }
    }
}
