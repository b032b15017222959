//! Fuzz targets. Ordinary tests include `targets.rs` and `parsers.rs` to replay the stored corpora.

pub mod parsers;
pub mod targets;

// The source is included, because its crate would also compile gix and a TLS library.
#[path = "../../../libs/git/src/notebook/mod.rs"]
pub mod notebook;

use content::Text;

/// The only part of `ax-git` that [`notebook`] needs.
pub mod content {
    /// A text and its original encoding.
    pub struct Text {
        /// The text, as UTF-8.
        pub bytes: bytes::Bytes,
        /// The name of the encoding.
        pub encoding: &'static str,
    }
}
