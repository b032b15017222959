//! Who has published a release: Ed25519 over its digest.

use crate::invalid;
use aws_lc_rs::signature::{ED25519, Ed25519KeyPair, KeyPair, UnparsedPublicKey};
use ax_model::{Code, Fault};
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

/// An author's word for a digest.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
pub struct Signature {
    /// The public key, as in `ed25519:…`; empty for a plugin that comes with `ax`.
    pub author: String,
    /// In base64 for URLs.
    pub value: String,
}

impl AuthorKey {
    /// The key in a file, which is made if it is missing.
    pub fn open(path: &Path) -> Result<Self, Fault> {
        let unusable =
            |why: String| Fault::new(Code::ConfigUnreadable, format!("{}: {why}", path.display()));
        let seed = secret_in(path).map_err(|error| unusable(error.to_string()))?;
        Ed25519KeyPair::from_seed_unchecked(&seed)
            .map(Self)
            .map_err(|error| unusable(error.to_string()))
    }

    /// The public key, as `plugins.authors` has it.
    pub fn author(&self) -> String {
        format!("{PREFIX}{}", BASE64.encode(self.0.public_key()))
    }

    /// Signs the digest of a package.
    pub fn sign(&self, digest: &str) -> Signature {
        Signature { author: self.author(), value: BASE64.encode(self.0.sign(&signed(digest))) }
    }
}

impl Signature {
    /// Whether the text is a public key.
    pub fn is_author(text: &str) -> bool {
        key_of(text).is_some()
    }

    /// Fails unless its author has signed this digest.
    pub fn verify(&self, digest: &str) -> Result<(), Fault> {
        let verified = || {
            let (key, value) = (key_of(&self.author)?, BASE64.decode(&self.value).ok()?);
            UnparsedPublicKey::new(&ED25519, key).verify(&signed(digest), &value).ok()
        };
        verified().ok_or_else(|| invalid("the signature is not its author's for this file"))
    }
}

fn key_of(author: &str) -> Option<[u8; 32]> {
    BASE64.decode(author.strip_prefix(PREFIX)?).ok()?.try_into().ok()
}

fn signed(digest: &str) -> Vec<u8> {
    format!("ax-plugin sha256:{digest}").into_bytes()
}

/// The random bytes in a file that only its owner reads. It is made if it is missing; of two makers one wins.
pub(crate) fn secret_in(path: &Path) -> io::Result<[u8; 32]> {
    if !path.exists() {
        let folder =
            path.parent().filter(|it| !it.as_os_str().is_empty()).unwrap_or(Path::new("."));
        fs::create_dir_all(folder)?;
        let mut secret = [0; 32];
        aws_lc_rs::rand::fill(&mut secret).map_err(|_| io::Error::other("no random bytes"))?;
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
    secret.ok_or_else(|| io::Error::other("it is no key: 64 hexadecimal digits"))
}
