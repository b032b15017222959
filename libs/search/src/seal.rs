//! Encrypts what a browser or coordination keeps for us, so that any node can read it and nobody else.
//!
//! Each message has a key of its own, derived from 24 random bytes and its purpose. Rejected: one key with random nonces,
//! which is safe for 2³² messages, while every search of a reader seals a version token.

use aws_lc_rs::aead::{Aad, CHACHA20_POLY1305, LessSafeKey, Nonce, UnboundKey};
use base64::{Engine as _, engine::general_purpose::URL_SAFE_NO_PAD};

const SALT_BYTES: usize = 24;

/// A key that all nodes of a cluster have.
#[derive(Clone, Copy)]
pub struct Sealer([u8; 32]);

impl Sealer {
    /// Uses `key` as the secret from which the keys of all messages are derived.
    pub fn new(key: [u8; 32]) -> Self {
        Self(key)
    }

    /// Text for addresses and cookies, which tells nothing but the length.
    pub fn seal(&self, purpose: &str, message: &[u8]) -> String {
        let (salt, mut sealed) = (rand::random::<[u8; SALT_BYTES]>(), message.to_vec());
        let nonce = Nonce::assume_unique_for_key([0; 12]);
        let done =
            self.key(purpose, &salt).seal_in_place_append_tag(nonce, Aad::empty(), &mut sealed);
        done.expect("only hundreds of gigabytes are too long");
        URL_SAFE_NO_PAD.encode([&salt, &sealed[..]].concat())
    }

    /// The message; `None` if it was changed, or sealed for another purpose or with another key.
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
            UnboundKey::new(&CHACHA20_POLY1305, key.as_bytes()).expect("a hash has 32 bytes"),
        )
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_the_same_key_and_purpose_open_it() {
        let sealer = Sealer::new([1; 32]);
        let sealed = sealer.seal("a", b"text");
        assert_ne!(sealed, sealer.seal("a", b"text"));
        assert_eq!(sealer.open("a", &sealed).unwrap(), b"text");
        assert_eq!(
            (sealer.open("b", &sealed), Sealer::new([2; 32]).open("a", &sealed)),
            (None, None)
        );
        assert!((0..sealed.len()).all(|end| sealer.open("a", &sealed[..end]).is_none()));
    }
}
