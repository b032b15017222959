//! The JSON form of search results: the types that define it, and a faster writer for the same bytes.

mod body;
mod explain;
mod writer;

pub use body::*;
pub use explain::*;
pub use writer::{encode_file, encode_response};
