//! Author signatures for releases: Ed25519 over the package digest.

use crate::invalid;
use aws_lc_rs::signature::{ED25519, Ed25519KeyPair, KeyPair, UnparsedPublicKey};
use ax_model::{Code, CodedError};
use base64::{Engine, prelude::BASE64_URL_SAFE_NO_PAD as BASE64};
use schemars::JsonSchema;
use serde::{Deserialize, Serialize};
use std::{
    fs,
    io::{self, Write},
    path::Path,
};

const PREFIX: &str = "ed25519:";

/// An author's private key.
pub struct AuthorKey(Ed25519KeyPair);

/// An author's signature of a package digest.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
pub struct Signature {
    /// The author's public key, as `ed25519:…`. Empty for a plugin bundled with `ax`.
    pub author: String,
    /// The signature, in URL-safe base64.
    pub value: String,
}

impl AuthorKey {
    /// Loads the key from a file, generating a new one if the file does not exist.
    pub fn open(path: &Path) -> Result<Self, CodedError> {
        let unusable = |why: String| {
            CodedError::new(Code::ConfigUnreadable, format!("{}: {why}", path.display()))
        };
        let seed = secret_in(path).map_err(|error| unusable(error.to_string()))?;
        Ed25519KeyPair::from_seed_unchecked(&seed)
            .map(Self)
            .map_err(|error| unusable(error.to_string()))
    }

    /// Returns the public key in the format used by `plugins.authors`.
    pub fn author(&self) -> String {
        format!("{PREFIX}{}", BASE64.encode(self.0.public_key()))
    }

    /// Signs the digest of a package.
    pub fn sign(&self, digest: &str) -> Signature {
        Signature { author: self.author(), value: BASE64.encode(self.0.sign(&signed(digest))) }
    }
}

impl Signature {
    /// Checks whether `text` is a well-formed public key.
    pub fn is_author(text: &str) -> bool {
        parse_author_key(text).is_some()
    }

    /// Verifies that the author signed `digest`.
    pub fn verify(&self, digest: &str) -> Result<(), CodedError> {
        let verified = || {
            let (key, value) = (parse_author_key(&self.author)?, BASE64.decode(&self.value).ok()?);
            UnparsedPublicKey::new(&ED25519, key).verify(&signed(digest), &value).ok()
        };
        verified().ok_or_else(|| invalid("the signature does not match this file and author"))
    }
}

fn parse_author_key(author: &str) -> Option<[u8; 32]> {
    BASE64.decode(author.strip_prefix(PREFIX)?).ok()?.try_into().ok()
}

fn signed(digest: &str) -> Vec<u8> {
    format!("ax-plugin sha256:{digest}").into_bytes()
}

/// Reads a random secret from a file, creating it with owner-only permissions if it does not exist.
/// If two processes race to create it, both use the winner's secret.
pub(crate) fn secret_in(path: &Path) -> io::Result<[u8; 32]> {
    if !path.exists() {
        let folder =
            path.parent().filter(|it| !it.as_os_str().is_empty()).unwrap_or(Path::new("."));
        fs::create_dir_all(folder)?;
        let mut secret = [0; 32];
        aws_lc_rs::rand::fill(&mut secret)
            .map_err(|_| io::Error::other("cannot generate random bytes"))?;
        let mut file = tempfile::NamedTempFile::new_in(folder)?;
        writeln!(file, "{}", hex::encode(secret))?;
        file.as_file().sync_all()?;
        match file.persist_noclobber(path) {
            Err(lost) if lost.error.kind() != io::ErrorKind::AlreadyExists => {
                return Err(lost.error);
            }
            _ => {}
        }
    }
    let text = ax_model::decode_saved_text(fs::read(path)?).map_err(io::Error::other)?;
    let secret = hex::decode(text.trim()).ok().and_then(|bytes| bytes.try_into().ok());
    secret.ok_or_else(|| io::Error::other("invalid key: expected 64 hexadecimal digits"))
}
