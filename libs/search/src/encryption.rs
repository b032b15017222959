//! Encrypts data that is stored in a browser or in the coordination store, so that only the
//! cluster's nodes can read it.
//!
//! Each message has its own key, derived from 24 random bytes and the message's purpose. A single
//! key with random nonces would be safe for only 2³² messages, and every search by a restricted
//! reader encrypts a version token.

use aws_lc_rs::aead::{Aad, CHACHA20_POLY1305, LessSafeKey, Nonce, UnboundKey};
use base64::{Engine as _, engine::general_purpose::URL_SAFE_NO_PAD};

const SALT_BYTES: usize = 24;

/// An encryption key shared by all nodes of a cluster.
#[derive(Clone, Copy)]
pub struct Encryptor([u8; 32]);

impl Encryptor {
    /// Uses `key` as the master secret from which per-message keys are derived.
    pub fn new(key: [u8; 32]) -> Self {
        Self(key)
    }

    /// Encrypts `message` as text that is safe for URLs and cookies. The result reveals only the
    /// message's length.
    pub fn seal(&self, purpose: &str, message: &[u8]) -> String {
        let (salt, mut sealed) = (rand::random::<[u8; SALT_BYTES]>(), message.to_vec());
        let nonce = Nonce::assume_unique_for_key([0; 12]);
        let done =
            self.key(purpose, &salt).seal_in_place_append_tag(nonce, Aad::empty(), &mut sealed);
        done.expect("messages are far below the cipher's size limit");
        URL_SAFE_NO_PAD.encode([&salt, &sealed[..]].concat())
    }

    /// Decrypts a message. Returns `None` if it was modified, or encrypted with a different purpose
    /// or key.
    pub fn open(&self, purpose: &str, text: &str) -> Option<Vec<u8>> {
        let mut bytes = URL_SAFE_NO_PAD.decode(text).ok()?;
        let (salt, sealed) = bytes.split_at_mut_checked(SALT_BYTES)?;
        let nonce = Nonce::assume_unique_for_key([0; 12]);
        self.key(purpose, salt)
            .open_in_place(nonce, Aad::empty(), sealed)
            .ok()
            .map(|it| it.to_vec())
    }

    fn key(&self, purpose: &str, salt: &[u8]) -> LessSafeKey {
        let key = blake3::keyed_hash(&self.0, &[salt, purpose.as_bytes()].concat());
        LessSafeKey::new(
            UnboundKey::new(&CHACHA20_POLY1305, key.as_bytes())
                .expect("a BLAKE3 hash is a valid 32-byte key"),
        )
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_the_same_key_and_purpose_open_it() {
        let sealer = Encryptor::new([1; 32]);
        let sealed = sealer.seal("a", b"text");
        assert_ne!(sealed, sealer.seal("a", b"text"));
        assert_eq!(sealer.open("a", &sealed).unwrap(), b"text");
        assert_eq!(
            (sealer.open("b", &sealed), Encryptor::new([2; 32]).open("a", &sealed)),
            (None, None)
        );
        assert!((0..sealed.len()).all(|end| sealer.open("a", &sealed[..end]).is_none()));
    }
}
