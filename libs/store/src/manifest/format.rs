//! The framing format for all small objects in the store.
//!
//! ```text
//! object   := magic version length payload checksum
//! magic    := "AXMF" | "AXQU" | "AXRE"  4 bytes: a manifest, a quarantined change, a record,
//!           | "AXAR" | "AXSN"           a manifest archive, a snapshot,
//!           | "AXSU" | "AXSP"           a SCIP upload, or one of its parts
//! version  := u32, little endian    1, or 2 for a manifest that references a compressed segment
//! length   := u64, little endian    payload size in bytes
//! payload  := protobuf              ax.manifest.v1.Manifest, ax.manifest.v1.Quarantined, or a
//!                                   coordination record (empty if the record is deleted)
//!           | zstd(protobuf)        ax.manifest.v1.Archive, ax.cluster.v1.Snapshot,
//!                                   ax.scip.v1.Upload, or ax.scip.v1.Part
//! checksum := BLAKE3 of all before  32 bytes
//! ```
//!
//! A node that only supports version 1 rejects version 2. It could decode the payload, but would
//! mistake compressed segments for raw ones, and would drop unknown fields when writing.
//!
//! The length detects truncation and trailing data, and the checksum detects bit flips. The store's
//! own checksums are not enough, because they do not cover the data in transit.

use ax_model::ContentHash;
use bytes::{BufMut, Bytes, BytesMut};

/// Maximum size of a framed object. Larger objects are rejected without being read.
pub const MAX_BYTES: u64 = 64 << 20;

const HEADER: usize = 16;
const CHECKSUM: usize = 32;

/// The type of object in a frame.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum Kind {
    Manifest,
    Quarantined,
    Record,
    Archive,
    Snapshot,
    ScipUpload,
    ScipPart,
}

impl Kind {
    /// Returns the highest format version that this node supports.
    fn newest(self) -> u32 {
        match self {
            Self::Manifest => 3,
            Self::Quarantined | Self::Record | Self::Archive | Self::Snapshot => 1,
            Self::ScipUpload | Self::ScipPart => 1,
        }
    }

    fn magic(self) -> [u8; 4] {
        match self {
            Self::Manifest => *b"AXMF",
            Self::Quarantined => *b"AXQU",
            Self::Record => *b"AXRE",
            Self::Archive => *b"AXAR",
            Self::Snapshot => *b"AXSN",
            Self::ScipUpload => *b"AXSU",
            Self::ScipPart => *b"AXSP",
        }
    }
}

/// The reason why an object cannot be decoded.
#[derive(Debug, Clone, PartialEq, Eq, thiserror::Error)]
pub enum Malformed {
    /// The object is too short for a frame, or its size does not match the header.
    #[error("expected {expected} bytes, found {found}")]
    Length {
        /// The size according to the header, or the minimum size of a frame.
        expected: u64,
        /// The actual size.
        found: u64,
    },
    /// The magic bytes do not match the expected type of object.
    #[error("unexpected magic bytes {0:?}")]
    Magic([u8; 4]),
    /// The format version is unsupported. A newer node may have written the object.
    #[error("unsupported format version {found}; this node supports up to version {known}")]
    Version {
        /// The version found.
        found: u32,
        /// The highest supported version.
        known: u32,
    },
    /// The checksum does not match the content.
    #[error("checksum mismatch")]
    Checksum,
    /// The protobuf payload cannot be decoded.
    #[error("cannot decode the payload: {0}")]
    Payload(String),
    /// A field is out of range.
    #[error("field `{0}` is out of range")]
    Field(&'static str),
}

/// The encoder and decoder for one kind of frame.
pub(crate) struct Frame(pub(crate) Kind);

impl Frame {
    /// The framing overhead: the size of an object with an empty payload.
    pub(crate) const NUM_BYTES_AROUND: u64 = (HEADER + CHECKSUM) as u64;

    pub(crate) fn wrap(&self, version: u32, payload: &[u8]) -> Bytes {
        let mut out = BytesMut::with_capacity(HEADER + payload.len() + CHECKSUM);
        out.put_slice(&self.0.magic());
        out.put_u32_le(version);
        out.put_u64_le(payload.len() as u64);
        out.put_slice(payload);
        let checksum = ContentHash::of(&out);
        out.put_slice(&checksum.0);
        out.freeze()
    }

    pub(crate) fn unwrap(&self, bytes: &Bytes) -> Result<Bytes, Malformed> {
        let found = bytes.len() as u64;
        let header = bytes.first_chunk::<HEADER>().ok_or_else(|| too_short(found))?;
        let [m0, m1, m2, m3, v0, v1, v2, v3, length @ ..] = *header;
        if [m0, m1, m2, m3] != self.0.magic() {
            return Err(Malformed::Magic([m0, m1, m2, m3]));
        }
        let version = u32::from_le_bytes([v0, v1, v2, v3]);
        let known = self.0.newest();
        if !(1..=known).contains(&version) {
            return Err(Malformed::Version { found: version, known });
        }
        let expected = u64::from_le_bytes(length).saturating_add(Self::NUM_BYTES_AROUND);
        if expected != found {
            return Err(Malformed::Length { expected, found });
        }
        let body = bytes.len() - CHECKSUM;
        match ContentHash::of(&bytes[..body]).0 == bytes[body..] {
            true => Ok(bytes.slice(HEADER..body)),
            false => Err(Malformed::Checksum),
        }
    }
}

/// Checks whether the bytes are an intact manifest in a format that this release cannot read.
pub(crate) fn is_of_later_release(bytes: &Bytes) -> bool {
    let is_later = matches!(Frame(Kind::Manifest).unwrap(bytes), Err(Malformed::Version { .. }));
    let parts = bytes.split_last_chunk::<CHECKSUM>();
    is_later && parts.is_some_and(|(body, checksum)| ContentHash::of(body).0 == *checksum)
}

fn too_short(found: u64) -> Malformed {
    Malformed::Length { expected: Frame::NUM_BYTES_AROUND, found }
}
