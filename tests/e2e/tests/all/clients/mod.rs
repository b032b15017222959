//! What other people's programs rely on: MCP by its official client library, links to the past of files, and the
//! OpenAPI description.

mod any_revision;
mod cluster;
mod drill;
mod history;
mod notebooks;
mod openapi;
mod revisions;
