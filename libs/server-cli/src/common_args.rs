//! The options that `ax snapshot` and `ax restore` share, and the store that they select.

use ax_cli::ServerArgs;
use ax_model::CodedError;
use ax_server::roles::{backends, other_stores};
use ax_snapshots::Backups;
use clap::Args;
use std::path::PathBuf;

/// Options shared by `ax snapshot` and `ax restore`.
#[derive(Debug, Args)]
pub struct CommonArgs {
    /// Configuration file whose `store` section provides the endpoint and credentials, for use
    /// without a server.
    #[arg(long, global = true, env = "AX_CONFIG", value_name = "FILE")]
    config: Option<PathBuf>,
    /// Print JSON instead of text.
    #[arg(long, global = true)]
    pub json: bool,
    /// Server connection options.
    #[command(flatten)]
    pub server: ServerArgs,
}

impl CommonArgs {
    /// Opens the snapshots in the store at `url`, or in the configured store if `url` is `None`.
    pub fn backups(&self, url: Option<&str>) -> Result<Backups, CodedError> {
        let config = ax_config::load(self.config.as_deref(), ax_config::variables())?;
        let open = other_stores::any(config.clone());
        let store = match url {
            Some(url) => open(existing(url)?)?,
            None if config.store.url.is_empty() => {
                return Err(CodedError::new(
                    ax_model::Code::BadRequest,
                    "no store to restore from",
                )
                .hint(
                    "specify one with --from (for `ax serve`, this is DATA/store), or with \
                         --config",
                ));
            }
            None => backends::unprobed_store(&config).map_err(|error| error.fault)?,
        };
        Ok(Backups { store: store.with_others(open), scratch: std::env::temp_dir() })
    }
}

/// Rejects a directory that does not exist. Otherwise, a typo would create it, and it would look
/// like a store with no snapshots.
fn existing(url: &str) -> Result<&str, CodedError> {
    let folder = url.trim_start_matches("file://");
    match folder.contains("://") || std::path::Path::new(folder).is_dir() {
        true => Ok(url),
        false => Err(CodedError::new(
            ax_model::Code::BadRequest,
            format!("directory `{folder}` does not exist"),
        )),
    }
}
