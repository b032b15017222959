//! Real servers for tests: [`Etcd`], [`Kafka`], [`S3`], [`CloudStore`], and [`Sshd`] and [`GitHttps`] for git repositories. Each
//! is a [`Server`] on a free loopback port, with a folder of its own, that a test can kill, pause and start again.
//!
//! Beside them are [`Process`], which runs any other program the same way; [`Proxy`], a TCP proxy with switchable
//! faults; [`AnswerProxy`], which loses or delays the answers of an HTTP server; [`Authority`], which signs certificates; [`TokenServer`]; and [`eventually`], the one way to
//! wait. The harness knows nothing of the product's own crates. The scripts in `tests/servers` choose the servers
//! and install them.

mod answers;
mod certificates;
mod clouds;
mod etcd;
mod git_servers;
mod http;
mod kafka;
mod ports;
mod process;
mod proxy;
mod run_options;
mod s3;
mod scripts;
mod server;
mod spawner;
mod tokens;
mod wait;

pub use answers::{AnswerProxy, Harm};
pub use certificates::{Authority, Identity};
pub use clouds::CloudStore;
pub use etcd::Etcd;
pub use git_servers::{GitHttps, Sshd};
pub use http::get;
pub use kafka::{Kafka, cut};
pub use ports::free_port;
pub use process::{Process, Spec};
pub use proxy::{Fault, Proxy};
pub use run_options::{quick_or_full, seed, seeds};
pub use s3::S3;
pub use server::Server;
pub use tokens::TokenServer;
pub use wait::eventually;
