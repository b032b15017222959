//! Interfaces for other programs: MCP through its official client library, links to file history,
//! and the OpenAPI description.

mod any_revision;
mod cluster;
mod drill;
mod history;
mod notebooks;
mod openapi;
mod revisions;
