//! The parts of the Language Server Protocol 3.17 that this server uses.
//!
//! A server with five read-only requests needs few types, so they are declared here. An LSP
//! framework would add the whole protocol to every build.

pub mod framing;
pub mod outbox;
pub mod types;
pub mod uri;
