//! The Rust client of the AutomatosX HTTP API. The `ax` commands are built on it.
//!
//! Choose one of the [`endpoints`](mod@api::endpoints), and pass it to [`Client::call`] with its path
//! parameters. The endpoint determines the types of the request and the response.
//!
//! ```no_run
//! use ax_client::{ApiError, Client, api::endpoints::SEARCH};
//!
//! async fn print_matches() -> Result<(), ApiError> {
//!     let client = Client::new("http://127.0.0.1:7080")?;
//!     let results = client.call(SEARCH, []).query("q", "lang:rust fn main").send().await?;
//!     for file in &results.files {
//!         println!("{}:{}", file.repo, file.path);
//!     }
//!     Ok(())
//! }
//! ```
//!
//! The client works with older and newer servers: a missing field takes its default value, and an
//! unknown field is ignored.

mod client;
mod error;
pub mod logins;
mod request;

mod tolerant;

pub use ax_api as api;
pub use ax_common::sse;
pub use client::{Client, credentials};
pub use error::{ApiError, Refusal};
pub use request::{Reply, Request};
