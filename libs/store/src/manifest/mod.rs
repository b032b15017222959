//! The storage format of manifests: [`encode`] writes one, and [`decode`] reads and verifies it.

mod format;
pub(crate) mod packed;
mod reader;
mod writer;

pub(crate) use format::{Frame, Kind, is_of_later_release};
pub use format::{MAX_BYTES, Malformed};
pub use reader::decode;
pub use writer::encode;

#[cfg(test)]
mod tests;
