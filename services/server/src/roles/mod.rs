//! Runs each role as a process: connects to the configured backends, and then runs the service from
//! the role's crate until shutdown.

pub mod admin;
pub mod backends;
pub mod commands;
pub mod coordinator;
mod data_folder;
mod deferred_coordination;
pub mod heap;
mod history;
pub mod indexer;
pub mod ingest;
mod ingest_settings;
mod kafka;
pub mod ops;
pub(crate) mod parser_crashes;
pub mod plugins;
pub mod process;
pub mod profile;
pub mod protection;
pub mod purge;
pub mod query;
pub mod quorum;
mod shape_cache;
pub mod shutdown;
pub(crate) mod standby;
pub mod startup;

pub use backends::other_stores;

use ax_cluster::{Member, Role};
use ax_config::{Config, address};
use ax_model::{CodedError, now_ms};
use clap::Args;
use std::{
    path::PathBuf,
    sync::{Mutex, PoisonError},
};

static OWN_MEMBERS: Mutex<Vec<String>> = Mutex::new(Vec::new());

/// Command-line arguments shared by all roles.
#[derive(Debug, Args)]
pub struct RoleArgs {
    /// Path to the configuration file.
    #[arg(long, env = "AX_CONFIG", value_name = "FILE")]
    pub config: Option<PathBuf>,
}

/// Resolves the listen addresses of `role`, and ensures that its data directory is writable. This
/// reports configuration errors before any backend is opened.
pub fn resolve_config(mut config: Config, role: &str) -> Result<Config, CodedError> {
    let (ingest, indexer) = (&mut config.ingest.listen, &mut config.indexer.listen);
    let (coordinator, query) = (&mut config.coordinator.listen, &mut config.query.listen);
    let listeners = match role {
        "ingest" => vec![("ingest.listen", ingest)],
        "indexer" => vec![("indexer.listen", indexer)],
        "coordinator" => vec![("coordinator.listen", coordinator)],
        "query" => {
            vec![("query.listen", query), ("query.grpc_listen", &mut config.query.grpc_listen)]
        }
        _ => vec![("query.listen", query), ("ingest.listen", ingest)],
    };
    for (key, text) in listeners {
        *text = address::resolve(key, text)?.to_string();
    }
    if role != "coordinator" || config.coordination.backend != "etcd" {
        data_folder::ensure_writable(&config.cluster.data)?;
    }
    Ok(config)
}

/// Generates a member ID from the node name and a random suffix, so that a restarted process is not
/// mistaken for its predecessor.
pub fn member_id(config: &Config, role: &str) -> String {
    let run = uuid::Uuid::new_v4().simple().to_string();
    let node = if config.cluster.node.is_empty() { role } else { &config.cluster.node };
    let id = format!("{node}-{}", &run[..8]);
    OWN_MEMBERS.lock().unwrap_or_else(PoisonError::into_inner).push(id.clone());
    id
}

/// Returns the IDs that [`member_id`] has generated in this process.
pub fn own_members() -> Vec<String> {
    OWN_MEMBERS.lock().unwrap_or_else(PoisonError::into_inner).clone()
}

/// Builds the membership record that other nodes see for this process.
pub fn member(config: &Config, role: Role, name: &str, http: String) -> Member {
    Member {
        id: member_id(config, name),
        role: role.into(),
        grpc: String::new(),
        http,
        version: ax_common::version::current().to_owned(),
        started_at_ms: now_ms(),
        weight: 1,
        draining: false,
        level: ax_cluster::LEVEL,
        generations: Vec::new(),
        failure: String::new(),
        disk: String::new(),
        zone: config.cluster.zone.clone(),
    }
}
