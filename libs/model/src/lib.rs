//! The system's core value types: repository, path, document key, shard, epoch, offset, change and
//! manifest. The main types are [`Change`] and [`Manifest`]. This crate does no I/O and generates
//! no random numbers, and only [`now_ms`] reads a clock. Wire and disk formats belong to `ax-proto`
//! and to the crates that own them.

mod branches;
mod change;
mod clock;
mod error;
mod facts;
mod history;
mod html;
mod key;
mod manifest;
mod position;
mod repository;
mod repository_message;
mod route;
mod saved_text;
mod schema;
mod sharding;
mod source;

pub use branches::{BranchHistory, BranchOrigin};
pub use change::{
    BlobId, Change, ChangeBody, Content, FileKind, FileVersion, SkipReason, StoredBlob,
};
pub use clock::{now_ms, unix_ms};
pub use error::{Code, CodedError};
pub use facts::{PartialFacts, RepositoryFacts};
pub use history::{HISTORY_PREFIX, HistoryDepth};
pub use html::{escape_html, push_escaped_html};
pub use key::{DocKey, InvalidKey, RepoName};
pub use manifest::{ContentHash, Manifest, Rebuild, SegmentEntry, SegmentId, Stored, percent};
pub use position::{
    Epoch, Generation, InvalidToken, ManifestVersion, Offset, OffsetRange, RebuildNumber, ShardId,
    VersionToken,
};
pub use repository::{BranchHead, RepositoryInfo, tag_hash};
pub use route::Router;
pub use saved_text::{NotText, decode_saved_text};
pub use schema::{SEGMENT_FORMAT, Tokenizer};
pub use sharding::Sharding;
pub use source::without_secrets;
