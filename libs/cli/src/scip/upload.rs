//! Sends an index together with the list of the commit's files.
//!
//! The server ties each document to the blob in that list. The indexer read the working tree, so
//! the list must omit every file whose content there may not have been the commit's.

use super::{current_directory, find_repository};
use ax_api::{
    endpoints::UPLOAD_SCIP,
    scip::{ScipUploadBody, UPLOAD_MEDIA_TYPE},
};
use ax_client::{ApiError, Client, Reply};
use ax_model::Code;
use ax_terminal::out::visible;
use clap::Args;
use std::{
    collections::BTreeSet,
    ffi::OsStr,
    fs::File,
    io::Read as _,
    os::unix::ffi::OsStrExt as _,
    path::{Path, PathBuf},
    process::Command,
    time::{Duration, SystemTime},
};

/// Longer than the server's limits for queueing and receiving an upload.
const TIMEOUT: Duration = Duration::from_secs(15 * 60);
/// Number of changed files to name in the warning.
const NAMED: usize = 5;

#[derive(Debug, Args)]
pub(super) struct UploadArgs {
    /// The index that a SCIP indexer wrote.
    #[arg(default_value = "index.scip")]
    file: PathBuf,
    /// Full name of the repository. Defaults to the repository that matches this checkout.
    #[arg(long, value_name = "NAME")]
    repo: Option<String>,
    /// The commit that was indexed. Defaults to HEAD, without the files that are newer than the
    /// index.
    #[arg(long, value_name = "REVISION")]
    commit: Option<String>,
    /// The folder that the indexer ran in, from the top of the repository. Defaults to the folder
    /// that the index names, or else to the folder of the index file.
    #[arg(long, value_name = "FOLDER")]
    root: Option<String>,
}

pub(super) async fn run(
    api: &Client,
    server: &str,
    args: UploadArgs,
) -> Result<Reply<ScipUploadBody>, ApiError> {
    let (mut index, written_at) = read_index(&args.file)?;
    let top = git_line(&current_directory()?, &["rev-parse", "--show-toplevel"])?;
    let top = Path::new(&top);
    let revision = format!("{}^{{commit}}", args.commit.as_deref().unwrap_or("HEAD"));
    let commit = git_line(top, &["rev-parse", "--verify", "--end-of-options", &revision])?;
    let root = args.root.unwrap_or_else(|| default_root(&index, &args.file, top));
    let root = ax_scip::normalize_root(&root)?;
    let repo = match args.repo {
        Some(name) => name,
        None => match find_repository(api, top).await? {
            (name, checked_out_at) if checked_out_at == top => name,
            (name, _) => {
                return Err(ApiError::Aborted(format!(
                    "this checkout is only a folder of {}\nRun the command in that repository, \
                     or pass --repo.",
                    visible(&name)
                )));
            }
        },
    };
    // A CI job that receives the index as an artifact has a checkout that is newer than the index.
    let listing =
        list_unchanged(top, &commit, &root, written_at.filter(|_| args.commit.is_none()))?;
    index.splice(..0, listing);
    let api = Client::with_timeout(server, TIMEOUT)?;
    let send = |body| {
        let request = api.call(UPLOAD_SCIP, []).query("repo", &repo).query("commit", &commit);
        request.query("root", &root).send_bytes(UPLOAD_MEDIA_TYPE, body)
    };
    match send(index).await {
        // A server that rejects the credential closes the connection while a large index is still
        // being sent. An empty upload gets the same refusal, and can never be stored.
        Err(lost @ ApiError::Unreachable { .. }) => match send(Vec::new()).await {
            Err(refusal @ ApiError::Refused(_)) if !refusal.is(Code::ScipInvalid) => Err(refusal),
            _ => Err(lost),
        },
        reply => reply,
    }
}

