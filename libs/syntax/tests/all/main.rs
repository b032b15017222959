//! Tests of the public interface.
#![allow(clippy::unwrap_used, reason = "helpers of tests fail as tests do")]

mod definitions;
mod forms;
mod identifiers;
mod recovery;
mod reference;
mod rules;
