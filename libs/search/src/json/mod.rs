//! Converts search results to JSON. `ax-api` defines the format, and [`encode_response`] is a faster
//! writer for the same bytes.

mod file_body;
mod writer;

pub use writer::{encode_file, encode_response};