/// Returns the index and the time when it was written.
fn read_index(path: &Path) -> Result<(Vec<u8>, Option<SystemTime>), ApiError> {
    let unreadable = |error: std::io::Error| {
        ApiError::Aborted(format!(
            "cannot read {}: {error}\nRun a SCIP indexer first, and pass the file that it wrote.",
            visible(&path.to_string_lossy())
        ))
    };
    let file = File::open(path).map_err(unreadable)?;
    let (metadata, mut index) = (file.metadata().map_err(unreadable)?, Vec::new());
    if metadata.len() > ax_scip::MAX_INDEX_BYTES {
        return Err(ax_scip::index_too_large().into());
    }
    // A pipe has no size. The server refuses the index if it has the one extra byte.
    file.take(ax_scip::MAX_INDEX_BYTES + 1).read_to_end(&mut index).map_err(unreadable)?;
    Ok((index, metadata.modified().ok()))
}

fn default_root(index: &[u8], file: &Path, top: &Path) -> String {
    let named = ax_scip::project_root(index).and_then(|uri| {
        let path = percent_encoding::percent_decode_str(uri.strip_prefix("file://")?);
        Path::new(&*path.decode_utf8_lossy()).canonicalize().ok()
    });
    let beside = file.canonicalize().ok().and_then(|file| Some(file.parent()?.to_owned()));
    let within = |folder: PathBuf| Some(folder.strip_prefix(top).ok()?.to_str()?.to_owned());
    named.into_iter().chain(beside).find_map(within).unwrap_or_default()
}

/// Lists the commit's files below `root`, in the form that the server expects. Omits the files that
/// differ in the working tree, or were modified after `indexed_at`.
fn list_unchanged(
    top: &Path,
    commit: &str,
    root: &str,
    indexed_at: Option<SystemTime>,
) -> Result<Vec<u8>, ApiError> {
    let folder = if root.is_empty() { "." } else { root };
    let entries = git(top, &["ls-tree", "-r", "-z", commit, "--", folder])?;
    let changed = git(top, &["diff", "--name-only", "--no-renames", "-z", commit, "--", folder])?;
    let changed: BTreeSet<&[u8]> = changed.split(|byte| *byte == 0).collect();
    let is_newer = |path: &[u8]| {
        let modified = || top.join(OsStr::from_bytes(path)).symlink_metadata()?.modified();
        indexed_at.is_some_and(|indexed_at| modified().is_ok_and(|at| at > indexed_at))
    };
    let (mut listing, mut omitted) = (Vec::new(), Vec::new());
    for entry in entries.split(|byte| *byte == 0).filter(|entry| !entry.is_empty()) {
        let path = entry.splitn(2, |byte| *byte == b'\t').nth(1).unwrap_or_default();
        if changed.contains(path) || is_newer(path) {
            omitted.push(String::from_utf8_lossy(path));
        } else {
            listing.extend(entry.iter().chain(&[0]));
        }
    }
    if !omitted.is_empty() {
        let (count, names) = (omitted.len(), omitted[..omitted.len().min(NAMED)].join(", "));
        eprintln!(
            "ax: leaving out files that differ from {commit:.12} or are newer than the index \
             ({count}): {}",
            visible(&names)
        );
    }
    listing.push(0);
    Ok(listing)
}

fn git_line(directory: &Path, args: &[&str]) -> Result<String, ApiError> {
    Ok(String::from_utf8_lossy(&git(directory, args)?).trim_end_matches('\n').to_owned())
}

fn git(directory: &Path, args: &[&str]) -> Result<Vec<u8>, ApiError> {
    let mut command = Command::new("git");
    let reason = match command.arg("--literal-pathspecs").args(args).current_dir(directory).output()
    {
        Ok(output) if output.status.success() => return Ok(output.stdout),
        Ok(output) => String::from_utf8_lossy(&output.stderr).trim().to_owned(),
        Err(error) => error.to_string(),
    };
    Err(ApiError::Aborted(format!(
        "{}\nRun this command in a git checkout that has the indexed commit.",
        visible(&format!("`git {}` failed: {reason}", args.join(" ")))
    )))
}
