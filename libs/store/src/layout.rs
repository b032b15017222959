//! The naming scheme for objects. Numbers are padded to 20 digits, so names sort numerically.
//!
//! ```text
//! g{generation}/s{shard:05}/manifests/{version:020}.pb    a manifest
//! g{generation}/s{shard:05}/boundary/{version:020}        the highest number is the GC watermark
//! g{generation}/s{shard:05}/archive/{version:020}-{from}-{until}.pb   manifests removed from the chain
//! g{generation}/s{shard:05}/segments/{id}.seg             a segment
//! g{generation}/s{shard:05}/repairs/{id}.seg              a query node's copy of a damaged segment, uncompressed
//! g{generation}/s{shard:05}/quarantine/{offset:020}.pb    a quarantined change
//! blobs/{first two digits}/{blake3 in hex}                a blob too large for the stream, from era zero
//! copies/{first two digits}/{blake3 in hex}/{era:020}     a blob from a later era
//! eras/{era:020}                                          the highest number is the current blob era
//! records/{kind}/{name's hash}/{number:020}.pb            a version of a record mirrored in the coordination store
//! snapshots/{name}.pb                                     a snapshot
//! plugins/catalogue/{number:020}.json                     the highest number lists published and installed plugins
//! plugins/components/{sha256 in hex}.wasm                 a version of a plugin
//! scip/uploads/{repository's hash}/{id}.pb                the description of a SCIP upload, which makes it visible
//! scip/parts/{repository's hash}/{id}-{number:06}.pb      a part of a SCIP upload
//! accounts/{blake3 in hex}.zst                            the repositories that a linked account can read
//! probe/{random}                                          a temporary object for the start-up probe
//! marker                                                  marks an external store that holds generations
//! ```

use crate::UploadKey;
use ax_model::{Epoch, Generation, ManifestVersion, Offset, SegmentId, ShardId, StoredBlob};
use object_store::path::Path;
use uuid::Uuid;

/// Maximum length of a segment ID.
const MAX_SEGMENT_ID: usize = 128;

/// Returns a new, unique ID for a segment written in `epoch`: `{epoch:016x}-{unique}`.
///
/// The epoch lets the collector distinguish an upload that may still be published from one whose
/// writer was fenced. A grace period alone is not enough, because a writer can pause indefinitely
/// and then publish.
pub fn segment_id(epoch: Epoch, unique: Uuid) -> SegmentId {
    SegmentId(format!("{:016x}-{}", epoch.0, unique.simple()))
}

/// Extracts the epoch from a segment ID. Returns `None` if [`segment_id`] did not create the ID.
pub fn epoch_of_segment(id: &SegmentId) -> Option<Epoch> {
    let (epoch, unique) = id.0.split_once('-')?;
    let is_ours = epoch.len() == 16 && Uuid::try_parse(unique).is_ok();
    is_ours.then(|| u64::from_str_radix(epoch, 16).ok().map(Epoch)).flatten()
}

/// Checks whether `id` is safe to use as a path component on every backend.
pub(crate) fn is_segment_id(id: &str) -> bool {
    let is_safe = |byte: &u8| matches!(byte, b'0'..=b'9' | b'a'..=b'z' | b'A'..=b'Z' | b'-' | b'_');
    !id.is_empty() && id.len() <= MAX_SEGMENT_ID && id.as_bytes().iter().all(is_safe)
}

/// The name of an archive. Times are in milliseconds since the Unix epoch.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub struct ArchiveId {
    /// The version of the first manifest.
    pub first: ManifestVersion,
    /// The time when the first manifest was written.
    pub from_ms: i64,
    /// The time when the last manifest was superseded.
    pub until_ms: i64,
}

/// The ID of a record in the store. It is a hash, because the name may be too long for a file name.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub struct RecordId([u8; 16]);

impl RecordId {
    /// Returns the ID of the record with this name.
    pub fn of(name: &str) -> Self {
        let mut id = [0; 16];
        id.copy_from_slice(&blake3::hash(name.as_bytes()).as_bytes()[..16]);
        Self(id)
    }

