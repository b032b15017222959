//! The contract of the HTTP API: its [`endpoints`](mod@endpoints), and the types of their
//! requests and responses. The router, the OpenAPI description and the client all use these types,
//! so renaming a field is a compile error everywhere.
//!
//! Clients also read responses from older servers, so a missing field takes its default value.
//! That is why response types have `#[serde(default)]`. `#[schemars(!default)]` keeps those
//! defaults out of the OpenAPI description. The server rejects unknown fields in a request.
//!
//! To add a route with a command:
//!
//! 1. Add its types to a module of this crate, and the endpoint to `endpoints.rs`.
//! 2. Write the handler in `libs/http-api/src`, and attach it to the endpoint in `operations.rs`
//!    there, with its scope and query parameters. Describe new parameters in `openapi.rs`. New
//!    state for a handler goes into `HttpState`, which `services/query-node/src/serving.rs` builds.
//! 3. Write the command in `libs/cli/src`. A subcommand goes into its parent's module. Add a new
//!    top-level command to `services/ax/src/cli.rs`, and dispatch it in `main.rs`.
//! 4. Run `make reference`, and explain any behaviour that the types do not show in
//!    `docs/reference/api.md`. `tests/e2e/tests/all/clients/openapi.rs` calls every
//!    `GET` by itself, but needs a request for any other method. If the route returns repository
//!    data, add it to `services/query-node/tests/all/permissions/world.rs`. Such a response needs a
//!    `coverage` from `Root::coverage`, and every route needs a row in
//!    `tests/e2e/tests/all/coverage/rows.rs`.

pub mod access;
pub mod ask;
pub mod cluster;
pub mod connections;
pub mod coverage;
mod endpoint;
pub mod endpoints;
pub mod error;
pub mod explain;
pub mod export;
pub mod health;
pub mod history;
pub mod history_search;
mod line;
pub mod monitors;
pub mod navigate;
pub mod params;
pub mod patch;
pub mod purge;
pub mod repos;
pub mod review;
pub mod rewrite;
pub mod scip;
pub mod search;
pub mod sets;
pub mod snapshots;
pub mod status;
pub mod storage;
pub mod trend;

pub use endpoint::{Endpoint, Method, count_path_parameters};

/// The request header that selects a generation, in HTTP requests and in gRPC calls to a leaf.
pub const GENERATION_HEADER: &str = "ax-generation";
