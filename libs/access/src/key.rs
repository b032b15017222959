//! The form of an API key, in hexadecimal digits:
//!
//! ```text
//! key  = "axk_" id "_" secret checksum    8, 64 and 8 digits; the checksum is the CRC-32 of all before it
//! hash = id ":" BLAKE3 of the id, keyed by the secret
//! ```
//!
//! By prefix and checksum a scanner finds a key that has leaked, and a node tells a typo from a key that was revoked. The
//! secret has 256 random bits, so that the hash needs to be neither slow nor hidden.

use ax_model::{Code, Fault};

/// What every key begins with.
pub const KEY_PREFIX: &str = "axk_";

/// A key with its secret. It has no `Debug`, so that no log can have it.
pub struct Key {
    id: [u8; 4],
    secret: [u8; 32],
}

impl Key {
    /// A key of these bytes, which must come from a secure generator.
    pub fn new(id: [u8; 4], secret: [u8; 32]) -> Self {
        Self { id, secret }
    }

    /// Reads a key; `None` if it is cut off or mistyped.
    pub fn parse(text: &str) -> Option<Self> {
        let (id, rest) = text.strip_prefix(KEY_PREFIX)?.split_once('_')?;
        let key = Self::new(bytes_of(id)?, bytes_of(rest.get(..64)?)?);
        key.reveal().eq_ignore_ascii_case(text).then_some(key)
    }

    /// The fault for a key that is not let in.
    pub fn refused(why: &str) -> Fault {
        Fault::new(Code::TokenNeeded, why)
            .in_field("authorization")
            .hint("docs/access.md#api-keys says how to get one")
    }

    /// The key as its holder sends it.
    pub fn reveal(&self) -> String {
        let text = format!("{KEY_PREFIX}{}_{}", hex::encode(self.id), hex::encode(self.secret));
        format!("{text}{:08x}", crc32fast::hash(text.as_bytes()))
    }

    /// Its id, which is no secret.
    pub fn id(&self) -> String {
        hex::encode(self.id)
    }

    /// What nodes keep of it.
    pub fn hash(&self) -> String {
        format!("{}:{}", hex::encode(self.id), blake3::keyed_hash(&self.secret, &self.id))
    }
}

/// The id in a [`Key::hash`]; `None` if the text has another form.
pub fn id_of_hash(text: &str) -> Option<&str> {
    let (id, hash) = text.split_once(':')?;
    bytes_of::<4>(id).and(bytes_of::<32>(hash)).map(|_| id)
}

fn bytes_of<const N: usize>(digits: &str) -> Option<[u8; N]> {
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
