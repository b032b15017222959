//! Status reporting for an indexer's shards: publish notifications, metrics and readiness.

mod health;
mod hint_writer;
mod lag;
pub(crate) mod report;
pub(crate) mod warnings;

pub use health::Health;
pub(crate) use hint_writer::HintWriter;
pub(crate) use lag::{Lag, LagClock};