    pub(crate) fn from_hex(hex: &str) -> Option<Self> {
        let number = u128::from_str_radix(hex, 16).ok().filter(|_| hex.len() == 32)?;
        Some(Self(number.to_be_bytes()))
    }
}

impl std::fmt::Display for RecordId {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        write!(f, "{:032x}", u128::from_be_bytes(self.0))
    }
}

/// The paths of one shard's objects.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) struct ShardLayout {
    pub(crate) generation: Generation,
    pub(crate) shard: ShardId,
}

impl ShardLayout {
    fn folder(&self, name: &str) -> Path {
        Path::from(format!("g{}/s{:05}/{name}", self.generation.0, self.shard.0))
    }

    fn numbered(&self, folder: &str, number: u64, ending: &str) -> Path {
        self.folder(folder).join(format!("{number:020}{ending}"))
    }

    pub(crate) fn manifests(&self) -> Path {
        self.folder("manifests")
    }

    pub(crate) fn manifest(&self, version: ManifestVersion) -> Path {
        self.numbered("manifests", version.0, ".pb")
    }

    pub(crate) fn boundaries(&self) -> Path {
        self.folder("boundary")
    }

    pub(crate) fn boundary(&self, version: ManifestVersion) -> Path {
        self.numbered("boundary", version.0, "")
    }

    pub(crate) fn archives(&self) -> Path {
        self.folder("archive")
    }

    pub(crate) fn archive(&self, id: ArchiveId) -> Path {
        self.numbered("archive", id.first.0, &format!("-{}-{}.pb", id.from_ms, id.until_ms))
    }

    pub(crate) fn segments(&self) -> Path {
        self.folder("segments")
    }

    pub(crate) fn segment(&self, id: &SegmentId) -> Path {
        self.folder("segments").join(format!("{id}.seg"))
    }

    pub(crate) fn repairs(&self) -> Path {
        self.folder("repairs")
    }

    pub(crate) fn repair(&self, id: &SegmentId) -> Path {
        self.repairs().join(format!("{id}.seg"))
    }

    pub(crate) fn quarantine(&self) -> Path {
        self.folder("quarantine")
    }

    pub(crate) fn quarantined(&self, offset: Offset) -> Path {
        self.numbered("quarantine", offset.0, ".pb")
    }
}

/// The kinds of object whose sizes are reported separately.
pub(crate) enum ObjectKind {
    Segment(ShardLayout, SegmentId),
    /// A manifest, or an archive of manifests.
    Manifest,
    Blob,
    Other,
}

/// Returns the kind of the object at `path`.
pub(crate) fn classify(path: &Path) -> ObjectKind {
    let name: &str = path.as_ref();
    let parts: Vec<&str> = name.split('/').collect();
    let kind = match parts[..] {
        ["blobs" | "copies", _, ..] => Some(ObjectKind::Blob),
        [generation, shard, "manifests" | "archive", _] => {
            parse_shard(generation, shard).map(|_| ObjectKind::Manifest)
        }
        [generation, shard, "segments", _] => parse_shard(generation, shard)
            .zip(parse_segment_path(path))
            .map(|(shard, id)| ObjectKind::Segment(shard, id)),
        _ => None,
    };
    kind.unwrap_or(ObjectKind::Other)
}

fn parse_shard(generation: &str, shard: &str) -> Option<ShardLayout> {
    Some(ShardLayout {
        generation: Generation(generation.strip_prefix('g')?.parse().ok()?),
        shard: ShardId(shard.strip_prefix('s')?.parse().ok()?),
    })
}

/// Parses the number at the end of a path. Returns `None` for an unrecognised object.
pub(crate) fn parse_path_number(path: &Path, ending: &str) -> Option<u64> {
    let digits = path.filename()?.strip_suffix(ending)?;
    (digits.len() == 20).then(|| digits.parse().ok()).flatten()
}

/// Parses the segment ID from a path. Returns `None` for an unrecognised object.
pub(crate) fn parse_segment_path(path: &Path) -> Option<SegmentId> {
    let id = path.filename()?.strip_suffix(".seg")?;
    is_segment_id(id).then(|| SegmentId(id.to_owned()))
}

