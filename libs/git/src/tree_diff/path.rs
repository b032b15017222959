//! Converts git paths to document key paths. Git paths are byte strings of any length, whereas key
//! paths are UTF-8 of at most 4,096 bytes.

use ax_model::ContentHash;
use gix::bstr::BStr;
use std::fmt::Write as _;

/// Maximum path length in a document key. Matches the limit in `ax_model::DocKey`.
const MAX_BYTES: usize = 4096;
/// Number of leading bytes of an overlong path that are preserved before the hash.
const KEPT_BYTES: usize = 4000;

/// Converts a git path to a key path. Distinct paths stay distinct, so no two files share a key:
///
/// - An invalid UTF-8 byte becomes U+FFFD plus two hex digits, as does each byte of a real U+FFFD.
/// - An overlong path is truncated, and ends with `…` and a hash of the whole path.
pub fn key_path(raw: &BStr) -> String {
    let text = match std::str::from_utf8(raw) {
        // Only a malformed tree has such a path, which must not be mistaken for a commit.
        _ if raw.starts_with(ax_model::HISTORY_PREFIX.as_bytes()) => {
            format!("\u{fffd}2f{}", escape(&raw[1..]))
        }
        Ok(text) if !text.contains(char::REPLACEMENT_CHARACTER) => text.to_owned(),
        _ => escape(raw),
    };
    if text.len() <= MAX_BYTES { text } else { shorten(&text) }
}

/// Reverses [`key_path`], except for truncated paths. Returns `None` for any other spelling of a
/// path, because purges and filters match only the key path.
pub fn git_path(key: &str) -> Option<Vec<u8>> {
    let mut pieces = key.split(char::REPLACEMENT_CHARACTER);
    let mut raw = pieces.next()?.as_bytes().to_vec();
    for piece in pieces {
        let (digits, rest) = piece.split_at_checked(2)?;
        raw.push(u8::from_str_radix(digits, 16).ok()?);
        raw.extend(rest.as_bytes());
    }
    (key_path(raw.as_slice().into()) == key).then_some(raw)
}

fn escape(raw: &[u8]) -> String {
    let mut text = String::with_capacity(raw.len() + 16);
    let push_bytes = |text: &mut String, bytes: &[u8]| {
        for byte in bytes {
            let _ = write!(text, "{}{byte:02x}", char::REPLACEMENT_CHARACTER); // never fails for a String
        }
    };
    for chunk in raw.utf8_chunks() {
        for (i, piece) in chunk.valid().split(char::REPLACEMENT_CHARACTER).enumerate() {
            if i > 0 {
                push_bytes(&mut text, "\u{fffd}".as_bytes());
            }
            text.push_str(piece);
        }
        push_bytes(&mut text, chunk.invalid());
    }
    text
}

fn shorten(text: &str) -> String {
    let cut = text.floor_char_boundary(KEPT_BYTES);
    let hash = ContentHash::of(text.as_bytes()).to_string();
    format!("{}…{}", &text[..cut], &hash[..32])
}

#[cfg(test)]
mod tests {
    use super::*;
    use proptest::prelude::*;

    #[test]
    fn text_is_itself() {
        assert_eq!(key_path("src/é.rs".into()), "src/é.rs");
    }

    #[test]
    fn other_bytes_are_escaped() {
        assert_eq!(key_path(b"a\xff/b".as_slice().into()), "a\u{fffd}ff/b");
        assert_eq!(key_path("a\u{fffd}ff/b".into()), "a\u{fffd}ef\u{fffd}bf\u{fffd}bdff/b");
    }

    #[test]
    fn other_spellings_of_a_path_are_rejected() {
        for key in ["\u{fffd}2eenv", "a\u{fffd}FF", "a\u{fffd}f", "a\u{fffd}"] {
            assert_eq!(git_path(key), None, "{key}");
        }
    }

    #[test]
    fn long_paths_are_cut_and_stay_distinct() {
        let long = |last: &str| key_path(format!("{}{last}", "é/".repeat(3000)).as_str().into());
        assert!(long("a").len() <= MAX_BYTES);
        assert_ne!(long("a"), long("b"));
    }

    proptest! {
        #[test]
        fn distinct_paths_have_distinct_keys(
            a in proptest::collection::vec(prop_oneof![Just(0xefu8), Just(0xbf), Just(0xbd), Just(b'f'), Just(0xff)], 0..8),
            b in proptest::collection::vec(prop_oneof![Just(0xefu8), Just(0xbf), Just(0xbd), Just(b'f'), Just(0xff)], 0..8),
        ) {
            let (key_a, key_b) = (key_path(a.as_slice().into()), key_path(b.as_slice().into()));
            prop_assert_eq!(key_a == key_b, a == b);
            prop_assert_eq!(git_path(&key_a), Some(a));
        }
    }
}
