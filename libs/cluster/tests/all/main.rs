//! Tests of the cluster records through the crate's public interface.
#![allow(clippy::unwrap_used, reason = "test helpers may panic")]

mod changes;
mod drains;
mod golden;
mod restored;