/// Parses the archive ID from a path. Returns `None` for an unrecognised object.
pub(crate) fn parse_archive_path(path: &Path) -> Option<ArchiveId> {
    let (first, times) = path.filename()?.strip_suffix(".pb")?.split_once('-')?;
    let (from, until) = times.split_once('-')?;
    let first = ManifestVersion(first.parse().ok()?);
    Some(ArchiveId { first, from_ms: from.parse().ok()?, until_ms: until.parse().ok()? })
}

pub(crate) fn marker() -> Path {
    Path::from("marker")
}

pub(crate) fn snapshots() -> Path {
    Path::from("snapshots")
}

pub(crate) fn snapshot(name: &str) -> Path {
    snapshots().join(format!("{name}.pb"))
}

/// Returns the path of a blob's copy for `era`.
pub(crate) fn blob(blob: &StoredBlob, era: u64) -> Path {
    if era > 0 {
        return blob_copies(blob).join(format!("{era:020}"));
    }
    let name = ax_model::ContentHash(blob.hash).to_string();
    Path::from(format!("blobs/{}/{name}", &name[..2]))
}

/// Returns the directory that holds a blob's copies from all eras except era zero.
pub(crate) fn blob_copies(blob: &StoredBlob) -> Path {
    let name = ax_model::ContentHash(blob.hash).to_string();
    Path::from(format!("copies/{}/{name}", &name[..2]))
}

/// Returns the directories that together hold all copies of all blobs.
pub(crate) fn blob_folders() -> [Path; 2] {
    ["blobs", "copies"].map(Path::from)
}

/// Parses the blob hash and era from a path. Returns `None` for an unrecognised object.
pub(crate) fn parse_blob_path(path: &Path) -> Option<([u8; 32], u64)> {
    let parts: Vec<_> = path.parts().collect();
    let (hash, era) = match parts.as_slice() {
        [folder, _, hash] if folder.as_ref() == "blobs" => (hash, 0),
        [folder, _, hash, _] if folder.as_ref() == "copies" => (hash, parse_path_number(path, "")?),
        _ => return None,
    };
    let hash = blake3::Hash::from_hex(hash.as_ref()).ok()?;
    Some((*hash.as_bytes(), era))
}

pub(crate) fn eras() -> Path {
    Path::from("eras")
}

pub(crate) fn era(era: u64) -> Path {
    eras().join(format!("{era:020}"))
}

/// Returns the directory that holds all records of a kind.
pub(crate) fn records(kind: &str) -> Path {
    Path::from("records").join(kind)
}

pub(crate) fn record_versions(kind: &str, id: RecordId) -> Path {
    records(kind).join(id.to_string())
}

pub(crate) fn record_version(kind: &str, id: RecordId, number: u64) -> Path {
    record_versions(kind, id).join(format!("{number:020}.pb"))
}

/// Parses the record ID and version number from a path. Returns `None` for an unrecognised object.
pub(crate) fn parse_record_path(path: &Path) -> Option<(RecordId, u64)> {
    let folder = path.parts().rev().nth(1)?;
    Some((RecordId::from_hex(folder.as_ref())?, parse_path_number(path, ".pb")?))
}

pub(crate) fn catalogues() -> Path {
    Path::from("plugins/catalogue")
}

pub(crate) fn catalogue(number: u64) -> Path {
    catalogues().join(format!("{number:020}.json"))
}

pub(crate) fn components() -> Path {
    Path::from("plugins/components")
}

pub(crate) fn component(sha256: &str) -> Path {
    components().join(format!("{sha256}.wasm"))
}

pub(crate) fn account_lists() -> Path {
    Path::from("accounts")
}

pub(crate) fn account_list(hash: ax_model::ContentHash) -> Path {
    account_lists().join(format!("{hash}.zst"))
}

pub(crate) fn scip_uploads() -> Path {
    Path::from("scip/uploads")
}

pub(crate) fn scip_upload(key: &UploadKey) -> Path {
    scip_uploads().join(key.repo.to_string()).join(format!("{}.pb", key.id))
}

/// Returns the directory with the parts of one repository's uploads, or of all uploads.
pub(crate) fn scip_parts(repo: Option<RecordId>) -> Path {
    repo.iter().fold(Path::from("scip/parts"), |path, repo| path.join(repo.to_string()))
}

