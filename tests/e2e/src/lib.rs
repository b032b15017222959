//! Support for end-to-end tests: clusters of real processes, changing git repositories, and the
//! expected index contents. The main types are [`Cluster`], [`Api`] and [`Documents`]. Servers and
//! processes come from `ax-harness`, and the tests are in `tests/`.

pub mod api;
pub mod ax;
pub mod churn;
pub mod cluster;
pub mod documents;
pub mod fold;
pub mod git;
pub mod haproxy;
pub mod metrics;
pub mod otlp;
pub mod probe;
pub mod standalone;

pub use api::Api;
pub use cluster::Cluster;
pub use documents::Documents;
pub use git::GitRepo;
