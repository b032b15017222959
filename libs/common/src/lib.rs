//! Small utilities that many crates share: retry backoff, and the parsing and formatting of
//! durations, byte sizes and timestamps. Use these instead of writing another implementation.

mod backoff;
pub mod dates;
mod duration;
pub mod git;
mod memory;
mod quantity;
pub mod sse;
pub mod time;
pub mod version;

pub use backoff::Backoff;
pub use duration::{format_age, has_unit, parse_duration, parse_timeout};
pub use memory::MemoryUse;
pub use quantity::{format_bytes, plural};
