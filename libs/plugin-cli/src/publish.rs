//! `ax plugin publish` and `ax plugin key`.

use crate::{
    files::file_error,
    project::{ProjectArgs, note_if_long},
};
use ax_client::{ApiError, Client};
use ax_model::{Code, CodedError};
use ax_plugins::{
    AuthorKey, Package, Signature,
    api::{NewRelease, PUBLISH_PLUGIN},
    oci::Remote,
};
use ax_terminal::out::line;
use base64::{Engine, prelude::BASE64_STANDARD};
use clap::Args;
use serde_json::{Value, json};
use std::{path::PathBuf, time::Duration};

/// Request timeout. It exceeds the compilation time that any policy allows.
const MAX_SILENCE: Duration = Duration::from_secs(3700);

#[derive(Debug, Args)]
pub(super) struct KeyArgs {
    /// Path to your author key (default: ~/.config/automatosx/author-key).
    #[arg(long, value_name = "FILE")]
    key_file: Option<PathBuf>,
}

#[derive(Debug, Args)]
pub(super) struct PublishArgs {
    /// Publish this prebuilt package instead of building the plugin's directory.
    file: Option<PathBuf>,
    /// Publish to an OCI registry instead of the server's registry, using the credentials from
    /// `docker login`.
    #[arg(long, value_name = "oci://HOST/NAME")]
    to: Option<String>,
    #[command(flatten)]
    key: KeyArgs,
    #[command(flatten)]
    project: ProjectArgs,
}

impl KeyArgs {
    pub fn open(&self) -> Result<AuthorKey, CodedError> {
        let path = self
            .key_file
            .clone()
            .or_else(|| Some(ax_client::logins::user_config_dir()?.join("author-key")));
        let path = path.ok_or_else(|| {
            CodedError::new(Code::ConfigUnreadable, "HOME is not set")
                .hint("specify the key's path with --key-file")
        })?;
        let (is_new, key) = (!path.exists(), AuthorKey::open(&path)?);
        if is_new {
            eprintln!(
                "Created your author key in {}. Keep it safe: you need it to publish new versions.",
                path.display()
            );
        }
        Ok(key)
    }
}

pub(super) async fn run(args: &PublishArgs, server: &str, json: bool) -> Result<(), ApiError> {
    let package = match &args.file {
        Some(path) => Package::read(std::fs::read(path).map_err(file_error(path))?.into())?,
        None => args.project.package().await?,
    };
    let (signature, id) = (args.key.open()?.sign(&package.digest), package.manifest.id());
    let (answer, address) = match &args.to {
        None => (send(&package, &signature, server).await?, id.clone()),
        Some(to) => {
            let digest = remote(to)?.push(&package, &signature).await?;
            let (before, name) = to.rsplit_once('/').unwrap_or_default();
            let address =
                format!("{before}/{}@{digest}", name.split([':', '@']).next().unwrap_or_default());
            (json!({"address": address, "digest": package.digest, "signature": signature}), address)
        }
    };
    if json {
        line(answer)
    } else {
        line(format!("Published {id}. Install it with `ax plugin install {address}`."))
    }
    Ok(())
}

/// Uploads a release to a server's registry.
pub(super) async fn send(
    package: &Package,
    signature: &Signature,
    server: &str,
) -> Result<Value, ApiError> {
    note_if_long(package);
    let release = NewRelease { package: encoded(package), signature: signature.clone() };
    Ok(patient(server)?.call(PUBLISH_PLUGIN, []).send_body(&release).await?.json)
}

/// Returns a client whose timeout is long enough for the server to compile a plugin.
pub(super) fn patient(server: &str) -> Result<Client, ApiError> {
    Client::with_timeout(server, MAX_SILENCE)
}

pub(super) fn encoded(package: &Package) -> String {
    BASE64_STANDARD.encode(&package.bytes)
}

/// Returns a client for an OCI repository, with the credentials from Docker's `config.json`.
pub(super) fn remote(address: &str) -> Result<Remote, CodedError> {
    let mut remote = Remote::new(address)?;
    let folder = std::env::var_os("DOCKER_CONFIG")
        .map(PathBuf::from)
        .or_else(|| Some(std::env::home_dir()?.join(".docker")));
    let settings = folder.and_then(|it| {
        serde_json::from_slice::<Value>(&std::fs::read(it.join("config.json")).ok()?).ok()
    });
    remote.credentials =
        settings.and_then(|it| it["auths"][&remote.host]["auth"].as_str().map(str::to_owned));
    Ok(remote)
}