pub(crate) fn scip_part(key: &UploadKey, number: u32) -> Path {
    scip_parts(Some(key.repo)).join(format!("{}-{number:06}.pb", key.id))
}

/// Parses the path of an upload's description. Returns `None` for an unrecognised object.
pub(crate) fn parse_scip_upload(path: &Path) -> Option<UploadKey> {
    let repo = RecordId::from_hex(path.parts().rev().nth(1)?.as_ref())?;
    Some(UploadKey { repo, id: path.filename()?.strip_suffix(".pb")?.to_owned() })
}

/// Parses the upload and the number from a part's path. Returns `None` for an unrecognised object.
pub(crate) fn parse_scip_part(path: &Path) -> Option<(UploadKey, u32)> {
    let UploadKey { repo, id: name } = parse_scip_upload(path)?;
    let (id, number) = name.split_once('-')?;
    Some((UploadKey { repo, id: id.to_owned() }, number.parse().ok()?))
}

pub(crate) fn probe(unique: Uuid) -> Path {
    Path::from(format!("probe/{}", unique.simple()))
}

#[cfg(test)]
mod tests {
    use super::*;

    const SHARD: ShardLayout = ShardLayout { generation: Generation(1), shard: ShardId(7) };

    #[test]
    fn names_are_part_of_the_format() {
        let name = SHARD.manifest(ManifestVersion(42));
        assert_eq!(name.as_ref(), "g1/s00007/manifests/00000000000000000042.pb");
        assert_eq!(parse_path_number(&name, ".pb"), Some(42));
        let name = SHARD.segment(&SegmentId("a-1".into()));
        assert_eq!(name.as_ref(), "g1/s00007/segments/a-1.seg");
        assert_eq!(parse_segment_path(&name), Some(SegmentId("a-1".into())));
        let (of, hash) = (StoredBlob { hash: [0xab; 32], num_bytes: 1 }, "ab".repeat(32));
        assert_eq!(blob(&of, 0).as_ref(), format!("blobs/ab/{hash}"));
        assert_eq!(blob(&of, 7).as_ref(), format!("copies/ab/{hash}/00000000000000000007"));
        for era in [0, 7] {
            assert_eq!(parse_blob_path(&blob(&of, era)), Some((of.hash, era)));
        }
        let id = RecordId::of("acme/api");
        let name = record_version("shapes", id, 42);
        let folder = "records/shapes/11c2d919fd6c85afac01ebb43028dc39";
        assert_eq!(name.as_ref(), format!("{folder}/00000000000000000042.pb"));
        assert_eq!(parse_record_path(&name), Some((id, 42)));
        let (key, repo) = (UploadKey { repo: id, id: "ab".into() }, id.to_string());
        assert_eq!(scip_upload(&key).as_ref(), format!("scip/uploads/{repo}/ab.pb"));
        assert_eq!(scip_part(&key, 7).as_ref(), format!("scip/parts/{repo}/ab-000007.pb"));
        assert_eq!(parse_scip_part(&scip_part(&key, 7)), Some((key, 7)));
    }

    #[test]
    fn other_names_are_not_ours() {
        for name in ["x/42.pb", "x/0000000000000000004x.pb", "x/00000000000000000042", ""] {
            assert_eq!(parse_path_number(&Path::from(name), ".pb"), None, "{name}");
            assert_eq!(parse_blob_path(&Path::from(name)), None, "{name}");
        }
        for id in ["", ".", "..", "a/b", "a b", "é", &"x".repeat(129)] {
            assert!(!is_segment_id(id), "{id}");
        }
    }

    #[test]
    fn a_segments_name_tells_its_epoch() {
        let id = segment_id(Epoch(0x1f), Uuid::from_u128(5));
        assert_eq!(id.0, "000000000000001f-00000000000000000000000000000005");
        assert!(is_segment_id(&id.0));
        assert_eq!(epoch_of_segment(&id), Some(Epoch(0x1f)));
        for other in ["a", "1f-x", "000000000000001f-x", "zzzzzzzzzzzzzzzz-0"] {
            assert_eq!(epoch_of_segment(&SegmentId(other.into())), None, "{other}");
        }
    }
}
