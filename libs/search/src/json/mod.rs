//! JSON encoding of search results: the types that define the format, and a faster writer that
//! produces identical bytes.

mod body;
mod explain;
mod writer;

pub use body::*;
pub use explain::*;
pub use writer::{encode_file, encode_response};
