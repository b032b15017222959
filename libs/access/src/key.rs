//! The form of an API key, in hexadecimal digits:
//!
//! ```text
//! key  = "axk_" id "_" secret checksum    8, 64 and 8 digits; the checksum is the CRC-32 of all before it
//! hash = id ":" BLAKE3 of the id, keyed by the secret
//! ```
//!
//! By prefix and checksum a scanner finds a key that has leaked, and a node tells a typo from a key that was revoked. The
//! secret has 256 random bits, so that the hash needs to be neither slow nor hidden.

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

    /// The key as its holder sends it.
    pub fn reveal(&self) -> String {
        let text = format!("{KEY_PREFIX}{}_{}", hex::encode(self.id), hex::encode(self.secret));
        format!("{text}{:08x}", crc32fast::hash(text.as_bytes()))
    }

    /// What nodes keep of it.
    pub fn hash(&self) -> String {
        format!("{}:{}", hex::encode(self.id), blake3::keyed_hash(&self.secret, &self.id))
    }
}

/// Whether a text has the form of [`Key::hash`].
pub(crate) fn is_hash(text: &str) -> bool {
    text.split_once(':')
        .is_some_and(|(id, hash)| bytes_of::<4>(id).and(bytes_of::<32>(hash)).is_some())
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
