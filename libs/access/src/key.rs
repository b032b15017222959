//! The format of an API key. All parts are hexadecimal:
//!
//! ```text
//! key  = "axk_" id "_" secret checksum    8, 64 and 8 digits; the checksum is the CRC-32 of the preceding text
//! hash = id ":" BLAKE3 of the id, keyed by the secret
//! ```
//!
//! The prefix and checksum let secret scanners find leaked keys, and let a node distinguish a
//! mistyped key from a revoked one. The secret has 256 random bits, so the hash does not need to be
//! slow or kept secret.

use ax_model::{Code, CodedError};

/// The prefix of every API key.
pub const KEY_PREFIX: &str = "axk_";

/// An API key, including its secret. It does not implement `Debug`, so it cannot be logged by
/// accident.
pub struct Key {
    id: [u8; 4],
    secret: [u8; 32],
}

impl Key {
    /// Creates a key from bytes that must come from a cryptographically secure RNG.
    pub fn new(id: [u8; 4], secret: [u8; 32]) -> Self {
        Self { id, secret }
    }

    /// Parses a key. Returns `None` if it is truncated or mistyped.
    pub fn parse(text: &str) -> Option<Self> {
        let (id, rest) = text.strip_prefix(KEY_PREFIX)?.split_once('_')?;
        let key = Self::new(decode_hex(id)?, decode_hex(rest.get(..64)?)?);
        key.reveal().eq_ignore_ascii_case(text).then_some(key)
    }

    /// Returns the error for a rejected key.
    pub fn refused(why: &str) -> CodedError {
        CodedError::new(Code::TokenNeeded, why)
            .in_field("authorization")
            .hint("see docs/guides/sign-in.md#api-keys for how to get a key")
    }

    /// Returns the full key, including the secret, as a client sends it.
    pub fn reveal(&self) -> String {
        let text = format!("{KEY_PREFIX}{}_{}", hex::encode(self.id), hex::encode(self.secret));
        format!("{text}{:08x}", crc32fast::hash(text.as_bytes()))
    }

    /// Returns the key's id, which is not secret.
    pub fn id(&self) -> String {
        hex::encode(self.id)
    }

    /// Returns the hash that nodes store instead of the key.
    pub fn hash(&self) -> String {
        format!("{}:{}", hex::encode(self.id), blake3::keyed_hash(&self.secret, &self.id))
    }
}

/// Extracts the id from a [`Key::hash`]. Returns `None` if `text` is not a valid hash.
pub fn id_of_hash(text: &str) -> Option<&str> {
    let (id, hash) = text.split_once(':')?;
    decode_hex::<4>(id).and(decode_hex::<32>(hash)).map(|_| id)
}

fn decode_hex<const N: usize>(digits: &str) -> Option<[u8; N]> {
    hex::decode(digits).ok()?.try_into().ok()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_hash_stays_what_configurations_have() {
        let key = Key::parse(&Key::new([1; 4], [2; 32]).reveal()).unwrap();
        assert_eq!(
            key.hash(),
            "01010101:96e6553ef4ce4280ec40ec3933f6496b5b8eaf3fe6dbc784521e8e6b7c9bd782"
        );
    }

    #[test]
    fn every_typo_and_every_cut_is_noticed() {
        let text = Key::new([1; 4], [2; 32]).reveal();
        for at in 0..text.len() {
            for other in ["", "7", "8", "ä"].into_iter().filter(|it| **it != text[at..=at]) {
                assert!(Key::parse(&[&text[..at], other, &text[at + 1..]].concat()).is_none());
            }
            assert!(Key::parse(&text[..at]).is_none());
        }
    }
}
